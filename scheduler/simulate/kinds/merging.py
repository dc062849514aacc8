"""Merges and compares JSON values. No function changes its arguments."""

from __future__ import annotations

from typing import Any, Final

from scheduler.simulate.revision import is_applied, revision_of

_PLACEMENT: Final = (
    *("nodeSelector", "nodeName", "affinity", "tolerations", "topologySpreadConstraints"),
    *("priorityClassName", "runtimeClassName", "schedulingGates", "resources", "resourceClaims"),
)


def patched(base: Any, patch: Any, *, if_absent: bool = False, replace_lists: bool = False) -> Any:
    """Merge maps by key and lists by their items' `name`; other items are appended. `if_absent` lets `base` win.

    With `replace_lists`, lists are not merged.
    """
    if base is None or patch is None:
        return patch if base is None else base
    if isinstance(base, dict) and isinstance(patch, dict):
        return base | {
            key: patched(base.get(key), value, if_absent=if_absent, replace_lists=replace_lists)
            for key, value in patch.items()
        }
    if replace_lists or not (isinstance(base, list) and isinstance(patch, list)):
        return base if if_absent else patch
    result = list(base)
    names = [_name(item) for item in base]
    for item in patch:
        if _name(item) is not None and _name(item) in names:
            position = names.index(_name(item))
            result[position] = patched(result[position], item, if_absent=if_absent)
        elif item not in base:
            result.append(item)
    return result


def _name(item: Any) -> Any:
    return item.get("name") if isinstance(item, dict) else None


def applied(live: Any, manifest: Any, last: Any) -> Any:
    """Apply a manifest over a stored value as kubectl does. `last` is the manifest that was applied before, if known.

    A field that the manifest omits stays, unless `last` has it. Lists and pod specs are replaced whole.
    """
    if not (isinstance(live, dict) and isinstance(manifest, dict)) or "containers" in manifest:
        return manifest
    last = last if isinstance(last, dict) else {}
    kept = {key: value for key, value in live.items() if key not in last}
    return kept | {key: applied(live.get(key), value, last.get(key)) for key, value in manifest.items()}


def with_changes(live: Any, before: Any, after: Any) -> Any:
    """Return `live` with the differences between `before` and `after`."""
    if before == after:
        return live
    if all(isinstance(each, dict) for each in (live, before, after)):
        keys = dict.fromkeys((*live, *after))
        result = {key: with_changes(live.get(key), before.get(key), after.get(key)) for key in keys}
        return {key: value for key, value in result.items() if value is not None}
    if all(isinstance(each, list) for each in (live, before, after)) and len(live) == len(before) == len(after):
        return list(map(with_changes, live, before, after))
    return after


def same_template(stored: dict[str, Any], manifest: dict[str, Any]) -> bool:
    """Return whether a manifest's pod template is the stored one, apart from the defaults that an operator adds."""
    if revision_of(stored) == revision_of(manifest):
        return True
    return is_applied(manifest, stored) and revision_of(_placement(stored)) == revision_of(_placement(manifest))


def _placement(template: dict[str, Any]) -> dict[str, Any]:
    spec = template["spec"]
    containers = [*(spec.get("initContainers") or ()), *spec["containers"]]
    return {key: spec.get(key) for key in _PLACEMENT} | {"containers": [each.get("resources") for each in containers]}
