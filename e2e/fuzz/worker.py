"""Runs one target under atheris: `python -m e2e.fuzz.worker TARGET KERNEL_LIBRARY LIBFUZZER_ARGUMENT...`."""

from __future__ import annotations

import importlib.util
import sys

import atheris


def main() -> None:
    """Fuzz until libFuzzer ends the process. An empty KERNEL_LIBRARY selects the ordinary build."""
    program, target, library, *arguments = sys.argv
    if library:
        spec = importlib.util.spec_from_file_location("scheduler.kernels._compiled", library)
        assert spec is not None
        assert spec.loader is not None
        module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
    with atheris.instrument_imports(include=["e2e.fuzz"] if library else ["scheduler"]):
        from e2e.fuzz.targets import TARGETS
    atheris.Setup([program, *arguments], TARGETS[target])
    atheris.Fuzz()


if __name__ == "__main__":
    main()
