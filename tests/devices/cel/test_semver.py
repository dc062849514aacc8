from itertools import pairwise

import pytest

from scheduler.devices.cel import semver


def test_versions_are_ordered_by_precedence():
    texts = ["1.0.0-2", "1.0.0-11", "1.0.0-a", "1.0.0-a.1", "1.0.0-a.b", "1.0.0", "1.9.0", "1.10.0"]
    assert all(semver.parse(a) < semver.parse(b) for a, b in pairwise(texts))


@pytest.mark.parametrize(("text", "normal"), [("v1", "1.0.0"), ("01.00", "1.0.0"), ("1.2.03-a.01", "1.2.3-a.01")])
def test_normalizing(text, normal):
    assert semver.normalize(text) == normal


def test_a_huge_number_is_out_of_range():
    with pytest.raises(ValueError, match="value out of range"):
        semver.parse("9" * 5000 + ".0.0")
