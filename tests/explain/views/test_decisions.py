"""The view of one attempt keeps every note about what it lacks."""

from scheduler.explain.views.decisions import Decision


def test_notes_are_appended_to_a_copy() -> None:
    fields = Decision.__struct_fields__
    complete = Decision(**dict.fromkeys(fields) | {"incomplete": ""})
    assert complete.noting("no scores").incomplete == "no scores"
    assert complete.noting("no scores").noting("no extenders").incomplete == "no scores; no extenders"
    assert complete.incomplete == ""
