"""Fixtures shared with the tests of the scheduler process."""

from tests.app.conftest import eventually, kubeconfig, server

__all__ = ["eventually", "kubeconfig", "server"]
