"""Every module, public name and parameter of release 0.1.0 and of commit a4a5083 still works."""

from pathlib import Path

import pytest

from tests.compat.surface import added, breaks

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def recorded(release):
    return Path(__file__).with_name(f"surface-{release}.txt").read_text().splitlines()


@pytest.mark.parametrize("release", ["0.1.0", "a4a5083"])
def test_the_released_surface_is_intact(release):
    found = list(breaks(recorded(release)))
    assert not found, "\n".join(found)


def test_removing_a_name_that_only_a4a5083_has_is_reported(monkeypatch):
    monkeypatch.delattr("scheduler.metrics.on_demand.counter")
    assert "scheduler.metrics.on_demand" not in recorded("0.1.0")
    assert list(breaks(recorded("a4a5083"))) == ["scheduler.metrics.on_demand.counter is missing"]


def test_a_later_recording_holds_only_what_is_new():
    earlier = ["same", " f x", "grown", " f x", " g"]
    later = ["same", " f x", "grown", " f x y=", " g", " h", "empty", "new", " g"]
    assert list(added(later, earlier)) == ["grown", " f x y=", " h", "empty", "new", " g"]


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
