{{- /* The value is absent after `helm upgrade --reuse-values` from a release without it. */}}
{{- if ne (toString (dig "flowSchema" "enabled" true .Values.AsMap)) "false" }}
{{- /* Unlike a role's name, this one may not contain a colon. */}}
{{- $name := include "berth.clusterName" . | replace ":" "." }}
{{- if .Values.leaderElection.enabled }}
# Renewals of the Lease do not wait behind binds that hang in an admission webhook.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ printf "%s.leader-election" $name | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 200
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: {{ include "berth.serviceAccountName" . | quote }}
            namespace: {{ .Release.Namespace | quote }}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: [{{ include "berth.leaseNamespace" . | quote }}]
---
{{- end }}
# Other requests are queued like kube-scheduler's, fairly between namespaces. The precedence is just ahead of the
# built-in schema for all service accounts, so that an administrator's own schema comes first.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration:
    name: workload-high
  matchingPrecedence: 8999
  distinguisherMethod:
    type: ByNamespace
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: {{ include "berth.serviceAccountName" . | quote }}
            namespace: {{ .Release.Namespace | quote }}
      resourceRules:
        - apiGroups: ["*"]
          resources: ["*"]
          verbs: ["*"]
          namespaces: ["*"]
          clusterScope: true
{{- end }}
