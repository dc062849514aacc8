"""`berth completion`: prints argcomplete's script for a shell."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import OK
from scheduler.cli.parsers import add_command
from scheduler.escaping import unwrapped

if TYPE_CHECKING:
    import argparse

    from scheduler.cli.parsers import SubParsers

_EPILOG: Final = """\
examples:
  source <(berth completion bash)    in ~/.bashrc
  source <(berth completion zsh)     in ~/.zshrc, after compinit
  berth completion fish | source     in ~/.config/fish/config.fish
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "completion",
        help="print a shell completion script",
        description="Print a script that completes commands, flags, types and file names.",
        epilog=_EPILOG,
    )
    parser.add_argument("shell", choices=("bash", "zsh", "fish", "powershell"), help="the shell")


def main(namespace: argparse.Namespace) -> int:
    """Print the script."""
    from argcomplete.shell_integration import shellcode

    print(shellcode(["berth"], shell=namespace.shell), file=unwrapped(sys.stdout))
    return OK
