{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "berth.clusterName" . | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
rules:
  # What decisions are made from.
  - apiGroups: [""]
    resources: [nodes, namespaces, pods, services, replicationcontrollers, persistentvolumeclaims, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [daemonsets, replicasets, statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csinodes, csidrivers, csistoragecapacities, volumeattachments]
    verbs: [get, list, watch]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, devicetaintrules, resourceclaims, resourceclaimtemplates, resourceslices]
    verbs: [get, list, watch]
  {{- if .Values.schedulerProfiles.enabled }}
  # What changes profiles while the scheduler runs; it is told there what came of it.
  - apiGroups: [berth.dev]
    resources: [schedulerprofiles]
    verbs: [get, list, watch]
  - apiGroups: [berth.dev]
    resources: [schedulerprofiles/status]
    verbs: [patch]
  {{- end }}
  # What decisions are written to.
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  {{- if .Values.annotateDecisions.enabled }}
  # The outcome of attempts, in the annotations of their pods.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  {{- end }}
  # A volume is reserved for its claim; a claim is told on which node its volume is to be made.
  - apiGroups: [""]
    resources: [persistentvolumes, persistentvolumeclaims]
    verbs: [patch]
  {{- /* The value is absent after `helm upgrade --reuse-values` from a release without it. */}}
  {{- if ne (toString .Values.rbac.devices) "false" }}
  # Device allocation. Claims are changed for their finalizer, and created and deleted for extended resources.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [create, update, patch, delete]
  # The API server checks resourceclaims/binding when status.allocation or status.reservedFor changes.
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims/status, resourceclaims/binding]
    verbs: [update, patch]
  {{- end }}
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  {{- if .Values.rbac.preemption }}
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  {{- end }}
  {{- if (include "berth.reservations" . | fromJson).enabled }}
  # The taint that reserves a node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  {{- end }}
  {{- if (default dict .Values.featureGates).GenericWorkload }}
  # Gangs.
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups/status]
    verbs: [patch]
  {{- end }}
  {{- $plugins := include "berth.enabledPlugins" . | fromJson }}
  {{- range $plugin, $resource := dict "Coscheduling" "podgroups" "CapacityScheduling" "elasticquotas" }}
  {{- if hasKey $plugins $plugin }}
  # {{ $plugin }}, and the operator that maintains the status of its objects.
  - apiGroups: [scheduling.x-k8s.io]
    resources: [{{ $resource }}]
    verbs: [get, list, watch]
  - apiGroups: [scheduling.x-k8s.io]
    resources: [{{ $resource }}/status]
    verbs: [patch]
  {{- end }}
  {{- end }}
  {{- if or $plugins.TargetLoadPacking $plugins.LoadVariationRiskBalancing }}
  # The measured load of nodes.
  - apiGroups: [metrics.k8s.io]
    resources: [nodes]
    verbs: [list]
  {{- end }}
  {{- if $plugins.NodeResourceTopologyMatch }}
  # The NUMA zones of nodes.
  - apiGroups: [topology.node.k8s.io]
    resources: [noderesourcetopologies]
    verbs: [get, list, watch]
  {{- end }}
  {{- $volcano := include "berth.volcano" . | fromJson }}
  {{- if $volcano.enabled }}
  # The Volcano profile. PodGroups have no status subresource.
  - apiGroups: [scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [get, list, watch, patch]
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues]
    verbs: [get, list, watch, create]
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues/status]
    verbs: [patch]
  - apiGroups: [batch.volcano.sh]
    resources: [jobs]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [get, list, watch]
  {{- $volcanoPlugins := include "berth.volcanoPlugins" . | fromJson }}
  {{- if hasKey $volcanoPlugins "network-topology-aware" }}
  # The network's domains.
  - apiGroups: [topology.volcano.sh]
    resources: [hypernodes]
    verbs: [get, list, watch]
  {{- end }}
  {{- $share := default dict $volcanoPlugins.deviceshare }}
  {{- $true := list "true" "True" "TRUE" "t" "T" "1" }}
  {{- if has (toString (get $share "deviceshare.VGPUEnable")) $true }}
  # The vGPU device plugin's configuration.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ get $share "deviceshare.KnownGeometriesCMName" | default "volcano-vgpu-device-config" | quote }}]
    verbs: [get, list, watch]
  {{- if include "berth.locksNodes" . }}
  # The device plugin's lock is an annotation of the node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  {{- end }}
  {{- end }}
  {{- $metrics := default dict (include "berth.volcanoConf" . | fromJson).metrics }}
  {{- if and (hasKey $volcanoPlugins "usage") (eq (toString $metrics.type) "prometheus_adaptor") }}
  # The measured load of nodes, for the usage plugin.
  - apiGroups: [custom.metrics.k8s.io]
    resources: [nodes/node_cpu_usage_avg, nodes/node_memory_usage_avg]
    verbs: [get]
  {{- end }}
  {{- if ne (toString $volcano.operator) "false" }}
  # The operator puts bare Pods in groups, using the annotations of their owners.
  - apiGroups: [scheduling.volcano.sh]
    resources: [podgroups]
    verbs: [create, delete]
  - apiGroups: [scheduling.volcano.sh]
    resources: [queues]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get]
  {{- else if .Values.rbac.queueGates }}
  # Removing the scheduling gate queue-allocation-gate.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  {{- end }}
  {{- end }}
  # Who may read metrics and debugging endpoints. These creations store nothing.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  {{- with .Values.rbac.extraRules }}
  # Added by the release's values.
  {{- toYaml . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "berth.clusterName" . | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "berth.clusterName" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "berth.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
---
# The certificate authority of clients, which the API server publishes there.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "%s:authentication-reader" (include "berth.clusterName" .) | quote }}
  namespace: kube-system
  labels:
    {{- include "berth.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: {{ include "berth.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- if .Values.leaderElection.enabled }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ printf "%s:leader-election" (include "berth.clusterName" .) | quote }}
  namespace: {{ include "berth.leaseNamespace" . }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
rules:
  # A creation can't be restricted to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "berth.leaseName" . | quote }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "%s:leader-election" (include "berth.clusterName" .) | quote }}
  namespace: {{ include "berth.leaseNamespace" . }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ printf "%s:leader-election" (include "berth.clusterName" .) | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "berth.serviceAccountName" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- with .Values.rbac.metricsReaders }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:metrics-reader" (include "berth.clusterName" $) | quote }}
  labels:
    {{- include "berth.labels" $ | nindent 4 }}
rules:
  - nonResourceURLs: [/metrics, /metrics/resources]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s:metrics-reader" (include "berth.clusterName" $) | quote }}
  labels:
    {{- include "berth.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ printf "%s:metrics-reader" (include "berth.clusterName" $) | quote }}
subjects:
  {{- toYaml . | nindent 2 }}
{{- end }}
---
# What `berth explain` and `berth pending` need: to read decisions, ...
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:explain" (include "berth.clusterName" .) | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
    {{- range .Values.rbac.explain.aggregateTo }}
    {{ printf "rbac.authorization.k8s.io/aggregate-to-%s" . }}: "true"
    {{- end }}
rules:
  - nonResourceURLs: ["/explain/v1/*", /page]
    verbs: [get]
---
# ... and to find the leader and have its port forwarded.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ printf "%s:explain" (include "berth.clusterName" .) | quote }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "berth.leaseName" . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  # The API server asks for "get" for a WebSocket, and for "create" as well from version 1.35 on.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
{{- with .Values.rbac.explain.subjects }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s:explain" (include "berth.clusterName" $) | quote }}
  labels:
    {{- include "berth.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ printf "%s:explain" (include "berth.clusterName" $) | quote }}
subjects:
  {{- toYaml . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "%s:explain" (include "berth.clusterName" $) | quote }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "berth.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ printf "%s:explain" (include "berth.clusterName" $) | quote }}
subjects:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
