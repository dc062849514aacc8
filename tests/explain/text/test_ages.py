"""Formatting relative times and durations."""

from __future__ import annotations

import pytest

from scheduler.explain.text.ages import age, span, took, until

NOW = "2026-01-02T03:04:05Z"


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0s"),
        (0.6, "1s"),
        (59, "59s"),
        (60, "1m"),
        (190, "3m10s"),
        (600, "10m"),
        (3600 * 5 + 59, "5h"),
        (3600 * 5 + 60, "5h1m"),
        (3600 * 30, "1d6h"),
        (86_400 * 12.4, "12d"),
        (-5, "0s"),
    ],
)
def test_span_uses_at_most_two_units(seconds, text):
    assert span(seconds) == text


def test_age_accepts_fractional_seconds_and_an_empty_time():
    assert age("2026-01-02T03:03:05.250000Z", NOW) == "1m"
    assert age("", NOW) == ""


@pytest.mark.parametrize(
    ("when", "text"), [("2026-01-02T03:04:10Z", "in 5s"), (NOW, "now"), ("2026-01-02T03:04:00Z", "now"), ("", "")]
)
def test_formats_the_time_until_a_timestamp(when, text):
    assert until(when, NOW) == text


@pytest.mark.parametrize(("seconds", "text"), [(0.00035, "350µs"), (0.0123, "12.3ms"), (1.254, "1.25s")])
def test_formats_short_durations(seconds, text):
    assert took(seconds) == text
