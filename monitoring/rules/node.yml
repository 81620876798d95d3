# SPDX-License-Identifier: Apache-2.0
#
# Recording rules and alerts for the metrics that every node exports at /metrics. Each runbook_url
# leads to a page of docs/runbooks, which `parley monitor` writes for Prometheus to serve.
#
# Every aggregation keeps the labels that tell deployments apart: `deployment` from targets.json,
# or `namespace` and `service` on Kubernetes.
groups:
  - name: parley_node_records
    rules:
      - record: instance:parley_step_seconds:p99
        expr: histogram_quantile(0.99, sum by (job, deployment, namespace, service, instance, le) (rate(parley_step_seconds_bucket[5m])))
      - record: instance:parley_fsync_seconds:p99
        expr: histogram_quantile(0.99, sum by (job, deployment, namespace, service, instance, le) (rate(parley_fsync_seconds_bucket[5m])))
      - record: instance:parley_persists_per_fsync:ratio
        expr: >-
          rate(parley_effects_total{effect="persist"}[5m])
          / ignoring (effect) rate(parley_fsync_seconds_count[5m])
      - record: instance:parley_inputs:rate
        expr: sum by (job, deployment, namespace, service, instance) (rate(parley_inputs_total[5m]))
      - record: instance:parley_link_drops:rate
        expr: >-
          sum by (job, deployment, namespace, service, instance) (rate(parley_link_queue_full_drops_total[5m])
          + rate(parley_link_oversize_drops_total[5m]))
      - record: job:parley_decided_position:max
        expr: max by (job, deployment, namespace, service, exported_instance) (parley_decided_position)

  # Each condition that holds, described by labels. tests/e2e/monitor/conditions.py checks the
  # names and remedies in this file against apps/control/health/condition.cc.
  - name: parley_node_conditions
    interval: 5s  # At Prometheus's default, the verdict would be a minute old.
    rules:
      # A stopping Prometheus marks no series stale, so queries return its last samples for five
      # minutes. Each rule with the empty label `leftover` records such series once more, after which
      # Prometheus does mark them.
      - record: job:parley_rules:running_since
        expr: max(last_over_time(job:parley_rules:running_since[20s])) or vector(time())
      - record: instance:parley_condition:current
        expr: parley_condition unless timestamp(parley_condition) < ignoring (condition, effect, exported_instance) group_left timestamp(up{job="parley"} offset 10s)
      - { record: "instance:parley_condition:current", expr: '0 * (instance:parley_condition:current > 0 unless last_over_time(instance:parley_condition:current[20s]))', labels: { leftover: "" } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="not_running"}', labels: { cause: "Starting or stopping", remedy: "Wait until the node has started, or start it again." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="store_waiting"}', labels: { cause: "The store lacks disk space or file descriptors", remedy: "Free disk space or raise the limit on open files. Keep the store's files." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="history_conflict"}', labels: { cause: "The data may conflict with a peer's", remedy: "This node may hold the only copy of some writes, so do not replace it. If this lasts, stop the clients, copy every data directory and follow the node's log." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="no_data"}', labels: { cause: "No data", remedy: "If you are adding this node, run `parley apply` on a running node. Otherwise check that every node's disk is mounted, and start the nodes that have data. If the cluster is new, follow the stated reason." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="suspended"}', labels: { cause: "Suspended", remedy: "Keep the node's directory, and follow the stated reason and the node's log. After the loss of a disk, an intact majority repairs the node by itself. If a majority has lost its data, run parley recover; see docs/runbooks/backup-restore.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="unconfirmed"}', labels: { cause: "Waiting for peers to confirm the data", remedy: "Start the other members, or repair the network." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="recovering"}', labels: { cause: "Recovering lost data", remedy: "Start all members, and stop none until the node has recovered. If a majority has lost its data, run parley recover; see docs/runbooks/backup-restore.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="data_lost"}', labels: { cause: "Lost data cannot be restored", remedy: "Keep the node's directory, and follow the steps in its log." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="disk_stalled"}', labels: { cause: "The disk has stalled", remedy: "Check the disk, and move other load away from it." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="no_quorum"}', labels: { cause: "No quorum", remedy: "Start the members that are down, or repair the network. A member that runs states its own reason. If a majority is lost for good, run parley recover." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="no_progress"}', labels: { cause: "No progress", remedy: "If this lasts, check the members' disks, links and logs, and that a Byzantine backend has a running gateway." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="far_behind"}', labels: { cause: "Far behind the leader", remedy: "Unless the lag falls, repair the node's disk or link, or write less." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="outside_hierarchy"}', labels: { cause: "Not a full member of the hierarchy", remedy: "Check that the Oracle has a quorum and that this node reaches it; see docs/operating/hierarchy-faults.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="protocol_stalled"}', labels: { cause: "A protocol makes no progress", remedy: "If sets are too large, use consecutive numbers or remove old ones. If rounds are discarded, correct the input or the rule; see docs/operating/hierarchy-faults.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="store_damaged"}', labels: { cause: "The store is damaged", remedy: "The node's log says what the repair waits for. Export the data before any restart." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="revision_refused"}', labels: { cause: "The revision cannot run", remedy: "Give the node what its log asks for, or cancel the change." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="disk_full"}', labels: { cause: "A disk is full", remedy: "Enlarge the disk, or delete keys or other programs' files. Keep the store's files." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="memory_short"}', labels: { cause: "A node is short of memory", remedy: "Wait until the node's snapshot, transfer, export or handover has ended. If this recurs, add memory, or delete keys and lower memory_quota." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="replicas_differ"}', labels: { cause: "The replicas differ", remedy: "Keep every data directory, and follow docs/operating/comparison.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="entries_conflict"}', labels: { cause: "Committed entries contradict a peer's", remedy: "Stop the clients, copy every data directory, and follow \"Conflicting histories\" in docs/operating/recovery.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="other_history"}', labels: { cause: "A peer holds another history", remedy: "Two stores exist, and the one that serves may be the wrong one. Delete nothing, and follow \"Two histories\" in docs/operating/histories.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="writes_set_aside"}', labels: { cause: "A recovery has not kept this node's later writes", remedy: "Keep the node's folder before-recovery.N, which may hold the only copy of some writes. Salvage it as docs/runbooks/backup-restore.md describes, and then move it out of the node's directory." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="frozen"}', labels: { cause: "Frozen for an upgrade", remedy: "Finish or undo the upgrade as docs/plugins/changing.md describes." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="certificate_expired"}', labels: { cause: "A certificate has expired", remedy: "Renew the certificate. The node notices the new files by itself." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="certificate_expiring"}', labels: { cause: "A certificate has less than 21 days left", remedy: "Renew the certificate. The node notices the new files by itself." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="certificate_refused"}', labels: { cause: "The new files of a certificate are unusable", remedy: "Correct the files of the certificate. The node's log says what is wrong with them." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="quota_full"}', labels: { cause: "Writes are refused at the memory quota", remedy: "Raise memory_quota, or delete keys. If the object keeps their history, compact that too." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="quota_near"}', labels: { cause: "Over 90 percent of the memory quota is used", remedy: "Raise memory_quota, or delete keys. If the object keeps their history, compact that too." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="member_missing"}', labels: { cause: "A member is missing", remedy: "Bring the missing member back before you stop another. If it runs, see why it is not ready. Replace it only if its disk is lost. If a change was abandoned, apply the file again. If a domain has lost nodes, replace its other nodes too." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="change_unfinished"}', labels: { cause: "A change is unfinished", remedy: "While the change runs, keep every node running. An automatic renewal needs nothing else. If parley status says that an apply was abandoned, apply a corrected file." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="snapshots_differ"}', labels: { cause: "The snapshots differ", remedy: "Check that the plugin is deterministic; see docs/operating/comparison.md." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="backup_failing"}', labels: { cause: "The backup cannot be written or read back", remedy: "Repair the backup's disk, bucket or credentials; parley status names the cause. The backup then resumes by itself. If a file is lost, parley backup verify shows the times that remain." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="backup_late"}', labels: { cause: "The backup is overdue", remedy: "Check the backup's disk and the node's log." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="quota_too_large"}', labels: { cause: "The memory quota exceeds what the node can hold", remedy: "Lower memory_quota, or add memory." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="clients_refused"}', labels: { cause: "New clients are refused", remedy: "Close idle connections, or raise clients_max and the limit on open files." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="plugin_not_applied"}', labels: { cause: "A changed plugin awaits an apply", remedy: "Run parley plan and parley apply, or put the running build back into the plugin folder." } }
      - { record: "instance:parley_condition:remedy", expr: 'instance:parley_condition:current{condition="builds_differ"}', labels: { cause: "The builds of a plugin differ", remedy: "Copy one build of the plugin to every host, and run parley apply. If the object has no quorum, first follow the log of a node." } }
      # No node exports these conditions. While all targets are ready, a node that is not scraped may
      # serve an object. So may a ready node of 0.3.0, which lacks parley_serves. If a node fails while
      # Prometheus is stopped, its samples are never marked stale, so `up` must rule them out.
      - record: instance:parley_condition:remedy
        expr: >-
          1 - (max by (job, deployment, namespace, service, exported_instance) ((parley_serves or parley_has_quorum{exported_instance!~".*#.*"})
          unless on (job, deployment, namespace, service, instance) up == 0) == 0
          and on (job, deployment, namespace, service) (up == 0 or up unless parley_ready == 1)
          unless on (job, deployment, namespace, service) (parley_ready == 1 unless up == 0 unless ignoring (exported_instance) parley_serves)
          or 0 * max by (job, deployment, namespace, service) (up{job="parley"} == 0 or parley_ready == 0)
          unless on (job, deployment, namespace, service) ((parley_serves or parley_has_quorum or parley_ready == 1)
          unless on (job, deployment, namespace, service, instance) up == 0))
        labels: { condition: "not_served", effect: unavailable, cause: "Out of service", remedy: "Bring enough of its nodes back. Do not delete any data directory." }
      # Service discovery drops the target of a deleted pod, so only its peers miss it.
      - record: instance:parley_condition:remedy
        expr: >-
          1 - (up{job="parley"} == 0 or max by (job, deployment, namespace, service, instance)
          (label_replace(min by (job, deployment, namespace, service, peer) (parley_peer_reachable), "instance", "$1", "peer", "(.*)")) == 0
          unless on (job, deployment, namespace, service, instance) up)
        labels: { condition: "node_silent", effect: degraded, cause: "No answer", remedy: "Start the node or repair the network. If it is lost for good, follow docs/runbooks/replace-node.md." }
      - record: instance:parley_condition:remedy
        expr: 1 - (parley_ready == 0) unless on (job, deployment, namespace, service, instance) instance:parley_condition:current{effect="unready"}
        labels: { condition: "node_unready", effect: degraded, cause: "Not ready", remedy: "Read the node's reason and its log." }
      - record: instance:parley_condition:remedy
        expr: max by (job, deployment, namespace, service, instance) (ALERTS{alertname="ParleyLinkCut"} and last_over_time(ALERTS[20s]))
        labels: { condition: "link_cut", effect: degraded, cause: "No link to a peer", remedy: "Check the network, the firewalls and the keys of both nodes." }
      - record: instance:parley_condition:remedy
        expr: max by (job, deployment, namespace, service) (ALERTS{alertname="ParleyConfigurationDiffers"} and last_over_time(ALERTS[20s]))
        labels: { condition: "files_differ", effect: warning, cause: "The deployment files differ", remedy: "Give every host the current file, with its own directories, and reload." }
      - record: instance:parley_condition:remedy
        expr: sgn(count by (job, deployment, namespace, service) (count by (job, deployment, namespace, service, version) (parley_build_info)) > 1)
        labels: { condition: "versions_differ", effect: warning, cause: "The releases differ", remedy: "Finish the upgrade, one node at a time." }
      - { record: "instance:parley_condition:remedy", expr: '0 * (instance:parley_condition:remedy > 0 unless last_over_time(instance:parley_condition:remedy[20s]))', labels: { leftover: "" } }

      # The conditions without those that another one explains. A full disk may be reported by every
      # replica. Some critical alerts have no condition, but rule out the verdict "healthy".
      - record: instance:parley_condition:cause
        expr: >-
          max by (job, deployment, namespace, service, instance, exported_instance, condition, effect, cause, remedy) (
          (instance:parley_condition:remedy or ignoring (cause, remedy) instance:parley_condition:current)
          unless (instance:parley_condition:remedy{condition=~"no_quorum|no_progress|unconfirmed|member_missing"} and on (job, deployment, namespace, service)
          instance:parley_condition:remedy{condition=~"node_silent|link_cut|disk_stalled|store_waiting"})
          unless (instance:parley_condition:remedy{condition="quota_near"} and ignoring (instance, condition, effect, cause, remedy) instance:parley_condition:current{condition="quota_full"})
          unless (instance:parley_condition:remedy{condition="disk_full"} and on (job, deployment, namespace, service, instance) parley_disk_full == 0
          and on (job, deployment, namespace, service) parley_disk_full == 1))
      - record: instance:parley_condition:cause
        expr: >-
          max by (job, deployment, namespace, service, instance, cause) (label_replace(
          ALERTS{job="parley", severity="critical", alertstate="firing", alertname=~"Parley.+", alertname!~"Parley(Unavailable|MemoryQuotaExceeded|MetricsAbsent)"} and last_over_time(ALERTS[20s]),
          "cause", "$1 fires", "alertname", "(.*)")) unless on (job, deployment, namespace, service) instance:parley_condition:remedy{effect!="warning"}
        labels: { effect: degraded, remedy: "Follow the alert's runbook." }
      # "healthy" needs this series from the same evaluation. The absence of causes would not
      # suffice, because a rule that fails records none. For the same reason, this rule itself reads
      # the counters of the critical alerts that have no condition.
      # Each node names itself and the removed nodes in parley_node_removed. Targets are not counted,
      # because two may lead to one node, or one to another deployment.
      - record: job:parley_healthy:min
        expr: >-
          min by (job, deployment, namespace, service) (parley_ready) == 1
          unless on (job, deployment, namespace, service) (up == 0 or parley_peer_reachable == 0
          or parley_condition{effect!="warning"} unless timestamp(parley_condition) < ignoring (condition, effect, exported_instance) group_left timestamp(up{job="parley"} offset 10s)
          or ALERTS{job="parley", severity="critical", alertstate="firing", alertname=~"Parley.+", alertname!~"Parley(Unavailable|MemoryQuotaExceeded|MetricsAbsent)"} and last_over_time(ALERTS[20s])
          or increase(parley_properties_state_lost_total[1h]) > 0 or increase(parley_kernel_evidence_rejected_total[15m]) > 0
          or increase(parley_properties_silent_total[5m]) > 0 or increase(parley_properties_stuck_total[15m]) > 0
          or increase(label_replace({__name__=~"parley_.+_conflict_total"}, "counter", "$1", "__name__", "(.+)")[1h:]) > 0
          or up{job="parley"} unless (parley_ready == 1 and ignoring (exported_instance) parley_serves
          and ignoring (deployment_name) parley_deployment_nodes and ignoring (principal) parley_node_removed)
          or time() - timestamp(up{job="parley"}) > 150 or up unless timestamp(up) >= scalar(max(job:parley_rules:running_since))
          or max by (job, deployment, namespace, service, exported_instance) (parley_serves) == 0
          or count by (job, deployment, namespace, service) (group by (job, deployment, namespace, service, principal) (parley_node_removed))
          < max by (job, deployment, namespace, service) (parley_deployment_nodes)
          or count by (job, deployment, namespace, service) (group by (job, deployment, namespace, service, deployment_name) (parley_deployment_nodes)) > 1)
      - record: instance:parley_condition:cause
        expr: >-
          group by (job, deployment, namespace, service) (up{job="parley"} or parley_ready) unless timestamp(job:parley_healthy:min) > time() - 1
          unless on (job, deployment, namespace, service) instance:parley_condition:cause{effect!~"warning|unknown"}
        labels: { effect: unknown, cause: "Some nodes or objects do not report their state", remedy: "Run parley status. Scrape exactly the nodes of this deployment, and upgrade those older than 0.4.0." }
      - { record: "instance:parley_condition:cause", expr: '0 * (instance:parley_condition:cause > 0 unless last_over_time(instance:parley_condition:cause[20s]))', labels: { leftover: "" } }
      # The causes, with the worst of their effects as the label `state`.
      - record: instance:parley_condition:verdict
        expr: >-
          label_replace(instance:parley_condition:cause and on (job, deployment, namespace, service) instance:parley_condition:cause{effect="unavailable"}, "state", "unavailable", "", "")
          or on (job, deployment, namespace, service) label_replace(instance:parley_condition:cause and on (job, deployment, namespace, service) instance:parley_condition:cause{effect=~"unready|degraded"}, "state", "degraded", "", "")
          or on (job, deployment, namespace, service) label_replace(instance:parley_condition:cause and on (job, deployment, namespace, service) instance:parley_condition:cause{effect!="warning"}, "state", "unknown", "", "")
          or on (job, deployment, namespace, service) label_replace(instance:parley_condition:cause or on (job, deployment, namespace, service) job:parley_healthy:min, "state", "healthy", "", "")
          and on (job, deployment, namespace, service) timestamp(job:parley_healthy:min) > time() - 1
      # The objects and programs of each node. They are remembered while it is down or unready.
      - record: instance:parley_hosted:last
        expr: >-
          group by (job, deployment, namespace, service, instance, exported_instance) (
          parley_has_quorum or parley_serves == 1 or instance:parley_condition:current{effect="unready", exported_instance!=""}
          or instance:parley_hosted:last and on (job, deployment, namespace, service, instance) (up unless parley_ready == 1))
      # Rates still include an outage for five minutes, but must not notify once it is over.
      - record: instance:parley_outage:ended
        expr: >-
          group by (job, deployment, namespace, service, instance) ((instance:parley_hosted:last or up{job="parley"})
          and on (job, deployment, namespace, service, exported_instance) last_over_time(ALERTS{alertname="ParleyUnavailable", alertstate="firing"}[6m])
          unless on (job, deployment, namespace, service, exported_instance) instance:parley_condition:remedy{condition="not_served"})

  # An alert on parley_condition also reads older metrics after `or`, because nodes of 0.3.0 export
  # no conditions. Both sides must have the same labels, or the alert fires twice.
  - name: parley_node_alerts
    interval: 5s
    rules:
      # It starts before the alerts that it inhibits in inhibition.yml, and ends after them.
      - alert: ParleyUnavailable
        expr: >-
          max by (job, deployment, namespace, service, exported_instance) (instance:parley_condition:remedy{condition="not_served"}
          or last_over_time(instance:parley_condition:remedy{condition="not_served"}[30s])
          and on (job, deployment, namespace, service, exported_instance) (ALERTS{alertname="ParleyUnavailable", alertstate="firing"} and last_over_time(ALERTS[20s])))
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ or $labels.exported_instance $labels.deployment $labels.service `the deployment` }} is unavailable"
          description: >-
            {{ range printf `max by (cause, instance) (instance:parley_condition:cause{effect=~"degraded|unready", instance!="", job=%q, deployment=%q, namespace=%q, service=%q})`
            $labels.job $labels.deployment $labels.namespace $labels.service | query | sortByLabel "instance" }}{{ .Labels.cause }}: {{ .Labels.instance }}.
            {{ end }}Bring enough of its nodes back. Do not delete any data directory.
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyunavailable"

      - alert: ParleyNodeDown
        expr: up{job="parley"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "Objects stay available while a majority of their members is running. Start the node or repair the network. If it is lost for good, follow docs/runbooks/replace-node.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynodedown"

      - alert: ParleyNodeNotReady
        expr: >-
          max without (condition, effect, exported_instance) (instance:parley_condition:current{effect="unready"})
          or parley_ready == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: &unready_remedies >-
            Its /readyz gives the reason.
            {{- range printf `max by (condition, remedy) (instance:parley_condition:remedy{effect="unready", job=%q, deployment=%q, namespace=%q, service=%q, instance=%q})`
            $labels.job $labels.deployment $labels.namespace $labels.service $labels.instance | query | sortByLabel "condition" }}
            {{ .Labels.condition }}: {{ .Labels.remedy }}{{ end }}
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynodenotready"

      # A backend written in .mommie has a quorum and no leader until the first call. A node that
      # is only cut off from a leader that others know raises ParleyNodeNotReady alone.
      - alert: ParleyNoLeader
        expr: >-
          (max without (condition, effect) (instance:parley_condition:current{condition=~"no_quorum|no_progress"}) and parley_has_leader == 0
          or parley_has_leader == 0 and parley_has_quorum == 0)
          unless on (job, deployment, namespace, service, exported_instance)
          (parley_has_leader == 1 unless on (job, deployment, namespace, service, instance) up == 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} knows no working leader of {{ $labels.exported_instance }}"
          description: *unready_remedies
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynoleader"

      - alert: ParleyNoQuorum
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition=~"no_quorum|no_progress"}) unless parley_has_leader
          or parley_has_quorum == 0 unless parley_has_leader
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of {{ $labels.exported_instance }}"
          description: *unready_remedies
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynoquorum"

      - alert: ParleyObjectSuspended
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="suspended"})
          or parley_suspended == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has taken {{ $labels.exported_instance }} out of service"
          description: "The node serves its other objects, and its /readyz states the reason. Keep the node's directory, and follow the stated reason and the node's log. After the loss of a disk, an intact majority repairs the node by itself. If a majority has lost its data, run parley recover; see docs/runbooks/backup-restore.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyobjectsuspended"

      - alert: ParleyObjectFrozen
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="frozen"})
          or parley_frozen == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.exported_instance }} is still frozen on {{ $labels.instance }}"
          description: "The object refuses writes. Finish or undo the upgrade as docs/plugins/changing.md describes."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyobjectfrozen"

      # The second part also finds a member that is down, cut off or recovering, but was not removed.
      - alert: ParleyTooFewMembers
        expr: >-
          max by (job, deployment, namespace, service, exported_instance) (instance:parley_condition:current{condition="member_missing"})
          or max by (job, deployment, namespace, service, exported_instance) (parley_members_available)
          < max by (job, deployment, namespace, service, exported_instance) (parley_members_expected)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.exported_instance }} has too few available members"
          description: "Bring the missing member back before you stop another. If it runs, see why it is not ready. Replace it only if its disk is lost. If a change was abandoned, apply the file again. If a domain has lost nodes, replace its other nodes too."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleytoofewmembers"

      - alert: ParleyFrequentElections
        expr: max by (job, deployment, namespace, service, exported_instance) (increase(parley_leader_changes_total[15m])) >= 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.exported_instance }} elected {{ $value | humanize }} leaders in 15 minutes"
          description: "Calls stall during each election. Look for a slow disk, an overloaded node or a bad link."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyfrequentelections"

      - alert: ParleyNodeRecovering
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="recovering"})
          or parley_recovering == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lost data of {{ $labels.exported_instance }} and is recovering"
          description: "It does not vote yet. Start all members, and stop none until the node has recovered. If a majority has lost its data, run parley recover; see docs/runbooks/backup-restore.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynoderecovering"

      - alert: ParleyStoreFault
        expr: parley_store_faults_total{kind!="torn_tail"} > 0 unless parley_store_faults_total offset 1h > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} found a fault in its store: {{ $labels.kind }}"
          description: "Its log names the files. Check the disk, and whether the directory was restored from a backup."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleystorefault"

      # The condition store_damaged does not name the store.
      - alert: ParleyStoreDamaged
        expr: parley_store_damaged == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not repaired its damaged store {{ $labels.store }}"
          description: "It serves from memory. The node's log says what the repair waits for. Export the data before any restart."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleystoredamaged"

      - alert: ParleyStoreRepaired
        expr: increase(parley_store_repairs_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} found and repaired damage in its store {{ $labels.store }}"
          description: "Nothing was lost, but the disk may be failing. Its log names the file."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleystorerepaired"

      - alert: ParleyHistoryConflict
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="entries_conflict"})
          or parley_history_conflict == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} holds committed entries of {{ $labels.exported_instance }} that may contradict the cluster's"
          description: "Acknowledged writes may be missing from the cluster. Stop the clients, copy every data directory, and follow \"Conflicting histories\" in docs/operating/recovery.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyhistoryconflict"

      - alert: ParleyReplicasDiffer
        expr: >-
          label_replace(max without (condition, effect, exported_instance) (label_replace(instance:parley_condition:current{condition="replicas_differ"}, "object", "$1", "exported_instance", "(.*)")), "outcome", "different", "", "")
          or parley_state_comparison{outcome="different"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has found that the replicas of {{ $labels.object }} hold different states"
          description: "Clients may have read wrong results. Keep every data directory, and follow docs/operating/comparison.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyreplicasdiffer"

      - alert: ParleyReplicaDiverged
        expr: parley_replica_diverged == 1
        labels: { severity: warning }
        annotations:
          summary: "the replica of {{ $labels.object }} on {{ $labels.instance }} differed from the majority"
          description: "It is out of service, or was rebuilt within the last day. Check the node's plugin and memory."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyreplicadiverged"

      - alert: ParleyReplicasNotCompared
        expr: parley_state_comparison{outcome=~"partial|incomparable"} == 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot compare all replicas of {{ $labels.object }}"
          description: "A difference would go unnoticed. Run parley objects verify to see the reason."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyreplicasnotcompared"

      - alert: ParleySnapshotsDiffer
        expr: >-
          label_replace(max without (condition, effect, exported_instance) (label_replace(
          instance:parley_condition:current{condition="snapshots_differ"} unless ignoring (condition, effect) instance:parley_condition:current{condition="replicas_differ"}, "object", "$1", "exported_instance", "(.*)")), "outcome", "suspect", "", "")
          or parley_state_comparison{outcome="suspect"} == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found that the replicas of {{ $labels.object }} write different snapshots"
          description: "The states differ, or the snapshots are not canonical. Check that the plugin is deterministic; see docs/operating/comparison.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleysnapshotsdiffer"

      - alert: ParleyMemoryQuotaNear
        expr: >-
          max without (condition, effect, exported_instance) (label_replace(instance:parley_condition:current{condition="quota_near"}, "object", "$1", "exported_instance", "(.*)"))
          or (parley_kv_memory_used_bytes - parley_kv_memory_evictable_bytes or parley_kv_memory_used_bytes) / (parley_kv_memory_quota_bytes > 0) > 0.9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the store on {{ $labels.instance }} uses over 90% of its memory quota"
          description: "Past the quota, writes that grow the store are refused. Raise memory_quota, or delete keys. If the object keeps their history, compact that too."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleymemoryquotanear"

      - alert: ParleyMemoryQuotaExceeded
        expr: >-
          max without (condition, effect, exported_instance) (instance:parley_condition:current{condition="quota_full"})
          or increase(parley_kv_oom_total[10m]) > 0
          or sum without (port, note) (increase(parley_frontend_notes_total{note=~".+_space_exceeded"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes at the memory quota"
          description: "Reads and deletes still work. Raise memory_quota, or delete keys. If the object keeps their history, compact that too."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleymemoryquotaexceeded"

      # Without a quorum there are too few clocks to compare.
      - alert: ParleyClockSkew
        expr: parley_clock_agreed == 0 unless on (job, deployment, namespace, service, instance) parley_has_quorum == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the wall clock of {{ $labels.instance }} does not agree with a majority"
          description: "parley_clock_skew_seconds has the difference. Check time synchronisation on every member."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyclockskew"

      - alert: ParleyHierarchyStateLost
        expr: increase(parley_properties_state_lost_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "the hierarchy of {{ $labels.exported_instance }} lost its last full member"
          description: "It restarted from what its candidates knew, as {{ $labels.instance }} reports. See parley oracle status."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyhierarchystatelost"

      - alert: ParleyConfigurationDiffers
        expr: count by (job, deployment, namespace, service) (count by (job, deployment, namespace, service, hash) (parley_config_hash_info)) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the nodes of {{ $labels.job }} run {{ $value }} different deployments"
          description: "Compare parley_config_hash_info. Give every host the current file, with its own directories, and reload."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyconfigurationdiffers"

      - alert: ParleyReloadRefused
        expr: >-
          parley_config_last_reload_successful == 0
          or max without (sha256, state) (parley_followed_file_info{state="refused"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refused to reload its configuration"
          description: "It still runs the previous one, and may fail at its next start. Its log gives the reason."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyreloadrefused"

      - alert: ParleyApplyStuck
        expr: >-
          max by (job, deployment, namespace, service) (parley_apply_steps_remaining > 0
          and changes(parley_apply_steps_remaining[5m]) == 0 and changes(parley_apply_revision[5m]) == 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "parley apply has not finished its current step; steps left: {{ $value }}"
          description: "Run parley apply again to see what it waits for, or cancel the change with --cancel. While the change runs, keep every node running. An automatic renewal needs nothing else. If parley status says that an apply was abandoned, apply a corrected file."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyapplystuck"

      - alert: ParleyRevisionRefused
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="revision_refused"})
          or parley_apply_refused == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot run the applied revision"
          description: "Give the node what its log asks for, or cancel the change."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyrevisionrefused"

      # The conditions do not distinguish a Redis port's certificate from a link's.
      - alert: ParleyRedisCertificateExpiring
        expr: >
          parley_resp_certificate_expiry_timestamp_seconds - time() < 21 * 24 * 3600
          or parley_frontend_certificate_expiry_timestamp_seconds - time() < 21 * 24 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the certificate of the {{ or $labels.port \"Redis\" }} port of {{ $labels.instance }} expires within 21 days, or has expired"
          description: "Clients refuse an expired certificate. Renew the certificate. The node notices the new files by itself."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyrediscertificateexpiring"

      - alert: ParleyCertificateExpiring
        expr: 0 < parley_link_certificate_expiry_timestamp_seconds - time() < 21 * 24 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "a link certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "After that, its peers refuse new connections. Renew the certificate. The node notices the new files by itself."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleycertificateexpiring"

      - alert: ParleyCertificateExpired
        expr: parley_link_certificate_expiry_timestamp_seconds <= time()
        labels: { severity: critical }
        annotations:
          summary: "a link certificate of {{ $labels.instance }} has expired"
          description: "Its peers refuse new connections. Renew the certificate. The node notices the new files by itself. Do not restart it."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleycertificateexpired"

      # Nodes are scraped at different moments, so their positions must not be subtracted. Where no
      # leader reports the lag, a node is compared with what the others had decided a minute ago.
      # After a failover, two leaders report until the old one is scraped again.
      - alert: ParleyNodeBehind
        expr: >-
          max by (job, deployment, namespace, service, instance, exported_instance)
          (label_replace(max without (instance) (parley_follower_lag_entries), "instance", "$1", "peer", "(.*)")) > 1000
          or (job:parley_decided_position:max offset 1m - on (job, deployment, namespace, service, exported_instance)
          group_right () parley_decided_position > 1000
          unless on (job, deployment, namespace, service, exported_instance) parley_is_leader)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} positions behind in {{ $labels.exported_instance }}"
          description: "The node is slow, or is not receiving messages from the leader. Check its links and its disk."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleynodebehind"

      - alert: ParleyRequestsExpire
        # The engine ends most calls itself, before their request expires.
        expr: >-
          (rate(parley_requests_expired_total[5m]) > 0
          or sum without (exported_instance) (rate(parley_engine_timed_out_total[5m])) > 0)
          unless on (job, deployment, namespace, service, instance) instance:parley_outage:ended
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "requests to {{ $labels.instance }} are timing out"
          description: "There is no quorum, or the node is overloaded."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyrequestsexpire"

      - alert: ParleyDiskLow
        expr: parley_disk_free_bytes + parley_disk_reserve_bytes < 1.5 * parley_disk_needed_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is short of disk space"
          description: "The disk will be full if the data grows. Free or enlarge the disk."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleydisklow"

      # While writes are refused, disk_full holds on every replica. This alert names the full ones.
      - alert: ParleyDiskFull
        expr: parley_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no disk space for more data"
          description: "The node counts as failed, and writes are refused if too few members have room. Enlarge the disk, or delete keys or other programs' files. Keep the store's files."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleydiskfull"

      - alert: ParleyDiskSlow
        expr: instance:parley_fsync_seconds:p99 > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the p99 sync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "Every write that needs this node waits for its disk. Check the disk."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleydiskslow"

      - alert: ParleyStepsSlow
        expr: instance:parley_step_seconds:p99 > 0.01
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the p99 step duration of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "A protocol or an object does too much work in one step, which blocks everything else on the node."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleystepsslow"

      - alert: ParleyLinkDrops
        expr: instance:parley_link_drops:rate > 0 unless on (job, deployment, namespace, service, instance) instance:parley_outage:ended
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} drops {{ $value | printf `%.3g` }} frames per second"
          description: "A peer does not keep up, or frames are longer than limits.frame_size_max."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleylinkdrops"

      - alert: ParleyLinkCut
        expr: >-
          parley_peer_reachable == 0 and on (job, deployment, namespace, service, peer)
          label_replace(up == 1, "peer", "$1", "instance", "(.*)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $labels.peer }}, which is running"
          description: "The cluster may tolerate fewer failures. Check the network, the firewalls and the keys of both nodes."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleylinkcut"

      - alert: ParleyLinkFlaps
        expr: increase(parley_link_connects_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "the link from {{ $labels.instance }} to {{ $labels.peer }} keeps reconnecting"
          description: "The network between the two nodes is unreliable, or the peer keeps restarting."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleylinkflaps"

      - alert: ParleyPeerRestarts
        expr: max by (job, deployment, namespace, service, peer) (increase(parley_link_peer_restarts_total[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} has restarted {{ $value | humanize }} times in 15 minutes"
          description: "Check that node's log for the reason that it exits."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleypeerrestarts"

      - alert: ParleyStrangers
        expr: sum by (job, deployment, namespace, service, instance) (increase(parley_link_refused_total{reason=~"hello|corrupt|too_long|certificate|encryption"}[15m])) > 20
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses connections"
          description: "parley_link_refused_total has the reasons. Typical causes are a wrong address or deployment, a port scanner, or data corrupted in transit."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleystrangers"

      - alert: ParleyEvidenceRejected
        expr: increase(parley_kernel_evidence_rejected_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} received statements with an invalid signature or MAC"
          description: "A peer has different keys, or statements are being forged. Compare the output of parley keys show on both nodes."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyevidencerejected"

      - alert: ParleyPublicationsRefused
        expr: increase(parley_kernel_publication_refused_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has too many unfinished publications"
          description: "Recipients are not acknowledging its statements; see limits.publications_count_max."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleypublicationsrefused"

      # After a handover, the counters of two backends differ only in their names, which increase()
      # drops. The label `counter` keeps them apart.
      - alert: ParleyAgreementBroken
        expr: >-
          max without (counter) (increase(
          label_replace({__name__=~"parley_.+_conflict_total"}, "counter", "$1", "__name__", "(.+)")[1h:])) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} received two different decisions for one position of {{ $labels.exported_instance }}"
          description: "Two members lost or share data, or a member is Byzantine. Stop writing, and keep every data directory and trace."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyagreementbroken"

      - alert: ParleyComponentStandsStill
        expr: increase(parley_properties_silent_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "the component of {{ $labels.exported_instance }} at {{ $labels.instance }} is paused because its Oracle did not reply for a whole lease period"
          description: "It resumes as soon as a majority of the Oracle's members responds. Run parley oracle status."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleycomponentstandsstill"

      - alert: ParleyEntityStuck
        expr: increase(parley_properties_stuck_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "rounds of {{ $labels.exported_instance }} that {{ $labels.instance }} leads do not complete"
          description: "Two members of its entity cannot reach each other, or a member of a static hierarchy has failed. Run parley oracle map to list the members."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyentitystuck"

      - alert: ParleyProtocolStalled
        expr: max without (condition, effect) (instance:parley_condition:current{condition="protocol_stalled"} > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.exported_instance }} makes no progress at {{ $labels.instance }}, although its rounds complete"
          description: "parley status names the cause. If sets are too large, use consecutive numbers or remove old ones. If rounds are discarded, correct the input or the rule; see docs/operating/hierarchy-faults.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyprotocolstalled"

      # Every component is outside for a moment after its start.
      - alert: ParleyComponentOutside
        expr: >-
          max without (condition, effect) (instance:parley_condition:current{condition="outside_hierarchy"} and instance:parley_condition:current offset 1m)
          or increase(parley_properties_not_admitted_total[15m]) > 0
          or increase(parley_properties_stranger_total[15m]) > 0
          or increase(parley_properties_lags_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "the component of {{ $labels.exported_instance }} at {{ $labels.instance }} is not a full member"
          description: "It may run different protocols, or not be catching up. Check that the Oracle has a quorum and that this node reaches it; see docs/operating/hierarchy-faults.md."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleycomponentoutside"

      - alert: ParleyDescriptorsScarce
        expr: process_open_fds{job="parley"} / process_max_fds{job="parley"} > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
          description: "Raise LimitNOFILE, or find the clients that hold the connections."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleydescriptorsscarce"

      - alert: ParleyBackupFailing
        expr: >-
          max without (condition, effect, exported_instance) (label_replace(instance:parley_condition:current{condition="backup_failing"}, "object", "$1", "exported_instance", "(.*)"))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the backup of {{ $labels.object }} at {{ $labels.instance }} cannot be written or read back"
          description: "Repair the backup's disk, bucket or credentials; parley status names the cause. The backup then resumes by itself. If a file is lost, parley backup verify shows the times that remain."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleybackupfailing"

      - alert: ParleyBackupStale
        expr: >-
          max without (condition, effect, exported_instance) (label_replace(instance:parley_condition:current{condition="backup_late"}, "object", "$1", "exported_instance", "(.*)"))
          or parley_backup_age_seconds > parley_backup_interval_seconds + 300
        labels: { severity: warning }
        annotations:
          summary: "the backup of {{ $labels.object }} at {{ $labels.instance }} is overdue"
          description: "Later writes cannot be restored from this node's files. Check the backup's disk and the node's log."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleybackupstale"

      # Every condition that the alerts above do not cover.
      - alert: ParleyConditionPersists
        expr: >-
          max by (job, deployment, namespace, service, exported_instance, condition, remedy) (instance:parley_condition:remedy{effect!="unready",
          condition!~"not_served|node_silent|node_unready|store_damaged|revision_refused|disk_full|replicas_differ|entries_conflict|frozen",
          condition!~"certificate_expired|quota_full|link_cut|member_missing|files_differ|quota_near|snapshots_differ|certificate_expiring|backup_failing|backup_late|protocol_stalled"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "the condition {{ $labels.condition }} has held for an hour"
          description: "{{ $labels.remedy }}"
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts.html#parleyconditionpersists"

      # The last part finds a deployment whose targets have vanished while another's remain.
      - alert: ParleyMetricsAbsent
        expr: >-
          absent(up{job="parley"}) or (up{job="parley"} == 1 unless parley_ready)
          or (count by (job, deployment, namespace, service)
          (last_over_time(up{job="parley", deployment!=""}[1h]) or last_over_time(up{job="parley", service!=""}[1h]))
          unless on (job, deployment, namespace, service) up)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus receives no metrics from {{ or $labels.instance $labels.deployment $labels.service `any node` }}"
          description: "No other alert can fire without metrics. Check the scrape targets."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleymetricsabsent"

      # The remaining rules tell inhibition.yml which nodes and objects belong to an incident. They
      # come last in this group, so that they start and end together with the alerts that they read.
      - record: instance:parley_node:failed
        expr: >-
          group by (job, deployment, namespace, service, instance)
          (up{job="parley"} == 0 or instance:parley_condition:current{effect="unready", exported_instance=""})
      - record: instance:parley_replica:failed
        expr: >-
          group by (job, deployment, namespace, service, instance, exported_instance) (
          instance:parley_condition:current{effect="unready", exported_instance!=""} or parley_has_quorum == 0
          or instance:parley_hosted:last and on (job, deployment, namespace, service, instance) instance:parley_node:failed)
      # The hosts that had failed when an outage began. A later failure is a new incident.
      - record: instance:parley_outage:cause
        expr: >-
          (instance:parley_hosted:last and on (job, deployment, namespace, service, exported_instance) (ALERTS{alertname="ParleyUnavailable", alertstate="pending"} and last_over_time(ALERTS[20s]))
          or instance:parley_outage:cause and on (job, deployment, namespace, service, exported_instance) (ALERTS{alertname="ParleyUnavailable"} and last_over_time(ALERTS[20s])))
          and on (job, deployment, namespace, service, instance) instance:parley_node:failed
      # The replicas for which a more specific alert than ParleyNodeNotReady fires.
      - record: instance:parley_replica:explained
        expr: >-
          group by (job, deployment, namespace, service, instance, exported_instance) (
          instance:parley_hosted:last and on (job, deployment, namespace, service, exported_instance) (ALERTS{alertname="ParleyUnavailable", alertstate="firing"} and last_over_time(ALERTS[20s]))
          or (ALERTS{alertname=~"Parley(HistoryConflict|ComponentStandsStill)"} and last_over_time(ALERTS[20s]))
          or label_replace((ALERTS{alertname="ParleyReplicasDiffer"} and last_over_time(ALERTS[20s])), "exported_instance", "$1", "object", "(.*)"))
      # Other alerts explain all of this node's faults.
      - record: instance:parley_incident:scope
        expr: >-
          group by (job, deployment, namespace, service, instance) (instance:parley_outage:cause and instance:parley_replica:explained
          or instance:parley_condition:current{condition="history_conflict", exported_instance=""} and on (job, deployment, namespace, service, instance) (ALERTS{alertname="ParleyHistoryConflict"} and last_over_time(ALERTS[20s]))
          or instance:parley_replica:explained unless on (job, deployment, namespace, service, instance)
          (instance:parley_node:failed or instance:parley_replica:failed{exported_instance!~".*#.*"} unless instance:parley_replica:explained))
        labels: { scope: node }
      # This replica has failed, and an alert about its node fires.
      - record: instance:parley_incident:scope
        expr: >-
          instance:parley_replica:failed
          and on (job, deployment, namespace, service, instance) (ALERTS{alertname=~"Parley(NodeDown|NodeNotReady)", alertstate="firing"} and last_over_time(ALERTS[20s]))
        labels: { scope: replica }
      # This node hosts an object that has such a replica, or is unavailable.
      - record: instance:parley_incident:scope
        expr: >-
          instance:parley_hosted:last and on (job, deployment, namespace, service, exported_instance)
          (instance:parley_incident:scope{scope="replica"} or (ALERTS{alertname="ParleyUnavailable", alertstate="firing"} and last_over_time(ALERTS[20s])))
        labels: { scope: object }
      # ParleyMemoryQuotaExceeded is about this object.
      - record: instance:parley_incident:scope
        expr: >-
          group by (job, deployment, namespace, service, exported_instance) (last_over_time(instance:parley_condition:current{condition="quota_full"}[10m])
          and on (job, deployment, namespace, service, instance) (ALERTS{alertname="ParleyMemoryQuotaExceeded"} and last_over_time(ALERTS[20s])))
        labels: { scope: quota }
      - { record: "instance:parley_node:failed", expr: '0 * (instance:parley_node:failed > 0 unless last_over_time(instance:parley_node:failed[20s]))', labels: { leftover: "" } }
      - { record: "instance:parley_replica:failed", expr: '0 * (instance:parley_replica:failed > 0 unless last_over_time(instance:parley_replica:failed[20s]))', labels: { leftover: "" } }
      - { record: "instance:parley_outage:cause", expr: '0 * (instance:parley_outage:cause > 0 unless last_over_time(instance:parley_outage:cause[20s]))', labels: { leftover: "" } }
      - { record: "instance:parley_replica:explained", expr: '0 * (instance:parley_replica:explained > 0 unless last_over_time(instance:parley_replica:explained[20s]))', labels: { leftover: "" } }
      - { record: "instance:parley_incident:scope", expr: '0 * (instance:parley_incident:scope > 0 unless last_over_time(instance:parley_incident:scope[20s]))', labels: { leftover: "" } }

      # Alertmanager compares only labels of the same name, hence the copies `object` and `peer`.
      - alert: ParleyInhibitor
        expr: >-
          label_replace(label_replace(instance:parley_incident:scope > 0, "object", "$1", "exported_instance", "(.*)"), "peer", "$1", "instance", "(.*)")
        labels: { severity: none }
        annotations:
          summary: "this alert only inhibits the consequences of other alerts"
          description: "If it notifies you, copy the rules of inhibition.yml into Alertmanager's configuration."
          runbook_url: "{{ $externalURL }}/user/runbooks/alerts-links.html#parleyinhibitor"
