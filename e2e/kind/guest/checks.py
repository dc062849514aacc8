"""The verdicts of a run. Each takes observations and raises NodeError if they show a fault."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e import smoke
from e2e.node.host import require

if TYPE_CHECKING:
    from e2e.controlplane.api import Object

REPLICAS = 2


def image(deployment: Object) -> str:
    """Return the image of Berth's Deployment."""
    return str(deployment["spec"]["template"]["spec"]["containers"][0]["image"])


def smoke_suite_passed(output: str) -> None:
    """The output of `make kind` reports each check of the smoke suite."""
    missing = [check.__name__ for check in smoke.CHECKS if f"ok  {check.__doc__}" not in output]
    require(not missing, f"these smoke checks did not pass: {missing}")


def upgraded(before: Object, after: Object) -> None:
    """The Deployment has another image, and the chart's number of replicas runs it."""
    require(image(before) != image(after), f"the image is still {image(after)}")
    counts = [after["status"].get(key) for key in ("replicas", "updatedReplicas", "readyReplicas")]
    require(set(counts) == {REPLICAS}, f"the existing, updated and ready replicas are {counts}")


def not_rolled_out(before: Object, after: Object) -> None:
    """The Deployment's pod template is unchanged."""
    same = before["spec"]["template"] == after["spec"]["template"]
    require(same, f"unchanged code was rolled out: {image(before)} became {image(after)}")
