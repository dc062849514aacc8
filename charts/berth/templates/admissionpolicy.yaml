{{- $reservations := include "berth.reservations" . | fromJson }}
{{- $auto := eq (toString $reservations.admissionPolicy) "auto" }}
{{- /* By default, the policy takes away nothing that the user has granted. */}}
{{- $exempt := ternary (include "berth.nodesOfExtraRules" . | fromJsonArray) list $auto }}
{{- $wanted := ternary (and .Values.rbac.create (not (has "*" $exempt))) (eq (toString $reservations.admissionPolicy) "true") $auto }}
{{- if and $reservations.enabled $wanted }}
{{- $policy := dict "root" . "account" (include "berth.serviceAccountName" .) "schedulers" $reservations.names "exempt" $exempt }}
{{- $_ := set $policy "name" (include "berth.clusterName" . | replace ":" ".") }}
{{- if include "berth.locksNodes" . }}{{ $_ := set $policy "annotations" (list "hamivgpu") }}{{ end }}
# RBAC cannot limit a patch to one taint.
{{ include "berth.nodePolicy" $policy }}
{{- end }}
