{{- $workloads := dict }}
{{- if .Values.control.enabled }}{{ $_ := set $workloads "control" .Values.control }}{{ end }}
{{- if (.Values.catalog).enabled }}{{ $_ := set $workloads "catalog" .Values.catalog }}{{ end }}
{{- range $key, $a := include "isthmus.agents" $ | fromYaml }}{{ $_ := set $workloads (printf "agent-%s" $key) $a }}{{ end }}
{{- $made := dict }}
{{- range $part, $v := $workloads }}
{{- $context := dict "root" $ "part" $part "account" $v.serviceAccount }}
{{- $name := include "isthmus.serviceAccount" $context }}
{{- if and $v.serviceAccount.create (not (hasKey $made $name)) }}
{{- $_ := set $made $name true }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "isthmus.metadata" (merge (dict "name" $name "annotations" $v.serviceAccount.annotations) $context) }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
