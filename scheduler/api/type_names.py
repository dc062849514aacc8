"""The names that kubectl accepts for the types that Berth can explain."""

from __future__ import annotations

from typing import Final, NamedTuple


class ObjectType(NamedTuple):
    """An API type and its short names."""

    kind: str
    group: str
    short_names: tuple[str, ...] = ()
    version: str = "v1"

    @property
    def singular(self) -> str:
        """The kind in lower case."""
        return self.kind.lower()

    @property
    def plural(self) -> str:
        """The resource name."""
        return f"{self.singular}s"


POD: Final = ObjectType("Pod", "", ("po",))
NODE: Final = ObjectType("Node", "", ("no",))
KUBERNETES_GANGS: Final = "scheduling.k8s.io"
COSCHEDULING_GANGS: Final = "scheduling.x-k8s.io"
VOLCANO_GANGS: Final = "scheduling.volcano.sh"
"""The API groups of the three kinds of PodGroup."""
POD_GROUP: Final = ObjectType("PodGroup", VOLCANO_GANGS, ("pg",), "v1beta1")
DEPLOYMENT: Final = ObjectType("Deployment", "apps", ("deploy",))
REPLICA_SET: Final = ObjectType("ReplicaSet", "apps", ("rs",))
JOB: Final = ObjectType("Job", "batch")
CRON_JOB: Final = ObjectType("CronJob", "batch", ("cj",))
TYPES: Final = (
    POD,
    NODE,
    POD_GROUP,
    POD_GROUP._replace(group=KUBERNETES_GANGS),
    POD_GROUP._replace(group=COSCHEDULING_GANGS, version="v1alpha1"),
    DEPLOYMENT,
    REPLICA_SET,
    ObjectType("StatefulSet", "apps", ("sts",)),
    ObjectType("DaemonSet", "apps", ("ds",)),
    ObjectType("ReplicationController", "", ("rc",)),
    JOB,
    CRON_JOB,
    ObjectType("Job", "batch.volcano.sh", ("vcjob", "vj"), "v1alpha1"),
)
OPERATOR_TYPES: Final = (
    ObjectType("JobSet", "jobset.x-k8s.io", ("js",), "v1alpha2"),
    ObjectType("LeaderWorkerSet", "leaderworkerset.x-k8s.io", ("lws",)),
    ObjectType("RayCluster", "ray.io"),
    ObjectType("RayJob", "ray.io"),
    ObjectType("PyTorchJob", "kubeflow.org"),
    ObjectType("TrainJob", "trainer.kubeflow.org", (), "v1alpha1"),
    ObjectType("MPIJob", "kubeflow.org", (), "v2beta1"),
    ObjectType("SparkApplication", "sparkoperator.k8s.io", ("sparkapp",), "v1beta2"),
    ObjectType("Rollout", "argoproj.io", ("ro",), "v1alpha1"),
    ObjectType("CronJob", "batch.volcano.sh", ("cronvcjob", "cronvj"), "v1alpha1"),
)
"""Workload types that help and completion offer. Like any other custom type, they are looked up in the cluster."""
NAMES: Final = tuple(
    dict.fromkeys(name for one in (*TYPES, *OPERATOR_TYPES) for name in (one.singular, *one.short_names))
)


def find_type(text: str) -> ObjectType | None:
    """Return the type named by TYPE[.VERSION][.GROUP], in any letter case, or None."""
    name, _, suffix = text.lower().partition(".")
    for one in TYPES:
        suffixes = ("", one.group, f"{one.version}.{one.group}")
        if name in (one.singular, one.plural, *one.short_names) and suffix in suffixes:
            return one
    return None
