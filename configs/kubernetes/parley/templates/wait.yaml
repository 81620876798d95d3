{{- if ne (.Values.apply | default dict | dig "wait" true | toString) "false" }}
# SPDX-License-Identifier: Apache-2.0
#
# This pod is ready once the cluster has accepted the release's file, so `--wait` and `--atomic` fail
# for a file that it refuses. A hook would also block a Helm command without `--wait`, and Helm does
# not wait for an ordinary Job. The pod lacks the nodes' labels, so no Service selects it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-wait
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
spec:
  replicas: 1
  revisionHistoryLimit: 0
  # This value means no deadline. Helm's --timeout decides how long a change may take.
  progressDeadlineSeconds: 2147483647
  # Helm 3 waits for no pod that may be unavailable.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  selector:
    matchLabels: { parley/waits-for: {{ quote .Release.Name }} }
  template:
    metadata:
      labels:
        parley/waits-for: {{ quote .Release.Name }}
        {{- with include "parley.helperPodLabels" . }}{{ nindent 8 . }}{{ end }}
    spec:
      {{- include "parley.pod" . | nindent 6 }}
      containers:
        - name: wait
          {{- include "parley.container" . | nindent 10 }}
          command: [sh, /etc/parley/wait.sh, {{ include "parley.deployment" . | sha256sum | quote }}]
          resources: {{ include "parley.scriptResources" . }}
          readinessProbe:
            exec: { command: [test, -e, /run/wait/ready] }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 1
          volumeMounts:
            - { name: config, mountPath: /etc/parley, readOnly: true }
            - { name: state, mountPath: /run/wait }
      volumes:
        - name: config
          configMap: { name: {{ .Release.Name }} }
        - name: state
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
{{- end }}
