{{- /* After helm upgrade --reuse-values from an older chart, alerts and dashboards are absent. */}}
{{- if (.Values.metrics.alerts).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "isthmus.metadata" (dict "root" $ "part" "metrics" "name" (include "isthmus.fullname" .) "labels" .Values.metrics.alerts.labels) }}
{{- $groups := (.Files.Get "monitoring/alerts.yaml" | fromYaml).groups }}
{{- $disabled := .Values.metrics.alerts.disabled | default list }}
{{- range $group := $groups }}
{{- $rules := list }}
{{- range $group.rules }}
{{- if not (has .alert $.Values.metrics.alerts.disabled) }}{{ $rules = append $rules . }}{{ end }}
{{- $disabled = without $disabled .alert }}
{{- end }}
{{- $_ := set $group "rules" $rules }}
{{- end }}
{{- with $disabled }}{{ fail (printf "metrics.alerts.disabled: there is no alert %s: see docs/evidence/alerts.md for their names" (join ", " .)) }}{{ end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- if (.Values.metrics.dashboards).enabled }}
{{- range $path, $_ := .Files.Glob "monitoring/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
{{- $name := printf "%s-dashboard-%s" (include "isthmus.fullname" $) (base $path | trimPrefix "isthmus-" | trimSuffix ".json") }}
{{ include "isthmus.metadata" (dict "root" $ "part" "metrics" "name" $name "labels" $.Values.metrics.dashboards.labels "annotations" $.Values.metrics.dashboards.annotations) }}
data:
  {{ base $path }}: |
    {{- $.Files.Get $path | trim | nindent 4 }}
{{- end }}
{{- end }}
