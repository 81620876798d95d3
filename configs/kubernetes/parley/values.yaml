# SPDX-License-Identifier: Apache-2.0

# The schema of the deployment file, which selects its defaults. Set 2 for a new store. The default
# keeps the file of an existing release as it is. See docs/operating/deployment.md#the-schema.
schema: 1

image:
  # No image is published. Build configs/container/Containerfile and push it to your registry.
  repository: parley
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of members: 3, 5 or 7. The Secret needs the keys of all of them.
replicas: 3
# The storage plugin: journal or rocksdb.
store: journal
# Leave this empty under schema 2, where a Job of the first installation founds the store. "never"
# leaves that Job out. Under schema 1, empty means "all": pods with empty volumes found a store
# whenever every pod answers and is empty.
founding: ""

keys:
  # The Secret with one bundle per pod, as `parley init` writes them. The default is RELEASE-keys.
  secretName: ""
  # The generation of keys in use.
  epoch: 1
  # The pods send with the first mechanism, and accept all. The Secret needs the keys of each. Set
  # [ghash_aes, hmac_sha256] for a new store, which is faster. The default suits older Secrets too.
  mechanisms: [hmac_sha256]

log:
  level: info
  format: json

# Further keys of the table [resp], such as { memory_quota: 256MiB, clients_max: 1000 }.
# Under schema 2, set { mode: cluster } if a client must use the Redis Cluster protocol.
resp: {}
# Objects by name, such as { jobs: { type: queue }, kv: { backend: { use: chain } } }. The object kv
# always exists. By default an object is of type kv, on multi_paxos, with all pods as members.
objects: {}
# Any other tables and keys of the deployment file, such as { limits: { frame_size_max: 8MiB } }.
# They override the chart's own, and a list replaces the chart's list.
config: {}
# TOML that is appended to the deployment file.
extraConfig: ""

# How the pods apply a changed release.
apply:
  # The objects and programs whose data they may delete, or move to a store that is not durable.
  delete: []
  # The pods that they should not wait for. They skip members that are down in any case.
  without: []
  # A small pod that makes Helm's --wait and --atomic fail for a change that the cluster refuses.
  wait: true
  # It has no effect.
  pod: 0

# A Secret of type kubernetes.io/tls. With it, the Redis port accepts only TLS.
clientTlsSecret: ""
# A volume with your plugins, such as { persistentVolumeClaim: { claimName: plugins } }.
pluginVolume: {}
# A volume with sources, such as { configMap: { name: sources } }. It is mounted at
# /opt/parley/sources, where `objects` and `config` can refer to its files.
sourceVolume: {}
# A volume that all pods can write, for continuous backups. config.backup has their settings.
backupVolume: {}
# For backups in a bucket: a Secret whose key `credentials` is an AWS credentials file.
# config.backup then has the directory s3://BUCKET/PREFIX, and the endpoint and the region.
backupSecret: ""
# A ConfigMap whose key `ca.crt` has the certificate authorities of the bucket's service (PEM). The
# nodes then trust no others for the bucket and its credentials.
backupCaConfigMap: ""
# An existing service account for the nodes' pods, such as one that is bound to a role of the bucket.
serviceAccountName: ""
# Further variables of the nodes, such as [{ name: https_proxy, value: "http://proxy:3128" }].
env: []

persistence:
  # At least four times the memory quota, plus 256Mi.
  size: 10Gi
  # The default is the cluster's default class.
  storageClass: ""

# Every member holds all data in memory. From 1Gi on, its memory quota is a third of this limit.
# See docs/operating/sizing.md.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# "required" puts each pod on its own machine. With "preferred", pods may share a machine, whose
# failure can then stop the store.
antiAffinity: required
# "required" or "preferred" spreads the pods evenly over zones. Surviving the loss of any one zone
# takes at least three zones.
zoneSpread: none
nodeSelector: {}
tolerations: []
# Annotations of the nodes' pods.
podAnnotations: {}
# Labels of all other pods: the one that --wait waits for, that of `helm test`, that of the founding
# Job, and the proxies. Set those by which your NetworkPolicy admits a pod to the nodes.
helperPodLabels: {}

# HAProxy on every machine, behind the Service RELEASE-proxy. Unlike the Service RELEASE, it closes
# the connections to a pod whose machine has died. It needs Kubernetes 1.26.
proxy:
  enabled: false
  # HAProxy 2.6 or later. The default is docker.io/library/haproxy:3.2.
  image: ""
  # The default requests 50m of CPU and 64Mi of memory.
  resources: {}
  # These must admit every machine that has clients, because a client uses only its machine's proxy.
  nodeSelector: {}
  tolerations: []

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
