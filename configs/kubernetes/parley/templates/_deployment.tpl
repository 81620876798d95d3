{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The deployment file of all pods. */}}
{{- define "parley.deployment" -}}
schema = 1

[deployment]
name = "{{ .Release.Name }}"
data_dir = "/var/lib/parley"
{{- if eq (toString .Values.allowFounding) "false" }}
allow_founding = false
{{- end }}
{{- if .Values.pluginVolume }}

[plugins]
directories = ["/opt/parley/plugins"]
{{- end }}

[principals]
{{- range $index := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name $index }}
{{ $pod }} = { address = "{{ $pod }}.{{ include "parley.domain" $ }}:7000", listen = "0.0.0.0:7000", metrics = "0.0.0.0:9400", resp = "0.0.0.0:6379" }
{{- end }}

[keys]
directory = "/run/parley/keys"
epoch = {{ int .Values.keys.epoch }}

[[link]]
between = "* <-> *"
kind = "tls"

[[authentication]]
between = "* <-> *"
mechanisms = ["hmac_sha256"]

[[object]]
name = "kv"
type = "kv"
members = "*"
backend = { use = "multi_paxos" }
store = { use = "{{ .Values.store }}" }

[resp]
object = "kv"
auth_file = "/run/parley/redis.password"
{{- if .Values.clientTlsSecret }}
tls_certificate_file = "/run/parley-tls/tls.crt"
tls_key_file = "/run/parley-tls/tls.key"
{{- end }}
{{- range $key, $value := .Values.resp }}
{{ $key }} = {{ if kindIs "float64" $value }}{{ int64 $value }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}

[log]
level = "{{ .Values.log.level }}"
format = "{{ .Values.log.format }}"
{{- with .Values.extraConfig }}

{{ . }}
{{- end }}
{{- end }}
