"""Build hooks for the two parts of Berth that depend on the platform.

The C kernels are compiled if there is a compiler. cel-expr-python is a dependency if it has a wheel for the Python
that builds Berth, so build on the kind of platform that you install on.

    python hatch_build.py                      compile the kernels in place
    python hatch_build.py requirements.lock    print the part of a lock file that this platform can install
"""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import numpy as np
from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface
from packaging.tags import sys_tags
from setuptools import Distribution, Extension
from setuptools.errors import BaseError, CompileError, LinkError

if TYPE_CHECKING:
    from collections.abc import Iterable

    from packaging.tags import Tag

MODULE = "scheduler.kernels._compiled"
SOURCE = "scheduler/kernels/_compiled.c"
# Scores must equal those of the Python fallback bit for bit, so multiply-add must not be fused.
FLAGS = [] if sys.platform == "win32" else ["-O3", "-ffp-contract=off"]
# The wheels of cel-expr-python 0.1.4, which has no source distribution.
CEL_ABIS = {"cp311", "cp312", "cp313", "cp314"}
CEL_PLATFORMS = {
    "manylinux_2_27_x86_64",
    "manylinux_2_26_aarch64",
    "macosx_10_15_x86_64",
    "macosx_11_0_arm64",
    "win_amd64",
}


def has_cel_wheel(tags: Iterable[Tag]) -> bool:
    """Return whether an interpreter that supports these wheel tags can install cel-expr-python."""
    return any(tag.abi in CEL_ABIS and tag.platform in CEL_PLATFORMS for tag in tags)


def installable(lock: str, tags: Iterable[Tag]) -> str:
    """Return a lock file's text, without cel-expr-python and its hashes if it has no wheel for these tags."""
    return lock if has_cel_wheel(tags) else re.sub(r"(?m)^cel-expr-python==.*\n(?:[ \t].*\n)*", "", lock)


class Dependencies(MetadataHookInterface):
    """Sets the project's dependencies from this hook's table in pyproject.toml."""

    def update(self, metadata: dict[str, Any]) -> None:
        """Add the dependencies, with cel-expr-python if it can be installed here."""
        cel = [self.config["cel"]] if has_cel_wheel(sys_tags()) else []
        metadata["dependencies"] = [*self.config["dependencies"], *cel]


def compile_in_place() -> None:
    """Put the module beside its source, in the tree that is the working directory.

    Raises BaseError, CompileError or LinkError; then there is none.
    """
    extension = Extension(MODULE, [SOURCE], include_dirs=[np.get_include()], extra_compile_args=FLAGS)
    command = Distribution({"name": "berth", "ext_modules": [extension]}).get_command_obj("build_ext")
    command.inplace = command.force = True
    with TemporaryDirectory() as directory:
        command.build_temp = directory
        command.ensure_finalized()
        Path(command.get_ext_fullpath(MODULE)).unlink(missing_ok=True)  # better none than an old one
        command.run()


class CompiledModule(BuildHookInterface[Any]):
    """Adds the module to a wheel. It is compiled in place, so it is there for an editable installation as well."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Compile it, if that works: then the wheel is for this platform and version of Python only."""
        del version
        if self.target_name != "wheel":
            return
        if not has_cel_wheel(sys_tags()):
            self.app.display_warning(
                "cel-expr-python is left out, because it has no wheel for this platform. Pods that need a device "
                "selector will stay pending."
            )
        try:
            compile_in_place()
        except (BaseError, CompileError, LinkError) as problem:
            self.app.display_warning(
                f"{MODULE} is left out, and some decisions will take longer, as it does not compile: {problem}. It "
                "needs a C compiler and the headers of Python (Debian: gcc, libc6-dev, python3-dev)."
            )
            return
        build_data["pure_python"] = False
        build_data["infer_tag"] = True
        build_data["artifacts"] += ["scheduler/kernels/_compiled.*.so", "scheduler/kernels/_compiled.*.pyd"]


if __name__ == "__main__":
    if len(sys.argv) > 1:
        sys.stdout.write(installable(Path(sys.argv[1]).read_text(encoding="utf-8"), sys_tags()))
    else:
        os.chdir(Path(__file__).parent)
        compile_in_place()
