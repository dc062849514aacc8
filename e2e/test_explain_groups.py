"""`berth explain podgroup`, `queues`, `pending` and `explain pod` for a gang on the real API server."""

import json
import shlex

from e2e.test_kubectl import kubectl  # noqa: F401 (fixture)
from e2e.test_volcano import assert_clean_exit, create, volcano_cluster, work  # noqa: F401 (fixtures)
from e2e.volcano import eventually, start
from scheduler.api.volcano import API_VERSION
from scheduler.cli.main import main


def test_the_suggested_capability_admits_the_gang(volcano_cluster, work, kubectl, capsys):  # noqa: F811
    def ask(*arguments):
        status = main([*arguments, "-o", "json", f"--kubeconfig={volcano_cluster.kubeconfig()}"])
        out, err = capsys.readouterr()
        assert status == 0, err
        return json.loads(out)

    group, member = f"{work.namespace}/train", f"{work.namespace}/train-0"
    create(volcano_cluster, API_VERSION, "Queue", "small", spec={"capability": {"cpu": "2"}})
    work.gang("train", 3, queue="small")
    local = ask("explain", f"pg/{group}")
    assert (local["source"], local["helps"][0]["change"]) == ("simulated", {"queue": "small", "cpu": "3"})
    assert ask("explain", "pod", member, "--from-cluster")["evaluation"]["group"]["blockers"] == local["blockers"]

    with start(volcano_cluster, "explained") as berth:
        server = (f"--server=https://127.0.0.1:{berth.port}", "--insecure-skip-tls-verify")
        work.wait_for_phase("train", "Inqueue")
        eventually("the cause is listed", lambda: "capability" in str(ask("pending", "-A", *server)))
        assert ask("pending", "-A", "-l", "no-such-label", *server)["total"] == 0
        live = ask("explain", "pg", group, *server)
        assert (live.get("source"), live["blockers"], live["helps"][0]) == (None, local["blockers"], local["helps"][0])
        assert work.bound("train") == 0

        (line,) = live["helps"][0]["commands"]
        volcano_cluster.kubectl(*shlex.split(line)[1:])
        work.wait_for_phase("train", "Running", running=3)
        queues = {queue["name"]: queue for queue in ask("queues", *server)["queues"]}
        assert queues["small"]["allocated"]["cpu"] == queues["small"]["deserved"]["cpu"] == 3000
        # Members are placed in the order of their random UIDs. The last has one feasible node, so it is not scored.
        placements = [ask("explain", "pod", f"{group}-{index}", *server)["pod"]["placement"] for index in range(3)]
        assert sorted(len(placement.get("scores", ())) for placement in placements) == [0, 2, 2]
        assert_clean_exit(berth)
