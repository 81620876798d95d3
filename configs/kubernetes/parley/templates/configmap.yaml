# SPDX-License-Identifier: Apache-2.0
{{- /* The nodes would refuse their data after such a change, so it must not reach them. */}}
{{- $fixed := printf "replicas=%d store=%s" (int .Values.replicas) .Values.store }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace .Release.Name | dig "metadata" "annotations" "parley/fixed-values" $fixed }}
{{- if ne $installed $fixed }}
{{- fail (printf "replicas and store cannot change: expected %s, found %s; install a new release and move the data with `parley objects export` and `import`" $installed $fixed) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
  annotations:
    parley/fixed-values: {{ $fixed }}
data:
  parley.toml: | {{- include "parley.deployment" . | nindent 4 }}
