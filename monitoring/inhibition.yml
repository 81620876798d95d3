# SPDX-License-Identifier: Apache-2.0
#
# Makes Alertmanager notify of an incident, but not of its consequences. Copy `group_by` and
# `inhibit_rules` into its configuration. No rule inhibits a critical alert about stored data.
route:
  receiver: parley
  group_by: [alertname, deployment, namespace, service]
receivers:
  - name: parley
inhibit_rules:
  - source_matchers: ['alertname="ParleyUnavailable"']
    target_matchers: ['alertname=~"Parley(NodeDown|NodeNotReady|NoLeader|NoQuorum|ObjectSuspended|NodeRecovering|NodeBehind|RequestsExpire|BackupStale|ClockSkew|ComponentStandsStill|ComponentOutside)"']
    equal: [job, deployment, namespace, service]
  - source_matchers: ['alertname=~"Parley(Unavailable|NodeDown|NodeNotReady)"']
    target_matchers: ['alertname=~"Parley(TooFewMembers|ReplicasNotCompared|LinkDrops|PublicationsRefused)"']
    equal: [job, deployment, namespace, service]
  - source_matchers: ['alertname=~"Parley(Unavailable|NodeNotReady)"']
    target_matchers: ['alertname="ParleyLinkCut"']
    equal: [job, deployment, namespace, service]
  - source_matchers: ['alertname="ParleyUnavailable"']
    target_matchers: ['alertname="ParleyEntityStuck"']
    equal: [job, deployment, namespace, service, exported_instance]
  - source_matchers: ['alertname=~"Parley(NodeDown|NodeNotReady)"']
    target_matchers: ['alertname=~"Parley(NoLeader|NoQuorum|ObjectSuspended|NodeRecovering|NodeBehind|RequestsExpire|BackupStale|ComponentOutside)"']
    equal: [job, deployment, namespace, service, instance]
  - source_matchers: ['alertname=~"Parley(HistoryConflict|ReplicasDiffer|ComponentStandsStill)"']
    target_matchers: ['alertname="ParleyNodeNotReady"']
    equal: [job, deployment, namespace, service, instance]
  - source_matchers: ['alertname="ParleyReplicasDiffer"']
    target_matchers: ['alertname=~"Parley(ReplicaDiverged|SnapshotsDiffer)"']
    equal: [job, deployment, namespace, service, object]
  - source_matchers: ['alertname="ParleyDiskFull"']
    target_matchers: ['alertname="ParleyDiskLow"']
    equal: [job, deployment, namespace, service, instance]
  - source_matchers: ['alertname="ParleyMemoryQuotaExceeded"']
    target_matchers: ['alertname="ParleyMemoryQuotaNear"']
    equal: [job, deployment, namespace, service]
