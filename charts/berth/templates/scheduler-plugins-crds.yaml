{{- /* The NodeResourceTopology CRD is left to the exporter that writes those objects. */}}
{{- $plugins := include "berth.enabledPlugins" . | fromJson }}
{{- if and (or $plugins.Coscheduling $plugins.CapacityScheduling) (dig "schedulerPlugins" "installCRDs" true .Values.AsMap) }}
{{- include "berth.missingCRDs" (.Files.Get "scheduler-plugins/crds.yaml") }}
{{- end }}
