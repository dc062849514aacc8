"""Names generated from a prefix."""

from scheduler.api.names import generated_name


def test_names_are_distinct_and_fit_in_a_label() -> None:
    names = {generated_name("a" * 100, number) for number in range(1000)}
    assert len(names) == 1000
    assert {len(name) for name in names} == {63}


def test_the_suffix_is_reproducible() -> None:
    assert generated_name("job-", 1) == "job-bbbbc"
