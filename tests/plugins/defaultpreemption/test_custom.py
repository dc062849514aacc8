"""Plugins that preempt by their own rules."""

import asyncio
import re

import pytest

from scheduler.client.memory import MemoryWriter
from scheduler.plugins.registry import IN_TREE
from scheduler.sdk.preemption import PreemptionArgs, PreemptionPlugin
from tests.contrib.preempting import Cluster, configuration, member
from tests.docs.console import section
from tests.plugins.defaultpreemption.attempts import budget


class Plain(PreemptionPlugin):
    name = "Plain"


def cluster(*cpus, factory=Plain, name="Plain", **options):
    plugins = {"postFilter": {"enabled": [{"name": name}], "disabled": [{"name": "*"}]}}
    document = configuration("preemption-toleration", plugins=plugins)
    return Cluster(document, *cpus, registry={**IN_TREE, name: factory}, **options)


async def test_the_documented_plugin_spares_labelled_pods():
    (source,) = re.findall(r"```python\n(.*?)```", section("plugins.md", "Custom preemption"), re.DOTALL)
    names = {}
    exec(source, names)
    rig = cluster(2, factory=names["SpareLabelled"], name="SpareLabelled")
    rig.put(member("a/kept", on="n1").label(keep="true"), member("a/other", 1, 5, on="n1"))
    assert await rig.run(member("a/p", 1, 9), member("a/q", 1, 9)) == {"a/kept", "a/p"}


async def test_budgets_come_before_priorities():
    rig = cluster(2)
    rig.put(budget("b", {"matchLabels": {"app": "db"}}, namespace="a"), member("a/db", on="n1").label(app="db"))
    assert await rig.run(member("a/other", 1, 5, on="n1"), member("a/p", 1, 9)) == {"a/db", "a/p"}


@pytest.mark.parametrize(("args", "tried"), [(None, 5), (PreemptionArgs(min_candidate_nodes_absolute=2), 2)])
def test_arguments_limit_the_candidates(args, tried):
    rig = cluster(*[1] * 5, factory=lambda _args, handle: Plain(args, handle))
    rig.put(*(member(f"a/x{index}", on=f"n{index}") for index in range(1, 6)), member("a/p", 1, 9))
    assert rig.preview("a/p").tried == tried


async def test_many_nodes_without_victims_are_counted_instead_of_named():
    rig = cluster(*[1] * 21)
    await rig.run(*(member(f"a/x{index}", on=f"n{index}") for index in range(1, 22)), member("a/p"))
    assert rig.messages["a/p"].endswith("available: 21 No preemption victims found for incoming pod.")


async def test_a_retry_evicts_no_more_while_the_first_eviction_is_in_flight():
    proceed = asyncio.Event()

    class Slow(MemoryWriter):
        async def delete_pod(self, namespace, name, uid):
            await proceed.wait()
            return await super().delete_pod(namespace, name, uid)

    rig = cluster(1, 1, writer=Slow)
    rig.put(member("a/x", on="n1"), member("a/y", 1, 1, on="n2"), member("a/p", 1, 9))
    assert rig.scheduler.schedule_next()
    rig.scheduler.queue.activate([("a", "p")])
    assert rig.scheduler.schedule_next()
    assert rig.messages["a/p"].endswith("waiting for the preemption for this pod to be finished")
    proceed.set()
    await rig.scheduler.settle()
    assert await rig.run() == {"a/y", "a/p"}
