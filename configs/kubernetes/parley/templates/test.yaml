# SPDX-License-Identifier: Apache-2.0
#
# Only `helm test` creates this pod. It lacks the nodes' labels, so no Service selects it.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  namespace: {{ .Release.Namespace | quote }}
  {{- with include "parley.helperPodLabels" . }}
  labels: {{- nindent 4 . }}
  {{- end }}
  annotations:
    helm.sh/hook: test
spec:
  {{- include "parley.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "parley.container" . | nindent 6 }}
      command: [sh, /etc/parley/test.sh]
      resources: {{ include "parley.scriptResources" . }}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts: [{ name: config, mountPath: /etc/parley, readOnly: true }]
  volumes:
    {{- include "parley.configVolume" . | nindent 4 }}
