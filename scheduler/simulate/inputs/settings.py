"""Applies `--set PATH=VALUE` to a configuration before it is decoded."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.simulate.inputs.yaml_text import YamlError, documents
from scheduler.simulate.world import ChangeError

if TYPE_CHECKING:
    from collections.abc import Sequence

_STEP: Final = re.compile(r"\.?([A-Za-z][A-Za-z0-9]*)|\[([^\[\]]+)\]")
_NAME_FIELDS: Final = ("name", "schedulerName")
_SCHEDULER: Final = "default-scheduler"


class Setting(msgspec.Struct, frozen=True):
    """A field path, such as "profiles[0].plugins.multiPoint.enabled[NodeAffinity].weight", and its new value."""

    steps: tuple[str | int, ...]
    value: Any
    text: str


def parse_setting(text: str) -> Setting:
    """Parse PATH=VALUE, where VALUE is YAML. Raises ChangeError."""
    path, separator, value = text.partition("=")
    steps: list[str | int] = []
    position = 0
    while position < len(path) and (match := _STEP.match(path, position)) is not None:
        name, subscript = match.groups()
        steps.append(name if name is not None else int(subscript) if subscript.isdecimal() else f"[{subscript}]")
        position = match.end()
    if not separator or not steps or position < len(path) or not isinstance(steps[0], str) or steps[0][0] == "[":
        example = "as in percentageOfNodesToScore=100 or profiles[0].plugins.multiPoint.enabled[NodeAffinity].weight=5"
        raise ChangeError(f"--set {text}: write PATH=VALUE, {example}")
    try:
        found = [item for _, item in documents(value)]
    except YamlError as exc:
        raise ChangeError(f"--set {text}: the value is not valid YAML: {exc.detail}") from exc
    return Setting(tuple(steps), found[0] if found else None, text)


def with_settings(config: dict[str, Any], settings: Sequence[Setting]) -> dict[str, Any]:
    """Return a copy of an undecoded configuration with the settings applied. Raises ChangeError."""
    changed: dict[str, Any] = msgspec.json.decode(msgspec.json.encode(config, enc_hook=str))
    for setting in settings:
        _set(changed, setting)
    return changed


def _set(parent: Any, setting: Setting) -> None:
    steps = setting.steps
    for index, step in enumerate(steps):
        last = index == len(steps) - 1
        following = None if last else steps[index + 1]
        if isinstance(step, str) and not step.startswith("["):
            if not isinstance(parent, dict):
                raise ChangeError(f"--set {setting.text}: {_format_path(steps[:index])} has no fields")
            if last:
                parent[step] = setting.value
                return
            if parent.get(step) is None:
                parent[step] = {} if isinstance(following, str) and not following.startswith("[") else []
            parent = parent[step]
            continue
        if not isinstance(parent, list):
            raise ChangeError(f"--set {setting.text}: {_format_path(steps[:index])} is not a list")
        number = _item_index(parent, step, steps[:index], setting)
        if last:
            parent[number] = setting.value
            return
        parent = parent[number]


def _item_index(items: list[Any], step: str | int, path: Sequence[str | int], setting: Setting) -> int:
    """Return the index of a list item, appending it if it is missing. A numeric step can append only at the end."""
    if isinstance(step, int):
        if step == len(items):
            items.append({"schedulerName": _SCHEDULER} if path == ("profiles",) and not items else {})
        if step >= len(items):
            raise ChangeError(
                f"--set {setting.text}: {_format_path(path)} has {len(items)} items; the next is [{len(items)}]"
            )
        return step
    name = step[1:-1]
    for number, item in enumerate(items):
        if isinstance(item, dict) and name in [item.get(field) for field in _NAME_FIELDS]:
            return number
    items.append({_NAME_FIELDS[1] if path == ("profiles",) else _NAME_FIELDS[0]: name})
    return len(items) - 1


def _format_path(steps: Sequence[str | int]) -> str:
    text = "".join(f"[{s}]" if isinstance(s, int) else s if s.startswith("[") else f".{s}" for s in steps)
    return text.removeprefix(".") or "the configuration"
