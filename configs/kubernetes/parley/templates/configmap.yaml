# SPDX-License-Identifier: Apache-2.0
{{- /* Earlier charts set this annotation. Their pods have no `parley apply`. */}}
{{- $fixed := printf "replicas=%d store=%s" (int .Values.replicas) .Values.store }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace .Release.Name | dig "metadata" "annotations" "parley/fixed-values" "" }}
{{- if and $installed (or (ne $installed $fixed) .Values.objects .Values.config) }}
{{- fail (printf "expected %s and neither `objects` nor `config`, because the pods are of an earlier chart; upgrade the chart first, and then change these values" $installed) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
data: {{- include "parley.files" . | nindent 2 }}
