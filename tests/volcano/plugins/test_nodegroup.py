"""Queue affinity to node groups, and limits per group."""

from types import SimpleNamespace
from typing import Any

import pytest

from scheduler.api.meta import ObjectMeta
from scheduler.api.volcano import NodeGroupTerms, Queue, QueueAffinity, QueueSpec
from scheduler.volcano.model.queue import QueueInfo
from scheduler.volcano.model.task import new_task
from scheduler.volcano.plugins.nodegroup import GROUP_LABEL, LIMITS_ANNOTATION, NodeGroup
from tests.builders import info, node, pod, state
from tests.volcano.nodes.harness import fit_of, opened, option, scores_of

NEW, OLD = pod("new").cpu("2").memory("1Gi"), pod("old").cpu("2").on("a")
RUNNING = new_task(OLD.build(), info(OLD))
ONLY_A = QueueAffinity(node_group_affinity=NodeGroupTerms(required=("a",)))
MIXED = QueueAffinity(
    node_group_affinity=NodeGroupTerms(required=("a", "c"), preferred=("a", "b")),
    node_group_anti_affinity=NodeGroupTerms(required=("c",), preferred=("d",)),
)


def queue(name: str = "team", limits: str = "", **spec: Any) -> QueueInfo:
    metadata = ObjectMeta(name=name, annotations={LIMITS_ANNOTATION: limits})
    return QueueInfo(Queue(metadata=metadata, spec=QueueSpec(**spec)))


def nodegroup(*queues: QueueInfo, hierarchy: bool = False, **arguments: bool) -> Any:
    cluster = state([*(node(name).label({GROUP_LABEL: name}) for name in "abcd"), node("unlabelled")], [OLD])
    jobs = {RUNNING.job: SimpleNamespace(queue="team", tasks={RUNNING.uid: RUNNING})}
    entry = option("nodegroup", arguments, enableHierarchy=hierarchy)
    return opened(NodeGroup, entry, cluster, jobs=jobs, queues={item.name: item for item in queues})


def feasible(plugin: Any) -> list[int]:
    return list(fit_of(plugin, NEW).feasible)


def test_a_queue_uses_its_groups_except_the_forbidden_ones() -> None:
    assert feasible(nodegroup(queue(affinity=MIXED), strict=False)) == [0, 1, 3]


def test_scores() -> None:
    assert scores_of(nodegroup(queue(affinity=MIXED)), NEW) == [150, 50, 100, -1, 0]
    assert scores_of(nodegroup(queue(affinity=MIXED), enablePreferredOrder=True), NEW) == [150, 25, 100, -1, 0]


def test_a_queue_without_affinity_gets_unlabelled_nodes_unless_strict() -> None:
    assert feasible(nodegroup(queue(), strict=False)) == [4]
    assert fit_of(nodegroup(queue()), NEW).message == (
        "0/5 nodes are unavailable: 1 node group label not found, 4 node group affinity not specified."
    )


def test_affinity_is_inherited_from_the_nearest_ancestor_with_hierarchy() -> None:
    team, root = queue(parent="org"), queue("root", affinity=MIXED)
    assert feasible(nodegroup(team, queue("org", affinity=ONLY_A), root, hierarchy=True)) == [0]
    assert feasible(nodegroup(team, queue("org"), root, hierarchy=True)) == [0, 1, 3]
    assert feasible(nodegroup(team, queue("org"), root)) == []
    assert feasible(nodegroup(team, queue("org", parent="team"), root, hierarchy=True)) == []


@pytest.mark.parametrize("limits", ['{"a": {"cpu": "3"}}', '{"a": {"cpu": 2}}'])
def test_a_limit_counts_allocated_tasks_in_the_named_resources(limits: str) -> None:
    plugin = nodegroup(queue(affinity=MIXED, limits=limits))
    assert "1 node group resource limit exceeded" in fit_of(plugin, NEW).message
    plugin.on_deallocate(RUNNING)
    assert feasible(plugin) == [0, 1, 3]
    plugin.on_allocate(RUNNING)
    assert feasible(plugin) == [1, 3]


@pytest.mark.parametrize("limits", ["{", "[]", '{"a": {"cpu": "many"}}'])
def test_invalid_limits_block_only_their_queue(limits: str) -> None:
    assert "5 node group resource limit annotation invalid" in fit_of(nodegroup(queue(limits=limits)), NEW).message
    assert feasible(nodegroup(queue(affinity=ONLY_A), queue("other", limits))) == [0]


@pytest.mark.parametrize("limits", ["null", '{"a": null}', '{"b": {"cpu": null}}'])
def test_null_is_valid_in_limits(limits: str) -> None:
    assert feasible(nodegroup(queue(limits=limits, affinity=ONLY_A))) == [0]
