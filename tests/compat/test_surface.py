"""Every module, public name and parameter of release 0.1.0 still works."""

from pathlib import Path

import pytest

from tests.compat.surface import breaks

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def test_the_released_surface_is_intact():
    found = list(breaks(Path(__file__).with_name("surface-0.1.0.txt").read_text().splitlines()))
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        (["scheduler.removed"], "cannot be imported"),
        (["scheduler.cli.main", " removed"], "is missing"),
        (["scheduler.cli.main", " Command.removed"], "is missing"),
        (["scheduler.cli.main", " main program= arguments="], "now takes"),
        (["scheduler.cli.main", " main *removed="], "now takes"),
        (["scheduler.cli.main", " Command.main namespace="], "now takes"),
    ],
)
def test_a_break_is_reported(lines, message):
    (found,) = breaks(lines)
    assert message in found
