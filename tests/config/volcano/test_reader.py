"""Collecting a conf's errors and warnings."""

from scheduler.config.volcano.reader import Reader


def test_a_mapping_keeps_its_known_keys_and_null_is_empty():
    reader = Reader()
    assert reader.mapping({"name": 1, "nmae": 2}, "a", ["name"]) == {"name": 1}
    assert reader.mapping({"any": 1}, "b") == {"any": 1}
    assert reader.mapping(None, "c") == reader.mapping([], "d") == {}
    assert reader.warnings == ['a.nmae is ignored: Volcano does not read this key, did you mean "name"?']
    assert [error.path for error in reader.errors] == ["d"]
