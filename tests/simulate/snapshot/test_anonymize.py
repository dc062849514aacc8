"""A marker planted in every string of every struct does not reach an anonymized snapshot."""

from __future__ import annotations

import io
from typing import Any

import msgspec
import pytest
from msgspec import inspect
from msgspec.structs import replace

from scheduler.api.resources import RESOURCES
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.snapshot import allowlist
from scheduler.simulate.snapshot.archive import MOST_BYTES, write_snapshot
from scheduler.simulate.snapshot.packing import unpack
from scheduler.simulate.snapshot.renames import Renames
from scheduler.simulate.snapshot.trimming import ANNOTATIONS
from scheduler.simulate.workloads import Workload
from tests.builders import pod

MARKER = "payroll"
KNOWN_KEYS = allowlist.KEYS | allowlist.RESOURCE_NAMES | ANNOTATIONS
FILES = {f"{name}.json" for name in ("snapshot", "workloads", *(resource.plural for resource in RESOURCES))}
TYPES = inspect.multi_type_info([Workload, *(resource.type for resource in RESOURCES)])


def planted(type_: inspect.Type, text: str) -> Any:
    """Return a value of `type_` with `text` in every string and under every well-known key."""
    match type_:
        case inspect.Metadata():
            return planted(type_.type, text)
        case inspect.UnionType():
            options = [planted(each, text) for each in type_.types if not isinstance(each, inspect.NoneType)]
            return text if text in options else options[0]
        case inspect.StructType():
            return type_.cls(**{field.name: planted(field.type, text) for field in type_.fields})
        case inspect.CollectionType():
            return (planted(type_.item_type, text),)
        case inspect.TupleType():
            return tuple(planted(each, text) for each in type_.item_types)
        case inspect.DictType():
            return dict.fromkeys((text, *KNOWN_KEYS), planted(type_.value_type, text))
        case _:
            return 1 if isinstance(type_, inspect.IntType | inspect.BoolType) else text


def unpacked(objects: list[Any], **options: Any) -> str:
    out = io.BytesIO()
    write_snapshot(out, objects, taken="", anonymize=True, keep_annotations=["*"], **options)
    out.seek(0)
    return b"".join(content for _, content in unpack(out, "s", FILES, MOST_BYTES)).decode().lower()


def leaks(text: str) -> int:
    workload, *objects = (planted(type_, text) for type_ in TYPES)
    findings = [Finding(FindingKind.NOT_SIMULATED, text, text)]
    return unpacked(objects, workloads=[workload], findings=findings).count(MARKER)


@pytest.mark.parametrize(
    "form",
    [
        *("{}", "system-{}", "{0}-{0}-{0}", "1{}", "2026-01-01T00:00:00Z{}", "aws://{0}/{0}", "Ready,{}"),
        *("node-role.kubernetes.io/{}", "{0}.k8s.io/{0}", "hugepages-{}", "requests.{0}.com/{0}"),
        *("{0}.storageclass.storage.k8s.io/{0}", "deviceclass.resource.kubernetes.io/{}"),
    ],
)
def test_no_string_leaks(form: str) -> None:
    assert leaks(form.format(MARKER)) == 0


def test_one_copied_field_is_detected(monkeypatch: pytest.MonkeyPatch) -> None:
    table = Renames.table
    monkeypatch.setattr(Renames, "table", lambda self: {**table(self), "PodCondition.type": lambda _, value: value})
    assert leaks(MARKER) > 0


class FutureStatus(msgspec.Struct):
    account: str
    details: dict[str, Any]


def test_a_field_without_a_rule_does_not_leak() -> None:
    text = unpacked([replace(pod("p").build(), status=FutureStatus("123456789", {MARKER: [{"a": MARKER}]}))])
    assert "account" in text
    assert MARKER not in text
    assert "123456789" not in text
