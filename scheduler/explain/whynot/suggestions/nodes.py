"""Suggests adding a node like an existing one."""

from __future__ import annotations

import uuid
from functools import cache, partial
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from msgspec.structs import replace

from scheduler.api.topology_labels import HOSTNAME_LABEL, ZONE_LABEL
from scheduler.cache.terms import NO_LABELS
from scheduler.explain.whynot.suggestions import daemons
from scheduler.framework.explain.explainers import attributed, checked, collect, filter_explainers, isolated
from scheduler.framework.explain.interface import ANOTHER_ZONE, FilterExplainer
from scheduler.framework.explain.node_health import is_healthy, made_healthy
from scheduler.framework.explain.node_labels import POOLS
from scheduler.framework.explain.reserved_nodes import lasting_taints
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.volumes.analysis import ZONES
from scheduler.framework.explain.wording import listed, resource_word

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.api.objects import CSINode, Node
    from scheduler.framework.explain.survey import Survey

_COST: Final = 60
_VARIANT_COST: Final = 5
_MAX_TEMPLATES: Final = 12
_HASH_MULTIPLIER: Final = np.int64(6_364_136_223_846_793_005)
_OWN_KEYS: Final = ("like", "count", "forPods")
"""The details that a label of the same name must not replace."""
_INSTANCE_TYPE_LABELS: Final = ("node.kubernetes.io/instance-type", "beta.kubernetes.io/instance-type")


def options(survey: Survey) -> Iterator[Option]:
    """Suggest a new node of each existing type, and the variants of it that plugins propose."""
    kinds: dict[tuple[str, str, str], list[Node]] = {}
    for row in _template_rows(survey):
        node = survey.state.nodes.node(row)
        key = pool_of(node), str(sorted(node.status.allocatable.items())), str(lasting_taints(node.spec.taints))
        kinds.setdefault(key, []).append(node)
    for index, nodes in enumerate(kinds.values()):
        yield tuple(_add_node(survey, node, "") for node in nodes)
        yield from _variants(survey, nodes, most_common=not index)


def _variants(survey: Survey, like: Sequence[Node], *, most_common: bool) -> list[Option]:
    found: list[tuple[int, Suggestion]] = []
    for name, explainer in filter_explainers(survey, FilterExplainer).items():
        with isolated(survey.errors, name):
            for variant in explainer.node_variants(survey, like, most_common):
                change = _add_node(survey, like[0], variant.zone, variant.labels, variant.allocatable)
                found.append((checked(variant.order, int), attributed(change, name)))
    return [(change,) for _, change in sorted(found, key=lambda item: item[0])]


def _template_rows(survey: Survey) -> list[int]:
    """Return a row for each combination of pool, zone, size and lasting taints, the most common first."""
    table = survey.state.nodes
    rows = np.flatnonzero(survey.live & is_healthy(survey))
    if not len(rows):
        rows = np.flatnonzero(survey.live)
    keys = (*POOLS, *_INSTANCE_TYPE_LABELS, ZONE_LABEL)
    columns = [table.labels(key).ids[rows].astype(np.int64) for key in keys]
    lists: list[Any] = table.taints.values
    distinct: dict[object, int] = {}
    lasting = [distinct.setdefault(lasting_taints(taints), len(distinct)) for taints in lists]
    columns.append(np.array(lasting, np.int64)[table.taints.ids[rows]])
    sizes = table.allocatable[:, rows]
    # Nodes of one type differ slightly in what the kubelet reserves, so compare sizes to about 1%.
    rough = np.where(sizes > 100, np.round(np.log(np.maximum(sizes, 1)) * 100).astype(np.int64), sizes)
    hashes = np.zeros(len(rows), np.int64)
    for column in (*columns, *rough):
        hashes = hashes * _HASH_MULTIPLIER + column  # a hash: it may overflow, and collisions are very unlikely
    _, first, counts = np.unique(hashes, return_index=True, return_counts=True)
    order = sorted(zip(counts.tolist(), first.tolist(), strict=True), key=lambda item: (-item[0], item[1]))
    return [int(rows[index]) for _, index in order[:_MAX_TEMPLATES]]


def pool_of(node: Node) -> str:
    """Return the pool that a node belongs to, else its type, else ""."""
    labels = node.metadata.labels
    return next((labels[key] for key in (*POOLS, *_INSTANCE_TYPE_LABELS) if labels.get(key)), "")


def _add_node(
    survey: Survey,
    like: Node,
    zone: str,
    extra_labels: Mapping[str, str] = NO_LABELS,
    larger: Mapping[str, str] = NO_LABELS,
) -> Suggestion:
    name = f"new-{uuid.uuid4().hex[:8]}"
    old = like.metadata.name
    labels = {key: name if value == old else value for key, value in like.metadata.labels.items()}
    labels.update({**extra_labels, HOSTNAME_LABEL: name})
    if zone:
        labels.update((key, zone) for key in ZONES if key in labels or key == ZONE_LABEL)
    node = made_healthy(replace(like, metadata=replace(like.metadata, name=name, uid=name, labels=labels)))
    allocatable = {**node.status.allocatable, **larger}
    node = replace(node, status=replace(node.status, images=(), allocatable=allocatable))
    objects = collect(survey, FilterExplainer, lambda explainer: explainer.node_objects(survey, like, node))
    pool, node_zone = pool_of(like), labels.get(ZONE_LABEL, "")
    details = {"like": old, **{key: value for key, value in extra_labels.items() if key not in _OWN_KEYS}, **larger}
    if extra_labels:
        details["labels"] = ",".join(f"{key}={value}" for key, value in sorted(extra_labels.items()))
    if pool:
        details.setdefault("pool", pool)
    if node_zone:
        details["zone"] = node_zone
    kind = f"{pool} (such as {old})" if pool and not extra_labels and not larger else old
    where = f" but in {zone_text(zone)}" if zone else f" in {zone_text(node_zone)}" if node_zone and pool else ""
    if extra_labels:
        where += f" but labelled {details['labels']}"

    if larger:
        amounts = [f"{amount} {resource_word(resource)}" for resource, amount in larger.items()]
        where += f" but with {listed(amounts)}"
    return Suggestion(
        kind="addNode",
        details=details,
        cost=_COST + (_VARIANT_COST if zone or extra_labels or larger else 0),
        what=lambda _: f"one more node like {kind}{where}",
        solves=frozenset(survey.codes),
        new=(node,),
        come=tuple(daemons.of_new_node(survey, like, node)),
        another=cache(lambda _number: _add_node(survey, like, zone, extra_labels, larger)),
        objects=(*_csi_node(survey, old, name), *objects),
        merge=None if zone or extra_labels or larger else partial(_merged, kind),
    )


def copy_of(change: Suggestion, index: int) -> Suggestion:
    """Return an addNode suggestion for another node of the same kind, with its own pods, devices and other objects."""
    assert change.another is not None
    return change.another(index)


def several(change: Suggestion, number: int, pods: int = 1) -> Suggestion:
    """Restate an addNode suggestion for several nodes, which place so many pods. Its edits stay those of one node."""
    if number == 1:
        return change
    purpose = f", for {pods} pods like this one" if pods > 1 else ""
    return replace(
        change,
        details={**change.details, "count": str(number), **({"forPods": str(pods)} if purpose else {})},
        cost=change.cost + number - 1,
        what=lambda nodes: change.what(nodes).replace("one more node", f"{number} more nodes", 1) + purpose,
    )


def _merged(kind: str, changes: Sequence[Suggestion]) -> Suggestion:
    """Merge the suggestions that need the fewest nodes, and differ only in their zone."""
    first = min(changes, key=lambda change: change.cost)
    models = {
        one.details["zone"]: one.details["like"] for one in changes if "zone" in one.details and one.cost == first.cost
    }
    if len(models) < 2:
        return first
    zones = sorted(models)
    details = {**first.details, "zone": ",".join(zones), "likeByZone": ",".join(models[zone] for zone in zones)}
    words = f"one more node like {kind} in {listed([zone_text(zone) for zone in zones], word='or')}"
    merged = replace(first, details=details, what=lambda _: words)
    return replace(several(merged, int(details.get("count", 1)), int(details.get("forPods", 1))), cost=first.cost)


def zone_text(zone: str) -> str:
    """Format a zone, adding "zone" unless its name has that word."""
    if zone == ANOTHER_ZONE:
        return "another zone"
    return zone if "zone" in zone else f"zone {zone}"


def _csi_node(survey: Survey, old: str, new: str) -> tuple[tuple[str, CSINode], ...]:
    """Return a copy of a node's CSINode for a new node."""
    known: CSINode | None = survey.state.objects.get("CSINode", "", old)
    if known is None:
        return ()
    return (("CSINode", replace(known, metadata=replace(known.metadata, name=new, uid=new))),)
