"""The only strings that an anonymized snapshot copies from its source. They mean the same in every cluster."""

from __future__ import annotations

import re
from typing import Final

from scheduler.api.admission import WORKLOAD_RESOURCES
from scheduler.api.resources import RESOURCES
from scheduler.framework.pod_reasons import Wait


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


def _under(domain: str, names: str) -> frozenset[str]:
    return frozenset(f"{domain}/{name}" for name in names.split())


KINDS: Final = _words("Deployment DaemonSet Job CronJob") | {resource.kind for resource in RESOURCES}

WORDS: Final = KINDS.union(
    WORKLOAD_RESOURCES,
    (resource.api_version for resource in RESOURCES),
    _words("batch/v1 true false yes True False Unknown default-scheduler berth volcano"),
    # Selectors, taints and policies.
    _words("In NotIn Exists DoesNotExist Gt Lt Equal NoSchedule PreferNoSchedule NoExecute Honor Ignore"),
    _words("DoNotSchedule ScheduleAnyway PreemptLowerPriority Never Always OnFailure Restart RestartAllContainers"),
    _words("TCP UDP SCTP IfHealthyBudget AlwaysAllow"),
    # Phases, conditions and reasons.
    _words("Pending Running Succeeded Failed Active Available Bound Released Lost Ready ContainersReady Initialized"),
    _words("PodScheduled PodReadyToStartContainers DisruptionTarget PodResizePending PodResizeInProgress Infeasible"),
    _words("Deferred InProgress Unschedulable SchedulingGated SchedulerError PreemptionByScheduler"),
    (wait.reason for wait in Wait),
    _words("MemoryPressure DiskPressure PIDPressure NetworkUnavailable"),
    # Nodes.
    _words("RestartAllContainersOnContainerExits UserNamespacesHostNetworkSupport VolumeBindMountOptions"),
    _words("CgroupNamespacesSupport CgroupOptions NetworkIsolatedPods PerPodPIDLimit PodCertificateMLDSA"),
    _words("SecurityProfileOCI OCI ReadOnly ReadWrite Default Isolated MLDSA44 MLDSA65 MLDSA87"),
    _words("linux windows amd64 arm arm64 ppc64le s390x riscv64"),
    # Storage.
    _words("ReadWriteOnce ReadOnlyMany ReadWriteMany ReadWriteOncePod Filesystem Block Immediate WaitForFirstConsumer"),
    _words("Managed managed Shared Dedicated ext4 xfs Retain Delete Recycle Memory"),
    _words("pd.csi.storage.gke.io ebs.csi.aws.com cinder.csi.openstack.org disk.csi.azure.com file.csi.azure.com"),
    _words("pxd.portworx.com csi.vsphere.vmware.com"),
    _under(
        "kubernetes.io", "no-provisioner gce-pd aws-ebs cinder azure-disk azure-file portworx-volume vsphere-volume"
    ),
    # Admission.
    _words("Container CREATE UPDATE DELETE CONNECT privileged baseline restricted Terminating NotTerminating"),
    _words("BestEffort NotBestEffort CrossNamespacePodAffinity VolumeAttributesClass"),
    # Workloads.
    _words("RollingUpdate Recreate OnDelete OrderedReady Parallel Indexed NonIndexed Allow Forbid Replace"),
    _words("scale paused"),
    _words("spec.selector spec.podManagementPolicy spec.volumeClaimTemplates spec.template"),
    _words("spec.completionMode spec.completions spec.scheduling"),
)
"""Enum values, kinds, API versions and well-known drivers."""

PRIORITY_CLASSES: Final = _words("system-cluster-critical system-node-critical")

RESOURCE_NAMES: Final = _words(
    "cpu memory ephemeral-storage storage pods nvidia.com/gpu amd.com/gpu google.com/tpu persistentvolumeclaims "
    "replicationcontrollers services pids swap"
).union(
    _under("count", "pods persistentvolumeclaims replicationcontrollers services jobs.batch cronjobs.batch"),
    _under("count", "deployments.apps replicasets.apps statefulsets.apps daemonsets.apps"),
)
"""The resources of nodes, containers and quotas."""

KEYS: Final = _words("metadata.name pod-template-hash pod-template-generation controller-revision-hash").union(
    _words("job-name controller-uid statefulset.kubernetes.io/pod-name apps.kubernetes.io/pod-index"),
    _words("topology.gke.io/zone topology.ebs.csi.aws.com/zone topology.cinder.csi.openstack.org/zone"),
    _under("kubernetes.io", "hostname os arch metadata.name"),
    _under("beta.kubernetes.io", "os arch instance-type"),
    _under("topology.kubernetes.io", "zone region"),
    _under("failure-domain.beta.kubernetes.io", "zone region"),
    _under("node.kubernetes.io", "instance-type not-ready unreachable unschedulable network-unavailable"),
    _under("node.kubernetes.io", "memory-pressure disk-pressure pid-pressure out-of-service"),
    _under("node.cloudprovider.kubernetes.io", "uninitialized shutdown"),
    _under("node-role.kubernetes.io", "control-plane master"),
    _under("app.kubernetes.io", "name instance version component part-of managed-by"),
    _under("batch.kubernetes.io", "job-name controller-uid job-completion-index"),
    _under("pod-security.kubernetes.io", "enforce"),
)
"""Label and taint keys."""

KEY_PREFIXES: Final = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "node-role.kubernetes.io/")
"""Prefixes that stay in front of a key's pseudonym. The first two mark condition taints."""

NUMBER: Final = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE%]|[eE][+-]?\d+)?", re.ASCII)
"""A quantity or a percentage."""
INDEXES: Final = re.compile(r"[0-9,-]*")
TIME: Final = re.compile(r"\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)", re.ASCII)
