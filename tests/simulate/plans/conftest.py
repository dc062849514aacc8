"""Fixtures for the tests of plans."""

from tests.cli.simulate.conftest import run

__all__ = ["run"]
