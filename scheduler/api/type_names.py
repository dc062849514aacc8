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
POD_GROUP: Final = ObjectType("PodGroup", "scheduling.volcano.sh", ("pg",), "v1beta1")
DEPLOYMENT: Final = ObjectType("Deployment", "apps", ("deploy",))
REPLICA_SET: Final = ObjectType("ReplicaSet", "apps", ("rs",))
JOB: Final = ObjectType("Job", "batch")
CRON_JOB: Final = ObjectType("CronJob", "batch", ("cj",))
TYPES: Final = (
    POD,
    NODE,
    POD_GROUP,
    DEPLOYMENT,
    REPLICA_SET,
    ObjectType("StatefulSet", "apps", ("sts",)),
    ObjectType("DaemonSet", "apps", ("ds",)),
    ObjectType("ReplicationController", "", ("rc",)),
    JOB,
    CRON_JOB,
    ObjectType("Job", "batch.volcano.sh", ("vcjob", "vj"), "v1alpha1"),
)
NAMES: Final = tuple(dict.fromkeys(name for one in TYPES for name in (one.singular, *one.short_names)))


def find_type(text: str) -> ObjectType | None:
    """Return the type named by TYPE[.VERSION][.GROUP], in any letter case, or None."""
    name, _, suffix = text.lower().partition(".")
    for one in TYPES:
        suffixes = ("", one.group, f"{one.version}.{one.group}")
        if name in (one.singular, one.plural, *one.short_names) and suffix in suffixes:
            return one
    return None
