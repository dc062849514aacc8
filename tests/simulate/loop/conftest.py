import json

import pytest

from tests.cli.runs import Run
from tests.simulate.loop.clusters import EndState


@pytest.fixture
def simulate(tmp_path, capsys):
    """Return a function that runs `berth simulate --fail-on new-pending` on a dump, a change and flags."""

    def run(dump, *flags, apply=()):
        command = Run(tmp_path, capsys)
        inputs = {"dump.json": dump, "apply.json": apply}
        files = [f"-f{command.write(name, json.dumps(items))}" for name, items in inputs.items() if items]
        status = command(*files, *flags, "--fail-on", "new-pending", "-o", "json")
        assert status in (0, 1), command.err
        return EndState(status, json.loads(command.out))

    return run
