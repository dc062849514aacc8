"""Tests for the input limits."""

from __future__ import annotations

import subprocess
import sys

import pytest

from scheduler.simulate.limits import MAX_REPLICAS, over_limit
from tests.cli.runs import DEPLOYMENT, small_cluster
from tests.config.test_aliases import nested_aliases

CAPPED = """
import os, resource, runpy
os.environ["OPENBLAS_NUM_THREADS"] = "1"
resource.setrlimit(resource.RLIMIT_AS, (2**30, 2**30))
resource.setrlimit(resource.RLIMIT_CPU, (30, 30))
runpy.run_module("scheduler", run_name="__main__")
"""
LARGEST = DEPLOYMENT.replace("replicas: 3", f"replicas: {MAX_REPLICAS}")
OVERSIZED = {
    "replicas": (DEPLOYMENT.replace("replicas: 3", "replicas: 2000000000"), []),
    "total": ("---".join(LARGEST.replace("shop", f"shop{number}") for number in range(50)), []),
    "scale": (DEPLOYMENT, ["--scale", "deployment/shop=2000000000"]),
    "nodes": (DEPLOYMENT, ["--add-nodes", "2000000000=n1"]),
    "aliases": (DEPLOYMENT + nested_aliases(40_000, 5), []),
}


def test_the_limit_itself_is_allowed() -> None:
    assert over_limit(1000, 1000, "replicas") == ""
    assert over_limit(1001, 1000, "replicas") == "1,001 replicas exceed the limit of 1,000"


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces RLIMIT_AS")
@pytest.mark.parametrize("case", OVERSIZED)
def test_oversized_input_is_rejected_under_resource_caps(case: str) -> None:
    text, flags = OVERSIZED[case]
    command = [sys.executable, "-c", CAPPED, "simulate", "-f", "-", *flags]
    result = subprocess.run(command, input=f"{small_cluster()}\n---{text}", capture_output=True, text=True, check=False)
    assert result.returncode == 2, result.stderr
    assert "the limit" in result.stderr
