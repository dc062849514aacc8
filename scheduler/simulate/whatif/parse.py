"""Parses what-if changes from command-line arguments."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.quantity import QuantityError, milli_value
from scheduler.simulate.admission.validation import label_problems
from scheduler.simulate.kinds.catalog import Catalog
from scheduler.simulate.whatif.nodes import AddNodes, RemoveTaint
from scheduler.simulate.whatif.scale import KINDS, Scale
from scheduler.simulate.whatif.scale_described import ScaleDescribed
from scheduler.simulate.world import ChangeError, near

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

_UNSCALABLE: Final = ("cronjob", "cronjobs", "daemonset", "daemonsets")
_ALLOCATABLE: Final = "allocatable."
_EFFECTS: Final = ("NoSchedule", "PreferNoSchedule", "NoExecute")


def parse_add_nodes(text: str) -> AddNodes:
    """Parse the N=NODE[,LABEL=VALUE][,allocatable.RESOURCE=AMOUNT] of `--add-nodes`. Raises ChangeError."""
    copies, *pairs = text.split(",")
    count, separator, node = copies.partition("=")
    if not separator or not count.isdecimal() or not node:
        raise ChangeError(
            f"--add-nodes {text}: write N=NODE with the number of copies and the node to copy, as in 3=node-1"
        )
    if not all("=" in pair for pair in pairs):
        raise ChangeError(f"--add-nodes {text}: write the differences as in 3=node-1,disk=ssd,allocatable.cpu=16")
    labels = dict(pair.split("=", 1) for pair in pairs)
    amounts = {key.removeprefix(_ALLOCATABLE): labels.pop(key) for key in list(labels) if key.startswith(_ALLOCATABLE)}
    if problems := [*label_problems("labels", labels), *_amount_problems(amounts)]:
        raise ChangeError(f"--add-nodes {text}: {problems[0]}")
    return AddNodes(int(count), node, labels, amounts)


def _amount_problems(amounts: Mapping[str, str]) -> Iterator[str]:
    for name, amount in amounts.items():
        try:
            if not name or milli_value(amount) < 0:
                yield f"{_ALLOCATABLE}{name} needs a resource's name and an amount that is not negative"
        except QuantityError as exc:
            yield f"{_ALLOCATABLE}{name}: {exc}"


def parse_scale(text: str, catalog: Catalog | None = None) -> Scale | ScaleDescribed:
    """Parse the KIND/[NAMESPACE/]NAME[:ROLE]=N of `--scale`. `catalog` has the described kinds. Raises ChangeError."""
    target, separator, count = text.rpartition("=")
    parts = target.split("/")
    if not separator or not count.isdecimal() or len(parts) not in (2, 3) or not all(parts):
        raise ChangeError(f"--scale {text}: write KIND/NAME=N or KIND/NAMESPACE/NAME=N, as in deployment/web=5")
    namespace, catalog = parts[1] if len(parts) == 3 else "", catalog or Catalog()
    short, _, group = parts[0].lower().partition(".")
    kind = KINDS.get(short)
    # The plain name of a described kind, such as Volcano's CronJob, may be that of a built-in one.
    if (group or not (kind or short in _UNSCALABLE)) and (description := catalog.find(parts[0])) is not None:
        name, _, role = parts[-1].partition(":")
        return ScaleDescribed(description, namespace, name, role, int(count))
    if kind is None:
        described = (each.workload_kind for each in catalog if each.scale)
        hint = near(parts[0].lower(), [*sorted({kind.lower() for kind in KINDS.values()}), *map(str.lower, described)])
        raise ChangeError(f"--scale {text}: {parts[0]!r} cannot be scaled{hint}")
    return Scale(kind, namespace, parts[-1], int(count))


def parse_remove_taint(text: str) -> RemoveTaint:
    """Parse NODES:KEY[:EFFECT], where NODES is a name, a glob or a label selector. Raises ChangeError."""
    parts = text.split(":")
    effect = parts.pop() if len(parts) == 3 else ""
    if len(parts) != 2 or not all(parts) or (effect and effect not in _EFFECTS):
        example = "as in node-1:dedicated or pool=a:dedicated:NoSchedule"
        raise ChangeError(f"--remove-taint {text}: write NODES:KEY or NODES:KEY:EFFECT, {example}")
    return RemoveTaint(parts[0], parts[1], effect)
