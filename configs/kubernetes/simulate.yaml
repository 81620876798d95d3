# SPDX-License-Identifier: Apache-2.0
#
# A simulation campaign in four shards, and a second Job that merges their reports.
# docs/operating/kubernetes.md has the commands.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: parley-reports
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 1Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: parley-simulate
spec:
  completionMode: Indexed
  completions: 4 # Must equal the number after the slash in --shard.
  parallelism: 4
  # A failing seed fails again, so its shard is not repeated. The other shards continue.
  backoffLimitPerIndex: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget }]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: simulate
          image: parley:0.6.0
          command:
            - parley
            - simulate
            - /usr/share/parley/configs/kv.toml
            - --seeds=$(SEEDS)
            - --shard=$(SHARD)/4
            - --report=shard-$(SHARD).json
          env:
            - { name: SEEDS, value: "10000" }
            - name: SHARD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.annotations['batch.kubernetes.io/job-completion-index']
          workingDir: /reports
          volumeMounts: [{ name: reports, mountPath: /reports }]
          resources:
            requests: { cpu: "1", memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - name: reports
          persistentVolumeClaim: { claimName: parley-reports }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: parley-merge
spec:
  suspend: true # Resume it when all shards have ended.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: merge
          image: parley:0.6.0
          command: [sh, -c, "parley simulate --merge shard-*.json"]
          workingDir: /reports
          volumeMounts: [{ name: reports, mountPath: /reports }]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - name: reports
          persistentVolumeClaim: { claimName: parley-reports }
