"""Ends the tasks of each test's rigs."""

import pytest

from tests.cycle.reservations.rig import Reserving


@pytest.fixture
async def reserving():
    made = []

    def make(*items, rig=None, **options):
        made.append(Reserving(rig, **options))
        made[-1].put(*items)
        return made[-1]

    yield make
    for one in made:
        await one.close()
