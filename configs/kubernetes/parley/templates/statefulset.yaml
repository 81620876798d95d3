# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "parley.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "parley.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "parley.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "parley.deployment" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "parley.selector" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 100, podAffinityTerm: {{ toJson $term }} }
          {{- end }}
      {{- if ne (.Values.zoneSpread | default "none") "none" }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.zoneSpread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ toJson $term.labelSelector }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise every start would give the group access to the node's private directories.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # Only this container sees the Secret. The node gets its own keys and no others.
        - name: keys
          {{- include "parley.container" . | nindent 10 }}
          command: [tar, -C, /run/parley, -xf, /bundles/$(PARLEY_NODE).tar, keys, redis.password]
          volumeMounts:
            - { name: bundles, mountPath: /bundles, readOnly: true }
            - { name: keys, mountPath: /run/parley }
      containers:
        - name: parley
          {{- include "parley.container" . | nindent 10 }}
          command: [parley, run, /etc/parley/parley.toml]
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: link, containerPort: 7000 }
            - { name: http, containerPort: 9400 }
          # A node reads all of its data before it answers; this allows 15 minutes.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 450
          # Does not depend on the quorum, which a restart of this pod could not restore.
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: config, mountPath: /etc/parley, readOnly: true }
            - { name: keys, mountPath: /run/parley, readOnly: true }
            - { name: data, mountPath: /var/lib/parley }
            {{- if .Values.clientTlsSecret }}
            - { name: client-tls, mountPath: /run/parley-tls, readOnly: true }
            {{- end }}
            {{- if .Values.pluginVolume }}
            - { name: plugins, mountPath: /opt/parley/plugins, readOnly: true }
            {{- end }}
            {{- if .Values.sourceVolume }}
            - { name: sources, mountPath: /opt/parley/sources, readOnly: true }
            {{- end }}
      volumes:
        - name: config
          configMap: { name: {{ .Release.Name }} }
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
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with .Values.sourceVolume }}
        - name: sources
          {{- toYaml . | nindent 10 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
