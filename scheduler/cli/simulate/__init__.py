"""The `berth simulate` command: flags, inputs and output formats."""

from scheduler.cli.simulate.command import add_parser, main

__all__ = ["add_parser", "main"]
