"""Finds the kinds that the plugins of a Volcano conf read, and reports what an input lacks or misspells for them."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.hypernodes import HYPER_NODES, HyperNode, NetworkTopology, SubGroupPolicy
from scheduler.api.kinds import manifest_of
from scheduler.api.meta import Model
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.volcano_settings import volcano_profile
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.declared import declared_name, nonstandard_kinds
from scheduler.simulate.inputs.field_checks import field_problems
from scheduler.simulate.volcano.job_spec import Job
from scheduler.volcano.kinds import JOBS, POD_GROUPS

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.simulate.inputs.manifests import Manifests

_READ_ANNOTATIONS: Final = ("cdp", "deviceshare", "resource-strategy-fit", "task-topology")
"""The plugins whose annotations are missing from anonymized snapshots, and from those that record no kinds."""
_TOPOLOGY_FIELDS: Final = re.compile("networkTopology|subGroupPolicy|partitionPolicy")


class _GroupSpec(Model, frozen=True, kw_only=True):
    network_topology: NetworkTopology
    sub_group_policy: tuple[SubGroupPolicy, ...]


class _Group(Model, frozen=True, kw_only=True):
    spec: _GroupSpec


_LAYOUTS: Final[dict[type, type]] = {
    HYPER_NODES.resource.type: HyperNode,
    POD_GROUPS.resource.type: _Group,
    JOBS.resource.type: Job,
}


def plugin_kinds(confs: Iterable[VolcanoConf]) -> list[Kind[Any]]:
    """Return the non-standard kinds that the confs' plugins read. Raises ConfigError for invalid arguments."""
    return nonstandard_kinds(volcano_profile(conf, "the Volcano conf") for conf in confs)


def snapshot_findings(manifests: Manifests, confs: Sequence[VolcanoConf]) -> Iterator[Finding]:
    """Yield what the input's snapshots did not save, although the confs' plugins read it."""
    if not manifests.snapshots:
        return
    present = {type(item) for item in manifests.objects}
    missing = [kind for kind in plugin_kinds(confs) if kind.resource.type not in present]
    readers = [name for name in _READ_ANNOTATIONS if any(conf.plugin(name) for conf in confs)]
    for source, about in manifests.snapshots.items():
        lacks = [declared_name(kind) for kind in missing if declared_name(kind) not in (about.declared_kinds or ())]
        if readers and (about.anonymized or (about.declared_kinds is None and about.omitted_annotations)):
            lacks.append(f"the annotations for {', '.join(readers)}")
        if lacks:
            message = f"was taken without {' and '.join(lacks)}, which the Volcano conf needs; take it with that conf"
            yield Finding(FindingKind.NOT_SIMULATED, source, message)


def topology_findings(manifests: Manifests) -> Iterator[Finding]:
    """Yield the misspelled fields of HyperNodes, topologies and sub-groups, which the API server would drop.

    Raises ManifestError for a HyperNode in a file that its CRD rejects.
    """
    for item in manifests.objects:
        if (layout := _LAYOUTS.get(type(item))) is None or not (place := manifests.place_of(item)):
            continue
        value = manifest_of(item)
        subject = f"{place}: {value['kind']} {value['metadata']['name']}"
        problems = field_problems(layout, {"spec": value.get("spec")})
        if layout is not HyperNode:  # Their structs lack too many valid fields to judge the others.
            problems = list(filter(_TOPOLOGY_FIELDS.search, problems))
        elif error := _rejection(HYPER_NODES.read(item), value.get("spec") or {}):
            raise ManifestError("; ".join([f"{subject}: {error}", *problems]))
        yield from (Finding(FindingKind.NOT_SIMULATED, subject, problem) for problem in problems)


def _rejection(hyper_node: HyperNode, given: dict[str, Any]) -> str:
    if given.get("tier") is None or hyper_node.spec.tier < 0:
        return "spec.tier: must be 0 or more"
    for index, member in enumerate(hyper_node.spec.members):
        selector = member.selector
        ways = sum(way is not None for way in (selector.exact_match, selector.regex_match, selector.label_match))
        if ways != 1 and not hyper_node.metadata.uid:  # The CRD permits a member without the field `selector`.
            return f"spec.members[{index}].selector: needs exactly one of exactMatch, regexMatch and labelMatch"
    return ""
