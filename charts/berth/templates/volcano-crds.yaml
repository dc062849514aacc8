{{- $volcano := include "berth.volcano" . | fromJson }}
{{- if and $volcano.enabled $volcano.installCRDs }}
{{- include "berth.missingCRDs" (.Files.Get "volcano/crds.yaml") }}
{{- end }}
