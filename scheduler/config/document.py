"""Parses one YAML or JSON document into plain JSON values, rejecting duplicate keys."""

from __future__ import annotations

import json
import math
import re
from typing import TYPE_CHECKING, Any

import yaml

from scheduler.config.aliases import AliasBudget
from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.config.errors import ConfigError, FieldError, plain

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator


def parse_document(text: str | bytes, *, source: str, keep_floats: bool = False) -> Any:
    """The document in `text` as dicts, lists, strings, numbers, booleans and None.

    Raises ConfigError, with the lines, if `text` is not YAML or JSON, repeats a key, uses a key that isn't a
    string, or holds several documents; all repeated keys are listed. YAML's `2.0` becomes an int unless `keep_floats`.
    """
    if isinstance(text, bytes):
        try:
            text = to_utf8(text).decode()
        except EncodingError as exc:
            raise ConfigError(source, [plain(str(exc))]) from exc
    if text.lstrip().startswith("{"):
        try:
            return _parse_json(text, source)
        except ConfigError:
            raise
        except (ValueError, RecursionError):
            pass  # it may be a YAML flow mapping; otherwise the YAML parser reports the error
    return _parse_yaml(text, source, keep_floats=keep_floats)


def _parse_json(text: str, source: str) -> Any:
    problems: list[FieldError] = []

    def unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        seen: set[str] = set()
        for key, _ in pairs:
            if key in seen:
                problems.append(plain(f'duplicate field "{key}"'))
            seen.add(key)
        return dict(pairs)

    def finite(number: str) -> float:
        if not math.isfinite(value := float(number)):
            problems.append(plain(f"{number} is not a valid JSON number"))
        return value

    value = json.loads(text, object_pairs_hook=unique, parse_constant=finite, parse_float=finite)
    if problems:
        raise ConfigError(source, problems)
    return value


class _Loader(yaml.SafeLoader):
    """PyYAML's safe loader without dates, which notes keys that are repeated or aren't strings."""

    problems: list[FieldError]
    keep_floats: bool


_MERGE_TAG = "tag:yaml.org,2002:merge"


def _construct_mapping(loader: _Loader, node: yaml.MappingNode) -> dict[Hashable, Any]:
    seen: set[Hashable] = set()
    for key_node, _ in node.value:
        if key_node.tag == _MERGE_TAG:
            continue
        key = loader.construct_object(key_node, deep=True)
        line = key_node.start_mark.line + 1
        if not isinstance(key, str):
            loader.problems.append(plain(f"line {line}: key {key!r} is not a string"))
        elif key in seen:
            loader.problems.append(plain(f'line {line}: key "{key}" already set in map'))
        else:
            seen.add(key)
    loader.flatten_mapping(node)
    return loader.construct_mapping(node, deep=True)


def _construct_float(loader: _Loader, node: yaml.ScalarNode) -> float | int:
    """Parse a float. A whole number becomes an int, as in kube-scheduler's YAML-to-JSON conversion."""
    value = yaml.SafeLoader.construct_yaml_float(loader, node)
    if not math.isfinite(value):
        loader.problems.append(plain(f"line {node.start_mark.line + 1}: {node.value} is not a valid JSON number"))
    return int(value) if not loader.keep_floats and value.is_integer() else value


_FLOAT_TAG = "tag:yaml.org,2002:float"
_Loader.add_constructor(yaml.resolver.BaseResolver.DEFAULT_MAPPING_TAG, _construct_mapping)
_Loader.add_constructor(_FLOAT_TAG, _construct_float)
_Loader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in resolvers if tag != "tag:yaml.org,2002:timestamp"]
    for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
}
# PyYAML wants a point in a number with an exponent; Go's reader takes 1e3, too.
_Loader.add_implicit_resolver(_FLOAT_TAG, re.compile(r"[-+]?[0-9]+[eE][-+]?[0-9]+$"), list("-+0123456789"))


def _parse_yaml(text: str, source: str, *, keep_floats: bool) -> Any:
    try:
        loader = _Loader(text)
        loader.problems = []
        loader.keep_floats = keep_floats
        documents = list(_documents(loader))
    except yaml.YAMLError as error:
        raise ConfigError(source, [plain(f"not YAML: {error}")]) from error
    except ValueError as error:  # a number of thousands of digits, or too many aliases
        raise ConfigError(source, [plain(f"not a configuration: {error}")]) from error
    except (LookupError, AttributeError, TypeError) as exc:  # PyYAML does not validate `!!bool maybe`
        raise ConfigError(source, [plain("not YAML: a value does not match its explicit tag")]) from exc
    except RecursionError as error:
        raise ConfigError(source, [plain("not a configuration: nested too deeply")]) from error
    if loader.problems:
        raise ConfigError(source, loader.problems)
    filled = [document for document in documents if document is not None]
    if len(filled) > 1:
        raise ConfigError(source, [plain(f"expected one YAML document, found {len(filled)}")])
    return filled[0] if filled else None


def _documents(loader: _Loader) -> Iterator[Any]:
    budget = AliasBudget()
    while loader.check_node():
        node = loader.get_node()
        if node is not None:
            budget.spend_document(node)
            yield loader.construct_document(node)
