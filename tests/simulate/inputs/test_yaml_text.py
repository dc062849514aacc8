"""YAML is parsed as kubectl parses it."""

from __future__ import annotations

import pytest

from scheduler.simulate.inputs.yaml_text import YamlError, documents


def value(text: str) -> object:
    """Return the value of a text with one document."""
    ((_, found),) = documents(text)
    return found


class TestPlainScalars:
    @pytest.mark.parametrize("text", ["true", "True", "TRUE", "yes", "Yes", "on", "ON", "y", "Y"])
    def test_words_for_true(self, text: str) -> None:
        assert value(text) is True

    @pytest.mark.parametrize("text", ["false", "no", "NO", "off", "Off", "n", "N"])
    def test_words_for_false(self, text: str) -> None:
        assert value(text) is False

    @pytest.mark.parametrize("text", ["~", "null", "Null", "NULL", "---"])
    def test_words_for_null(self, text: str) -> None:
        assert value(text) is None

    @pytest.mark.parametrize(
        ("text", "number"),
        [
            ("12", 12),
            ("-3", -3),
            ("+3", 3),
            ("1_000", 1000),
            ("0755", 0o755),
            ("0o755", 0o755),
            ("0x1F", 31),
            ("0b101", 5),
            ("-0b101", -5),
            ("0", 0),
            ("18446744073709551615", 2**64 - 1),
        ],
    )
    def test_integers(self, text: str, number: int) -> None:
        found = value(text)
        assert found == number
        assert isinstance(found, int)

    @pytest.mark.parametrize(
        ("text", "number"),
        [("0.5", 0.5), (".5", 0.5), ("1e-3", 0.001), ("1e21", 1e21), ("18446744073709551616", 2.0**64), ("08", 8)],
    )
    def test_other_numbers(self, text: str, number: float) -> None:
        assert value(text) == number

    @pytest.mark.parametrize(("text", "number"), [("1e3", 1000), ("2.0", 2), ("09", 9)])
    def test_whole_numbers_are_integers_as_in_json(self, text: str, number: int) -> None:
        assert repr(value(text)) == str(number)

    @pytest.mark.parametrize(
        "text", ["22:22", "2026-01-01", "2026-01-01T00:00:00Z", "1Gi", "100m", "yES", "1.2.3", "0xZ", "--", "0_b1x"]
    )
    def test_other_scalars_are_strings(self, text: str) -> None:
        assert value(f"- {text}") == [text]

    @pytest.mark.parametrize("text", ['"yes"', "'yes'", "!!str yes", "|-\n  yes"])
    def test_quoted_or_tagged_scalars_are_strings(self, text: str) -> None:
        assert value(f"a: {text}") == {"a": "yes"}

    @pytest.mark.parametrize("text", [".inf", "-.inf", ".nan"])
    def test_rejects_non_finite_numbers(self, text: str) -> None:
        with pytest.raises(YamlError, match="not a valid JSON number") as caught:
            value(f"a:\n  b: {text}")
        assert (caught.value.line, caught.value.column) == (2, 6)


class TestMappings:
    def test_keys_become_strings(self) -> None:
        assert value("{1: a, on: b, 1.5: c, x: d}") == {"1": "a", "true": "b", "1.5": "c", "x": "d"}

    def test_the_last_duplicate_key_wins(self) -> None:
        assert value("a: 1\na: 2") == {"a": 2}

    def test_merge_keys_fill_in_missing_keys(self) -> None:
        text = "base: &base {a: 1, b: 1}\nmore: &more {b: 2, c: 2}\nit: {<<: [*base, *more], a: 0}"
        found = value(text)
        assert isinstance(found, dict)
        assert found["it"] == {"a": 0, "b": 1, "c": 2}

    @pytest.mark.parametrize(
        ("text", "message"),
        [
            ("{[1]: a}", "a key must be a string"),
            ("{null: a}", "a key must be a string"),
            ("{<<: 1}", "map merge requires map or sequence of maps"),
            ("a: *b", "anchor 'b' is undefined"),
            ("a: &a [*a]", "its value contains itself"),
        ],
    )
    def test_rejects_mappings_without_a_json_equivalent(self, text: str, message: str) -> None:
        with pytest.raises(YamlError, match=message):
            value(text)


class TestDocuments:
    def test_yields_each_documents_first_line(self) -> None:
        assert list(documents("# first\na: 1\n---\nb: 2\n---\n# nothing\n---\nc: 3\n")) == [
            (2, {"a": 1}),
            (4, {"b": 2}),
            (7, None),
            (8, {"c": 3}),
        ]

    def test_anchors_are_scoped_to_their_document(self) -> None:
        with pytest.raises(YamlError, match="is undefined"):
            list(documents("a: &x 1\n---\nb: *x\n"))

    def test_comments_alone_yield_no_document(self) -> None:
        assert list(documents("# only a comment\n")) == []


class TestHostileInput:
    def test_a_syntax_error_has_its_line(self) -> None:
        with pytest.raises(YamlError) as caught:
            value("a: 1\nb: [1, 2\nc: 3\n")
        assert caught.value.line == 3

    def test_limits_alias_expansion(self) -> None:
        lines = ["a0: &a0 [x, x, x, x, x, x, x, x, x, x]"]
        lines += [f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]" for n in range(1, 9)]
        with pytest.raises(YamlError, match="aliases expand to too much data"):
            value("\n".join(lines))

    @pytest.mark.parametrize("depth", [800, 100_000])
    def test_depth_is_limited(self, depth: int) -> None:
        with pytest.raises(YamlError, match=r"nested too deeply|maximum nesting depth"):
            value("[" * depth + "]" * depth)

    def test_rejects_control_characters(self) -> None:
        with pytest.raises(YamlError, match=r"control characters are not allowed|special characters"):
            value("a: \x01")
