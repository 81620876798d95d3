{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* What all pods of the chart have in common. */}}
{{- define "parley.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # Otherwise every start would give the group access to the node's private directories.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
  # Under SELinux, pods can share the backup volume only if they have the same level.
  seLinuxOptions: { level: "s0:c100,c101" }
{{- end }}

{{- define "parley.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{ include "parley.restrictions" . }}
{{- end }}

{{- define "parley.restrictions" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "parley.scriptResources" -}}
{ requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 32Mi } }
{{- end }}

{{/* Only the containers that run keys.sh see the Secret. */}}
{{- define "parley.keys" -}}
{{ include "parley.container" . }}
resources: {{ include "parley.scriptResources" . }}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - { name: config, mountPath: /etc/parley, readOnly: true }
  - { name: bundles, mountPath: /bundles, readOnly: true }
  - { name: keys, mountPath: /run/parley }
{{- end }}

{{- define "parley.mounts" -}}
- { name: config, mountPath: /etc/parley, readOnly: true }
- { name: keys, mountPath: /run/parley, readOnly: true }
- { name: data, mountPath: /var/lib/parley }
{{- include "parley.inputMounts" . }}
{{- end }}

{{/* The optional volumes that the deployment file refers to. */}}
{{- define "parley.inputMounts" -}}
{{- if .Values.clientTlsSecret }}
- { name: client-tls, mountPath: /run/parley-tls, readOnly: true }
{{- end }}
{{- if .Values.pluginVolume }}
- { name: plugins, mountPath: /opt/parley/plugins, readOnly: true }
{{- end }}
{{- if .Values.sourceVolume }}
- { name: sources, mountPath: /opt/parley/sources, readOnly: true }
{{- end }}
{{- end }}

{{/* The ConfigMap's own entry parley.toml is for the pods of earlier charts. */}}
{{- define "parley.configVolume" -}}
- name: config
  configMap:
    name: {{ .Release.Name }}
    items:
      - { key: deployment.toml, path: parley.toml }
      - { key: pods, path: pods }
      - { key: keys.sh, path: keys.sh }
      - { key: test.sh, path: test.sh }
{{- end }}

{{- define "parley.volumes" -}}
- name: bundles
  secret: { secretName: {{ include "parley.secret" . | quote }}, defaultMode: 288 } # 0440
- name: keys
  emptyDir: { medium: Memory, sizeLimit: 8Mi }
{{- with .Values.clientTlsSecret }}
- name: client-tls
  secret: { secretName: {{ quote . }}, defaultMode: 288 } # 0440
{{- end }}
{{- with .Values.pluginVolume }}
- name: plugins
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.sourceVolume }}
- name: sources
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
