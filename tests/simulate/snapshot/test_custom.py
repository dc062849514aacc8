import io

import pytest

from scheduler.api.kinds import Kind
from scheduler.simulate.snapshot.archive import read_snapshot, write_snapshot
from tests.fakes.kinds import GROUPS, OTHER_GROUPS, group


def round_trip(*objects, anonymize=False):
    out = io.BytesIO()
    write_snapshot(out, objects, taken="", anonymize=anonymize)
    return read_snapshot(io.BytesIO(out.getvalue()), "test")


def test_kinds_of_one_name_stay_apart():
    _, items = round_trip(GROUPS.stored(group(1)), OTHER_GROUPS.stored(group(2)))
    assert [item for _, item in items] == [group(1), group(2, "b.example/v1")]


@pytest.mark.parametrize("anonymize", [True, False])
def test_anonymized_snapshot_has_no_trace_of_custom_objects(anonymize):
    text = repr(round_trip(GROUPS.stored(group(name="payroll")), anonymize=anonymize))
    assert [word not in text for word in ("payroll", "a.example", "podgroups")] == [anonymize] * 3


def test_secrets_are_never_written():
    about, items = round_trip(Kind("v1", "Secret", "secrets").stored({"metadata": {"name": "s"}}))
    assert (items, list(about.left_out)) == ([], ["secrets"])
