"""The kinds that configure the API server's admission. Simulations read them; the scheduler does not watch them."""

from __future__ import annotations

from typing import Final

from msgspec import field

from scheduler.api.meta import Model, ObjectMeta, ResourceList
from scheduler.api.pod import Toleration  # noqa: TC001 - msgspec resolves annotations at run time


class LimitRangeItem(Model, frozen=True, kw_only=True):
    """core/v1 LimitRangeItem."""

    type: str = ""
    max: ResourceList = field(default_factory=dict)
    min: ResourceList = field(default_factory=dict)
    default: ResourceList = field(default_factory=dict)
    default_request: ResourceList = field(default_factory=dict)
    max_limit_request_ratio: ResourceList = field(default_factory=dict)


class LimitRangeSpec(Model, frozen=True, kw_only=True):
    """core/v1 LimitRangeSpec."""

    limits: tuple[LimitRangeItem, ...] = ()


class LimitRange(Model, frozen=True, kw_only=True):
    """core/v1 LimitRange."""

    metadata: ObjectMeta = ObjectMeta()
    spec: LimitRangeSpec = LimitRangeSpec()


class Overhead(Model, frozen=True, kw_only=True):
    """node.k8s.io/v1 Overhead."""

    pod_fixed: ResourceList = field(default_factory=dict)


class RuntimeScheduling(Model, frozen=True, kw_only=True):
    """node.k8s.io/v1 Scheduling."""

    node_selector: dict[str, str] = field(default_factory=dict)
    tolerations: tuple[Toleration, ...] = ()


class RuntimeClass(Model, frozen=True, kw_only=True):
    """node.k8s.io/v1 RuntimeClass."""

    metadata: ObjectMeta = ObjectMeta()
    overhead: Overhead | None = None
    scheduling: RuntimeScheduling | None = None


class ScopeRequirement(Model, frozen=True, kw_only=True):
    """core/v1 ScopedResourceSelectorRequirement."""

    scope_name: str = ""
    operator: str = ""
    values: tuple[str, ...] = ()


class ScopeSelector(Model, frozen=True, kw_only=True):
    """core/v1 ScopeSelector."""

    match_expressions: tuple[ScopeRequirement, ...] = ()


class ResourceQuotaSpec(Model, frozen=True, kw_only=True, omit_defaults=True):
    """core/v1 ResourceQuotaSpec."""

    hard: ResourceList = field(default_factory=dict)
    scopes: tuple[str, ...] = ()
    scope_selector: ScopeSelector = ScopeSelector()


class ResourceQuotaStatus(Model, frozen=True, kw_only=True, omit_defaults=True):
    """core/v1 ResourceQuotaStatus."""

    hard: ResourceList = field(default_factory=dict)
    used: ResourceList = field(default_factory=dict)


class ResourceQuota(Model, frozen=True, kw_only=True, omit_defaults=True):
    """core/v1 ResourceQuota."""

    metadata: ObjectMeta = ObjectMeta()
    spec: ResourceQuotaSpec = ResourceQuotaSpec()
    status: ResourceQuotaStatus = ResourceQuotaStatus()


class AdmissionRule(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 RuleWithOperations."""

    operations: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()


class Webhook(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 MutatingWebhook and ValidatingWebhook."""

    rules: tuple[AdmissionRule, ...] = ()


class MutatingWebhookConfiguration(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 MutatingWebhookConfiguration."""

    metadata: ObjectMeta = ObjectMeta()
    webhooks: tuple[Webhook, ...] = ()


class ValidatingWebhookConfiguration(MutatingWebhookConfiguration, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration."""


class MatchResources(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 MatchResources."""

    resource_rules: tuple[AdmissionRule, ...] = ()


class AdmissionPolicySpec(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 MutatingAdmissionPolicySpec and ValidatingAdmissionPolicySpec."""

    match_constraints: MatchResources = MatchResources()


class MutatingAdmissionPolicy(Model, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 MutatingAdmissionPolicy."""

    metadata: ObjectMeta = ObjectMeta()
    spec: AdmissionPolicySpec = AdmissionPolicySpec()


class ValidatingAdmissionPolicy(MutatingAdmissionPolicy, frozen=True, kw_only=True):
    """admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy."""


WEBHOOK_KINDS: Final = (MutatingWebhookConfiguration, ValidatingWebhookConfiguration)
POLICY_KINDS: Final = (MutatingAdmissionPolicy, ValidatingAdmissionPolicy)
ADMISSION_KINDS: Final = (LimitRange, RuntimeClass, ResourceQuota, *WEBHOOK_KINDS, *POLICY_KINDS)

WORKLOAD_RESOURCES: Final = frozenset(
    {"*", "*/*", "pods", "pods/*", "pods/binding", "pods/eviction", "persistentvolumeclaims"}
    | {"deployments", "replicasets", "replicationcontrollers", "statefulsets", "daemonsets", "jobs", "cronjobs"}
)
"""The resources that an admission rule must match to change or reject pods and claims."""
