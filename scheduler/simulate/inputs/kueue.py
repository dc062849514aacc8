"""Reports the workloads that Kueue would hold until a queue admits them.

Source: pkg/controller/jobframework/defaults.go and the webhooks in pkg/controller/jobs of kubernetes-sigs/kueue.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.simulate.admission.unsimulated import KUEUE_LABEL
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.history import mapping_at

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.simulate.inputs.history import History, Identity

KUEUE_GROUP: Final = "kueue.x-k8s.io"
_DEFAULT_QUEUE: Final = "default"
_INTEGRATIONS: Final = {
    "apps": ("Deployment", "StatefulSet"),
    "batch": ("Job", "CronJob"),
    "jobset.x-k8s.io": ("JobSet",),
    "kubeflow.org": ("JAXJob", "MPIJob", "PaddleJob", "PyTorchJob", "TFJob", "XGBoostJob"),
    "leaderworkerset.x-k8s.io": ("LeaderWorkerSet",),
    "ray.io": ("RayCluster", "RayJob", "RayService"),
    "sparkoperator.k8s.io": ("SparkApplication",),
    "trainer.kubeflow.org": ("TrainJob",),
    "workload.codeflare.dev": ("AppWrapper",),
}
"""The kinds that Kueue can manage without an external controller. For a CronJob, it manages the Jobs."""


def kueue_findings(history: History) -> Iterator[Finding]:
    """Yield a finding for each new, changed or still suspended workload in a queue.

    A suspended workload has no pods in the simulation, although Kueue would resume it, so a new one is a failure.
    """
    defaults = {
        key.namespace
        for key, _ in history
        if (key.group, key.kind, key.name) == (KUEUE_GROUP, "LocalQueue", _DEFAULT_QUEUE)
    }
    for key, value in history:
        job = mapping_at(value, "spec", "jobTemplate") if key[:2] == ("batch", "CronJob") else value
        if not (queue := _queue_of(key, job, has_default=key.namespace in defaults)):
            continue
        held = f"Kueue holds it until the LocalQueue {queue} admits it"
        if mapping_at(job, "spec").get("suspend") or mapping_at(job, "spec", "runPolicy").get("suspend"):
            advice = "remove `suspend` to simulate it as admitted"
            yield history.not_simulated(key, f"{held}, so its pods are not simulated; {advice}")
        elif history.is_changed(key):
            message = f"{held}; quotas, and the node selectors and tolerations of flavors, are not simulated"
            yield Finding(FindingKind.NOT_SIMULATED, f"{key.kind} {key.namespace}/{key.name}", message)


def _queue_of(key: Identity, job: dict[str, Any], *, has_default: bool) -> str:
    """Return the name of the workload's LocalQueue, or "" if Kueue does not manage it."""
    is_integrated = key.kind in _INTEGRATIONS.get(key.group, ())
    if not is_integrated and "." not in key.group:  # a custom kind may have an external integration
        return ""
    label = mapping_at(job, "metadata", "labels").get(KUEUE_LABEL)
    return str(label or (_DEFAULT_QUEUE if has_default and is_integrated else ""))
