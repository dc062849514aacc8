"""`berth queues`."""

import json

from scheduler.cli.main import main
from tests.cli.test_explain import scheduler  # noqa: F401 (a fixture)
from tests.fakes.groups import FakeGroups, write_manifests


def test_lists_the_queues_of_a_running_scheduler(scheduler, capsys):  # noqa: F811
    scheduler.queues = FakeGroups().queues
    assert main(["queues"]) == 0
    assert "berth explain podgroup ml/train" in capsys.readouterr().out


def test_lists_queues_from_files(tmp_path, capsys):
    assert main(["queues", "-f", write_manifests(tmp_path), "-o", "json"]) == 0
    queue = next(one for one in json.loads(capsys.readouterr().out)["queues"] if one["name"] == "q")
    assert (queue["deserved"], queue["pending"]) == ({"cpu": 1000}, {"cpu": 3000})
