"""QOSSort."""

from scheduler.contrib.qos_sort import QOSSort
from tests.builders import info, pod


def test_priority_then_quality_of_service_then_time():
    amounts = {"cpu": "1", "memory": "1Gi"}
    guaranteed = pod("guaranteed").set("spec.containers", [{"resources": {"requests": amounts, "limits": amounts}}])
    pods = [pod("early"), pod("late"), pod("burstable").cpu("1"), guaranteed, pod("urgent").set("spec.priority", 1)]
    keys = {info(each).name: QOSSort(None, None).sort_key(info(each), time) for time, each in enumerate(pods)}
    assert sorted(keys, key=keys.get) == ["urgent", "guaranteed", "burstable", "early", "late"]
