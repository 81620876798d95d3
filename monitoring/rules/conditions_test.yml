# SPDX-License-Identifier: Apache-2.0
#
# The alerts on parley_condition. node_test.yml covers nodes that do not export it.
rule_files:
  - node.yml
evaluation_interval: 1m

tests:
  - name: conditions alone raise the alerts, with the labels of the older metrics
    interval: 1m
    input_series:
      - { series: 'parley_condition{job="parley", instance="r1", condition="no_quorum", effect="unready", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r2", condition="no_progress", effect="unready", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r3", condition="suspended", effect="unready", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r4", condition="recovering", effect="unready", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r5", condition="outside_hierarchy", effect="unready", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="frozen", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="entries_conflict", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="replicas_differ", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="snapshots_differ", effect="warning", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="quota_near", effect="warning", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="quota_full", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="backup_failing", effect="warning", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="backup_late", effect="warning", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="revision_refused", effect="degraded"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="snapshots_differ", effect="warning", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r6", condition="member_missing", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_condition{job="parley", instance="r7", condition="member_missing", effect="degraded", exported_instance="kv"}', values: 1x20 }
      - { series: 'parley_has_leader{job="parley", instance="r1", exported_instance="kv"}', values: 0x20 }
    promql_expr_test:
      - expr: count without (job, alertstate, severity) (ALERTS{alertstate="firing", alertname!~"Parley(MetricsAbsent|Inhibitor)"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ParleyNoLeader", instance="r1", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyNoQuorum", instance="r2", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyObjectSuspended", instance="r3", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyNodeRecovering", instance="r4", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyComponentOutside", instance="r5", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyObjectFrozen", instance="r6", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyHistoryConflict", instance="r6", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyReplicasDiffer", instance="r6", object="kv", outcome="different"}', value: 1 }
          - { labels: '{alertname="ParleySnapshotsDiffer", instance="r7", object="kv", outcome="suspect"}', value: 1 }
          - { labels: '{alertname="ParleyMemoryQuotaNear", instance="r7", object="kv"}', value: 1 }
          - { labels: '{alertname="ParleyMemoryQuotaExceeded", instance="r7"}', value: 1 }
          - { labels: '{alertname="ParleyBackupFailing", instance="r6", object="kv"}', value: 1 }
          - { labels: '{alertname="ParleyBackupStale", instance="r7", object="kv"}', value: 1 }
          - { labels: '{alertname="ParleyRevisionRefused", instance="r7"}', value: 1 }
          - { labels: '{alertname="ParleyTooFewMembers", exported_instance="kv"}', value: 1 }
          - { labels: '{alertname="ParleyNodeNotReady", instance="r1"}', value: 1 }
          - { labels: '{alertname="ParleyNodeNotReady", instance="r2"}', value: 1 }
          - { labels: '{alertname="ParleyNodeNotReady", instance="r3"}', value: 1 }
          - { labels: '{alertname="ParleyNodeNotReady", instance="r4"}', value: 1 }
          - { labels: '{alertname="ParleyNodeNotReady", instance="r5"}', value: 1 }

  - name: the conditions of a start raise no alert
    interval: 1m
    input_series:
      - { series: 'parley_condition{job="parley", instance="r1", condition="outside_hierarchy", effect="unready", exported_instance="kv"}', values: 1 stale }
      - { series: 'parley_condition{job="parley", instance="r2", condition="history_conflict", effect="unready", exported_instance="kv"}', values: 1 stale }
    promql_expr_test:
      - expr: count without (job, alertstate, severity) (ALERTS{alertstate="firing", alertname!="ParleyMetricsAbsent"})
        eval_time: 0m
        exp_samples: []

  - name: an unready node has one alert while its condition changes, with its own remedy
    interval: 1m
    input_series:
      - { series: 'parley_condition{job="parley", deployment="blue", instance="r1", condition="unconfirmed", effect="unready", exported_instance="kv"}', values: 1x3 stale }
      - { series: 'parley_condition{job="parley", deployment="blue", instance="r1", condition="disk_stalled", effect="unready"}', values: _x4 1x5 }
      - { series: 'parley_ready{job="parley", deployment="blue", instance="r1"}', values: 0x9 }
      - { series: 'parley_ready{job="parley", deployment="old", instance="r1"}', values: 0x9 }
    alert_rule_test:
      - eval_time: 5m
        alertname: ParleyNodeNotReady
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, deployment: blue, instance: r1 }
            exp_annotations:
              summary: "r1 is not ready"
              description: "Its /readyz gives the reason. disk_stalled: Check the disk, and move other load away from it."
              runbook_url: "/user/runbooks/alerts.html#parleynodenotready"
          - exp_labels: { severity: critical, job: parley, deployment: old, instance: r1 }
            exp_annotations:
              summary: "r1 is not ready"
              description: "Its /readyz gives the reason."
              runbook_url: "/user/runbooks/alerts.html#parleynodenotready"

  - name: conditions without an alert of their own
    interval: 1m
    input_series:
      - { series: 'parley_condition{job="parley", instance="r1", condition="change_unfinished", effect="warning"}', values: 1x70 }
      - { series: 'parley_condition{job="parley", instance="r2", condition="change_unfinished", effect="warning"}', values: 1x70 }
      - { series: 'parley_condition{job="parley", instance="r1", condition="frozen", effect="degraded", exported_instance="kv"}', values: 1x70 }
      - { series: 'parley_condition{job="parley", instance="r1", condition="no_data", effect="unready", exported_instance="kv"}', values: 1x70 }
      - { series: 'parley_build_info{job="parley", instance="r1", version="1"}', values: 1x70 }
      - { series: 'parley_build_info{job="parley", instance="r2", version="2"}', values: 1x70 }
    alert_rule_test:
      - { eval_time: 55m, alertname: ParleyConditionPersists, exp_alerts: [] }
      - eval_time: 65m
        alertname: ParleyConditionPersists
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, condition: change_unfinished, remedy: "While the change runs, keep every node running. An automatic renewal needs nothing else. If parley status says that an apply was abandoned, apply a corrected file." }
            exp_annotations:
              summary: "the condition change_unfinished has held for an hour"
              description: "While the change runs, keep every node running. An automatic renewal needs nothing else. If parley status says that an apply was abandoned, apply a corrected file."
              runbook_url: "/user/runbooks/alerts.html#parleyconditionpersists"
          - exp_labels: { severity: warning, job: parley, condition: versions_differ, remedy: "Finish the upgrade, one node at a time." }
            exp_annotations:
              summary: "the condition versions_differ has held for an hour"
              description: "Finish the upgrade, one node at a time."
              runbook_url: "/user/runbooks/alerts.html#parleyconditionpersists"

  - name: the timeouts of an outage do not outlast its alert
    interval: 1m
    input_series:
      - { series: 'up{job="parley", instance="r1"}', values: 1x11 }
      - { series: 'parley_ready{job="parley", instance="r1"}', values: 0x8 1x2 }
      - { series: 'parley_requests_expired_total{job="parley", instance="r1"}', values: 0+9x9 81 81 }
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"ParleyUnavailable|ParleyRequestsExpire", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: "{}", value: 2 }]
      - { expr: ALERTS, eval_time: 11m, exp_samples: [] }

  - name: a node that is cut off from a working leader raises no ParleyNoLeader
    interval: 1m
    input_series:
      - { series: 'parley_condition{job="parley", deployment="a", instance="r3", condition="no_quorum", effect="unready", exported_instance="kv"}', values: 1x10 }
      - { series: 'parley_has_leader{job="parley", deployment="a", instance="r3", exported_instance="kv"}', values: 0x10 }
      - { series: 'parley_has_quorum{job="parley", deployment="a", instance="r3", exported_instance="kv"}', values: 0x10 }
      - { series: 'parley_has_leader{job="parley", deployment="a", instance="r3", exported_instance="other"}', values: 1x10 }
      - { series: 'parley_has_leader{job="parley", deployment="b", instance="r1", exported_instance="kv"}', values: 1x10 }
      # The leader's last sample outlives the leader.
      - { series: 'parley_has_leader{job="parley", deployment="a", instance="r1", exported_instance="kv"}', values: 1x5 }
      - { series: 'up{job="parley", deployment="a", instance="r1"}', values: 1x5 0x4 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname=~"Parley(NoLeader|NoQuorum|NodeNotReady)"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="ParleyNodeNotReady", instance="r3"}', value: 1 }]
      - expr: count by (instance) (ALERTS{alertname="ParleyNoLeader", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{instance="r3"}', value: 1 }]
