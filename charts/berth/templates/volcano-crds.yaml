{{- $volcano := include "berth.volcano" . | fromJson }}
{{- if and $volcano.enabled $volcano.installCRDs }}
{{- $topology := hasKey (include "berth.volcanoPlugins" . | fromJson) "network-topology-aware" }}
{{- range splitList "\n---" (.Files.Get "volcano/crds.yaml") }}
{{- if or $topology (ne (fromYaml .).spec.names.kind "HyperNode") }}
{{- include "berth.missingCRDs" . }}
{{- end }}
{{- end }}
{{- end }}
