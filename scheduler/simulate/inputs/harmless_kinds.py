"""The kinds that are known to make no pods and not to affect scheduling. Every other unread kind is reported."""

from __future__ import annotations

from typing import Final

_KINDS_BY_GROUP: Final = {
    # Kubernetes
    "": "ComponentStatus ConfigMap Endpoints Event PodTemplate Secret ServiceAccount",
    "admissionregistration.k8s.io": "MutatingAdmissionPolicyBinding ValidatingAdmissionPolicyBinding",
    "apiextensions.k8s.io": "CustomResourceDefinition",
    "apiregistration.k8s.io": "APIService",
    "apps": "ControllerRevision",
    "audit.k8s.io": "Event",
    "certificates.k8s.io": "CertificateSigningRequest ClusterTrustBundle PodCertificateRequest",
    "coordination.k8s.io": "LeaseCandidate",
    "discovery.k8s.io": "EndpointSlice",
    "events.k8s.io": "Event",
    "extensions": "Ingress NetworkPolicy",
    "flowcontrol.apiserver.k8s.io": "FlowSchema PriorityLevelConfiguration",
    "internal.apiserver.k8s.io": "StorageVersion",
    "metrics.k8s.io": "NodeMetrics PodMetrics",
    "networking.k8s.io": "Ingress IngressClass IPAddress NetworkPolicy ServiceCIDR",
    "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "storage.k8s.io": "VolumeAttributesClass",
    "storagemigration.k8s.io": "StorageVersionMigration",
    # Networking. A Gateway is not listed, because its controller often deploys a proxy.
    "cilium.io": "CiliumClusterwideNetworkPolicy CiliumEndpoint CiliumIdentity CiliumNetworkPolicy CiliumNode",
    "gateway.networking.k8s.io": (
        "BackendTLSPolicy GatewayClass GRPCRoute HTTPRoute ReferenceGrant TCPRoute TLSRoute UDPRoute"
    ),
    "networking.gke.io": "FrontendConfig ManagedCertificate",
    "cloud.google.com": "BackendConfig",
    "networking.istio.io": "DestinationRule EnvoyFilter Gateway ServiceEntry VirtualService",
    "policy.networking.k8s.io": "AdminNetworkPolicy BaselineAdminNetworkPolicy",
    "route.openshift.io": "Route",
    "security.istio.io": "AuthorizationPolicy PeerAuthentication RequestAuthentication",
    "traefik.containo.us": "IngressRoute IngressRouteTCP IngressRouteUDP Middleware TLSOption",
    "traefik.io": "IngressRoute IngressRouteTCP IngressRouteUDP Middleware TLSOption",
    # Certificates and secrets
    "bitnami.com": "SealedSecret",
    "cert-manager.io": "Certificate CertificateRequest ClusterIssuer Issuer",
    "external-secrets.io": "ClusterExternalSecret ClusterSecretStore ExternalSecret PushSecret SecretStore",
    "secrets-store.csi.x-k8s.io": "SecretProviderClass SecretProviderClassPodStatus",
    # Monitoring, images and snapshots
    "image.openshift.io": "ImageStream",
    "monitoring.coreos.com": "AlertmanagerConfig PodMonitor Probe PrometheusRule ScrapeConfig ServiceMonitor",
    "snapshot.storage.k8s.io": "VolumeSnapshot VolumeSnapshotClass VolumeSnapshotContent",
    # Tools
    "berth.dev": "SchedulerProfile",
    "troubleshoot.sh": "Preflight Redactor SupportBundle",
    # Templates, which have no effect until a workload refers to them
    "argoproj.io": "AnalysisTemplate ClusterAnalysisTemplate ClusterWorkflowTemplate WorkflowTemplate",
    "flow.volcano.sh": "JobTemplate",
    "tekton.dev": "Pipeline Task",
    "trainer.kubeflow.org": "ClusterTrainingRuntime TrainingRuntime",
}
_HARMLESS: Final = frozenset((group, kind) for group, kinds in _KINDS_BY_GROUP.items() for kind in kinds.split())


def is_harmless(api_version: str, kind: str) -> bool:
    """Return whether objects of this API group and kind cannot affect a simulation."""
    return (api_version.rpartition("/")[0], kind) in _HARMLESS
