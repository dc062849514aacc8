{{/* The chart's part of object names. */}}
{{- define "berth.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The name of namespaced objects: the release's, with the chart's name unless it is in there. */}}
{{- define "berth.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 63 | trimSuffix "-" }}
{{- else if contains (include "berth.name" .) .Release.Name }}
{{- .Release.Name | trunc 63 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name (include "berth.name" .) | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* The name of objects outside the release's namespace. The namespace is part of it, so that releases of one name don't meet. */}}
{{- define "berth.clusterName" -}}
{{- printf "%s:%s" .Release.Namespace (include "berth.fullname" .) }}
{{- end }}

{{- define "berth.selectorLabels" -}}
app.kubernetes.io/name: {{ include "berth.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "berth.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{ include "berth.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/component: scheduler
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "berth.serviceAccountName" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "berth.fullname" .) .Values.serviceAccount.name }}
{{- else }}
{{- default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "berth.image" -}}
{{- if .Values.image.digest }}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest }}
{{- else }}
{{- printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) }}
{{- end }}
{{- end }}

{{- define "berth.leaseName" -}}
{{- default (include "berth.fullname" .) .Values.leaderElection.resourceName }}
{{- end }}

{{- define "berth.leaseNamespace" -}}
{{- default .Release.Namespace .Values.leaderElection.resourceNamespace }}
{{- end }}

{{/* The profiles as a JSON object {"profiles": [...]}: from config, profiles or schedulerName, whichever is given first. */}}
{{- define "berth.profiles" -}}
{{- if .Values.config.profiles }}
{{- dict "profiles" .Values.config.profiles | toJson }}
{{- else if .Values.profiles }}
{{- dict "profiles" .Values.profiles | toJson }}
{{- else if dig "gpuPacking" "enabled" false .Values.AsMap }}
{{- dict "profiles" (list (set (include "berth.gpuPacking" . | fromYaml) "schedulerName" .Values.schedulerName)) | toJson }}
{{- else }}
{{- dict "profiles" (list (dict "schedulerName" .Values.schedulerName)) | toJson }}
{{- end }}
{{- end }}

{{/* The profile of docs/examples/gpu-packing/config.yaml, without its name. */}}
{{- define "berth.gpuPacking" -}}
plugins:
  score:
    enabled:
      - {name: LeastStranded, weight: 2}
    disabled:
      - {name: NodeResourcesFit}
      - {name: NodeResourcesBalancedAllocation}
      - {name: ImageLocality}
pluginConfig:
  - name: PodTopologySpread
    args: {defaultingType: List}
{{- end }}

{{/* The scheduler names of all profiles, joined by ", ". */}}
{{- define "berth.schedulerNames" -}}
{{- $names := list }}
{{- range (include "berth.profiles" . | fromJson).profiles }}
{{- $names = append $names (default "default-scheduler" .schedulerName) }}
{{- end }}
{{- join ", " $names }}
{{- end }}

{{/* The KubeSchedulerConfiguration. */}}
{{- define "berth.config" -}}
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection:
  leaderElect: {{ .Values.leaderElection.enabled }}
  leaseDuration: {{ .Values.leaderElection.leaseDuration }}
  renewDeadline: {{ .Values.leaderElection.renewDeadline }}
  retryPeriod: {{ .Values.leaderElection.retryPeriod }}
  resourceLock: leases
  resourceName: {{ include "berth.leaseName" . }}
  resourceNamespace: {{ include "berth.leaseNamespace" . }}
{{- with omit .Values.config "apiVersion" "kind" "profiles" }}
{{ toYaml . }}
{{- end }}
{{ include "berth.profiles" . | fromJson | toYaml }}
{{- end }}

{{/* What of the configuration is read at the start only: all but what profiles do to Pods. */}}
{{- define "berth.startConfig" -}}
{{- $profiles := list }}
{{- range (include "berth.profiles" . | fromJson).profiles }}
{{- $sort := dig "plugins" "queueSort" dict . }}
{{- range dig "plugins" "multiPoint" "enabled" list . }}
{{- if has .name (list "Coscheduling" "QOSSort") }}
{{- $sort = merge (dict "multiPoint" .name) $sort }}
{{- end }}
{{- end }}
{{- $profiles = append $profiles (dict "schedulerName" .schedulerName "queueSort" $sort) }}
{{- end }}
{{- $config := omit (include "berth.config" . | fromYaml) "profiles" "percentageOfNodesToScore" }}
{{- merge $config (dict "profiles" $profiles) | toJson }}
{{- end }}

{{/* The volcano values as JSON. The defaults are repeated because --reuse-values from an older chart omits them. */}}
{{- define "berth.volcano" -}}
{{- $values := dict "enabled" false "schedulerName" "volcano" "operator" "auto" "installCRDs" true }}
{{- range $key, $value := .Values.volcano }}
{{- $_ := set $values $key $value }}
{{- end }}
{{- toJson $values }}
{{- end }}

{{/* volcano.conf as JSON, or an empty object if Volcano is off. The value may be a ConfigMap, as for --volcano-conf. */}}
{{- define "berth.volcanoConf" -}}
{{- $volcano := include "berth.volcano" . | fromJson }}
{{- $conf := ternary (default "" $volcano.conf) "" $volcano.enabled | fromYaml }}
{{- if eq (toString $conf.kind) "ConfigMap" }}
{{- $data := default dict $conf.data }}
{{- $key := keys $data | first }}
{{- range keys $data }}
{{- if hasSuffix ".conf" . }}{{ $key = . }}{{ end }}
{{- end }}
{{- $conf = get $data "volcano-scheduler.conf" | default (get $data (toString $key)) | fromYaml }}
{{- end }}
{{- toJson $conf }}
{{- end }}

{{/* A JSON object that maps each plugin in volcano.conf to its arguments. */}}
{{- define "berth.volcanoPlugins" -}}
{{- $plugins := dict }}
{{- range (include "berth.volcanoConf" . | fromJson).tiers }}
{{- range (default dict .).plugins }}
{{- if kindIs "map" . }}{{ $_ := set $plugins (toString .name) (default dict .arguments) }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $plugins }}
{{- end }}

{{/* A JSON object that maps to true each plugin that a profile enables or schedulerPlugins.extra lists. */}}
{{- define "berth.enabledPlugins" -}}
{{- $names := dict }}
{{- range dig "schedulerPlugins" "extra" list .Values.AsMap }}
{{- $_ := set $names . true }}
{{- end }}
{{- range (include "berth.profiles" . | fromJson).profiles }}
{{- range .plugins }}
{{- range (default dict .).enabled }}
{{- $_ := set $names (toString .name) true }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/*
Takes the text of a file of CRDs, and renders those that the cluster is known to lack. Without a connection (helm template)
every lookup is empty, so nothing is rendered. Hooks are not part of the release: no upgrade, rollback or uninstall changes or
deletes these CRDs.
*/}}
{{- define "berth.missingCRDs" -}}
{{- if lookup "v1" "Namespace" "" "kube-system" }}
{{- range splitList "\n---" . }}
{{- $crd := fromYaml . }}
{{- if not (lookup $crd.apiVersion $crd.kind "" $crd.metadata.name) }}
{{- $_ := set $crd.metadata "annotations" (merge (dict "helm.sh/hook" "pre-install,pre-upgrade") (default dict $crd.metadata.annotations)) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* PromQL for "this counter rose within 15 minutes". increase() alone misses a series that is above 0 when first scraped. */}}
{{- define "berth.increased" -}}
increase({{ . }}[15m]) > 0 or ({{ . }} > 0 unless last_over_time({{ . }}[1h] offset 15m))
{{- end }}

{{/* Refuses values that would render, but not work. */}}
{{- define "berth.validate" -}}
{{- if and (gt (int .Values.replicaCount) 1) (not .Values.leaderElection.enabled) }}
{{- fail (printf "replicaCount is %d, but leaderElection.enabled is false: two active schedulers would give the same room away twice. Enable leader election, or set replicaCount to 1." (int .Values.replicaCount)) }}
{{- end }}
{{- if and (not .Values.leaderElection.enabled) (eq (default "Recreate" .Values.strategy.type) "RollingUpdate") }}
{{- fail "strategy.type is RollingUpdate, but leaderElection.enabled is false: an update would run two active schedulers at a time. Enable leader election, or leave strategy empty." }}
{{- end }}
{{- if hasKey .Values.config "leaderElection" }}
{{- fail "config.leaderElection is set: use the leaderElection values instead, the roles depend on them." }}
{{- end }}
{{- if and .Values.config.profiles .Values.profiles }}
{{- fail "config.profiles and profiles are both set: give one of them." }}
{{- end }}
{{- if and (dig "gpuPacking" "enabled" false .Values.AsMap) (or .Values.config.profiles .Values.profiles) }}
{{- fail "gpuPacking.enabled is set, but it applies only without profiles and config.profiles: turn it off, and copy the profile of docs/examples/gpu-packing/config.yaml into your list." }}
{{- end }}
{{- if and .Values.podDisruptionBudget.enabled (not (kindIs "invalid" .Values.podDisruptionBudget.minAvailable)) (not (kindIs "invalid" .Values.podDisruptionBudget.maxUnavailable)) }}
{{- fail "podDisruptionBudget.minAvailable and podDisruptionBudget.maxUnavailable are both set: give one of them (null unsets a default)." }}
{{- end }}
{{- range $flag, $_ := .Values.extraArgs }}
{{- if hasPrefix "volcano-" $flag }}
{{- fail (printf "extraArgs.%s is set: use the volcano values instead, the roles depend on them." $flag) }}
{{- end }}
{{- if has $flag (list "max-reserved-nodes" "reservation-timeout") }}
{{- fail (printf "extraArgs.%s is set: use the reservations values instead, the roles and alerts depend on them." $flag) }}
{{- end }}
{{- if or (has $flag (list "config" "secure-port" "logging-format" "v" "feature-gates" "scheduler-profiles" "annotate-decisions" "yield-timeout")) (hasPrefix "leader-elect" $flag) }}
{{- fail (printf "extraArgs.%s is set: the chart gives this flag itself, from profiles and config, securePort, logging, featureGates, schedulerProfiles, annotateDecisions, yieldTimeout or leaderElection." $flag) }}
{{- end }}
{{- end }}
{{- $names := splitList ", " (include "berth.schedulerNames" .) }}
{{- $volcano := include "berth.volcano" . | fromJson }}
{{- if and $volcano.enabled (has $volcano.schedulerName $names) }}
{{- fail (printf "volcano.schedulerName (%s) is already the name of a profile: choose another." $volcano.schedulerName) }}
{{- end }}
{{- if ne (len $names) (len (uniq $names)) }}
{{- fail (printf "two profiles have the same schedulerName (%s): each needs its own." (join ", " $names)) }}
{{- end }}
{{- end }}
