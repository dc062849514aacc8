"""Formats a decision as the pod annotations that kube-scheduler-simulator writes.

Keys and values follow kubernetes-sigs/kube-scheduler-simulator (simulator/scheduler/plugin/annotation,
plugin/resultstore/store.go, storereflector): JSON whose leaves are strings, even numbers. A decision does not record
which of several PreFilter plugins allowed which nodes, so that is omitted. See `extenders` for extender responses.

Kubernetes allows 256 KiB of annotations per object (TotalAnnotationSizeLimitB in
staging/src/k8s.io/apimachinery/pkg/api/validation/objectmeta.go), which a few hundred nodes fill. Excess nodes are
omitted from all values, which stay well-formed, and `LEFT_OUT` reports their number.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.config.duration import Duration
from scheduler.explain.pod_annotations.extenders import KEYS as EXTENDER_KEYS
from scheduler.explain.pod_annotations.extenders import NOTHING, ExtenderResults
from scheduler.framework.plugin_metrics import (
    BIND,
    PERMIT,
    POST_FILTER,
    PRE_BIND,
    PRE_FILTER,
    PRE_SCORE,
    RESERVE,
)
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.explain.pod_annotations.extenders import ExtenderResponses
    from scheduler.explain.views import Decision, Rejected, Step
    from scheduler.framework.runtime.profile import Profile

PREFIX: Final = "kube-scheduler-simulator.sigs.k8s.io/"
HISTORY: Final = PREFIX + "result-history"
LEFT_OUT: Final = "explain.berth.dev/results-left-out"
"""Berth's own annotation, which says how many nodes were omitted for size. It is absent if none were."""

LIMIT: Final = 200 << 10
"""The maximum total size of these annotations, in bytes."""
TOTAL_LIMIT: Final = 256 << 10
"""Kubernetes' limit on the total size of an object's annotation keys and values, in bytes."""

_OK: Final = str(Code.SUCCESS)
_WAIT_CODE: Final = str(Code.WAIT)
_UNSCHEDULABLE: Final = str(Code.UNSCHEDULABLE)

_PASSED: Final = "passed"
_SUCCESS: Final = "success"
_WAIT: Final = "wait"
_VICTIMS: Final = "preemption victim"
_RESERVED_BYTES: Final = 2 << 10
"""Bytes reserved for keys, brackets and the `LEFT_OUT` message."""
_FEASIBLE_PER_REJECTED: Final = 3
"""The number of feasible nodes included for each rejected node, while both remain."""

_Names = tuple[str, ...]


class Plugins(msgspec.Struct, frozen=True):
    """The names of a profile's plugins at each extension point, in call order."""

    pre_filter: _Names = ()
    filter: _Names = ()
    post_filter: _Names = ()
    pre_score: _Names = ()
    reserve: _Names = ()
    permit: _Names = ()
    extenders: _Names = ()


class _Node(msgspec.Struct):
    """One node's entries in the per-node annotations. A field is None if that annotation omits the node."""

    filter: dict[str, str]
    score: dict[str, str] | None = None
    final: dict[str, str] | None = None
    post_filter: dict[str, str] | None = None


def plugins_of(profile: Profile) -> Plugins:
    """Return the names of a profile's plugins."""
    points = (
        profile.pre_filter, profile.filter, profile.post_filter, profile.pre_score, profile.reserve, profile.permit,
        profile.extenders,
    )  # fmt: skip
    return Plugins(*(tuple(plugin.name for plugin in point) for point in points))


def to_annotations(
    decision: Decision,
    plugins: Plugins,
    present: Mapping[str, str],
    *,
    heard: ExtenderResponses = NOTHING,
    limit: int = LIMIT,
) -> dict[str, str | None]:
    """Return the annotations to set on a pod that has `present`; a None value removes one.

    `heard` holds the extender responses. The result takes at most `limit` bytes, leaves room for the pod's other
    annotations, and is empty if nothing fits. To fit, history is dropped first (oldest first), then nodes. The
    highest-scoring nodes stay, as do the rejected nodes that passed the most filters.
    """
    others = sum(len(key.encode()) + len(text.encode()) for key, text in present.items() if not _is_result_key(key))
    room = min(limit, TOTAL_LIMIT - others) - _RESERVED_BYTES
    fixed = _fixed_annotations(decision, plugins)
    extenders = ExtenderResults(decision, plugins.extenders, heard)
    fixed |= _encode_all(extenders.values(()))
    # The result is stored twice: as separate annotations, and as the last entry of the history.
    room -= sum(_doubled_size(key) + _doubled_size(text) for key, text in fixed.items())
    if room < 0:
        return {}
    restricting = len(_restricting(decision))
    nodes: dict[str, _Node] = {}
    for name, node in _nodes(decision, plugins):
        parts = [part for part in (node.filter, node.score, node.final, node.post_filter) if part is not None]
        needs = sum(_doubled_size(name) + _doubled_size(_encode(part)) for part in parts) + restricting * (
            _doubled_size(name) + 3
        )
        needs += sum(_doubled_size(_encode(part)) for part in extenders.of_node(name))
        if needs > room:
            break
        nodes[name] = node
        room -= needs
    result = fixed | _node_annotations(decision, nodes) | _encode_all(extenders.values(nodes))
    total = len(decision.feasible.names) + sum(len(group.nodes) for group in _filter_rejections(decision))
    left_out = total - len(nodes)
    stale = {PREFIX + key: None for key in EXTENDER_KEYS if PREFIX + key in present}
    return {
        **stale,
        **result,
        HISTORY: _history(present.get(HISTORY, ""), result, room),
        LEFT_OUT: _omission_message(left_out, total) if left_out else None,
    }


def _is_result_key(key: str) -> bool:
    return key.startswith(PREFIX) or key == LEFT_OUT


def _fixed_annotations(decision: Decision, plugins: Plugins) -> dict[str, str]:
    """Return the annotations whose size does not depend on the number of nodes."""
    steps = {step.point: step for step in decision.steps}
    reserve, permit = steps.get(RESERVE), steps.get(PERMIT)
    waits = permit.timeouts if permit is not None else {}
    permitted = {
        plugin: text if plugin not in waits else _WAIT
        for plugin, text in _results_until_failure(plugins.permit, permit).items()
    }
    values: dict[str, object] = {
        "prefilter-result-status": _pre_filter_status(decision, plugins),
        "prescore-result": _pre_score(decision, plugins),
        "reserve-result": _results_until_failure(plugins.reserve, reserve),
        "permit-result": permitted,
        "permit-result-timeout": {plugin: _duration(waits.get(plugin, 0.0)) for plugin in permitted},
        "prebind-result": _results_by_plugin(decision, PRE_BIND),
        "bind-result": {
            plugin: text
            for plugin, text in _results_by_plugin(decision, BIND).items()
            if plugin not in plugins.extenders
        },
    }
    return {**_encode_all(values), PREFIX + "selected-node": decision.summary.node}


def _node_annotations(decision: Decision, nodes: Mapping[str, _Node]) -> dict[str, str]:
    """Return the annotations that have an entry per node."""
    values: dict[str, object] = {
        "prefilter-result": {plugin: sorted(nodes) for plugin in _restricting(decision)},
        "filter-result": {name: node.filter for name, node in nodes.items()},
        "postfilter-result": {n: node.post_filter for n, node in nodes.items() if node.post_filter is not None},
        "score-result": {name: node.score for name, node in nodes.items() if node.score is not None},
        "finalscore-result": {name: node.final for name, node in nodes.items() if node.final is not None},
    }
    return _encode_all(values)


def _encode_all(values: Mapping[str, object]) -> dict[str, str]:
    return {PREFIX + name: _encode(value) for name, value in values.items()}


def _pre_filter_status(decision: Decision, plugins: Plugins) -> dict[str, str]:
    """Return each PreFilter plugin's status: "" for Skip. Plugins after an unresolvable rejection did not run."""
    step = _step(decision, PRE_FILTER)
    if step is None:
        return {}
    refusal = _pre_filter_rejection(decision)
    found: dict[str, str] = {}
    for plugin in plugins.pre_filter:
        if refusal is not None and plugin == refusal.plugin:
            found[plugin] = ", ".join(refusal.reasons)
            if refusal.code != _UNSCHEDULABLE:
                break
        else:
            found[plugin] = "" if plugin in decision.skipped_filters else _SUCCESS
    return found


def _pre_score(decision: Decision, plugins: Plugins) -> dict[str, str]:
    if _step(decision, PRE_SCORE) is None:
        return {}
    return {plugin: "" if plugin in decision.skipped_scores else _SUCCESS for plugin in plugins.pre_score}


def _results_until_failure(plugins: Sequence[str], step: Step | None) -> dict[str, str]:
    """Return each plugin's result at an extension point that stops at the first failure."""
    if step is None:
        return {}
    if step.code in (_OK, _WAIT_CODE) or step.plugin not in plugins:
        return dict.fromkeys(plugins, _SUCCESS)
    before = plugins[: plugins.index(step.plugin)]
    return {**dict.fromkeys(before, _SUCCESS), step.plugin: step.error}


def _results_by_plugin(decision: Decision, point: str) -> dict[str, str]:
    """Return each plugin's result at an extension point that records one step per plugin."""
    steps = [step for step in decision.steps if step.point == point and step.plugin]
    return {step.plugin: _SUCCESS if step.code == _OK else step.error for step in steps}


def _step(decision: Decision, point: str) -> Step | None:
    return next((step for step in decision.steps if step.point == point), None)


def _pre_filter_rejection(decision: Decision) -> Rejected | None:
    """Return PreFilter's rejection of the pod on all nodes, or None."""
    step = _step(decision, PRE_FILTER)
    refused = step is not None and step.code != _OK
    return next((group for group in decision.rejected if not group.left_out), None) if refused else None


def _restricting(decision: Decision) -> set[str]:
    """Return the PreFilter plugins that excluded nodes."""
    return {plugin for group in decision.rejected if group.left_out for plugin in group.plugin.split(",")}


def _filter_rejections(decision: Decision) -> list[Rejected]:
    """Return the groups of nodes that were evaluated and rejected, as opposed to excluded by PreFilter."""
    if _pre_filter_rejection(decision) is not None:
        return []
    return [group for group in decision.rejected if not group.left_out]


def _nodes(decision: Decision, plugins: Plugins) -> Iterator[tuple[str, _Node]]:
    """Yield the evaluated nodes, most relevant first, interleaving feasible and rejected ones."""
    filters = [plugin for plugin in plugins.filter if plugin not in decision.skipped_filters]
    feasible, rejected = _feasible_nodes(decision, filters, plugins), _rejected_nodes(decision, filters, plugins)
    while True:
        batch = [node for _, node in zip(range(_FEASIBLE_PER_REJECTED), feasible, strict=False)]
        batch += [node for _, node in zip(range(1), rejected, strict=False)]
        if not batch:
            return
        yield from batch


def _feasible_nodes(decision: Decision, filters: Sequence[str], plugins: Plugins) -> Iterator[tuple[str, _Node]]:
    columns = [column for column in decision.feasible.columns if column.plugin not in plugins.extenders]
    for index, name in enumerate(decision.feasible.names):
        node = _Node(dict.fromkeys(filters, _PASSED))
        if columns:
            node.score = {column.plugin: str(column.raw[index]) for column in columns}
            node.final = {column.plugin: str(column.weighted[index]) for column in columns}
        yield name, node


def _rejected_nodes(decision: Decision, filters: Sequence[str], plugins: Plugins) -> Iterator[tuple[str, _Node]]:
    """Yield the rejected nodes, starting with those that passed the most filters."""

    def passed(group: Rejected) -> int:
        return filters.index(group.plugin) if group.plugin in filters else len(filters)

    post_filter = decision.post_filter
    nominated = "" if post_filter is None else post_filter.nominated_node or ""
    for group in sorted(_filter_rejections(decision), key=lambda group: -passed(group)):
        verdicts = dict.fromkeys(filters[: passed(group)], _PASSED)
        if group.plugin:  # an extender's rejection has no plugin name
            verdicts[group.plugin] = ", ".join(group.reasons)
        for name in group.nodes:
            node = _Node(verdicts)
            if post_filter is not None:
                node.post_filter = {_nominating_plugin(decision, plugins): _VICTIMS} if name == nominated else {}
            yield name, node


def _nominating_plugin(decision: Decision, plugins: Plugins) -> str:
    """Return the PostFilter plugin that nominated a node: the one recorded in the step, or else the last one."""
    step = _step(decision, POST_FILTER)
    return step.plugin if step is not None and step.plugin else plugins.post_filter[-1]


def _history(previous: str, result: Mapping[str, str], room: int) -> str:
    """Return the history annotation: the newest previous results that fit in `room` bytes, followed by `result`."""
    kept = [result]
    for entry in reversed(_parse_history(previous)):
        room -= len(_encode(entry).encode()) + 1
        if room < 0:
            break
        kept.insert(0, entry)
    return _encode(kept)


def _parse_history(text: str) -> list[dict[str, str]]:
    """Return the entries of a history annotation, or none if it is malformed: any client may have written it."""
    try:
        return msgspec.json.decode(text, type=list[dict[str, str]])
    except msgspec.DecodeError:
        return []


def _omission_message(left_out: int, total: int) -> str:
    return (
        f"{left_out} of {total} nodes are omitted to fit the size limit: the best and the nearest ones "
        "are kept; berth explain pod shows all"
    )


def _encode(value: Any) -> str:
    return msgspec.json.encode(value, order="sorted").decode()


def _duration(seconds: float) -> str:
    return str(Duration(round(seconds * 1e9)))


def _doubled_size(text: str) -> int:
    """Return the bytes that a string takes once raw and once JSON-encoded, plus 3 for quotes and a comma."""
    return len(text.encode()) + len(msgspec.json.encode(text)) + 3
