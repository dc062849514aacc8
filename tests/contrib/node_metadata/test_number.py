"""Numbers as Go reads them."""

from scheduler.contrib.node_metadata.number import parse_number
from tests.contrib.recordings import differing, recorded

NUMBERS = [line for line in recorded("go") if len(line) == 2]


def test_numbers_match_go():
    assert not differing(parse_number, NUMBERS)


def test_the_recording_tells_python_from_go():
    assert differing(lambda text: int(min(max(float(text), -1e30), 1e30)), NUMBERS)
