"""What Kubernetes 1.38 changed in the allocation of devices."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from e2e import devices
from e2e.next.case import ERROR, PENDING, Case

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.next.case import Object

OPTIONAL_OPERATIONS = "DRAOptionalNodeOperations"


def cases() -> list[Case]:
    """Return all of them."""
    return [*_skipped_operations(), *_lists(), *_fractions(), *_qualified_names(), *_incomplete_pools(), *_admins()]


def shared(**capacity: Object) -> Object:
    """Return a device that several requests may share."""
    return {"allowMultipleAllocations": True, "capacity": capacity}


def ranged(value: str, default: str, **limits: str) -> Object:
    """Return a capacity whose requests are rounded into a range."""
    return {"value": value, "requestPolicy": {"default": default, "validRange": limits}}


def asking(amounts: dict[str, str]) -> Object:
    """Return a request for amounts of capacities."""
    return {"capacity": {"requests": amounts}}


def _skipped_operations() -> Iterator[Case]:
    case = Case("skip-takes-the-node-with-the-feature")
    case.node("a", size=64)
    case.node("b", OPTIONAL_OPERATIONS)
    for node in "ab":
        case.pool(node, {}, skipNodeOperations=["*"])
    case.user("first", "b gpu-0(skip=*)", size=1)
    case.user("second", PENDING, size=1)
    yield case

    case = Case("skip-is-copied-for-each-device")
    case.node("a", OPTIONAL_OPERATIONS)
    case.pool("a", {}, name="lean", skipNodeOperations=["NodeUnprepareResources"])
    case.pool("a", {}, name="plain")
    case.user("both", "a lean-0(skip=NodeUnprepareResources) plain-0", {"count": 2})
    yield case

    case = Case("skip-falls-back-to-another-device", changed=False)
    case.node("a")
    case.pool("a", {}, name="lean", skipNodeOperations=["*"])
    case.pool("a", {}, name="plain")
    case.user("first", "a plain-0")
    case.user("all", PENDING, {"allocationMode": "All"})
    yield case

    case = Case("skip-holds-for-an-allocated-claim")
    case.node("a")
    case.node("b", OPTIONAL_OPERATIONS)
    case.pool("", {}, skipNodeOperations=["*"])
    case.user("first", "b gpu-0(skip=*)", only="b")
    case.pod("without", PENDING, only="a", **devices.using("first"))
    case.pod("with", "b gpu-0(skip=*)", only="b", **devices.using("first"))
    yield case

    case = Case("skip-waits-for-the-feature")
    case.node("a")
    case.pool("a", {}, skipNodeOperations=["*"])
    case.user("first", "a gpu-0(skip=*)")
    declared = {"status": {"declaredFeatures": [OPTIONAL_OPERATIONS]}}
    case.then("PATCH", f"/api/v1/nodes/{case.node_name('a')}/status", declared, wakes="first")
    yield case


def _lists() -> Iterator[Case]:
    def constrained(name: str, constraint: str, count: int, right: str, *values: Object) -> Case:
        case = Case(name)
        case.node("a")
        case.pool("a", *({"attributes": {"cell": value}} for value in values))
        constraints = [{constraint: f"{case.driver}/cell"}]
        case.user("first", right, {"count": count}, constraints=constraints)
        if right == PENDING:  # Shows that the lists are understood, and that only the last device was in the way.
            case.user("fewer", "a gpu-0 gpu-1", {"count": count - 1}, constraints=constraints)
        return case

    def ints(*lists: list[int]) -> list[Object]:
        return [{"ints": one} for one in lists]

    match, distinct = "matchAttribute", "distinctAttribute"
    yield constrained("lists-match-on-one-value", match, 2, "a gpu-0 gpu-2", *ints([0, 1], [2, 3], [1, 4]))
    yield constrained("lists-do-not-match-in-pairs", match, 3, PENDING, *ints([0, 1], [1, 2], [2, 0]))
    triangle = ints([0, 1], [1, 2], [2, 0], [0, 3])
    yield constrained("lists-match-after-backtracking", match, 3, "a gpu-0 gpu-2 gpu-3", *triangle)
    mixed: list[Object] = [{"strings": ["1", "x"]}, {"ints": [1, 2]}, {"string": "x"}]
    yield constrained("lists-match-a-scalar-of-their-type", match, 2, "a gpu-0 gpu-2", *mixed)
    versions = [{"versions": one} for one in (["1.0.0", "2.0.0"], ["2.0.0-rc.1"], ["3.0.0", "2.0.0"])]
    yield constrained("lists-match-versions", match, 2, "a gpu-0 gpu-2", *versions)
    builds = [{"version": one} for one in ("1.0.0+one", "2.0.0", "1.0.0+two")]
    yield constrained("versions-match-despite-their-builds", match, 2, "a gpu-0 gpu-2", *builds)
    yield constrained("lists-are-distinct-if-disjoint", distinct, 2, "a gpu-0 gpu-2", *ints([0, 1], [1, 2], [2, 3]))
    yield constrained("lists-are-distinct-from-all", distinct, 3, PENDING, *ints([0, 1], [2, 3], [4, 0]))
    truths: list[Object] = [{"bools": [True, False]}, {"bool": True}, {"bools": [False]}]
    yield constrained("lists-are-distinct-from-a-scalar", distinct, 2, "a gpu-1 gpu-2", *truths)


def _fractions() -> Iterator[Case]:
    def shares(name: str, capacity: Object, *asked: tuple[str, str]) -> Case:
        """Each pod asks for an amount, or with "" for none, and is booked another or stays pending."""
        case = Case(name)
        case.node("a")
        case.pool("a", shared(share=capacity))
        for number, (amount, booked) in enumerate(asked):
            right = PENDING if booked == PENDING else f"a gpu-0(share={booked})"
            case.user(f"pod-{number}", right, asking({"share": amount}) if amount else {})
        return case

    quarters = ranged("1", "500m", min="250m", step="250m")
    yield shares("fractions-fill-a-device", quarters, *[("250m", "250m")] * 4, ("250m", PENDING))
    yield shares("fractions-round-up", quarters, ("251m", "500m"), ("1m", "250m"), ("300m", PENDING), ("250m", "250m"))
    yield shares("fractions-by-default", quarters, ("", "500m"), ("750m", PENDING), ("499m", "500m"))
    uneven = ranged("4", "100m", min="100m", step="300m", max="1300m")
    steps = (("101m", "400m"), ("900m", "1"), ("1300m", "1300m"), ("1301m", PENDING))
    yield shares("fractions-step-from-the-minimum", uneven, *steps)


def _qualified_names() -> Iterator[Case]:
    def with_memory(name: str, published: str, *, changed: bool = True, **device: Any) -> Case:
        case = Case(name, changed)
        case.node("a")
        case.pool("a", shared(**{published.replace("DRIVER", case.driver): {"value": "8Gi"}}) | device)
        return case

    case = with_memory("names-add-up-in-both-forms", "memory")
    case.user("long", "a gpu-0(memory=5Gi)", asking({f"{case.driver}/memory": "5Gi"}))
    case.user("too-much", PENDING, asking({"memory": "4Gi"}))
    case.user("short", "a gpu-0(memory=3Gi)", asking({"memory": "3Gi"}))
    yield case

    case = with_memory("names-are-booked-as-published", "DRIVER/memory")
    case.user("short", f"a gpu-0({case.driver}/memory=5Gi)", asking({"memory": "5Gi"}))
    case.user("too-much", PENDING, asking({f"{case.driver}/memory": "4Gi"}))
    yield case

    case = with_memory("names-select-a-whole-device", "memory", allowMultipleAllocations=False)
    case.user("too-much", PENDING, asking({f"{case.driver}/memory": "9Gi"}))
    case.user("long", "a gpu-0", asking({f"{case.driver}/memory": "8Gi"}))
    yield case

    case = with_memory("names-keep-another-domain", "example.org/memory", changed=False)
    case.user("short", PENDING, asking({"memory": "1Gi"}))
    case.user("long", "a gpu-0(example.org/memory=1Gi)", asking({"example.org/memory": "1Gi"}))
    yield case

    case = with_memory("names-in-both-forms-are-an-error", "memory")
    case.user("both", ERROR, asking({"memory": "1Gi", f"{case.driver}/memory": "1Gi"}))
    yield case


def _incomplete_pools() -> Iterator[Case]:
    case = Case("incomplete-pool-rejects-its-node")
    case.node("a")
    case.node("b")
    case.pool("a", {}, slices=2)
    case.pool("b", {}, {})
    case.user("first", "b gpu-0 gpu-1", {"allocationMode": "All"})
    case.user("second", PENDING, {"allocationMode": "All"})
    yield case


def _admins() -> Iterator[Case]:
    case = Case("admin-access-takes-no-capacity")
    case.node("a")
    case.pool("a", shared(memory={"value": "8Gi"}))
    case.user("full", "a gpu-0(memory=8Gi)")
    case.user("admin", "a gpu-0", {"adminAccess": True, **asking({"memory": "1Gi"})})
    yield case
