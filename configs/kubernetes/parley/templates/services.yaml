# SPDX-License-Identifier: Apache-2.0
#
# Gives each pod its DNS name. A pod is ready only when it has a quorum, so its name must resolve
# before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "parley.selector" . | nindent 4 }}
  ports:
    - { name: link, port: 7000, targetPort: link }
    - { name: http, port: 9400, targetPort: http }
---
# Sends clients to the pods that are ready. Any node accepts any command.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
spec:
  selector: {{- include "parley.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379, targetPort: redis }
