"""Implements `--self-check`: repeats each decision on a rebuilt cluster state with empty caches."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.cache.rebuild import copy_pod, rebuild
from scheduler.cycle.algorithm import Algorithm, FitError
from scheduler.framework.cycle import Cycle
from scheduler.framework.runtime.scoring import detailed_scores
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.decision import Decision
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status


class SelfCheckError(Exception):
    """A decision differs from an uncached evaluation, so some cached state is wrong."""

    def __init__(self, pod: str, plugin: str, node: str, kept: object, rebuilt: object) -> None:
        where = f"plugin {plugin}, node {node}" if node else plugin
        super().__init__(
            f"self-check of pod {pod}: {where}: {kept} from the cached state, {rebuilt} from a rebuilt one"
        )
        self.plugin = plugin
        self.node = node
        self.kept = kept
        self.rebuilt = rebuilt


def check(profile: Profile, pod: PodInfo, decision: Decision) -> None:
    """Repeat the decision from scratch, and raise SelfCheckError for the first difference.

    It compares, by node name: rejection reasons and plugins, feasible nodes, per-plugin scores, totals and top nodes.
    """
    rebuilt_state = rebuild(decision.cycle.state)
    percentage = decision.percentage
    algorithm = Algorithm(rebuilt_state, percentage_of_nodes_to_score=percentage or 0, all_nodes=percentage is None)
    algorithm.next_start = decision.start
    fresh = profile.on(rebuilt_state)
    observed: list[Decision] = []
    copy = copy_pod(pod, rebuilt_state.shapes)
    cycle = Cycle(copy, rebuilt_state, fresh.name)
    cycle.extenders = decision.cycle.extenders.replay()
    if (within := decision.cycle.within) is not None:
        rows = decision.cycle.state.nodes.rows
        cycle.within = within[[rows[rebuilt_state.nodes.name(row)] for row in range(rebuilt_state.nodes.size)]]
    try:
        algorithm.decide(fresh, copy, cycle=cycle, observe=observed.append)
    except FitError:
        pass
    except PluginError as exc:
        raise SelfCheckError(pod.key, "outcome", "", "a decision", f"error {exc}") from exc
    _compare(pod.key, profile, decision, fresh, observed[0])


def _compare(pod: str, profile: Profile, cached: Decision, fresh: Profile, rebuilt: Decision) -> None:
    def same(plugin: str, ours: object, theirs: object) -> None:
        if ours != theirs:
            raise SelfCheckError(pod, plugin, "", ours, theirs)

    same("PreFilter", cached.pre_filter, rebuilt.pre_filter)
    _compare_statuses(pod, _statuses(cached), _statuses(rebuilt))
    same("feasible nodes", sorted(_names(cached, cached.feasible)), sorted(_names(rebuilt, rebuilt.feasible)))
    # A single feasible node is scored only if details were requested.
    if cached.totals is not None and rebuilt.totals is not None and profile.score:
        same("skipped at PreScore", cached.pre_score_skipped, rebuilt.pre_score_skipped)
        ours, theirs = _scores(profile, cached), _scores(fresh, rebuilt)
        for plugin, nodes in theirs.items():
            _compare_numbers(pod, plugin, ours.get(plugin, {}), nodes)
        _compare_numbers(pod, "total", _totals(cached), _totals(rebuilt))
    same("best nodes", sorted(_names(cached, cached.best)), sorted(_names(rebuilt, rebuilt.best)))
    same("evaluated nodes", cached.evaluated, rebuilt.evaluated)


def _compare_statuses(pod: str, cached: Mapping[str, Status], rebuilt: Mapping[str, Status]) -> None:
    for node in sorted({*cached, *rebuilt}):
        ours, theirs = cached.get(node), rebuilt.get(node)
        if ours != theirs:
            plugin = next(status.plugin for status in (theirs, ours) if status is not None)
            raise SelfCheckError(pod, plugin, node, ours, theirs)


def _compare_numbers(pod: str, plugin: str, cached: Mapping[str, Any], rebuilt: Mapping[str, Any]) -> None:
    for node in sorted({*cached, *rebuilt}):
        if cached.get(node) != rebuilt.get(node):
            raise SelfCheckError(pod, plugin, node, cached.get(node), rebuilt.get(node))


def _names(decision: Decision, rows: Any) -> list[str]:
    table = decision.cycle.state.nodes
    return [table.name(row) for row in rows.tolist()]


def _statuses(decision: Decision) -> dict[str, Status]:
    table = decision.cycle.state.nodes
    return {table.name(row): status for row, status in decision.rejections.statuses().items()}


def _scores(profile: Profile, decision: Decision) -> dict[str, dict[str, tuple[int, int]]]:
    """Return (raw, weighted) scores by plugin and node, without skipped plugins."""
    nodes = _names(decision, decision.feasible)
    return {
        scores.name: dict(zip(nodes, zip(scores.raw.tolist(), scores.weighted.tolist(), strict=True), strict=True))
        for scores in detailed_scores(profile, decision.cycle, decision.pre_score_skipped)
    }


def _totals(decision: Decision) -> dict[str, int]:
    if decision.totals is None:
        return {}
    return dict(zip(_names(decision, decision.feasible), decision.totals.tolist(), strict=True))
