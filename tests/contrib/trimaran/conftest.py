import pytest

from tests.fakes.apiserver import FakeApiServer


@pytest.fixture
async def server():
    async with FakeApiServer() as fake:
        yield fake
