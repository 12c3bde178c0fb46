{{- /* Variables of the control node's container. With them, kubectl exec POD -- isthmus COMMAND works without options, after
isthmus control admin-cert --out /tmp/admin. (dict "root" $ "key" SECRETS-KEY) */ -}}
{{- define "isthmus.controlEnv" -}}
{{- $c := .root.Values.control -}}
{{- with include "isthmus.memory" (dict "resources" $c.resources "percent" 90) }}
- {name: GOMEMLIMIT, value: {{ . }}MiB}
{{- end }}
{{- if $c.diskless }}
- {name: ISTHMUS_BUCKET, value: {{ $c.bucket | quote }}}
- {name: ISTHMUS_CLUSTER, value: {{ $c.cluster | quote }}}
{{- range $option, $value := pick $c.options "meta-role-arn" "meta-external-id" "sts-endpoint" }}
- {name: ISTHMUS_{{ $option | upper | replace "-" "_" }}, value: {{ $value | quote }}}
{{- end }}
{{- else }}
- {name: ISTHMUS_DATA_DIR, value: /var/lib/isthmus/control}
{{- end }}
{{- with .key }}
- {name: ISTHMUS_SECRETS_KEY, value: {{ . | quote }}}
{{- end }}
- {name: ISTHMUS_CONTROL, value: {{ include "isthmus.ownControl" .root | quote }}}
- {name: ISTHMUS_CONTROL_CA, value: {{ if $c.tls.existingSecret }}/etc/isthmus/tls/ca.crt{{ else }}/tmp/admin/ca.crt{{ end }}}
- {name: ISTHMUS_LOGIN_CERT, value: /tmp/admin/admin.crt}
- {name: ISTHMUS_LOGIN_KEY, value: /tmp/admin/admin.key}
{{- end -}}

{{- define "isthmus.controlMounts" -}}
{{- $c := .Values.control -}}
{{- if not $c.diskless -}}
- {name: data, mountPath: /var/lib/isthmus}
{{- end }}
{{- if $c.secretsKey.existingSecret }}
- {name: secrets, mountPath: /etc/isthmus/secrets, readOnly: true}
{{- end }}
{{- if $c.tls.existingSecret }}
- {name: tls, mountPath: /etc/isthmus/tls, readOnly: true}
{{- end }}
{{- if dig "noticeWebhook" "existingSecret" "" $c }}
- {name: notice-webhook, mountPath: /etc/isthmus/notice-webhook, readOnly: true}
{{- end }}
{{- range $i, $ca := $c.login.clientCAs }}
- {name: client-ca-{{ $i }}, mountPath: {{ printf "/etc/isthmus/client-ca/%s" $ca.domain }}, readOnly: true}
{{- end }}
{{- range $volume, $_ := include "isthmus.consoleSecrets" . | fromYaml }}
- {name: {{ $volume }}, mountPath: /etc/isthmus/{{ $volume }}, readOnly: true}
{{- end }}
{{- end -}}

{{- /* The secrets of the console, by the names of their volumes. */ -}}
{{- define "isthmus.consoleSecrets" -}}
{{- $all := dict -}}
{{- with .Values.control.console }}{{ if .enabled }}
{{- with .clientSecret.existingSecret }}{{ $_ := set $all "console-client" . }}{{ end }}
{{- with .tls.existingSecret }}{{ $_ := set $all "console-tls" . }}{{ end }}
{{- end }}{{ end -}}
{{- toYaml $all -}}
{{- end -}}

{{- /* The volume of each pod. It stays when the pod or the release is deleted. (dict "persistence" PERSISTENCE) */ -}}
{{- define "isthmus.dataVolume" -}}
persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .persistence.storageClass }}
      storageClassName: {{ . }}
      {{- end }}
      resources:
        requests:
          storage: {{ .persistence.size }}
{{- end -}}

{{- /* Annotations of the service of one pod. (dict "own" MAP "domain" DOMAIN "pod" POD) */ -}}
{{- define "isthmus.outsideAnnotations" -}}
{{- $all := dict -}}
{{- if .domain }}{{ $_ := set $all "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" .pod .domain) }}{{ end -}}
{{- merge $all .own | toYaml -}}
{{- end -}}
