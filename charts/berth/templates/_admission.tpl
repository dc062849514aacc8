{{/*
The securityContext of the chart's Pods. OpenShift assigns each namespace its own user and group ids, and refuses others.
Leaving out the default ids changes nothing for Berth's image, whose USER is the same, but other containers and volumes may need them.
*/}}
{{- define "berth.podSecurityContext" -}}
{{- $context := default dict .Values.podSecurityContext }}
{{- $defaults := list }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (toString (get $context .)) "65532" }}{{ $defaults = append $defaults . }}{{ end }}
{{- end }}
{{- $choice := toString .Values.defaultIds }}
{{- $openShift := .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- /* Helm knows kinds only if it has asked a cluster. Plain `helm template` must suit both sorts of cluster. */}}
{{- $known := .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
{{- $needed := or .Values.initContainers .Values.extraVolumes (lt (len $defaults) 3) }}
{{- if or (eq $choice "false") (and (ne $choice "true") (or $openShift (not (or $known $needed)))) }}
{{- $context = deepCopy $context }}
{{- range $defaults }}{{ $_ := unset $context . }}{{ end }}
{{- end }}
{{- with $context }}{{ toYaml . }}{{ end }}
{{- end }}

{{/*
A ResourceQuota without limits, or nothing if none is needed. GKE admits a Pod of a system-critical PriorityClass only in a namespace
where a quota has that scope, and provides one in kube-system. It takes a dict:
  root  the chart's context
  name  of the quota
  hook  its annotations
*/}}
{{- define "berth.priorityQuota" -}}
{{- $class := .root.Values.priorityClassName }}
{{- $critical := has $class (list "system-cluster-critical" "system-node-critical") }}
{{- /* The value is absent after `helm upgrade --reuse-values` from a release without it. */}}
{{- if and $critical (ne .root.Release.Namespace "kube-system") (ne (toString .root.Values.priorityClassQuota) "false") -}}
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- include "berth.labels" .root | nindent 4 }}
  {{- with .hook }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  hard: {}
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [{{ $class }}]
{{- end }}
{{- end }}
