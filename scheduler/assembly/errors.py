"""Errors that prevent a scheduler process or a simulation from starting."""

from __future__ import annotations


class StartError(Exception):
    """Something that the process needs is unavailable. The message names it and suggests a fix."""


class SettingsError(StartError):
    """A flag, file or credential is unusable."""


class ManifestError(ValueError):
    """An input cannot be read. The message names the file, document and field."""
