"""The release that Berth emulates on a server."""

import pytest

from scheduler.assembly.skew import parse_release
from scheduler.version import BASE_RELEASE, RELEASES, SCHEDULER_VERSIONS, emulated_for, release_text


@pytest.mark.parametrize(
    ("server", "emulated"),
    [((), "1.37"), ((1, 4), "1.37"), ((1, 37), "1.37"), ((1, 38), "1.38"), ((1, 100), "1.38"), ((2, 0), "1.38")],
)
def test_the_nearest_release_is_emulated(server, emulated):
    assert release_text(emulated_for(server)) == emulated


def test_the_releases_are_those_of_their_schedulers_in_order():
    assert list(RELEASES) == sorted(map(parse_release, SCHEDULER_VERSIONS.values()))
    assert RELEASES[0] == BASE_RELEASE
