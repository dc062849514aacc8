"""Proposes wider network topologies for a group."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.api.hypernodes import HARD, HYPER_NODES
from scheduler.gangs.explain.changes import Candidate, Change, patch_group, with_spec
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.model.result import TOPOLOGY

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.api.volcano import PodGroup
    from scheduler.cache.state import ClusterState
    from scheduler.volcano.explain.outcome import Outcome


def topology_candidates(outcome: Outcome, state: ClusterState) -> Iterator[Candidate]:
    """Propose a higher highestTierAllowed for the group, and for each sub-group policy, up to the whole cluster."""
    if HYPER_NODES.key in state.objects.errors or all(hold.limit != TOPOLOGY for hold in outcome.holds):
        return
    from scheduler.volcano.topology.source import read_specs

    spec, hyper_nodes = outcome.group.spec, read_specs(state.objects)[0].values()
    named = {one.tier_name: one.tier for one in hyper_nodes if one.tier_name}
    tiers = sorted({one.tier for one in hyper_nodes})
    tiers.append(max(tiers, default=0) + 1)
    written: dict[int | None, Mapping[str, Any] | None] = {None: spec.network_topology}
    written.update({index: policy.get("networkTopology") for index, policy in enumerate(spec.sub_group_policy)})
    for index, topology in written.items():
        if topology is not None and topology.get("mode", HARD) == HARD:
            old = topology.get("highestTierAllowed", named.get(topology.get("highestTierName", "")))
            if old is not None:
                yield _raise_tier(outcome.group, index, old, [tier for tier in tiers if tier > old])


def _raise_tier(group: PodGroup, index: int | None, old: int, higher: Sequence[int]) -> Candidate:
    """Return the candidate for the policy at `index`, or for the group if that is None."""
    policies = group.spec.sub_group_policy
    whose = "the group" if index is None else f"policy {policies[index].get('name', '')}"

    def change(step: int) -> Change:
        new = {"mode": HARD, "highestTierAllowed": (tier := higher[step - 1])}
        fields: dict[str, Any]
        if index is None:
            edit, fields = with_spec(network_topology=new), {"networkTopology": {**new, "highestTierName": None}}
        else:
            edited = [{**one, "networkTopology": new} if at == index else one for at, one in enumerate(policies)]
            edit, fields = with_spec(sub_group_policy=tuple(edited)), {"subGroupPolicy": edited}
        text = f"raising highestTierAllowed of {whose} from {old} to {tier}" + " (any nodes)" * (step == len(higher))
        commands = patch_group(POD_GROUPS, group.metadata, **fields)
        return Change(text, {"highestTierAllowed": str(tier)}, group=edit, kubectl=commands)

    return Candidate("raiseTier", whose, change, len(higher))
