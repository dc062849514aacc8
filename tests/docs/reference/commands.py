"""Generates the reference of commands and flags from the argument parsers.

It does not use argparse's formatter, whose output depends on Python's version, the terminal and the locale.
"""

from __future__ import annotations

import argparse
import re
from collections import defaultdict
from typing import TYPE_CHECKING, NamedTuple

from tests.docs.reference import markdown
from tests.docs.reference.markdown import capitalized, code, codes, link, table, text

if TYPE_CHECKING:
    from collections.abc import Iterator


class Group(NamedTuple):
    """Arguments under one title, as table rows. A command's ungrouped arguments have no title."""

    title: str
    description: str
    rows: tuple[tuple[str, str], ...]


def render(parser: argparse.ArgumentParser) -> str:
    commands = list(subcommands(parser))
    users = defaultdict(list)
    for command, _ in commands:
        for group in _groups(command):
            users[group].append(command.prog)
    shared = {group: names for group, names in users.items() if group.title and len(names) > 1}
    blocks = [
        "`berth help COMMAND` and `berth COMMAND --help` print the same information. Flags cannot be abbreviated.",
        table(("Command", "Purpose"), [(link(one.prog), text(capitalized(summary))) for one, summary in commands]),
        "## Global flags",
        *(block for group in _groups(parser) for block in _group_blocks(group)),
    ]
    for command, _ in commands:
        blocks += _command_blocks(command, shared)
    blocks.append("## Shared flags")
    for group, names in shared.items():
        heading, *rest = _group_blocks(group)
        blocks += [heading, f"For {', '.join(map(link, names))}.", *rest]
    return markdown.page("Commands and flags", "the help texts in scheduler/cli/ and scheduler/config/", blocks)


def subcommands(parser: argparse.ArgumentParser) -> Iterator[tuple[argparse.ArgumentParser, str]]:
    """Yield the parser and the summary of each subcommand, at any depth."""
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            summaries = {choice.dest: choice.help for choice in action._choices_actions}
            for name, command in action.choices.items():
                yield command, summaries[name]
                yield from subcommands(command)


def _command_blocks(command: argparse.ArgumentParser, shared: dict[Group, list[str]]) -> Iterator[str]:
    groups = _groups(command)
    shown = _shown(command._actions)
    flags = ["[flags]"] if any(action.option_strings for action in shown) else []
    usage = [command.prog, *(_value(action) for action in shown if not action.option_strings), *flags]
    yield f"## {command.prog}"
    yield f"```text\n{' '.join(usage)}\n```"
    yield from _paragraphs(command.description)
    yield from _paragraphs(command.epilog)
    own = [group for group in groups if group not in shared]
    for group in own:
        if not group.title:
            yield from _group_blocks(group)
    for exclusive in command._mutually_exclusive_groups:
        yield f"Use at most one of {codes(action.option_strings[-1] for action in exclusive._group_actions)}."
    if links := [link(_heading(group)) for group in groups if group in shared]:
        yield f"Shared flags: {', '.join(links)}."
    for group in own:
        if group.title:
            yield from _group_blocks(group)


def _paragraphs(plain: str | None) -> Iterator[str]:
    """Yield running text as paragraphs, and indented lines, such as examples, as code blocks."""
    for match in re.finditer(r"(?P<indented>(?:^  .*\n*)+)|(?:^(?!  ).+\n?)+", plain or "", re.MULTILINE):
        if match["indented"]:
            yield "\n".join(["```text", *(line[2:] for line in match[0].rstrip().splitlines()), "```"])
        else:
            yield text(capitalized(match[0]))


def _groups(parser: argparse.ArgumentParser) -> list[Group]:
    ungrouped = [*parser._positionals._group_actions, *parser._optionals._group_actions]
    parts = [("", "", ungrouped)] + [
        (group.title, group.description or "", group._group_actions)
        for group in parser._action_groups
        if group not in (parser._positionals, parser._optionals)
    ]
    groups = [Group(title, description, tuple(map(_row, _shown(actions)))) for title, description, actions in parts]
    return [group for group in groups if group.rows]


def _shown(actions: list[argparse.Action]) -> list[argparse.Action]:
    hidden = argparse._HelpAction | argparse._SubParsersAction
    return [action for action in actions if action.help != argparse.SUPPRESS and not isinstance(action, hidden)]


def _heading(group: Group) -> str:
    return text(capitalized(group.title.partition(" (")[0]))


def _group_blocks(group: Group) -> Iterator[str]:
    if group.title:
        yield f"### {_heading(group)}"
    if remark := group.title.partition(" (")[2].removesuffix(")"):
        yield text(f"See {remark}." if remark.startswith("docs/") else f"{capitalized(remark)}.")
    yield from _paragraphs(group.description)
    has_arguments = any(not usage.startswith("`-") for usage, _ in group.rows)
    yield table(("Argument or flag" if has_arguments else "Flag", "Meaning"), group.rows)


def _row(action: argparse.Action) -> tuple[str, str]:
    if not action.help:
        raise ValueError(f"the argument {action.dest} has no help text")
    # argparse's text for --version depends on the locale.
    meaning = "print the version and exit" if isinstance(action, argparse._VersionAction) else action.help
    *aliases, name = action.option_strings or [""]
    value = _value(action)
    usage = f"{name}[={value[1:]}" if name and action.nargs == "?" else f"{name} {value}".strip()
    return ", ".join(map(code, [*aliases, usage])), text(meaning % vars(action))


def _value(action: argparse.Action) -> str:
    name = action.metavar or "|".join(map(str, action.choices or ())) or action.dest.upper()
    forms = {None: name, 0: "", "?": f"[{name}]", "*": f"[{name} ...]", "+": f"{name} [{name} ...]"}
    optional_positional = not action.option_strings and not action.required and action.nargs is None
    return forms["?" if optional_positional else action.nargs]
