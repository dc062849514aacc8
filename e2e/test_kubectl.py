"""The real kubectl confirms the table of kubeconfigs that Berth is tested on."""

import asyncio
from subprocess import DEVNULL, PIPE

import pytest

from e2e import tools
from tests.fakes.kubeconfigs import CASES, prepared


@pytest.fixture(scope="module")
def kubectl():
    return tools.binary("kubectl")


@pytest.mark.parametrize("name", CASES)
async def test_table(kubectl, name, tmp_path):
    case = CASES[name]
    async with prepared(case, tmp_path) as env:
        command = [kubectl, "get", "--raw=/identity", f"--context={case.context}"]
        process = await asyncio.create_subprocess_exec(*command, env=env, cwd=tmp_path, stdin=DEVNULL, stderr=PIPE)
        _, errors = await process.communicate()
        assert bool(process.returncode) == isinstance(case.expected, str), errors
