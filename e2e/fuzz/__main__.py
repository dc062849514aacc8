"""Fuzz the parsers with atheris, and the C kernels under AddressSanitizer and UndefinedBehaviorSanitizer.

Corpora, logs and failing inputs are kept in build/fuzz. Needs Linux, atheris and gcc.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import Final

import numpy as np

from e2e.fuzz.targets import SEEDS, TARGETS

ROOT: Final = Path(__file__).resolve().parents[2]
OUTPUT: Final = ROOT / "build" / "fuzz"
_SANITIZE: Final = ("-fsanitize=address,undefined,float-cast-overflow", "-fno-sanitize-recover=all")
_CONTROL_SECONDS: Final = 120
_CONTROLS: Final = {
    "control-asan": ("PyMem_New(npy_intp, places)", "PyMem_New(npy_intp, places - 1)", "heap-buffer-overflow"),
    "control-ubsan": ("(npy_uint64)left - (npy_uint64)right", "left - right", "signed integer overflow"),
}
"""Negative controls: C source text, its faulty replacement, and the report that the fuzzer must then produce."""


def main() -> int:
    """Run the chosen targets. Return 1 if one finds a defect or a negative control finds none."""
    parser = argparse.ArgumentParser(prog="python -m e2e.fuzz", description=__doc__)
    parser.add_argument("targets", nargs="*", help=f"any of {', '.join(TARGETS)} (default: all)")
    parser.add_argument("--seconds", type=int, default=60, help="time per target (default: 60)")
    parser.add_argument("--seed", type=int, default=0, help="libFuzzer's seed (default: random)")
    options = parser.parse_args()
    targets = options.targets or list(TARGETS)
    if unknown := sorted(set(targets) - set(TARGETS)):
        parser.error(f"unknown target: {', '.join(unknown)}")
    if options.seconds < 1:
        parser.error("--seconds must be at least 1")
    if importlib.util.find_spec("atheris") is None:
        parser.error("atheris is not installed; `make fuzz` installs it")
    if "kernels" in targets and shutil.which("gcc") is None:
        parser.error("the kernels target needs gcc")
    source = (ROOT / "scheduler" / "kernels" / "_compiled.c").read_text()
    failed = False
    for target in targets:
        code, log = _fuzz(target, OUTPUT / target, source, options.seconds, options.seed)
        runs = re.search(r"^Done (\d+) runs", log, re.MULTILINE)
        if code or runs is None:
            print(f"{_without_frames(log)[-3000:]}\n{target}: FAILED, see {OUTPUT / target}", flush=True)
            failed = True
        else:
            print(f"{target}: no finding in {int(runs[1]):,} inputs", flush=True)
    for name, (correct, faulty, report) in _CONTROLS.items() if "kernels" in targets else ():
        code, log = _fuzz("kernels", OUTPUT / name, source.replace(correct, faulty), _CONTROL_SECONDS, options.seed)
        found = code != 0 and report in log
        print(f"{name}: {'found' if found else 'FAILED to find'} the planted {report}", flush=True)
        failed |= not found
    return int(failed)


def _fuzz(target: str, directory: Path, kernel_source: str, seconds: int, seed: int) -> tuple[int, str]:
    """Run one target in a child process, and return its exit code and log."""
    corpus = directory / "corpus"
    corpus.mkdir(parents=True, exist_ok=True)
    for number, data in enumerate(SEEDS[target]):
        (corpus / f"seed-{number}").write_bytes(data)
    library, environment = "", dict(os.environ)
    if target == "kernels":
        library = str(directory / "_compiled.so")
        includes = f"-I{sysconfig.get_path('include')}", f"-I{np.get_include()}"
        (directory / "_compiled.c").write_text(kernel_source)
        _gcc(
            "-shared",
            "-fPIC",
            "-g",
            "-O1",
            "-ffp-contract=off",
            *_SANITIZE,
            *includes,
            f"{directory}/_compiled.c",
            "-o",
            library,
        )
        environment |= {
            "LD_PRELOAD": " ".join(_gcc(f"-print-file-name={name}") for name in ("libasan.so", "libstdc++.so.6")),
            "PYTHONMALLOC": "malloc",  # Python's own allocator would hide overruns from ASan
            "ASAN_OPTIONS": "detect_leaks=0:abort_on_error=1",  # CPython does not free everything at exit
            "UBSAN_OPTIONS": "abort_on_error=1",  # libFuzzer saves the input on SIGABRT
        }
    command = [sys.executable, "-m", "e2e.fuzz.worker", target, library, str(corpus), f"-artifact_prefix={directory}/"]
    command += [f"-max_total_time={seconds}", f"-seed={seed}", "-timeout=20", "-max_len=4096"]
    with (directory / "log").open("wb") as log:
        result = subprocess.run(command, cwd=ROOT, env=environment, stdout=log, stderr=log, check=False)
    return result.returncode, (directory / "log").read_text(errors="replace")


def _without_frames(log: str) -> str:
    """Remove native stack frames and progress lines, which bury the finding."""
    return re.sub(r"(?m)^ *#\d+\s.*\n", "", log)


def _gcc(*arguments: str) -> str:
    return subprocess.check_output(["gcc", *arguments], text=True).strip()


if __name__ == "__main__":
    sys.exit(main())
