"""The PodGroups that a replay creates."""

from pathlib import Path

import pytest

from tests.cli.runs import Run
from tests.cli.simulate.test_replay import NODE, VOLCANO, replay

NAMESPACE = """
---
{apiVersion: v1, kind: Namespace, metadata: {name: default, annotations: {scheduling.volcano.sh/queue-name: absent}}}
"""


def test_the_queue_of_a_namespace_is_reported_but_not_applied(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    run = Run(tmp_path, capsys)
    conf = run.write("volcano.conf", VOLCANO)
    assert replay(run, NODE + NAMESPACE, "arrival,duration,cpu\n0,10,1\n", "--volcano-conf", conf)["finished"] == 1
    assert "/podgroups/mutate" in run.out
