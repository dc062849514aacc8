"""Parser setup and argument types shared by the subcommands."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import TypeAlias

    SubParsers: TypeAlias = "argparse._SubParsersAction[argparse.ArgumentParser]"


def add_command(
    subparsers: SubParsers,
    name: str,
    *,
    help: str,  # noqa: A002 (argparse's name)
    description: str,
    epilog: str = "",
) -> argparse.ArgumentParser:
    """Add a subcommand parser that keeps the line breaks in its help text and rejects abbreviated flags."""
    return subparsers.add_parser(
        name,
        help=help,
        description=description,
        epilog=epilog,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )


def whole(*, least: int) -> Callable[[str], int]:
    """Return an argparse type for integers of at least `least`. It raises argparse.ArgumentTypeError."""

    def read(text: str) -> int:
        value = _digits(text)
        if value is None or value < least:
            raise argparse.ArgumentTypeError(f"{text!r} is not a number from {least} up")
        return value

    return read


def port(text: str) -> int:
    """Parse a TCP port; 0 means unspecified. Raises argparse.ArgumentTypeError."""
    value = _digits(text)
    if value is None or value > 65535:
        raise argparse.ArgumentTypeError(f"{text!r} is not a port from 1 to 65535")
    return value


def _digits(text: str) -> int | None:
    return int(text) if text.isascii() and text.isdecimal() else None
