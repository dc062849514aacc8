"""Replays the Dockerfile without Docker, each stage in a bubblewrap sandbox with a root directory of its own.

The base image is approximated by the host's /usr and conda-forge's build of the Python version that FROM names.
``compiled_at_start`` checks an image's bytecode, here and in ``e2e.node``.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
from string import Template
from typing import TYPE_CHECKING

from e2e import tools

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from pathlib import Path

_SYSTEM = ("/usr", "/bin", "/lib", "/lib64")
_NOT_IN_BASE_IMAGE = ("__pycache__", "*.a", "conda-meta", "man", "terminfo")
TRACE_IMPORTS = {"PYTHONVERBOSE": "1"}
"""The environment that makes Python log where each module's code comes from."""


def compiled_at_start(log: str) -> list[str]:
    """Return the source files that a Python process compiled, given its log under ``TRACE_IMPORTS``.

    Raises ValueError if the log has no trace.
    """
    origins = re.findall(r"# code object from '?([^'\n]+)", log)
    if not origins:
        raise ValueError("the log does not trace imports")
    return [origin for origin in origins if not origin.endswith(".pyc")]


def copy_python(version: str, root: Path, prefix: str) -> None:
    """Install conda-forge's Python at ``prefix`` under ``root``, without bytecode, as in the official images."""
    source, target = tools.binary(f"python-{version}").parents[1], root / prefix.lstrip("/")
    shutil.copytree(source, target, symlinks=True, ignore=shutil.ignore_patterns(*_NOT_IN_BASE_IMAGE))
    (target / "bin" / "pip").write_text(f'#!/bin/sh\nexec {prefix}/bin/python -m pip "$@"\n')


class Stage:
    """One stage of the Dockerfile: its files and its runtime settings."""

    def __init__(self, root: Path, python_version: str) -> None:
        self.root = root
        self.python_version = python_version
        self.env = {"PATH": "/python/bin:/usr/bin:/bin"}
        self.workdir = "/"
        self.user = "0:0"
        self.entrypoint: list[str] = []
        copy_python(python_version, root, "/python")
        for directory in ("/tmp", "/etc"):  # bubblewrap would create them with mode 0700
            self.path(directory).mkdir(parents=True)

    def path(self, inside: str) -> Path:
        """Return the host path of a path in the stage."""
        return self.root / os.path.join(self.workdir, inside).lstrip("/")

    def run(self, script: str) -> None:
        """Execute a RUN instruction, with the host's network and pip settings. Raises CalledProcessError."""
        pip_settings = [os.path.expanduser(path) for path in ("~/.pip", "~/.config/pip")]
        sandbox = self._sandbox("/etc", "/run/systemd/resolve", *pip_settings)
        env = {name: value for name, value in os.environ.items() if name not in ("TMPDIR", "PYTHONPATH")}
        subprocess.run([*sandbox, "sh", "-c", script], env=env | self.env, check=True)

    def command(self, arguments: Sequence[str], files: Mapping[str, str]) -> list[str]:
        """Add ``files`` and return the command that runs the entry point as a restricted pod would.

        It runs as USER, without a passwd entry, and can write only to /tmp.
        """
        for name, text in files.items():
            self.path(name).parent.mkdir(parents=True, exist_ok=True)
            self.path(name).write_text(text)
        uid, gid = self.user.split(":")
        if os.geteuid() == 0:
            user = ["setpriv", "--reuid", uid, "--regid", gid, "--clear-groups", "--pdeathsig", "keep"]
        else:
            user = ["--unshare-user", "--uid", uid, "--gid", gid]
        read_only = ["--perms", "1777", "--tmpfs", "/tmp", "--remount-ro", "/"]
        return [*self._sandbox("/etc/hosts"), *read_only, *user, *self.entrypoint, *arguments]

    def _sandbox(self, *host_paths: str) -> list[str]:
        command = [str(tools.binary("bwrap")), "--die-with-parent", "--bind", str(self.root), "/"]
        for path in (*_SYSTEM, *host_paths):
            command += ["--ro-bind-try", path, path]
        command += ["--dev", "/dev", "--bind", "/proc", "/proc"]
        return [*command, "--chdir", self.workdir]


def build(context: Path, directory: Path) -> Stage:
    """Replay the Dockerfile of ``context`` under ``directory`` and return its last stage.

    Raises ValueError for an instruction that cannot be replayed.
    """
    arguments: dict[str, str] = {}
    stages: list[Stage] = []
    text = (context / "Dockerfile").read_text().replace("\\\n", " ")
    for instruction, rest in re.findall(r"^\s*(\w+) +(.*)", text, re.MULTILINE):
        if instruction == "ARG":
            arguments |= _assignments(rest, arguments)
        elif instruction == "FROM":
            base = re.fullmatch(r"python:([\d.]+)(?:-slim)?(?: AS (\w+))?", Template(rest).substitute(arguments))
            if base is None:
                raise ValueError(f"cannot replay FROM {rest}")
            stages.append(Stage(directory / (base[2] or str(len(stages))), base[1]))
        else:
            _apply(stages[-1], instruction, rest, context)
    return stages[-1]


def _apply(stage: Stage, instruction: str, rest: str, context: Path) -> None:
    match instruction:
        case "RUN":
            stage.run(rest)
        case "COPY":
            _copy(stage, rest, context)
        case "ENV":
            stage.env |= _assignments(rest, stage.env)
        case "WORKDIR":
            stage.workdir = rest
            stage.path(rest).mkdir(parents=True, exist_ok=True)
        case "USER":
            stage.user = rest
        case "ENTRYPOINT":
            stage.entrypoint = json.loads(rest)
        case "LABEL" | "EXPOSE" | "CMD":
            pass
        case _:
            raise ValueError(f"cannot replay {instruction} {rest}")


def _assignments(text: str, variables: Mapping[str, str]) -> dict[str, str]:
    return dict(word.split("=", 1) for word in shlex.split(Template(text).substitute(variables)))


def _copy(stage: Stage, text: str, context: Path) -> None:
    *sources, target = text.split()
    if sources[0].startswith("--from="):
        origin, ignored = stage.root.with_name(sources.pop(0).removeprefix("--from=")), []
    else:
        rules = (context / ".dockerignore").read_text().splitlines()
        if excluded := [source for source in sources if f"!{source}" not in rules]:
            raise ValueError(f".dockerignore excludes {excluded}")
        origin, ignored = context, [rule.removeprefix("**/") for rule in rules if rule.startswith("**/")]
    for source in (origin / name.lstrip("/") for name in sources):
        if source.is_dir():
            ignore = shutil.ignore_patterns(*ignored)
            # shutil.copy drops the files' times, which not every builder keeps.
            shutil.copytree(source, stage.path(target), symlinks=True, ignore=ignore, copy_function=shutil.copy)
        else:
            shutil.copy(source, stage.path(target))
