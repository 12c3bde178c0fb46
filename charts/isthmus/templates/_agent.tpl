{{- /* The listeners of an agent, as YAML of a map by name. kafka is the one named default, and gives the others their defaults. suffix
is for the names of services and volumes. (AGENT) */ -}}
{{- define "isthmus.listeners" -}}
{{- $all := dict -}}
{{- if include "isthmus.serves" . -}}
{{- $_ := set $all "default" (merge (dict "suffix" "" "portName" "kafka") (deepCopy .kafka)) -}}
{{- $defaults := mergeOverwrite (deepCopy .kafka) (dict "nodePort" 0 "domain" "" "host" "") -}}
{{- range $name, $own := .listeners -}}
{{- $names := dict "suffix" (printf "-%s" $name) "portName" (printf "kafka-%d" (int $own.port)) -}}
{{- $_ := set $all $name (mergeOverwrite (deepCopy $defaults) (deepCopy $own) $names) -}}
{{- end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{- /* HOST:PORT at which Kafka clients reach an agent. Brackets work for both IPv4 and IPv6. (dict "root" $ "key" KEY "name" NAME "listener" LISTENER) */ -}}
{{- define "isthmus.advertise" -}}
{{- $k := .listener -}}
{{- if eq $k.reach "names" -}}$(POD_NAME).{{ include "isthmus.podDomain" . }}:{{ int $k.port }}
{{- else if eq $k.reach "pod-ips" -}}[$(POD_IP)]:{{ int $k.port }}
{{- else if eq $k.reach "node-port" -}}[$(HOST_IP)]:{{ int $k.nodePort }}
{{- else if include "isthmus.sharesBalancer" $k -}}{{ $k.host }}:{{ int $k.port }}
{{- else if eq $k.reach "one-address" -}}
{{ include "isthmus.fullname" .root }}-kafka-{{ .key }}{{ $k.suffix }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}:{{ int $k.port }}
{{- else -}}$(POD_NAME).{{ $k.domain }}:{{ int $k.port }}
{{- end -}}
{{- end -}}

{{- /* "true" if a listener has one load balancer for all agents. (LISTENER) */ -}}
{{- define "isthmus.sharesBalancer" -}}
{{- if and (eq .reach "one-address") .host -}}true{{- end -}}
{{- end -}}

{{- /* Seconds between the deletion of an agent's pod and SIGTERM. The image has no sleep, and Kubernetes has its own only since 1.30. An
only agent doesn't wait, because its successor starts after it has stopped. (dict "root" $ "agent" AGENT) */ -}}
{{- define "isthmus.stopDelay" -}}
{{- $delay := 0 -}}
{{- if and (semverCompare ">=1.30-0" .root.Capabilities.KubeVersion.Version) (gt (include "isthmus.most" .agent | int) 1) -}}
{{- range include "isthmus.listeners" .agent | fromYaml -}}
{{- if include "isthmus.sharesBalancer" . }}{{ $delay = max $delay .deregistrationSeconds }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $delay -}}
{{- end -}}

{{- /* The zone that an agent is told: none if it has only one-address, where no client can choose an agent of its zone. (AGENT) */ -}}
{{- define "isthmus.zone" -}}
{{- $ways := list -}}
{{- range include "isthmus.listeners" . | fromYaml }}{{ $ways = append $ways .reach }}{{ end -}}
{{- if ne (uniq $ways | join ",") "one-address" }}{{ .zone | default "" }}{{ end -}}
{{- end -}}

{{- /* The secret with the authority of the control plane's certificate, or nothing. A control plane of this release has it beside its
certificate. */ -}}
{{- define "isthmus.controlCA" -}}
{{- $p := .Values.controlPlane -}}
{{- if $p.caSecret -}}{{ $p.caSecret }}
{{- else if and .Values.control.enabled (not $p.addresses) (not $p.pin) -}}{{ .Values.control.tls.existingSecret }}
{{- end -}}
{{- end -}}

{{- /* "true" if Kafka clients use the agents. */ -}}
{{- define "isthmus.serves" -}}
{{- if or (has "produce" .roles) (has "fetch" .roles) -}}true{{- end -}}
{{- end -}}

{{- /* The highest number of pods that a workload can have. */ -}}
{{- define "isthmus.most" -}}
{{- if .autoscaling.enabled -}}{{ int .autoscaling.maxReplicas }}{{- else -}}{{ int .replicas }}{{- end -}}
{{- end -}}

{{- /* Fails with a reason if the values of a group don't fit together. (dict "key" KEY "agent" AGENT) */ -}}
{{- define "isthmus.checkAgent" -}}
{{- if not .agent.roles -}}
{{- fail (printf "agents.%s.roles: choose one or more of produce, fetch, jobs and mirror" .key) -}}
{{- end -}}
{{- $ports := dict -}}
{{- range $name, $k := include "isthmus.listeners" .agent | fromYaml -}}
{{- $at := eq $name "default" | ternary "kafka" (printf "listeners.%s" $name) -}}
{{- if not (or $k.tls.existingSecret $k.insecure) -}}
{{- fail (printf "agents.%s: Kafka clients would connect in plain text. Name a certificate with %s.tls.existingSecret, or accept that with %s.insecure=true" $.key $at $at) -}}
{{- end -}}
{{- if not (or $k.logins (and (eq $name "default") (get $.agent.options "kafka-logins"))) -}}
{{- fail (printf "agents.%s: everybody who reaches the port would be served. Set %s.logins to [scram]. To keep serving everybody, as before version 0.7, set it to [none]" $.key $at) -}}
{{- end -}}
{{- if and (has "none" $k.logins) (gt (len $k.logins) 1) -}}
{{- fail (printf "agents.%s.%s.logins: none can't stand beside a way to log in. For clients without a login, add a listener" $.key $at) -}}
{{- end -}}
{{- if and (eq $k.reach "node-port") (not $k.nodePort) -}}
{{- fail (printf "agents.%s.%s.nodePort: reach node-port needs a port from 30000 to 32767" $.key $at) -}}
{{- end -}}
{{- if and (eq $k.reach "load-balancer") (not $k.domain) -}}
{{- fail (printf "agents.%s.%s.domain: reach load-balancer needs the domain of the agents' names, for instance kafka.example.com" $.key $at) -}}
{{- end -}}
{{- if not $k.tls.existingSecret -}}
{{- if has "certificate" $k.logins -}}
{{- fail (printf "agents.%s.%s.logins: clients can only show certificates with TLS. Set %s.tls.existingSecret" $.key $at $at) -}}
{{- end -}}
{{- if and (or (has "plain" $k.logins) (has "oauthbearer" $k.logins)) (not (get $.agent.options "allow-plaintext-secrets")) -}}
{{- fail (printf "agents.%s.%s.logins: passwords and tokens would cross the network readable. Set %s.tls.existingSecret, or options.allow-plaintext-secrets=true if a service mesh encrypts them" $.key $at $at) -}}
{{- end -}}
{{- end -}}
{{- $port := toString (int $k.port) -}}
{{- if hasKey $ports $port -}}
{{- fail (printf "agents.%s: %s and %s both have the port %s" $.key (get $ports $port) $at $port) -}}
{{- end -}}
{{- $_ := set $ports $port $at -}}
{{- end -}}
{{- if and (eq .agent.login.method "mtls") (not .agent.login.existingSecret) -}}
{{- fail (printf "agents.%s.login.existingSecret: the method mtls needs a secret with tls.crt and tls.key" .key) -}}
{{- end -}}
{{- end -}}

{{- /* Fails with a reason if a listener can't have one-address. It takes all workloads, because several may be one group. (AGENTS) */ -}}
{{- define "isthmus.checkOneAddress" -}}
{{- $producing := dict -}}
{{- range $key, $a := . }}{{ if has "produce" $a.roles }}{{ $_ := set $producing (default $key $a.group) $key }}{{ end }}{{ end -}}
{{- $hosts := dict -}}
{{- range $key, $a := . -}}
{{- range $name, $k := include "isthmus.listeners" $a | fromYaml -}}
{{- $at := printf "agents.%s.%s" $key (eq $name "default" | ternary "kafka" (printf "listeners.%s" $name)) -}}
{{- $producer := get $producing (default $key $a.group) -}}
{{- if and (eq $k.reach "one-address") $producer -}}
{{- fail (printf "%s.reach: one-address is not for groups with the role produce, which agents.%s has: a retry may reach another agent, which can reorder the records of a producer without idempotence. Give producers a group of their own" $at $producer) -}}
{{- end -}}
{{- if include "isthmus.sharesBalancer" $k -}}
{{- if not (or $k.sourceRanges (and $k.tls.existingSecret (without $k.logins "none"))) -}}
{{- fail (printf "%s: the load balancer may be public. Set sourceRanges, or both tls.existingSecret and logins" $at) -}}
{{- end -}}
{{- if hasKey $hosts $k.host -}}
{{- fail (printf "%s.host: %s has the name %s too. Each has a load balancer of its own, so choose another name" $at (get $hosts $k.host) $k.host) -}}
{{- end -}}
{{- $_ := set $hosts $k.host $at -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The options of isthmus agent, as YAML of a map. (dict "root" $ "key" KEY "name" NAME "agent" AGENT) */ -}}
{{- define "isthmus.agentOptions" -}}
{{- $a := .agent -}}
{{- $p := .root.Values.controlPlane -}}
{{- $control := $p.addresses -}}
{{- if not $control -}}
{{- if not .root.Values.control.enabled -}}
{{- fail "controlPlane.addresses: name the control plane, for instance [control.example.com:7400]" -}}
{{- end -}}
{{- $control = include "isthmus.ownControl" .root | splitList "," -}}
{{- end -}}
{{- $args := dict
  "group" (default .key $a.group)
  "roles" $a.roles
  "control" $control
  "gossip" "[$(POD_IP)]:7946"
  "health" ":7483"
-}}
{{- if and $p.pin $p.caSecret -}}{{ fail "controlPlane: set only one of pin and caSecret" }}{{- end -}}
{{- with $p.pin }}{{ $_ := set $args "control-pin" . }}{{ end -}}
{{- if include "isthmus.controlCA" .root }}{{ $_ := set $args "control-ca" "/etc/isthmus/control-ca/ca.crt" }}{{ end -}}
{{- if .root.Values.metrics.enabled }}{{ $_ := set $args "metrics" ":7482" }}{{ end -}}
{{- with include "isthmus.zone" $a }}{{ $_ := set $args "zone" (eq . "auto" | ternary "$(ZONE)" .) }}{{ end -}}
{{- $others := list -}}
{{- range $name, $k := include "isthmus.listeners" $a | fromYaml -}}
{{- $own := dict "address" (printf ":%d" (int $k.port)) "advertise" (include "isthmus.advertise" (dict "root" $.root "key" $.key "name" $.name "listener" $k)) -}}
{{- with $k.logins }}{{ $_ := set $own "logins" (join "," .) }}{{ end -}}
{{- if $k.tls.existingSecret -}}
{{- $_ := set $own "tls-cert" (printf "/etc/isthmus/tls%s/tls.crt" $k.suffix) -}}
{{- $_ := set $own "tls-key" (printf "/etc/isthmus/tls%s/tls.key" $k.suffix) -}}
{{- else -}}
{{- $_ := set $args "insecure" true -}}
{{- end -}}
{{- if ne $name "default" }}{{ $others = append $others (printf "name=%s" $name) }}{{ end -}}
{{- range $key, $value := $own -}}
{{- if ne $name "default" -}}
{{- $others = append $others (printf "%s=%s" $key $value) -}}
{{- else -}}
{{- $_ := set $args (get (dict "address" "kafka" "logins" "kafka-logins") $key | default $key) $value -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $others }}{{ $_ := set $args "listener" . }}{{ end -}}
{{- if has "fetch" $a.roles }}{{ $_ := set $args "peer" "[$(POD_IP)]:7947" }}{{ end -}}
{{- if ne $a.login.method "auto" }}{{ $_ := set $args "login" $a.login.method }}{{ end -}}
{{- if $a.login.existingSecret -}}
{{- $_ := set $args "login-cert" "/etc/isthmus/login/tls.crt" -}}
{{- $_ := set $args "login-key" "/etc/isthmus/login/tls.key" -}}
{{- end -}}
{{- $sources := list -}}
{{- range $name, $_ := $a.sources }}{{ $sources = append $sources (printf "%s=/etc/isthmus/source-%s/source.yaml" $name $name) }}{{ end -}}
{{- if and $sources (hasKey $a.options "source") }}{{ fail (printf "agents.%s: set only one of sources and options.source" .key) }}{{ end -}}
{{- with $sources }}{{ $_ := set $args "source" . }}{{ end -}}
{{- with $a.credentials }}{{ $_ := set $args "credentials" . }}{{ end -}}
{{- with include "isthmus.memory" (dict "resources" $a.resources "percent" 80) -}}
{{- if and (lt (int .) 192) (not (hasKey $a.options "memory")) -}}
{{- fail (printf "agents.%s.resources.limits.memory: an agent needs at least 240Mi" $.key) -}}
{{- end -}}
{{- $_ := set $args "memory" (printf "%sMiB" .) -}}
{{- end -}}
{{- mergeOverwrite $args $a.options | toYaml -}}
{{- end -}}

{{- /* "true" if clients reach one of an agent's listeners at its node. (AGENT) */ -}}
{{- define "isthmus.usesNodePort" -}}
{{- range include "isthmus.listeners" . | fromYaml }}{{ if eq .reach "node-port" }}true{{ end }}{{ end -}}
{{- end -}}

{{- define "isthmus.agentEnv" -}}
{{- $a := .agent -}}
{{- /* An agent that exits without a binding restarts up to five minutes late. An older image would refuse the option, but not its variable. */}}
- {name: ISTHMUS_WAIT_FOR_BINDING, value: "true"}
{{- if eq (include "isthmus.zone" $a) "auto" }}
- {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
{{- end }}
{{- if include "isthmus.usesNodePort" $a }}
- {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
{{- end }}
{{- end -}}

{{- /* Volumes of secrets: name and secret. YAML of a map. (dict "root" $ "agent" AGENT) */ -}}
{{- define "isthmus.agentSecrets" -}}
{{- $all := dict -}}
{{- with include "isthmus.controlCA" .root }}{{ $_ := set $all "control-ca" . }}{{ end -}}
{{- range $name, $secret := .agent.sources }}{{ $_ := set $all (printf "source-%s" $name) $secret }}{{ end -}}
{{- with .agent.login.existingSecret }}{{ $_ := set $all "login" . }}{{ end -}}
{{- range $k := include "isthmus.listeners" .agent | fromYaml -}}
{{- with $k.tls.existingSecret }}{{ $_ := set $all (printf "tls%s" $k.suffix) . }}{{ end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{- define "isthmus.agentMounts" -}}
{{- range $volume, $_ := . }}
- {name: {{ $volume }}, mountPath: /etc/isthmus/{{ $volume }}, readOnly: true}
{{- end }}
{{- end -}}

{{- /* Where the pods may run. With a node port, the address of a node must mean one agent. (dict "root" $ "part" PART "agent" AGENT) */ -}}
{{- define "isthmus.agentPlaces" -}}
{{- $a := .agent -}}
{{- $selector := include "isthmus.selector" . | fromYaml -}}
{{- $nodes := deepCopy $a.nodeSelector -}}
{{- if and $a.zone (ne $a.zone "auto") }}{{ $_ := set $nodes "topology.kubernetes.io/zone" $a.zone }}{{ end -}}
{{- with $nodes }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- $affinity := deepCopy $a.affinity -}}
{{- if include "isthmus.usesNodePort" $a -}}
{{- $anti := get $affinity "podAntiAffinity" | default dict -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $selector) -}}
{{- $required := append (get $anti "requiredDuringSchedulingIgnoredDuringExecution" | default list) $term -}}
{{- $_ := set $anti "requiredDuringSchedulingIgnoredDuringExecution" $required -}}
{{- $_ := set $affinity "podAntiAffinity" $anti -}}
{{- end -}}
{{- with $affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
topologySpreadConstraints:
  {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
  - maxSkew: 1
    topologyKey: {{ . }}
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- toYaml $selector | nindent 8 }}
  {{- end }}
{{- end -}}
