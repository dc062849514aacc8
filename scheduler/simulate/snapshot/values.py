"""Anonymizes enum values, amounts and resource names against the allowlist."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.resource_names import is_extended, is_huge_pages, is_scalar
from scheduler.simulate.snapshot.allowlist import NUMBER, RESOURCE_NAMES, TIME, WORDS

if TYPE_CHECKING:
    from scheduler.simulate.snapshot.pseudonyms import Names

_OF_STORAGE_CLASS: Final = ".storageclass.storage.k8s.io/"
_DEVICE_CLASS: Final = "deviceclass.resource.kubernetes.io/"


def allowed_value(names: Names, value: Any, *, amounts: bool = False) -> Any:
    """Return `value` with a pseudonym for each string that is not allowlisted.

    With `amounts`, quantities and times are kept too, and the keys of a map are resource names.
    """
    if value is None or isinstance(value, int | float):
        return value
    if isinstance(value, dict):
        rename_key = resource_name if amounts else allowed_value
        return {rename_key(names, key): allowed_value(names, item, amounts=amounts) for key, item in value.items()}
    if isinstance(value, tuple | list):
        return [allowed_value(names, item, amounts=amounts) for item in value]
    text = str(value)
    if text in WORDS or (amounts and (NUMBER.fullmatch(text) or TIME.fullmatch(text))):
        return text
    return names.name("word", text)


def resource_name(names: Names, name: str) -> str:
    """Return an allowlisted resource name, or a pseudonym that the scheduler and quotas treat the same way."""
    if name in RESOURCE_NAMES or (is_huge_pages(name) and NUMBER.fullmatch(name.partition("-")[2])):
        return name
    storage_class, infix, rest = name.rpartition(_OF_STORAGE_CLASS)
    if infix:
        return names.name("storageclass", storage_class) + infix + resource_name(names, rest)
    prefix = next((prefix for prefix in ("requests.", "limits.") if name.startswith(prefix)), "")
    name = name.removeprefix(prefix)
    if prefix and not name.startswith(("requests.", "limits.")):
        return prefix + resource_name(names, name)
    if name.startswith(_DEVICE_CLASS):
        return _DEVICE_CLASS + names.name("deviceclass", name.removeprefix(_DEVICE_CLASS))
    domain = "example.com/" if is_extended(name) else "kubernetes.io/" if is_scalar(name) else ""
    return domain + names.name("resource", prefix + name)
