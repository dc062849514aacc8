"""Label selectors in kubectl syntax."""

import pytest

from scheduler.api.selector_text import selector_from_text
from scheduler.api.selectors import SelectorError


@pytest.mark.parametrize("text", ["a=1", "a==1", "a!=2", "a in (1, 3)", "a in(1)", "a notin (2)", "a,!b"])
def test_operators(text):
    assert selector_from_text(text).matches({"a": "1"})
    assert not selector_from_text(text).matches({"a": "2", "b": ""})


@pytest.mark.parametrize("text", ["=1", "a b", "a in (1", "a=$"])
def test_malformed_selectors_are_rejected(text):
    with pytest.raises(SelectorError, match="is not a label selector"):
        selector_from_text(text)
