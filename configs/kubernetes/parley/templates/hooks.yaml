# SPDX-License-Identifier: Apache-2.0
#
# Jobs that run hook.sh before and after Helm changes the other resources. They reach a node through
# the administration socket on its volume, so they need no access to the Kubernetes API.
{{- $apply := .Values.apply | default dict }}
{{- $pod := printf "%s-%d" .Release.Name (int $apply.pod) }}
{{- $resources := "{ requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 512Mi } }" }}
{{- range $phase := list "pre" "post" }}
{{- $name := printf "%s-%s" $.Release.Name $phase }}
{{- $hook := dict "helm.sh/hook" (printf "%s-upgrade,%s-rollback" $phase $phase) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "parley.labels" $ | nindent 4 }}
  annotations: {{- toYaml $hook | nindent 4 }}
    helm.sh/hook-weight: "-1"
data: {{- include "parley.files" $ | nindent 2 }}
  hook.sh: | {{- $.Files.Get "hook.sh" | trim | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "parley.labels" $ | nindent 4 }}
  annotations: {{- toYaml $hook | nindent 4 }}
spec:
  backoffLimit: 0
  # The pod has none of the release's labels, so that no Service selects it.
  template:
    spec:
      {{- include "parley.pod" $ | nindent 6 }}
      restartPolicy: Never
      # Pods on one machine can share a ReadWriteOnce volume.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { statefulset.kubernetes.io/pod-name: {{ $pod }} }
      initContainers:
        - {{- include "parley.keys" $ | nindent 10 }}
          env: [{ name: PARLEY_NODE, value: {{ $pod }} }]
          resources: {{ $resources }}
      containers:
        - name: apply
          {{- include "parley.container" $ | nindent 10 }}
          env: [{ name: PARLEY_NODE, value: {{ $pod }} }]
          resources: {{ $resources }}
          command:
            - sh
            - /etc/parley-next/hook.sh
            - {{ $phase }}
            {{- range $apply.delete }}
            - {{ printf "--delete=%s" . | quote }}
            {{- end }}
            {{- range $apply.without }}
            - {{ printf "--without=%s" . | quote }}
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            {{- include "parley.mounts" $ | nindent 12 }}
            - { name: next, mountPath: /etc/parley-next, readOnly: true }
      volumes:
        {{- include "parley.volumes" $ | nindent 8 }}
        - name: next
          configMap: { name: {{ $name }} }
        - name: data
          persistentVolumeClaim: { claimName: data-{{ $pod }} }
{{- end }}
