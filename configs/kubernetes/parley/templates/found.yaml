{{- if include "parley.founds" . }}
# SPDX-License-Identifier: Apache-2.0
#
# Founds the store. It is not a hook, because with `--wait` Helm runs a post-install hook only when
# the pods are ready, which they are not before the founding. A Job cannot be changed, so its name
# has the revision. Its pod lacks the nodes' labels, so no Service selects it.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-found-{{ .Release.Revision }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
    parley/founds: {{ quote .Release.Name }}
spec:
  template:
    metadata:
      labels:
        parley/founds: {{ quote .Release.Name }}
        {{- with include "parley.helperPodLabels" . }}{{ nindent 8 . }}{{ end }}
    spec:
      {{- include "parley.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: found
          {{- include "parley.container" . | nindent 10 }}
          command: [sh, /etc/parley/found.sh, {{ quote .Release.Name }}]
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/parley, readOnly: true }
            - { name: bundles, mountPath: /bundles, readOnly: true }
            - { name: keys, mountPath: /run/parley }
            {{- with include "parley.inputMounts" . }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ .Release.Name }} }
        {{- include "parley.volumes" . | nindent 8 }}
{{- end }}
