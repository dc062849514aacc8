"""Configuration errors, worded like apimachinery's field.Error.

Source of the wording: apimachinery pkg/util/validation/field/errors.go.
"""

from __future__ import annotations

import difflib
import re
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.config.duration import Duration

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

INVALID: Final = "Invalid value"
REQUIRED: Final = "Required value"
DUPLICATE: Final = "Duplicate value"
UNSUPPORTED: Final = "Unsupported value"
FORBIDDEN: Final = "Forbidden"
UNKNOWN_FIELD: Final = "unknown field"
PLAIN: Final = ""

_WITHOUT_VALUE: Final = frozenset({REQUIRED, FORBIDDEN})
_SIMILARITY: Final = 0.75
_WORD: Final = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[0-9]+")


class FieldError(msgspec.Struct, frozen=True, kw_only=True):
    """One error and the field that it concerns.

    `path` is the field's place ("profiles[0].plugins.score.enabled[1]"), "" for the document as a whole. `kind`
    is one of this module's constants; `value` is what was found there, shown unless the kind has no value.
    """

    path: str
    kind: str
    value: Any = None
    detail: str = ""

    def __str__(self) -> str:
        if self.kind == UNKNOWN_FIELD:
            return f'unknown field "{self.path}"{self.detail}'
        if self.kind == PLAIN:
            return f"{self.path}: {self.detail}" if self.path else self.detail
        body = self.kind if self.kind in _WITHOUT_VALUE else f"{self.kind}: {show_value(self.value)}"
        body = f"{body}: {self.detail}" if self.detail else body
        return f"{self.path}: {body}" if self.path else body


class ConfigError(ValueError):
    """A configuration that can't be used; `errors` has every reason, `source` says where it was read from."""

    def __init__(self, source: str, errors: Iterable[FieldError]) -> None:
        self.source = source
        unique = {str(error): error for error in errors}
        self.errors: tuple[FieldError, ...] = tuple(unique.values())
        super().__init__("\n".join(f"{source}: {text}" if source else text for text in unique))


def show_value(value: Any) -> str:
    """Format `value` as field.Error does: numbers and booleans unquoted, everything else as JSON."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, Duration):
        return f'"{value}"'
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    return msgspec.json.encode(value, enc_hook=str).decode()


def invalid(path: str, value: Any, detail: str) -> FieldError:
    """`path: Invalid value: value: detail`."""
    return FieldError(path=path, kind=INVALID, value=value, detail=detail)


def required(path: str, detail: str = "") -> FieldError:
    """`path: Required value: detail`."""
    return FieldError(path=path, kind=REQUIRED, detail=detail)


def duplicate(path: str, value: Any) -> FieldError:
    """`path: Duplicate value: value`."""
    return FieldError(path=path, kind=DUPLICATE, value=value)


def forbidden(path: str, detail: str) -> FieldError:
    """`path: Forbidden: detail`."""
    return FieldError(path=path, kind=FORBIDDEN, detail=detail)


def not_supported(path: str, value: Any, supported: Sequence[str]) -> FieldError:
    """`path: Unsupported value: value: supported values: ...`."""
    listed = ", ".join(f'"{name}"' for name in supported)
    return FieldError(path=path, kind=UNSUPPORTED, value=value, detail=f"supported values: {listed}")


def plain(detail: str, path: str = "") -> FieldError:
    """An error whose whole text is `detail`."""
    return FieldError(path=path, kind=PLAIN, detail=detail)


def unknown_field(path: str, known: Iterable[str], *, name: str = "") -> FieldError:
    """`unknown field "path"`, with the field that was probably meant if one of `known` is close.

    `name` is the last element of `path`, and is needed if it can contain dots.
    """
    hint = closest(name or path.rpartition(".")[2], known)
    return FieldError(path=path, kind=UNKNOWN_FIELD, detail=hint and f", {hint}")


def closest(name: str, known: Iterable[str]) -> str:
    """`did you mean "..."?` for the known name that `name` most probably misspells, or ""."""
    by_lower = {candidate.lower(): candidate for candidate in known if _differs_by_spelling(name, candidate)}
    matches = difflib.get_close_matches(name.lower(), by_lower, n=1, cutoff=_SIMILARITY)
    return f'did you mean "{by_lower[matches[0]]}"?' if matches else ""


def words(name: str) -> list[str]:
    """Split a name at punctuation and at changes of case, into lowercase words."""
    return [word.lower() for word in _WORD.findall(name)]


def _differs_by_spelling(name: str, candidate: str) -> bool:
    """Return whether two names are alike apart from the words that they share, such as a plugin's prefix."""
    ours, theirs = words(name), words(candidate)
    left = "".join(word for word in ours if word not in theirs)
    right = "".join(word for word in theirs if word not in ours)
    if not right:  # Several added words name something else.
        return len(ours) <= len(theirs) + 1
    if left.startswith(right) or right.startswith(left) or sorted(left) == sorted(right):
        return True
    return difflib.SequenceMatcher(None, right, left).ratio() >= _SIMILARITY


def child(path: str, *names: str) -> str:
    """Return the path of a field below `path`, which may be ""."""
    return ".".join((path, *names) if path else names)
