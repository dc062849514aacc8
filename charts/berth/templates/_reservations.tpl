{{/* The key of the taint that reserves a node: KEY in scheduler/api/reservation.py. */}}
{{- define "berth.reservationKey" -}}
status-taint.cluster-autoscaler.kubernetes.io/berth-reserved
{{- end }}

{{/*
The reservations values as JSON, and in "names" the release's scheduler names. The defaults are repeated because --reuse-values
from an older chart omits them. The limits then stay absent, so that an older image gets no flag that it does not know.
*/}}
{{- define "berth.reservations" -}}
{{- $values := dict "enabled" true "admissionPolicy" "auto" "cleanupJob" "auto" }}
{{- range $key, $value := .Values.reservations }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $values $key $value }}{{ end }}
{{- end }}
{{- $names := include "berth.schedulerNames" . | splitList ", " }}
{{- $volcano := include "berth.volcano" . | fromJson }}
{{- if $volcano.enabled }}{{ $names = append $names $volcano.schedulerName }}{{ end }}
{{- set $values "names" $names | toJson }}
{{- end }}

{{/* Takes scheduler names, and returns as a JSON array how a taint's value names them: owner_for in scheduler/api/reservation.py. */}}
{{- define "berth.reservationOwners" -}}
{{- $owners := list }}
{{- range . }}
{{- $owners = append $owners (ternary . (sha256sum . | trunc 16) (regexMatch "^[a-z0-9][a-z0-9.-]{0,53}$" .)) }}
{{- end }}
{{- toJson $owners }}
{{- end }}

{{/* The tolerations of the chart's Pods. A reservation must not keep out the Pod that would lift it. */}}
{{- define "berth.tolerations" -}}
{{- $reservation := dict "key" (include "berth.reservationKey" .) "operator" "Exists" "effect" "NoSchedule" }}
{{- append (default list .Values.tolerations) $reservation | uniq | toYaml }}
{{- end }}

{{/* "true" if volcano.conf turns on the vGPU device plugin's lock, which is an annotation of the node. */}}
{{- define "berth.locksNodes" -}}
{{- $share := default dict (include "berth.volcanoPlugins" . | fromJson).deviceshare }}
{{- $true := list "true" "True" "TRUE" "t" "T" "1" }}
{{- if and (has (toString (get $share "deviceshare.VGPUEnable")) $true) (has (toString (get $share "deviceshare.NodeLockEnable")) $true) -}}
true
{{- end }}
{{- end }}

{{/* The names of the nodes that rbac.extraRules lets the scheduler change, as a JSON array. "*" stands for all. */}}
{{- define "berth.nodesOfExtraRules" -}}
{{- $nodes := list }}
{{- range .Values.rbac.extraRules }}
{{- $core := or (has "" .apiGroups) (has "*" .apiGroups) }}
{{- $writes := or (has "patch" .verbs) (has "update" .verbs) (has "*" .verbs) }}
{{- if and $core $writes (or (has "nodes" .resources) (has "*" .resources)) }}
{{- $nodes = concat $nodes (default (list "*") .resourceNames) }}
{{- end }}
{{- end }}
{{- toJson $nodes }}
{{- end }}

{{/*
A policy that limits an account's changes of nodes to the reservations of some schedulers. It takes a dict:
  root         the chart's context
  name         of the policy and its binding
  account      the ServiceAccount's name
  schedulers   the scheduler names
  annotations  keys of node annotations that the account may change too
  exempt       names of nodes that the policy does not cover
  hook         annotations of the policy and its binding
*/}}
{{- define "berth.nodePolicy" -}}
{{- $key := include "berth.reservationKey" . -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .name | quote }}
  labels:
    {{- include "berth.labels" .root | nindent 4 }}
  {{- with .hook }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes]
  matchConditions:
    - name: account
      expression: request.userInfo.username == {{ printf "system:serviceaccount:%s:%s" .root.Release.Namespace .account | quote }}
    {{- with .exempt }}
    - name: not-exempt
      expression: {{ printf "!(request.name in %s)" (toJson .) | quote }}
    {{- end }}
  variables:
    # Each is a pair: before and after. As maps, they can be compared without naming their fields, so new fields are covered.
    - name: metadata
      expression: "[dyn(oldObject.metadata), dyn(object.metadata)]"
    - name: spec
      expression: "[dyn(oldObject.spec), dyn(object.spec)]"
    - name: annotations
      expression: "variables.metadata.map(m, has(m.annotations) ? m.annotations : dyn({}))"
    - name: taints
      expression: "variables.spec.map(s, has(s.taints) ? s.taints : dyn([]))"
    - name: otherTaints
      expression: >-
        variables.taints.map(taints, taints.filter(t, !(
        t.key == "{{ $key }}" && t.effect == "NoSchedule" &&
        has(t.value) && t.value.split("_")[0] in {{ include "berth.reservationOwners" .schedulers }})))
  validations:
    - expression: variables.otherTaints[0] == variables.otherTaints[1]
      message: Berth may change no taint other than the reservations of its own schedulers
      reason: Forbidden
    {{- /* The API server itself updates managedFields, before admission. */}}
    {{- range $part, $free := dict "spec" (list "taints") "metadata" (list "annotations" "managedFields") "annotations" (default list .annotations) }}
    - expression: >-
        variables.{{ $part }}.all(a, variables.{{ $part }}.all(b,
        a.all(k, {{ with $free }}k in {{ toJson . }} || {{ end }}(k in b && a[k] == b[k]))))
      message: Berth may not change a node's {{ $part }}; see the chart's value reservations.admissionPolicy
      reason: Forbidden
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .name | quote }}
  labels:
    {{- include "berth.labels" .root | nindent 4 }}
  {{- with .hook }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  policyName: {{ .name | quote }}
  validationActions: [Deny]
{{- end }}

{{/*
A shell line that removes every reservation. `kubectl taint` would fail on nodes without one, and overwrite a taint that is added
meanwhile. This patch removes one list item, and only if that is still the reservation.
*/}}
{{- define "berth.unreserveLine" -}}
{{- `kubectl get nodes -o go-template='{{range $n := .items}}{{range $i, $t := .spec.taints}}{{if eq .key "KEY"}}{{println $n.metadata.name $i .key}}{{end}}{{end}}{{end}}' | while read -r node i key; do kubectl patch node "$node" --type=json -p "[{\"op\":\"test\",\"path\":\"/spec/taints/$i/key\",\"value\":\"$key\"},{\"op\":\"remove\",\"path\":\"/spec/taints/$i\"}]"; done` | replace "KEY" (include "berth.reservationKey" .) }}
{{- end }}
