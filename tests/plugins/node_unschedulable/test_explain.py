"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
    small,
)


def test_reports_a_cordon_and_suggests_lifting_it():
    result = Cluster([small("a").unschedulable()]).why_not(NEW)
    assert (result.rejected[0].words, result.helps[0].sentence) == ("is cordoned", "uncordoning a")
