{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
What `parley config haproxy` prints, which also explains the settings. Here the servers are the
Services of the single pods, whose addresses never change. Their names always resolve in the end, so
HAProxy exits and is restarted if one does not.
*/}}
{{- define "parley.haproxy" -}}
{{- $name := .Release.Name }}
{{- $domain := printf "%s.svc" .Release.Namespace }}
{{- $pods := list }}
{{- range until (int .Values.replicas) }}{{ $pods = append $pods (printf "%s-%d" $name .) }}{{ end -}}
global
    fd-hard-limit 65536
    max-spread-checks 10ms
    hard-stop-after 2s

defaults
    mode tcp
    timeout connect 500ms
    timeout check 1s
    timeout client 24d
    timeout server 24d
    timeout client-fin 10s
    default-server init-addr libc

listen {{ $name }}
    bind 0.0.0.0:6379
    option clitcpka
    clitcpka-idle 30s
    option redispatch 1
    retries 3
    balance source
    hash-type consistent
    {{- range $pods }}
    use-server {{ . }} if { srv_is_up({{ $name }}.leader/{{ . }}) }
    {{- end }}
    {{- range $pods }}
    server {{ . }} {{ . }}.{{ $domain }}:6379 track {{ $name }}.ready/{{ . }} on-marked-down shutdown-sessions
    {{- end }}

backend {{ $name }}.ready
    option httpchk GET /readyz?object=kv
    {{- range $pods }}
    server {{ . }} {{ . }}.{{ $domain }}:9400 check inter 500ms fastinter 200ms fall 3 rise 1
    {{- end }}

backend {{ $name }}.leader
    option httpchk GET /readyz?leader=kv
    {{- range $pods }}
    server {{ . }} {{ . }}.{{ $domain }}:9400 check inter 1s fall 1 rise 1
    {{- end }}
{{- end }}
