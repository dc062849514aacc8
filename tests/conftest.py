"""What all tests share."""

from __future__ import annotations

import asyncio
import logging

import pytest
from hypothesis import settings

from scheduler.kernels.compiled import compiled

# How long an example takes says something of the machine, not of the code.
settings.register_profile("berth", deadline=None)
settings.load_profile("berth")


@pytest.fixture(scope="session", autouse=True)
def _no_loop_of_the_main_thread() -> None:
    """Python 3.11 makes a loop when first asked for the current one, and nobody closes that."""
    asyncio.set_event_loop(None)


@pytest.fixture(autouse=True)
def _log_levels():
    """Restore the levels that a command sets, so that what a test captures does not depend on earlier tests."""
    levels = {logger: logger.level for logger in (logging.getLogger(), logging.getLogger("scheduler"))}
    yield
    for logger, level in levels.items():
        logger.setLevel(level)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip tests of the C kernels if they are not built. `make test-all` requires them."""
    if compiled is None and item.get_closest_marker("compiled"):
        pytest.skip("the C kernels are not built: `make dev` needs a C compiler and Python's headers for them")
