import pytest

from tests.contrib.coscheduling.rig import Rig


@pytest.fixture
async def start():
    """Builds rigs, and ends their Permit waits after the test."""
    rigs = []

    def build(*manifests, **args):
        rigs.append(Rig(*manifests, **args))
        return rigs[-1]

    yield build
    for rig in rigs:
        await rig.close()
