{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{- define "parley.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "parley.labels" -}}
{{ include "parley.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/*
The user's labels for the pods that are not nodes. With both labels of the selector, such a pod would
count as a node in the Services and the disruption budget.
*/}}
{{- define "parley.helperPodLabels" -}}
{{- with .Values.helperPodLabels }}
{{- if and (eq (get . "app.kubernetes.io/name") $.Chart.Name) (eq (get . "app.kubernetes.io/instance") $.Release.Name) }}
{{- fail "helperPodLabels: expected at most one of the nodes' labels app.kubernetes.io/name and app.kubernetes.io/instance, found both; Kubernetes would count these pods as nodes, so let the NetworkPolicy admit another label" }}
{{- end }}
{{- toYaml . }}
{{- end }}
{{- end }}

{{- define "parley.secret" -}}
{{ .Values.keys.secretName | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{/* The DNS name of a pod is its own name, a dot, and this domain. */}}
{{- define "parley.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc
{{- end }}
