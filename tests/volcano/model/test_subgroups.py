"""Sub-groups follow the pods and the PodGroup."""

from scheduler.volcano.model.subgroups import SubGroup
from tests.volcano.engine_harness import Bench, member
from tests.volcano.topology.harness import members, parts


def layout(bench):
    return {each.name: (len(each.tasks), each.ready) for each in bench.cache.jobs["default/g"].sub_groups}


def test_labels_and_policies_can_change():
    bench = Bench(4)
    bench.group("g", 1, *members("g", 3, per_part=2), member("gx", on="n0"), subGroupPolicy=parts(2, 1))
    assert layout(bench) == {"p-0": (2, 0), "p-1": (1, 0), "": (1, 1)}
    bench.add(member("g-w-2", on="n0").label(part="0"))
    assert layout(bench) == {"p-0": (3, 1), "": (1, 1)}
    sub_groups = bench.cache.jobs["default/g"].sub_groups
    assert sub_groups.surplus(SubGroup.is_ready) == {"p": -1}
    bench.group("g", 1, subGroupPolicy=[{"name": "q", "matchLabelKeys": ["other"]}])
    assert layout(bench) == {"": (4, 2)}
    bench.group("g", 1)
    assert bench.cache.jobs["default/g"].sub_groups is None


def test_values_that_join_to_the_same_name_are_separate_sub_groups():
    bench = Bench(4)
    pods = member("g0").label(x="a-b", y="c"), member("g1").label(x="a", y="b-c")
    bench.group("g", 2, *pods, subGroupPolicy=[{"name": "p", "minSubGroups": 2, "matchLabelKeys": ["x", "y"]}])
    assert len(bench.run().binds) == 2
