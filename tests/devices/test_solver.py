"""The shared and pruned search must give the plain one's devices and errors."""

import random

import pytest

from scheduler.devices import solver
from scheduler.devices.requests import AllocationError
from scheduler.devices.rules import BASE_RULES
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from scheduler.devices.walk import Walk
from tests.devices.generated import NODES, generate
from tests.fakes.devices import DRIVER, claim, cluster_with, exactly, gpu, resource_slice, rules_at, selectors

CASES = 400
RULES = {
    "1.37": BASE_RULES,
    "1.38": rules_at(38),
    "1.38 without lists": rules_at(38, DRAListTypeAttributes=False),
    "1.37 with its gates": rules_at(37, DRAListTypeAttributes=True, DRAOptionalNodeOperations=True),
}


def result(search, run):
    try:
        found = run()
    except AllocationError as exc:
        return str(exc)
    picks = [(pick.request.name, str(pick.entry), pick.consumes) for own in search.picks.by_claim for pick in own]
    return picks if found else found


def results(seed, rules=BASE_RULES):
    """Yield the plain and the fast result for each claim set on each node. The plain one is None if it is too slow."""
    objects, claim_sets = generate(random.Random(seed), newer=rules != BASE_RULES)
    cluster, reference = (cluster_with(*objects, nodes=NODES, rules=rules, declaring="a") for _ in range(2))
    for claims in claim_sets:
        for row in range(len(NODES)):
            plain = Walk(devices_of(reference), claims, reference.nodes.node(row), lambda: None)
            fast = Search(devices_of(cluster), claims, cluster.nodes.node(row), lambda: None)
            yield result(plain, lambda walk=plain: walk.prepare() or walk.walk(steps=20_000)), result(fast, fast.run)


def differs(seed, rules=BASE_RULES):
    try:
        return any(plain is not None and plain != fast for plain, fast in results(seed, rules))
    except AssertionError:  # The search chose a device that does not suit its request.
        return True


@pytest.fixture
def small_limits(monkeypatch):
    """Small cases would rarely get a second count, or leave a selector for later."""
    monkeypatch.setattr("scheduler.devices.allocator._FIRST_EVALUATIONS", 1)
    monkeypatch.setattr(solver, "_TRIES_PER_COUNT", 0)


@pytest.mark.usefixtures("small_limits")
@pytest.mark.parametrize("rules", RULES)
def test_generated_searches_agree_with_the_plain_search(rules):
    kinds = dict.fromkeys((list, bool, str, type(None)), 0)
    cases = CASES if rules == "1.37" else CASES // 2 if rules == "1.38" else CASES // 4
    for seed in range(cases):
        for plain, fast in results(seed, RULES[rules]):
            kinds[type(plain)] += 1
            assert plain is None or fast == plain, seed
    assert min(kinds[list], kinds[bool], kinds[str]) > cases / 4 > kinds[type(None)]


@pytest.mark.usefixtures("small_limits")
@pytest.mark.parametrize(
    ("target", "fault"),
    [
        ("solver.Solver._find_horizons", lambda self: [len(self._steps)] * (len(self._steps) + 1)),
        ("solver.Solver._find_twins", lambda self, device: self._candidates),
        ("ledger.Ledger.most", lambda self, devices, free: min(devices.bit_count(), 1)),
        ("matches._digest", lambda view, reads: view.layout.digest),
        ("problem._free_counters", lambda stock: stock.view.layout.ledger.full),
        ("problem.values_of", lambda entry, name: (0,)),
    ],
)
def test_the_comparison_notices_an_unsound_shortcut(monkeypatch, target, fault):
    monkeypatch.setattr(f"scheduler.devices.{target}", fault)
    assert any(map(differs, range(CASES)))


@pytest.mark.usefixtures("small_limits")
@pytest.mark.parametrize(
    ("rules", "target", "fault"),
    [
        ("1.38", "counting.union_of", sum),
        ("1.38", "constraints.indices", lambda common: ()),
        ("1.38", "problem.barred", lambda view, uses, node: 0),
        ("1.38", "solver.Solver._excluded", lambda self, option, state: state.taken & self._exclusive),
        ("1.38 without lists", "constraints.Constraints.failing", lambda self, numbers: 0),
    ],
)
def test_the_comparison_notices_a_fault_under_newer_rules(monkeypatch, rules, target, fault):
    monkeypatch.setattr(f"scheduler.devices.{target}", fault)
    assert any(differs(seed, RULES[rules]) for seed in range(CASES))


def test_an_explanation_that_is_cut_short_blames_the_same_request_as_the_plain_search(monkeypatch):
    monkeypatch.setattr("scheduler.devices.walk._STEPS_PER_TICK", 1)
    monkeypatch.setattr("scheduler.devices.search._EXPLAINED_STEPS", 1)
    blamed = set()
    for seed in range(CASES // 2):
        objects, claim_sets = generate(random.Random(seed))
        cluster = cluster_with(*objects, nodes=NODES)
        for claims in claim_sets:
            arguments = devices_of(cluster), claims, cluster.nodes.node(0), lambda: None
            plain, fast = Walk(*arguments), Search(*arguments, explain=True)
            if result(plain, lambda walk=plain: walk.prepare() or walk.walk(steps=20_000)) is False:
                assert (fast.run(), fast.furthest) == (False, plain.furthest), seed
                blamed.add(plain.furthest)
    assert len(blamed) > 4


def tries(objects, *claims):
    """Return how many devices a search tries before it fails."""
    cluster = cluster_with(*objects)
    search = Search(devices_of(cluster), claims, cluster.nodes.node(0), lambda: None)
    search.prepare()
    allocator = devices_of(cluster).allocator
    plan = allocator.plan(claims, search.requests)
    own = solver.Solver(plan, allocator.solve(plan, search.node, search.views, lambda: None)[0])
    assert own.run(lambda: None) == solver.Outcome()
    return own.tries


def pairs(count):
    kinds = {kind: selectors(f'device.attributes["{DRIVER}"].model == "{kind}"') for kind in ("gpu", "nic")}
    requests = [exactly(f"{kind}{index}", selectors=kinds[kind]) for index in range(count) for kind in kinds]
    aligned = [{"matchAttribute": f"{DRIVER}/numa", "requests": [f"gpu{i}", f"nic{i}"]} for i in range(count)]
    return claim("c", *requests, constraints=aligned)


def numbered(model, *numas):
    return [gpu(f"{model}-{index}", model, numa) for index, numa in enumerate(numas)]


@pytest.mark.parametrize(
    ("devices", "wanted"),
    [
        (numbered("gpu", *range(31)), claim("c", exactly(count=32))),
        (numbered("gpu", *range(7)) + numbered("nic", *range(8)), pairs(8)),
        (numbered("gpu", *range(8)) + numbered("nic", *range(1, 9)), pairs(8)),
        (
            numbered("gpu", *[0, 1] * 15),
            claim("c", exactly(count=16), constraints=[{"matchAttribute": f"{DRIVER}/numa"}]),
        ),
        (
            numbered("gpu", *[*range(15)] * 4),
            claim("c", exactly(count=16), constraints=[{"distinctAttribute": f"{DRIVER}/numa"}]),
        ),
    ],
    ids=["too few", "too few for all requests", "too few aligned", "too few of one value", "too few values"],
)
def test_counting_rejects_a_node_before_the_search(devices, wanted):
    assert tries([resource_slice("n", devices)], wanted) == 0


def test_counting_rejects_more_partitions_than_the_counters_hold():
    def part(index):
        return gpu(f"part-{index}", consumesCounters=[{"counterSet": f"card-{index % 4}", "counters": amount(3)}])

    def amount(value):
        return {"cores": {"value": str(value)}}

    counters = [{"name": f"card-{index}", "counters": amount(7)} for index in range(4)]
    objects = [
        resource_slice("n", name="counters", count=2, sharedCounters=counters),
        resource_slice("n", [part(index) for index in range(40)], count=2),
    ]
    assert tries(objects, claim("c", exactly(count=9))) == 0


def test_permutations_and_equal_devices_are_tried_once():
    """Counting misses this one: each value has a pair, but only 7 pairs exist."""
    devices = numbered("gpu", *[0] * 8, 1, 1, 2, 2) + numbered("nic", 0, 0, 0, *[1] * 8, *[2] * 8)
    assert 0 < tries([resource_slice("n", devices)], pairs(8)) < 1000
