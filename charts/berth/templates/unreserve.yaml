{{- /*
Jobs that lift the reservations which the scheduler no longer can. Helm takes its permission away before its Pods stop: at an
uninstall, and at an upgrade that turns reservations off or drops a scheduler name.
*/}}
{{- $reservations := include "berth.reservations" . | fromJson }}
{{- $auto := eq (toString $reservations.cleanupJob) "auto" }}
{{- $wanted := eq (toString $reservations.cleanupJob) "true" }}
{{- if and $auto .Values.rbac.create }}
{{- /* Without a connection (helm template) every lookup is empty. kubectl would apply hooks at once, and keep their roles. */}}
{{- $wanted = not (empty (lookup "v1" "Namespace" "" "kube-system")) }}
{{- end }}
{{- $jobs := dict }}
{{- if $wanted }}
{{- $current := ternary $reservations.names list $reservations.enabled }}
{{- /* If Berth is the default scheduler, nothing would schedule the Job after an uninstall. */}}
{{- if and $current (not (and $auto (has "default-scheduler" $current))) }}
{{- $_ := set $jobs "post-delete" $current }}
{{- end }}
{{- $running := lookup "apps/v1" "Deployment" .Release.Namespace (include "berth.fullname" .) }}
{{- range dig "metadata" "annotations" "berth.dev/reserves-for" "[]" $running | fromJsonArray }}
{{- if not (has . $current) }}
{{- $_ := set $jobs "post-upgrade" (append (default list (get $jobs "post-upgrade")) .) }}
{{- end }}
{{- end }}
{{- end }}

{{- range $event, $schedulers := $jobs }}
{{- with $ }}
{{- $name := printf "%s-%s" (include "berth.fullname" . | trunc 50 | trimSuffix "-") $event }}
{{- $clusterName := printf "%s:%s" (include "berth.clusterName" .) $event }}
{{- $hook := dict "helm.sh/hook" $event "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
{{- $selector := dict "app.kubernetes.io/name" (printf "%s-unreserve" (include "berth.name" . | trunc 53)) "app.kubernetes.io/instance" .Release.Name }}
{{- if ne (toString $reservations.admissionPolicy) "false" }}
---
{{ include "berth.nodePolicy" (dict "root" . "name" (replace ":" "." $clusterName) "account" $name "schedulers" $schedulers "hook" (merge (dict "helm.sh/hook-weight" "-1") $hook)) }}
{{- end }}
{{- /* After an uninstall the release's own quota is gone. */}}
{{- with and (eq $event "post-delete") (include "berth.priorityQuota" (dict "root" . "name" $name "hook" $hook)) }}
---
{{ . }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $hook | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $hook | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName | quote }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $hook | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $clusterName | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.egress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $hook | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  policyTypes: [Egress]
  egress:
    {{- toYaml .Values.networkPolicy.egress | nindent 4 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $event }}
    helm.sh/hook-weight: "1"
    # A failed Job stays for an hour, for its log.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # Less than Helm's default timeout of 5 minutes.
  activeDeadlineSeconds: 180
  backoffLimit: 3
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- merge (dict) $selector (default dict .Values.podLabels) (default dict .Values.commonLabels) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      {{- end }}
      dnsPolicy: {{ default (ternary "ClusterFirstWithHostNet" "ClusterFirst" .Values.hostNetwork) .Values.dnsPolicy }}
      {{- with .Values.dnsConfig }}
      dnsConfig:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "berth.podSecurityContext" . }}
      securityContext:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with (default dict .Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity:
          {{- toYaml . | nindent 10 }}
      {{- end }}
      tolerations:
        {{- include "berth.tolerations" . | nindent 8 }}
      containers:
        - name: unreserve
          image: {{ include "berth.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - unreserve
            {{- range $schedulers }}
            - {{ printf "--scheduler-name=%s" . | quote }}
            {{- end }}
          {{- with .Values.extraEnv }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            # On a full cluster, any request would preempt a Pod. Zero still satisfies a quota that demands requests.
            requests:
              cpu: "0"
              memory: "0"
            {{- with pick (default dict (default dict .Values.resources).limits) "cpu" "memory" }}
            limits:
              {{- toYaml . | nindent 14 }}
            {{- end }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
{{- end }}
{{- end }}
