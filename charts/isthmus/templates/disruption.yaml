{{- if .Values.podDisruptionBudgets }}
{{- $parts := list }}
{{- if .Values.control.enabled }}{{ $parts = append $parts "control" }}{{ end }}
{{- if (.Values.catalog).enabled }}{{ $parts = append $parts "catalog" }}{{ end }}
{{- range $key, $_ := .Values.agents }}{{ $parts = append $parts (printf "agent-%s" $key) }}{{ end }}
{{- range $part := $parts }}
{{- $context := dict "root" $ "part" $part }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "isthmus.metadata" (merge (dict "name" (include "isthmus.workload" $context)) $context) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "isthmus.selector" $context | nindent 6 }}
{{- end }}
{{- end }}
