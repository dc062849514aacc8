{{- include "berth.validate" . }}
{{- $reservations := include "berth.reservations" . | fromJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "berth.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
  {{- if $reservations.enabled }}
  annotations:
    # An upgrade lifts the reservations of the names that it drops.
    berth.dev/reserves-for: {{ toJson $reservations.names | quote }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  strategy:
    {{- if .Values.strategy }}
    {{- toYaml .Values.strategy | nindent 4 }}
    {{- else }}
    type: {{ ternary "RollingUpdate" "Recreate" .Values.leaderElection.enabled }}
    {{- end }}
  selector:
    matchLabels:
      {{- include "berth.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "berth.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "berth.startConfig" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "berth.serviceAccountName" . }}
      automountServiceAccountToken: {{ .Values.serviceAccount.automount }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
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
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "berth.selectorLabels" . | nindent 20 }}
        {{- end }}
      tolerations:
        {{- include "berth.tolerations" . | nindent 8 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: berth
          image: {{ include "berth.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --config=/etc/berth/config.yaml
            - --secure-port={{ .Values.securePort }}
            - --logging-format={{ .Values.logging.format }}
            - -v={{ .Values.logging.verbosity }}
            {{- if .Values.schedulerProfiles.enabled }}
            - --scheduler-profiles
            {{- end }}
            {{- if .Values.annotateDecisions.enabled }}
            - --annotate-decisions
            {{- end }}
            {{- /* As a string, because the number 0 would count as empty. */}}
            {{- with dig "yieldTimeout" "" .Values.AsMap | toString }}
            - --yield-timeout={{ . }}
            {{- end }}
            {{- if not $reservations.enabled }}
            - --max-reserved-nodes=0
            {{- else }}
            {{- if hasKey $reservations "maxNodesPercent" }}
            - --max-reserved-nodes={{ $reservations.maxNodesPercent }}
            {{- end }}
            {{- with $reservations.timeout }}
            - --reservation-timeout={{ . }}
            {{- end }}
            {{- end }}
            {{- $volcano := include "berth.volcano" . | fromJson }}
            {{- if $volcano.enabled }}
            - --volcano-conf=/etc/berth/volcano-scheduler.conf
            - {{ printf "--volcano-scheduler-name=%s" $volcano.schedulerName | quote }}
            - --volcano-operator={{ $volcano.operator }}
            {{- end }}
            {{- with .Values.featureGates }}
            {{- $gates := list }}
            {{- range $name, $on := . }}
            {{- $gates = append $gates (printf "%s=%t" $name $on) }}
            {{- end }}
            - --feature-gates={{ join "," $gates }}
            {{- end }}
            {{- range $flag, $value := .Values.extraArgs }}
            - {{ printf "--%s=%v" $flag $value | quote }}
            {{- end }}
          {{- with .Values.extraEnv }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: https
              containerPort: {{ .Values.securePort }}
              protocol: TCP
          {{- with .Values.startupProbe }}
          startupProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.livenessProbe }}
          livenessProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.readinessProbe }}
          readinessProbe:
            httpGet:
              path: /readyz
              port: https
              scheme: HTTPS
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: config
              mountPath: /etc/berth
              readOnly: true
            # The only place that can be written to.
            - name: tmp
              mountPath: /tmp
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "berth.fullname" . }}
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
