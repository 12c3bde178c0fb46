{{- if (.Values.catalog).enabled }}
{{- $c := .Values.catalog }}
{{- $p := .Values.controlPlane }}
{{- $context := dict "root" $ "part" "catalog" "values" $c }}
{{- $name := include "isthmus.workload" $context }}
{{- $_ := set $context "name" $name }}
{{- if not $c.url }}{{ fail "catalog.url: say where engines reach the catalog, for instance https://tables.example.com" }}{{ end }}
{{- if not (or $p.addresses .Values.control.enabled) }}{{ fail "controlPlane.addresses: name the control plane, for instance [control.example.com:7400]" }}{{ end }}
{{- if and $p.pin $p.caSecret }}{{ fail "controlPlane: set only one of pin and caSecret" }}{{ end }}
{{- if and (ne $c.service.type "ClusterIP") (not $c.tls.existingSecret) }}{{ fail "catalog.service.type: engines would send their secrets in plain text: set catalog.tls.existingSecret, or keep ClusterIP behind an ingress" }}{{ end }}
{{- $args := dict "control" ($p.addresses | default (include "isthmus.ownControl" $ | splitList ",")) "listen" ":8181" "advertise" $c.url "health" ":7483" }}
{{- $secrets := dict }}
{{- with $p.pin }}{{ $_ := set $args "control-pin" . }}{{ end }}
{{- with include "isthmus.controlCA" $ }}
{{- $_ := set $secrets "control-ca" . }}
{{- $_ := set $args "control-ca" "/etc/isthmus/control-ca/ca.crt" }}
{{- end }}
{{- with $c.tls.existingSecret }}
{{- $_ := set $secrets "tls" . }}
{{- $_ := merge $args (dict "tls-cert" "/etc/isthmus/tls/tls.crt" "tls-key" "/etc/isthmus/tls/tls.key") }}
{{- else }}
{{- $_ := set $args "insecure" true }}
{{- end }}
{{- with $c.login.existingSecret }}
{{- $_ := set $secrets "login" . }}
{{- $_ := merge $args (dict "login-cert" "/etc/isthmus/login/tls.crt" "login-key" "/etc/isthmus/login/tls.key") }}
{{- end }}
{{- if ne $c.login.method "auto" }}{{ $_ := set $args "login" $c.login.method }}{{ end }}
{{- if .Values.metrics.enabled }}{{ $_ := set $args "metrics" ":7482" }}{{ end }}
{{- with $c.trustedProxies }}{{ $_ := set $args "trusted-proxies" . }}{{ end }}
{{- with $c.glue }}{{ $_ := set $args "glue" . }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "isthmus.metadata" $context }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int $c.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "isthmus.selector" $context | nindent 6 }}
  template:
    metadata:
      {{- include "isthmus.podMetadata" $context | nindent 6 }}
    spec:
      {{- include "isthmus.podFields" $context | nindent 6 }}
      {{- with $c.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $c.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: catalog
          args:
            - catalog
            {{- include "isthmus.arguments" (mergeOverwrite $args $c.options) | trim | nindent 12 }}
          ports:
            - {name: catalog, containerPort: 8181}
            - {name: health, containerPort: 7483}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: 7482}
            {{- end }}
          {{- include "isthmus.probes" $ | nindent 10 }}
          {{- include "isthmus.containerFields" (dict "root" $ "values" $c "mounts" (include "isthmus.agentMounts" $secrets | trim)) | nindent 10 }}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
        {{- range $volume, $secret := $secrets }}
        {{- include "isthmus.secretVolume" (dict "name" $volume "secret" $secret "only" (eq $volume "control-ca" | ternary "ca.crt" "")) | nindent 8 }}
        {{- end }}
        {{- with $c.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
# The names of the pods, and their metrics.
apiVersion: v1
kind: Service
{{ include "isthmus.metadata" $context }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "isthmus.selector" $context | nindent 4 }}
  ports:
    - {name: health, port: 7483, targetPort: health}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, port: 7482, targetPort: metrics}
    {{- end }}
---
# Where engines connect.
apiVersion: v1
kind: Service
{{ include "isthmus.metadata" (merge (dict "name" (printf "%s-rest" $name) "annotations" $c.service.annotations) $context) }}
spec:
  type: {{ $c.service.type }}
  {{- if ne $c.service.type "ClusterIP" }}
  # Budgets count by the address of the engine, which another node would hide.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    {{- include "isthmus.selector" $context | nindent 4 }}
  ports:
    - {name: catalog, port: 8181, targetPort: catalog}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "isthmus.metadata" $context }}
spec:
  podSelector:
    matchLabels:
      {{- include "isthmus.selector" $context | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: catalog}]
      {{- with .Values.networkPolicy.catalogFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- include "isthmus.monitoring" $ | nindent 4 }}
{{- end }}
{{- end }}
