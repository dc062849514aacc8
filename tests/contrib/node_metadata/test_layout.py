"""Go's time layouts. The reference time is 1136239445."""

import pytest

from scheduler.contrib.node_metadata.layout import Layout
from tests.contrib.recordings import differing, recorded

RFC3339 = "2006-01-02T15:04:05Z07:00"
TIMES = [line for line in recorded("go") if len(line) == 3]


@pytest.mark.parametrize(
    ("layout", "text", "seconds"),
    [
        (RFC3339, "2006-01-02T15:04:05-07:00", 1136239445),
        (RFC3339, "2006-01-02T22:04:05.25Z", 1136239445),
        ("2006-01-02T15:04:05.999999999Z07:00", "2006-01-02T22:04:05Z", 1136239445),
        ("Mon, 02 Jan 2006 15:04:05 -0700", "Mon, 02 Jan 2006 23:04:05 +0100", 1136239445),
        ("Monday, 02-Jan-06 15:04:05 MST", "Monday, 02-Jan-06 22:04:05 UTC", 1136239445),
        ("Mon Jan _2 15:04:05 2006", "Mon Jan  2 22:04:05 2006", 1136239445),
        ("January 2, 2006 3:04:05PM", "January 2, 2006 10:04:05PM", 1136239445),
        ("20060102-150405", "20060102-220405", 1136239445),
        ("2006.01.02_15.04.05", "2006.01.02_22.04.05", 1136239445),
        ("2006-01-02 15:04:05 -0700 MST", "2006-01-03 01:04:05 +0300 +03", 1136239445),
        ("2006-002 15:04:05Z07:00:00", "2006-002 22:04:06+00:00:01", 1136239445),
        ("2006-01-02", "1970-01-02", 86400),
    ],
)
def test_layouts(layout, text, seconds):
    assert Layout(layout).parse(text) == seconds


@pytest.mark.parametrize("text", ["", "2006-01-02", "2006-1-02T15:04:05Z", "2006-02-30T15:04:05Z"])
def test_invalid_times(text):
    with pytest.raises(ValueError, match=r"does not match|day"):
        Layout(RFC3339).parse(text)


def test_times_match_go():
    assert not differing(lambda layout, text: Layout(layout).parse(text), TIMES)


def test_the_recording_detects_a_changed_element():
    assert differing(lambda layout, text: Layout(layout.replace("Z07", "-07")).parse(text), TIMES)
