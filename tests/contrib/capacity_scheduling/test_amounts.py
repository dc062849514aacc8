"""What a pod counts against its quota."""

from scheduler.contrib.capacity_scheduling.amounts import parsed, requests_of
from tests.builders import info, pod


def test_amounts_round_up_and_do_not_overflow():
    assert parsed({"cpu": "100u", "memory": "1.5", "a.io/b": "1e30"}) == {"cpu": 1, "memory": 2, "a.io/b": 2**63 - 1}
    assert parsed({"cpu": "1e17"}) == {"cpu": 2**63 - 1}


def test_containers_add_up_and_init_containers_and_overhead_raise_the_sum():
    made = pod("p").requests(cpu="2", memory="1G").container(name="b", resources={"requests": {"cpu": "1"}})
    made = made.init_container(name="i", resources={"requests": {"cpu": "2", "memory": "3G"}})
    assert requests_of(info(made.set("spec.overhead", {"cpu": "250m"}))) == {"cpu": 3250, "memory": 3 * 10**9}


def test_sidecars_are_not_added_and_pod_level_requests_are_ignored():
    made = pod("p").cpu("2").init_container(name="s", restartPolicy="Always", resources={"requests": {"cpu": "1"}})
    assert requests_of(info(made.set("spec.resources", {"requests": {"cpu": "8"}}))) == {"cpu": 2000}
