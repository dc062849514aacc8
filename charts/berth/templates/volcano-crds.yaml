{{- /*
Creates a CRD only if the cluster is known to lack it. Without a connection (helm template) every lookup is empty, so
nothing is rendered. Hooks are not part of the release: no upgrade, rollback or uninstall changes or deletes these CRDs.
*/}}
{{- $volcano := include "berth.volcano" . | fromJson }}
{{- if and $volcano.enabled $volcano.installCRDs (lookup "v1" "Namespace" "" "kube-system") }}
{{- range .Files.Get "volcano/crds.yaml" | splitList "\n---" }}
{{- $crd := fromYaml . }}
{{- if not (lookup $crd.apiVersion $crd.kind "" $crd.metadata.name) }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/hook" "pre-install,pre-upgrade") }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
