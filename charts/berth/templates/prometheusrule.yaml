{{- if .Values.prometheusRule.enabled }}
{{- $job := printf "job=%q, namespace=%q" .Release.Name .Release.Namespace }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "berth.fullname" . }}
  namespace: {{ default .Release.Namespace .Values.prometheusRule.namespace }}
  labels:
    {{- include "berth.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "berth.fullname" . }}.rules
      rules:
        {{- range $metric := list "scheduler_scheduling_attempt_duration_seconds" "scheduler_scheduling_algorithm_duration_seconds" "scheduler_pod_scheduling_sli_duration_seconds" }}
        {{- range $quantile := list "0.99" "0.9" "0.5" }}
        - record: cluster_quantile:{{ $metric }}:histogram_quantile
          expr: histogram_quantile({{ $quantile }}, sum(rate({{ $metric }}_bucket{ {{- $job -}} }[5m])) without (instance, pod))
          labels:
            quantile: {{ $quantile | quote }}
        {{- end }}
        {{- end }}
    - name: {{ include "berth.fullname" . }}.alerts
      rules:
        - alert: BerthDown
          expr: absent(up{ {{- $job -}} } == 1)
          for: 15m
          labels:
            severity: critical
          annotations:
            summary: No Berth scheduler is up.
            description: Prometheus reaches no scheduler of release {{ .Release.Name }}. Pods with schedulerName {{ include "berth.schedulerNames" . }} stay pending.
        {{- if .Values.leaderElection.enabled }}
        - alert: BerthHasNoLeader
          expr: max(leader_election_master_status{ {{- $job -}} }) == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: No Berth scheduler leads.
            description: No replica of release {{ .Release.Name }} holds the Lease {{ include "berth.leaseNamespace" . }}/{{ include "berth.leaseName" . }}.
        {{- end }}
        - alert: BerthSchedulingErrors
          expr: sum by (profile) (rate(scheduler_schedule_attempts_total{ {{- $job }}, result="error"}[5m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Berth fails to schedule Pods for reasons of its own.
            description: Attempts of profile {{ "{{ $labels.profile }}" }} have been ending in errors for 15 minutes. The schedulers' logs and the Pods' events name them.
        - alert: BerthQueueIsNotWorkedOff
          # A standby keeps every pending Pod in its active queue.
          expr: min_over_time(sum(scheduler_pending_pods{ {{- $job }}, queue="active"} unless on (instance) leader_election_master_status{ {{- $job -}} } == 0)[15m:1m]) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Pods wait for their turn in Berth's active queue.
            description: The active queue of release {{ .Release.Name }} has not been empty for half an hour. The scheduler is slower than Pods arrive, or the API server is slow to take its bindings.
        - alert: BerthConfigurationRefused
          expr: {{ include "berth.increased" (printf `berth_config_reloads_total{%s, result="rejected"}` $job) }}
          labels:
            severity: warning
          annotations:
            summary: Berth has refused a configuration.
            description: A changed configuration file, or a SchedulerProfile, is not valid, so that release {{ .Release.Name }} goes on by the last good one. Its log, or the status of the resource, says what is wrong.
        - alert: BerthSchedulingIsSlow
          expr: cluster_quantile:scheduler_scheduling_attempt_duration_seconds:histogram_quantile{ {{- $job }}, quantile="0.99"} > 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Attempts to schedule a Pod take longer than a second.
            description: 1 % of the attempts of profile {{ "{{ $labels.profile }}" }} ({{ "{{ $labels.result }}" }}) take longer than {{ "{{ $value | humanizeDuration }}" }}.
        - alert: BerthCacheIsStale
          expr: max without (resource) (berth_cache_staleness_seconds{ {{- $job -}} }) > 60
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: Berth's view of the cluster is out of date.
            description: A watch of {{ "{{ $labels.instance }}" }} has not worked for {{ "{{ $value | humanizeDuration }}" }}, so this replica cannot schedule. Check the API server and any proxy in front of it.
        - alert: BerthCacheWasRepaired
          expr: {{ include "berth.increased" (printf "berth_cache_repairs_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: Berth missed watch events.
            description: Reconciliation found and repaired {{ "{{ $labels.resource }}" }} that differed from the API server. Decisions before the repair used outdated data.
        - alert: BerthObjectErrors
          expr: {{ include "berth.increased" (printf "berth_object_errors_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: Berth could not process an API object.
            description: An object of kind {{ "{{ $labels.kind }}" }} was isolated. The scheduler's log names it.
        - alert: BerthPluginErrors
          expr: {{ include "berth.increased" (printf "berth_plugin_errors_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: A Berth plugin raised an exception.
            description: Plugin {{ "{{ $labels.plugin }}" }} failed in {{ "{{ $labels.extension_point }}" }}. The scheduler's log has the error.
        - alert: BerthFastPathErrors
          expr: {{ include "berth.increased" (printf "berth_fast_path_errors_total{%s}" $job) }}
          labels:
            severity: info
          annotations:
            summary: Berth's fast path raised an exception.
            description: The attempt used the full path instead. Please report the error in the scheduler's log as a bug.
        - alert: BerthPreemptionBacksOff
          expr: {{ include "berth.increased" (printf "berth_preemption_backoffs_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: Preemption evicts Pods without placing the preemptor.
            description: Another scheduler may be refilling the freed capacity. The pending Pod's events have the details.
        - alert: BerthDeviceAllocatedTwice
          expr: {{ include "berth.increased" (printf "berth_device_conflicts_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: A device was allocated to more claims than it can serve.
            description: Another scheduler may be allocating devices of driver {{ "{{ $labels.driver }}" }} too. The claims have DeviceAllocatedTwice events. If both still hold the device, delete the Pods of one.
        - alert: BerthNodeOvercommitted
          expr: {{ include "berth.increased" (printf "berth_node_overcommits_total{%s}" $job) }}
          labels:
            severity: warning
          annotations:
            summary: A node was given more Pods than its resources or ports allow.
            description: Another scheduler may have bound a Pod to the same room, and the kubelet may reject one of them. The Pod and the node have NodeOvercommitted events.
        - alert: BerthKubernetesVersionUnsupported
          expr: max(berth_kubernetes_version_unsupported{ {{- $job -}} }) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Kubernetes is newer than the newest release that Berth knows.
            description: Release {{ .Release.Name }} may ignore new fields that affect scheduling. Upgrade Berth; see docs/kubernetes-versions.md.
        {{- $reservations := include "berth.reservations" . | fromJson }}
        {{- $owners := include "berth.reservationOwners" $reservations.names | fromJsonArray | join "|" | replace "." "[.]" }}
        {{- /* Helm has no function that parses a duration, but it can add one to a date. */}}
        {{- $timeout := toDate "2006-01-02Z07" "1970-01-01Z" | mustDateModify (default "5m" $reservations.timeout) | unixEpoch }}
        - alert: BerthReservationIsStuck
          # From kube-state-metrics, because Berth may be down. Each holder has its own value, and so its own timer.
          expr: max by (node, value) (kube_node_spec_taint{key="{{ include "berth.reservationKey" . }}", value=~"({{ $owners }})_.*"})
          for: {{ add $timeout 600 }}s
          labels:
            severity: critical
          annotations:
            summary: A node's reservation has outlived its deadline.
            description: |-
              Release {{ .Release.Name }} has not lifted its taint from node {{ "{{ $labels.node }}" }}, so other schedulers place no Pods there. Start Berth again, or remove the reservations of all releases:
              {{ printf "{{`%s`}}" (include "berth.unreserveLine" .) }}
        - alert: BerthReservationsDenied
          expr: max(berth_reservations_denied{ {{- $job -}} }) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The API server does not let Berth reserve nodes.
            description: Release {{ .Release.Name }} schedules without reservations, so another scheduler can take the room that it frees. Its log has the refusal. Check its permission to patch nodes, and admission policies and webhooks for nodes.
    {{- with .Values.prometheusRule.additionalGroups }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
