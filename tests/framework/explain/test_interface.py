"""The defaults of the explainer interfaces."""

from __future__ import annotations

from scheduler.sdk import FilterExplainer


def test_a_filter_explainer_adds_nothing_by_default():
    explainer = FilterExplainer()
    assert not explainer.describe_rejection(None, None, None)
    assert not explainer.facts(None, None)
    assert not explainer.suggest(None)
    assert not explainer.node_variants(None, [], True)
