"""LeastStranded as a plugin of a Volcano conf."""

import json
import subprocess
import sys

import pytest

from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.engine import Engine
from tests.builders import node, pod
from tests.plugins.harness import handle
from tests.volcano.engine_harness import Bench, member

GPU = "nvidia.com/gpu"


def conf(*scorers):
    plugins = [{"name": "gang"}, {"name": "predicates"}, *({"name": s} if isinstance(s, str) else s for s in scorers)]
    return parse_conf(json.dumps({"actions": "enqueue, allocate", "tiers": [{"plugins": plugins}]}))


def weighted(weight):
    return {"name": "leaststranded", "arguments": {"leaststranded.weight": weight}}


def cluster(members):
    """Return a gang of 1-GPU pods. `whole` has 8 free GPUs and the least free CPU; `used` has 7, and `full` none."""
    bench = Bench()
    for name, cpu in (("whole", "16"), ("used", "64"), ("full", "64")):
        bench.state.set_node(node(name).capacity({"cpu": cpu, "memory": "64Gi", "pods": "110", GPU: "8"}).build())
    bench.add(pod("one").cpu("1").memory("32Gi").requests({GPU: "1"}).on("used"))
    bench.add(pod("eight").cpu("8").requests({GPU: "8"}).on("full"))
    bench.group("a", members, *(member(f"a{index}", "2").requests({GPU: "1"}) for index in range(members)))
    return bench


def engine(bench, *scorers, former=None):
    made = Engine(conf(*scorers), handle(bench.state), "volcano", bench.cache, former)
    made.keep_scores = True
    return made


def chosen(bench, *scorers):
    result = engine(bench, *scorers).run_session()
    assert not result.errors
    return [placement.node for placement in result.binds.values()]


@pytest.mark.parametrize("members", [1, 7])
@pytest.mark.parametrize("rival", ["binpack", "nodeorder"])
def test_preserves_the_whole_node_that_another_score_breaks(rival, members):
    assert "whole" in chosen(cluster(members), rival)
    assert chosen(cluster(members), "leaststranded") == ["used"] * members
    assert chosen(cluster(members), rival, weighted(2)) == ["used"] * members


def test_later_members_of_a_gang_see_the_earlier_ones():
    assert chosen(cluster(9), "leaststranded").count("used") == 7
    first, _, third = engine(cluster(3), "leaststranded").run_session().scores.values()
    later = cluster(1)
    later.add(*(pod(f"b{index}").cpu("2").requests({GPU: "1"}).on("used") for index in range(2)))
    assert first != third == engine(later, "leaststranded").run_session().scores["default/a0"]


@pytest.mark.parametrize("weight", [3, 2**62])
def test_weight_multiplies_the_points(weight):
    points, scores = (engine(cluster(1), one).run_session().scores["default/a0"] for one in map(weighted, (1, weight)))
    assert points["used"] == 100 > points["whole"]
    assert scores == {name: weight * value for name, value in points.items()}


@pytest.mark.parametrize("off", [weighted(0), {"name": "leaststranded", "enableNodeOrder": False}])
def test_can_be_switched_off(off):
    assert chosen(cluster(1), "binpack", off) == ["whole"]


def test_a_negative_weight_is_ignored_with_a_warning():
    assert "-1 is not a non-negative integer" in conf(weighted(-1)).warnings[0]


def test_the_name_in_ordinary_profiles_is_accepted():
    spelled = conf({**weighted(2), "name": "LeastStranded"})
    assert (spelled, spelled.warnings) == (conf(weighted(2)), ())


def test_one_instance_outlives_sessions_and_reloads():
    bench = cluster(1)
    first = engine(bench, "leaststranded")
    scorer = first.pool.open().least_stranded
    assert scorer is not None
    assert engine(bench, weighted(5), former=first).pool.open().least_stranded is scorer
    assert engine(bench, "binpack", former=first).pool.open().least_stranded is None


def test_a_dry_run_leaves_the_scores_as_they_were():
    running = engine(cluster(5), "leaststranded")
    assert running.run_session(dry_run=True).scores == running.run_session(dry_run=True).scores != {}


@pytest.mark.parametrize(("name", "imported"), [("binpack", False), ("leaststranded", True)])
def test_only_a_conf_that_lists_it_imports_it(name, imported):
    code = (
        f"import sys; from tests.volcano.engine_harness import Bench; Bench(1).run('allocate', '{name}');"
        "print('scheduler.contrib.least_stranded' in sys.modules)"
    )
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == str(imported)
