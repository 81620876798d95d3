{{- /* The values of an earlier chart, which `--reuse-values` keeps, have no defaults for these. */}}
{{- $proxy := .Values.proxy | default dict }}
{{- if $proxy.enabled }}
{{- $file := include "parley.haproxy" . }}
{{- $placement := dict "imagePullSecrets" .Values.imagePullSecrets "nodeSelector" ($proxy.nodeSelector | default dict) "tolerations" ($proxy.tolerations | default list) }}
# SPDX-License-Identifier: Apache-2.0
#
# HAProxy closes the connections to a pod whose machine has died, which a Service does not. A client
# uses only the HAProxy of its own machine, because one elsewhere could die as silently as that pod.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-proxy
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
    app.kubernetes.io/component: proxy
spec:
  internalTrafficPolicy: Local
  selector: { parley/proxies: {{ quote .Release.Name }} }
  ports:
    - { name: redis, port: 6379, targetPort: redis }
{{- range until (int .Values.replicas) }}
---
# A replaced pod has a new address, and DNS caches would give HAProxy the old one for a while.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "parley.labels" $ | nindent 4 }}
    app.kubernetes.io/component: pod
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ . }} }
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: http, port: 9400, targetPort: http }
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-proxy
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
data:
  haproxy.cfg: | {{- $file | nindent 4 }}
---
# Its pods lack the nodes' labels, so the Services of the nodes do not select them.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-proxy
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
spec:
  # A machine's clients have no other HAProxy, so the new pod starts before the old one stops.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 25% } }
  selector:
    matchLabels: { parley/proxies: {{ quote .Release.Name }} }
  template:
    metadata:
      labels:
        parley/proxies: {{ quote .Release.Name }}
        {{- with include "parley.helperPodLabels" . }}{{ nindent 8 . }}{{ end }}
      annotations: { parley/checksum: {{ sha256sum $file | quote }} }
    spec:
      {{- include "parley.pod" (dict "Values" $placement) | nindent 6 }}
      containers:
        - name: haproxy
          image: {{ $proxy.image | default "docker.io/library/haproxy:3.2" | quote }}
          {{- include "parley.restrictions" . | nindent 10 }}
          command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
          resources: {{ $proxy.resources | default (dict "requests" (dict "cpu" "50m" "memory" "64Mi")) | toJson }}
          ports:
            - { name: redis, containerPort: 6379 }
          readinessProbe:
            tcpSocket: { port: redis }
          volumeMounts:
            - { name: config, mountPath: /etc/haproxy, readOnly: true }
      volumes:
        - name: config
          configMap: { name: {{ .Release.Name }}-proxy }
{{- end }}
