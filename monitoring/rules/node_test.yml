# SPDX-License-Identifier: Apache-2.0
#
# Each alert fires when it should and is silent when it should not.
#   promtool test rules monitoring/rules/node_test.yml
rule_files:
  - node.yml
evaluation_interval: 15s

tests:
  - name: a frontend that refuses writes at the quota raises the alert of a full store
    interval: 1m
    input_series:
      - { series: 'parley_frontend_notes_total{job="parley", instance="r1", port="etcd", note="etcd_space_exceeded"}', values: 0 0 3 3 }
      - { series: 'parley_frontend_notes_total{job="parley", instance="r2", port="etcd", note="etcd_put"}', values: 0 0 3 3 }
    promql_expr_test:
      - expr: count without (job, alertstate, severity) (ALERTS{alertname="ParleyMemoryQuotaExceeded"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ParleyMemoryQuotaExceeded", instance="r1"}', value: 1 }

  - name: a healthy node alerts nobody
    interval: 15s
    input_series:
      - { series: 'up{job="parley", instance="r1"}', values: "1x120" }
      - { series: 'parley_ready{job="parley", instance="r1"}', values: "1x120" }
      - { series: 'parley_config_hash_info{job="parley", instance="r1", hash="a"}', values: "1x120" }
      - { series: 'parley_config_hash_info{job="parley", instance="r2", hash="a"}', values: "1x120" }
      - { series: 'parley_decided_position{job="parley", instance="r1", exported_instance="kv"}', values: "0+100x120" }
      - { series: 'parley_decided_position{job="parley", instance="r2", exported_instance="kv"}', values: "0+99x120" }
      - { series: 'parley_requests_expired_total{job="parley", instance="r1"}', values: "3x120" }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="0.007936"}', values: "0+100x120" }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="0.253952"}', values: "0+100x120" }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="+Inf"}', values: "0+100x120" }
      - { series: 'parley_step_seconds_bucket{job="parley", instance="r1", le="0.000008"}', values: "0+100x120" }
      - { series: 'parley_step_seconds_bucket{job="parley", instance="r1", le="+Inf"}', values: "0+100x120" }
      - { series: 'parley_link_queue_full_drops_total{job="parley", instance="r1", peer="r2"}', values: "7x120" }
      - { series: 'parley_link_oversize_drops_total{job="parley", instance="r1", peer="r2"}', values: "0x120" }
      - { series: 'parley_link_connects_total{job="parley", instance="r1", peer="r2"}', values: "1x120" }
      - { series: 'parley_link_peer_restarts_total{job="parley", instance="r1", peer="r2"}', values: "0x60 1x60" }
      - { series: 'parley_link_refused_total{job="parley", instance="r1", reason="hello"}', values: "0x60 2x60" }
      - { series: 'parley_kernel_evidence_rejected_total{job="parley", instance="r1", exported_instance="kernel"}', values: "0x120" }
      - { series: 'parley_kernel_publication_refused_total{job="parley", instance="r1", exported_instance="kernel"}', values: "0x120" }
      - { series: 'parley_single_paxos_conflict_total{job="parley", instance="r1", exported_instance="kv"}', values: "0x120" }
      - { series: 'parley_properties_silent_total{job="parley", instance="r1", exported_instance="phases"}', values: "1x120" }
      - { series: 'parley_properties_not_admitted_total{job="parley", instance="r1", exported_instance="phases"}', values: "0x120" }
      - { series: 'parley_properties_lags_total{job="parley", instance="r1", exported_instance="phases"}', values: "0x120" }
      - { series: 'process_open_fds{job="parley", instance="r1"}', values: "40x120" }
      - { series: 'process_max_fds{job="parley", instance="r1"}', values: "20000x120" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 30m, exp_samples: [] }

  - name: a node that is down or not ready
    interval: 15s
    input_series:
      - { series: 'up{job="parley", instance="r1"}', values: "1x8 0x20" }
      - { series: 'up{job="other", instance="x"}', values: "0x28" }
      - { series: 'parley_ready{job="parley", instance="r2"}', values: "1x8 0x20" }
    alert_rule_test:
      - { eval_time: 2m, alertname: ParleyNodeDown, exp_alerts: [] }
      - eval_time: 4m
        alertname: ParleyNodeDown
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 is not responding"
              description: "Objects stay available while a majority of their members is running. Start the node or repair the network. If it is lost for good, follow docs/runbooks/replace-node.md."
              runbook_url: "/user/runbooks/alerts.html#parleynodedown"
      - { eval_time: 2m, alertname: ParleyNodeNotReady, exp_alerts: [] }
      - eval_time: 4m
        alertname: ParleyNodeNotReady
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r2 }
            exp_annotations:
              summary: "r2 is not ready"
              description: "Its /readyz gives the reason."
              runbook_url: "/user/runbooks/alerts.html#parleynodenotready"

  - name: nodes that run different files
    interval: 1m
    input_series:
      - { series: 'parley_config_hash_info{job="parley", instance="r1", hash="a"}', values: "1x30" }
      - { series: 'parley_config_hash_info{job="parley", instance="r2", hash="b"}', values: "1x30" }
    alert_rule_test:
      - { eval_time: 5m, alertname: ParleyConfigurationDiffers, exp_alerts: [] }
      - eval_time: 15m
        alertname: ParleyConfigurationDiffers
        exp_alerts:
          - exp_labels: { severity: warning, job: parley }
            exp_annotations:
              summary: "the nodes of parley run 2 different deployments"
              description: "Compare parley_config_hash_info. Give every host the current file, with its own directories, and reload."
              runbook_url: "/user/runbooks/alerts-links.html#parleyconfigurationdiffers"

  - name: the leader's figure decides whether a follower is behind, not the skew of the scrapes
    interval: 1m
    input_series:
      - { series: 'parley_is_leader{job="parley", instance="r1", exported_instance="kv"}', values: "1x20" }
      - { series: 'parley_follower_lag_entries{job="parley", instance="r1", exported_instance="kv", peer="r2"}', values: "16x20" }
      - { series: 'parley_follower_lag_entries{job="parley", instance="r4", exported_instance="kv", peer="r2"}', values: "0 stale" }  # A former leader.
      - { series: 'parley_follower_lag_entries{job="parley", instance="r1", exported_instance="kv", peer="r3"}', values: "2000x20" }
      - { series: 'parley_decided_position{job="parley", instance="r1", exported_instance="kv"}', values: "2958+60000x20" }
      - { series: 'parley_decided_position{job="parley", instance="r2", exported_instance="kv"}', values: "0+60000x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: ParleyNodeBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r3, exported_instance: kv }
            exp_annotations:
              summary: "r3 is 2000 positions behind in kv"
              description: "The node is slow, or is not receiving messages from the leader. Check its links and its disk."
              runbook_url: "/user/runbooks/alerts.html#parleynodebehind"

  - name: without a leader's figure, a node that stays behind, of its own object only
    interval: 1m
    input_series:
      - { series: 'parley_decided_position{job="parley", instance="r1", exported_instance="kv"}', values: "5000x20" }
      - { series: 'parley_decided_position{job="parley", instance="r2", exported_instance="kv"}', values: "3000x20" }
      - { series: 'parley_decided_position{job="parley", instance="r2", exported_instance="register"}', values: "1x20" }
      - { series: 'parley_decided_position{job="parley", instance="r1", exported_instance="skewed"}', values: "2958+60000x20" }
      - { series: 'parley_decided_position{job="parley", instance="r2", exported_instance="skewed"}', values: "0+60000x20" }
    promql_expr_test:
      - expr: job:parley_decided_position:max{exported_instance!="skewed"}
        eval_time: 10m
        exp_samples:
          - { labels: 'job:parley_decided_position:max{job="parley", exported_instance="kv"}', value: 5000 }
          - { labels: 'job:parley_decided_position:max{job="parley", exported_instance="register"}', value: 1 }
    alert_rule_test:
      - eval_time: 10m
        alertname: ParleyNodeBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r2, exported_instance: kv }
            exp_annotations:
              summary: "r2 is 2000 positions behind in kv"
              description: "The node is slow, or is not receiving messages from the leader. Check its links and its disk."
              runbook_url: "/user/runbooks/alerts.html#parleynodebehind"

  - name: a reload that was refused, until one succeeds
    interval: 1m
    input_series:
      - { series: 'parley_config_last_reload_successful{job="parley", instance="r1"}', values: "1x4 0x10 1x5" }
      - { series: 'parley_config_last_reload_successful{job="parley", instance="r2"}', values: "1x4 0x1 1x14" }
    alert_rule_test:
      - { eval_time: 7m, alertname: ParleyReloadRefused, exp_alerts: [] }
      - eval_time: 12m
        alertname: ParleyReloadRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 refused to reload its configuration"
              description: "It still runs the previous one, and may fail at its next start. Its log gives the reason."
              runbook_url: "/user/runbooks/alerts-links.html#parleyreloadrefused"
      - { eval_time: 18m, alertname: ParleyReloadRefused, exp_alerts: [] }

  - name: a followed file that the cluster refuses, until it is rolled back
    interval: 1m
    input_series:
      - { series: 'parley_followed_file_info{job="parley", instance="r1", sha256="a", state="applied"}', values: "1x4 stale _x9 1x5" }
      - { series: 'parley_followed_file_info{job="parley", instance="r1", sha256="b", state="refused"}', values: "_x5 1x9 stale" }
    alert_rule_test:
      - { eval_time: 7m, alertname: ParleyReloadRefused, exp_alerts: [] }
      - eval_time: 12m
        alertname: ParleyReloadRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 refused to reload its configuration"
              description: "It still runs the previous one, and may fail at its next start. Its log gives the reason."
              runbook_url: "/user/runbooks/alerts-links.html#parleyreloadrefused"
      - { eval_time: 18m, alertname: ParleyReloadRefused, exp_alerts: [] }

  - name: one store is repaired at once, and another stays damaged
    interval: 1m
    input_series:
      - { series: 'parley_store_damaged{job="parley", instance="r1", store="journal"}', values: "0 1 0x10" }
      - { series: 'parley_store_repairs_total{job="parley", instance="r1", store="journal"}', values: "0 0 1x10" }
      - { series: 'parley_store_damaged{job="parley", instance="r2", store="journal"}', values: "0 1x11" }
    alert_rule_test:
      - eval_time: 10m
        alertname: ParleyStoreDamaged
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r2, store: journal }
            exp_annotations:
              summary: "r2 has not repaired its damaged store journal"
              description: "It serves from memory. The node's log says what the repair waits for. Export the data before any restart."
              runbook_url: "/user/runbooks/alerts.html#parleystoredamaged"
      - eval_time: 10m
        alertname: ParleyStoreRepaired
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1, store: journal }
            exp_annotations:
              summary: "r1 found and repaired damage in its store journal"
              description: "Nothing was lost, but the disk may be failing. Its log names the file."
              runbook_url: "/user/runbooks/alerts.html#parleystorerepaired"

  - name: one disk has room, and another is full
    interval: 1m
    input_series:
      - { series: 'parley_disk_free_bytes{job="parley", instance="r1"}', values: "60x12" }
      - { series: 'parley_disk_reserve_bytes{job="parley", instance="r1"}', values: "100x12" }
      - { series: 'parley_disk_needed_bytes{job="parley", instance="r1"}', values: "100x12" }
      - { series: 'parley_disk_full{job="parley", instance="r1"}', values: "0x12" }
      - { series: 'parley_disk_free_bytes{job="parley", instance="r2"}', values: "0x12" }
      - { series: 'parley_disk_reserve_bytes{job="parley", instance="r2"}', values: "100x12" }
      - { series: 'parley_disk_needed_bytes{job="parley", instance="r2"}', values: "100x12" }
      - { series: 'parley_disk_full{job="parley", instance="r2"}', values: "1x12" }
    alert_rule_test:
      - eval_time: 11m
        alertname: ParleyDiskLow
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r2 }
            exp_annotations:
              summary: "r2 is short of disk space"
              description: "The disk will be full if the data grows. Free or enlarge the disk."
              runbook_url: "/user/runbooks/alerts.html#parleydisklow"
      - eval_time: 11m
        alertname: ParleyDiskFull
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r2 }
            exp_annotations:
              summary: "r2 has no disk space for more data"
              description: "The node counts as failed, and writes are refused if too few members have room. Enlarge the disk, or delete keys or other programs' files. Keep the store's files."
              runbook_url: "/user/runbooks/alerts.html#parleydiskfull"

  - name: certificates that expire in a year, in ten days, and after eight minutes
    interval: 1m
    input_series:
      - { series: 'parley_link_certificate_expiry_timestamp_seconds{job="parley", instance="r1"}', values: "31536000x20" }
      - { series: 'parley_link_certificate_expiry_timestamp_seconds{job="parley", instance="r2"}', values: "864600x20" }
      - { series: 'parley_link_certificate_expiry_timestamp_seconds{job="parley", instance="r3"}', values: "480x20" }
    alert_rule_test:
      - { eval_time: 7m, alertname: ParleyCertificateExpired, exp_alerts: [] }
      - eval_time: 10m
        alertname: ParleyCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r2 }
            exp_annotations:
              summary: "a link certificate of r2 expires in 10d 0h 0m 0s"
              description: "After that, its peers refuse new connections. Renew the certificate. The node notices the new files by itself."
              runbook_url: "/user/runbooks/alerts-links.html#parleycertificateexpiring"
      - eval_time: 10m
        alertname: ParleyCertificateExpired
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r3 }
            exp_annotations:
              summary: "a link certificate of r3 has expired"
              description: "Its peers refuse new connections. Renew the certificate. The node notices the new files by itself. Do not restart it."
              runbook_url: "/user/runbooks/alerts-links.html#parleycertificateexpired"

  - name: requests without an answer
    interval: 1m
    input_series:
      - { series: 'parley_requests_expired_total{job="parley", instance="r1"}', values: "0+6x20" }
    alert_rule_test:
      - eval_time: 15m
        alertname: ParleyRequestsExpire
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "requests to r1 are timing out"
              description: "There is no quorum, or the node is overloaded."
              runbook_url: "/user/runbooks/alerts.html#parleyrequestsexpire"

  - name: a slow disk and a slow machine
    interval: 1m
    input_series:
      - &scraped { series: 'up{job="parley",instance="r9"}', values: 1x200 }
      - &ready { series: 'parley_ready{job="parley",instance="r9"}', values: 1x200 }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="0.253952"}', values: "0x30" }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="0.507904"}', values: "0+100x30" }
      - { series: 'parley_fsync_seconds_bucket{job="parley", instance="r1", le="+Inf"}', values: "0+100x30" }
      - { series: 'parley_step_seconds_bucket{job="parley", instance="r1", le="0.016384"}', values: "0x30" }
      - { series: 'parley_step_seconds_bucket{job="parley", instance="r1", le="0.032768"}', values: "0+100x30" }
      - { series: 'parley_step_seconds_bucket{job="parley", instance="r1", le="+Inf"}', values: "0+100x30" }
    promql_expr_test:
      - expr: round(instance:parley_fsync_seconds:p99, 0.001)
        eval_time: 20m
        exp_samples: [{ labels: '{job="parley", instance="r1"}', value: 0.505 }]
      - expr: round(instance:parley_step_seconds:p99, 0.0001)
        eval_time: 20m
        exp_samples: [{ labels: '{job="parley", instance="r1"}', value: 0.0326 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ParleyDiskSlow"}', value: 1 }
          - { labels: '{alertname="ParleyStepsSlow"}', value: 1 }

  - name: how many writes share a sync, and how many inputs a node takes
    interval: 1m
    input_series:
      - { series: 'parley_effects_total{job="parley", instance="r1", effect="persist"}', values: "0+240x20" }
      - { series: 'parley_effects_total{job="parley", instance="r1", effect="send"}', values: "0+600x20" }
      - { series: 'parley_fsync_seconds_count{job="parley", instance="r1"}', values: "0+60x20" }
      - { series: 'parley_inputs_total{job="parley", instance="r1", input="arrived"}', values: "0+120x20" }
      - { series: 'parley_inputs_total{job="parley", instance="r1", input="timer"}', values: "0+60x20" }
    promql_expr_test:
      - expr: instance:parley_persists_per_fsync:ratio
        eval_time: 10m
        exp_samples:
          - { labels: 'instance:parley_persists_per_fsync:ratio{job="parley", instance="r1"}', value: 4 }
      - expr: instance:parley_inputs:rate
        eval_time: 10m
        exp_samples:
          - { labels: 'instance:parley_inputs:rate{job="parley", instance="r1"}', value: 3 }

  - name: links that drop, flap, lead to a peer that restarts, or to strangers
    interval: 1m
    input_series:
      - { series: 'parley_link_queue_full_drops_total{job="parley", instance="r1", peer="r2"}', values: "0+60x30" }
      - { series: 'parley_link_oversize_drops_total{job="parley", instance="r1", peer="r2"}', values: "0+60x30" }
      - { series: 'parley_link_connects_total{job="parley", instance="r1", peer="r2"}', values: "1+1x30" }
      - { series: 'parley_link_peer_restarts_total{job="parley", instance="r1", peer="r3"}', values: "0+1x30" }
      - { series: 'parley_link_peer_restarts_total{job="parley", instance="r2", peer="r3"}', values: "0+1x30" }
      - { series: 'parley_link_refused_total{job="parley", instance="r1", reason="hello"}', values: "0+2x30" }
      - { series: 'parley_link_refused_total{job="parley", instance="r2", reason="crowded"}', values: "0+9x30" }
    promql_expr_test:
      - expr: instance:parley_link_drops:rate
        eval_time: 20m
        exp_samples:
          - { labels: 'instance:parley_link_drops:rate{job="parley", instance="r1"}', value: 2 }
    alert_rule_test:
      - eval_time: 20m
        alertname: ParleyLinkDrops
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 drops 2 frames per second"
              description: "A peer does not keep up, or frames are longer than limits.frame_size_max."
              runbook_url: "/user/runbooks/alerts-links.html#parleylinkdrops"
      - eval_time: 20m
        alertname: ParleyLinkFlaps
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1, peer: r2 }
            exp_annotations:
              summary: "the link from r1 to r2 keeps reconnecting"
              description: "The network between the two nodes is unreliable, or the peer keeps restarting."
              runbook_url: "/user/runbooks/alerts-links.html#parleylinkflaps"
      - eval_time: 20m
        alertname: ParleyPeerRestarts
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, peer: r3 }
            exp_annotations:
              summary: "r3 has restarted 15 times in 15 minutes"
              description: "Check that node's log for the reason that it exits."
              runbook_url: "/user/runbooks/alerts.html#parleypeerrestarts"
      - eval_time: 20m
        alertname: ParleyStrangers
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 refuses connections"
              description: "parley_link_refused_total has the reasons. Typical causes are a wrong address or deployment, a port scanner, or data corrupted in transit."
              runbook_url: "/user/runbooks/alerts-links.html#parleystrangers"

  - name: what must never happen
    interval: 1m
    input_series:
      - { series: 'parley_kernel_evidence_rejected_total{job="parley", instance="r1", exported_instance="kernel"}', values: "0x10 1x20" }
      - { series: 'parley_kernel_publication_refused_total{job="parley", instance="r1", exported_instance="kernel"}', values: "0x10 1x20" }
      - { series: 'parley_single_paxos_conflict_total{job="parley", instance="r1", exported_instance="kv"}', values: "0x10 1x20" }
      - { series: 'parley_multi_paxos_conflict_total{job="parley", instance="r1", exported_instance="kv"}', values: "0x5 stale" }
      - { series: 'process_open_fds{job="parley", instance="r1"}', values: "950x30" }
      - { series: 'process_max_fds{job="parley", instance="r1"}', values: "1000x30" }
    alert_rule_test:
      - { eval_time: 9m, alertname: ParleyEvidenceRejected, exp_alerts: [] }
      - eval_time: 15m
        alertname: ParleyEvidenceRejected
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r1, exported_instance: kernel }
            exp_annotations:
              summary: "r1 received statements with an invalid signature or MAC"
              description: "A peer has different keys, or statements are being forged. Compare the output of parley keys show on both nodes."
              runbook_url: "/user/runbooks/alerts-links.html#parleyevidencerejected"
      - eval_time: 15m
        alertname: ParleyPublicationsRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1, exported_instance: kernel }
            exp_annotations:
              summary: "r1 has too many unfinished publications"
              description: "Recipients are not acknowledging its statements; see limits.publications_count_max."
              runbook_url: "/user/runbooks/alerts-links.html#parleypublicationsrefused"
      - { eval_time: 9m, alertname: ParleyAgreementBroken, exp_alerts: [] }
      - eval_time: 15m
        alertname: ParleyAgreementBroken
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: r1, exported_instance: kv }
            exp_annotations:
              summary: "r1 received two different decisions for one position of kv"
              description: "Two members lost or share data, or a member is Byzantine. Stop writing, and keep every data directory and trace."
              runbook_url: "/user/runbooks/alerts.html#parleyagreementbroken"
      - eval_time: 15m
        alertname: ParleyDescriptorsScarce
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: r1 }
            exp_annotations:
              summary: "r1 has 95% of its file descriptors open"
              description: "Raise LimitNOFILE, or find the clients that hold the connections."
              runbook_url: "/user/runbooks/alerts.html#parleydescriptorsscarce"

  - name: components that do not take part
    interval: 15s
    input_series:
      - { series: 'parley_properties_silent_total{job="parley", instance="c1", exported_instance="phases"}', values: "0x20 1x20" }
      - { series: 'parley_properties_lags_total{job="parley", instance="c2", exported_instance="phases"}', values: "0x20 1x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: ParleyComponentStandsStill, exp_alerts: [] }
      - eval_time: 6m
        alertname: ParleyComponentStandsStill
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: c1, exported_instance: phases }
            exp_annotations:
              summary: "the component of phases at c1 is paused because its Oracle did not reply for a whole lease period"
              description: "It resumes as soon as a majority of the Oracle's members responds. Run parley oracle status."
              runbook_url: "/user/runbooks/alerts-links.html#parleycomponentstandsstill"
      - { eval_time: 4m, alertname: ParleyComponentOutside, exp_alerts: [] }
      - eval_time: 6m
        alertname: ParleyComponentOutside
        exp_alerts:
          - exp_labels: { severity: warning, job: parley, instance: c2, exported_instance: phases }
            exp_annotations:
              summary: "the component of phases at c2 is not a full member"
              description: "It may run different protocols, or not be catching up. Check that the Oracle has a quorum and that this node reaches it; see docs/operating/hierarchy-faults.md."
              runbook_url: "/user/runbooks/alerts-links.html#parleycomponentoutside"

  - name: rounds that do not end
    interval: 15s
    input_series:
      - { series: 'parley_properties_stuck_total{job="parley", instance="c1", exported_instance="phases"}', values: "0x20 1x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: ParleyEntityStuck, exp_alerts: [] }
      - eval_time: 6m
        alertname: ParleyEntityStuck
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: c1, exported_instance: phases }
            exp_annotations:
              summary: "rounds of phases that c1 leads do not complete"
              description: "Two members of its entity cannot reach each other, or a member of a static hierarchy has failed. Run parley oracle map to list the members."
              runbook_url: "/user/runbooks/alerts-links.html#parleyentitystuck"

  - name: a protocol that makes no progress
    interval: 15s
    input_series:
      - { series: 'parley_condition{job="parley", instance="c1", condition="protocol_stalled", effect="degraded", exported_instance="phases"}', values: 1x20 }
    alert_rule_test:
      - { eval_time: 30s, alertname: ParleyProtocolStalled, exp_alerts: [] }
      - eval_time: 3m
        alertname: ParleyProtocolStalled
        exp_alerts:
          - exp_labels: { severity: critical, job: parley, instance: c1, exported_instance: phases }
            exp_annotations:
              summary: "phases makes no progress at c1, although its rounds complete"
              description: "parley status names the cause. If sets are too large, use consecutive numbers or remove old ones. If rounds are discarded, correct the input or the rule; see docs/operating/hierarchy-faults.md."
              runbook_url: "/user/runbooks/alerts-links.html#parleyprotocolstalled"

  - name: a replica that gives no digest
    interval: 1m
    input_series:
      - *scraped
      - *ready
      - { series: 'parley_state_comparison{job="parley", instance="r1", object="kv", outcome="partial"}', values: "1x130" }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 110m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - { labels: '{alertname="ParleyReplicasNotCompared"}', value: 1 }

  - name: replicas that differ
    interval: 1m
    input_series:
      - *scraped
      - *ready
      - { series: 'parley_state_comparison{job="parley", instance="r1", object="kv", outcome="equal"}', values: "1x5 stale" }
      - { series: 'parley_state_comparison{job="parley", instance="r1", object="kv", outcome="different"}', values: "_x6 1x5" }
      - { series: 'parley_state_comparison{job="parley", instance="r1", object="sum", outcome="suspect"}', values: "_x6 1x5" }
      - { series: 'parley_replica_diverged{job="parley", instance="r3", object="kv"}', values: "0x5 1x5" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 4m, exp_samples: [] }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing", severity!="none"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="ParleyReplicasDiffer", severity="critical"}', value: 1 }
          - { labels: '{alertname="ParleyReplicaDiverged", severity="warning"}', value: 1 }
          - { labels: '{alertname="ParleySnapshotsDiffer", severity="warning"}', value: 1 }

  - name: a suspended object and a forgotten freeze
    interval: 1m
    input_series:
      - *scraped
      - *ready
      - { series: 'parley_suspended{job="parley", instance="r1", exported_instance="a"}', values: "0x15 1x5" }
      - { series: 'parley_frozen{job="parley", instance="r1", exported_instance="b"}', values: "1x20" }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="ParleyObjectSuspended"}', value: 1 }
          - { labels: '{alertname="ParleyObjectFrozen"}', value: 1 }

  - name: a conflicting history and a hierarchy that lost its state
    interval: 1m
    input_series:
      - *scraped
      - *ready
      - { series: 'parley_history_conflict{job="parley", instance="r1", exported_instance="kv"}', values: "0x5 1x5" }
      - { series: 'parley_properties_state_lost_total{job="parley", instance="c1", exported_instance="p"}', values: "0x5 1x5" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 4m, exp_samples: [] }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing", severity!="none"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="ParleyHistoryConflict", severity="critical"}', value: 1 }
          - { labels: '{alertname="ParleyHierarchyStateLost", severity="critical"}', value: 1 }

  - name: a backup that has stopped
    interval: 1m
    input_series:
      - *scraped
      - *ready
      - { series: 'parley_backup_age_seconds{job="parley", instance="r1", object="kv"}', values: "5+60x10" }
      - { series: 'parley_backup_interval_seconds{job="parley", instance="r1", object="kv"}', values: "10x10" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 5m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="ParleyBackupStale"}', value: 1 }

  - name: deployments in one Prometheus are independent, and absent metrics raise an alert
    interval: 1m
    input_series:
      - { series: 'parley_config_hash_info{job="parley",deployment="blue",instance="r1",hash="a"}', values: 1x12 }
      - { series: 'parley_config_hash_info{job="parley",deployment="green",instance="r1",hash="b"}', values: 1x12 }
      - { series: 'parley_members_available{job="parley",namespace="east",exported_instance="kv"}', values: 5x12 }
      - { series: 'parley_members_available{job="parley",namespace="west",exported_instance="kv"}', values: 4x12 }
      - { series: 'parley_members_expected{job="parley",namespace="west",exported_instance="kv"}', values: 5x12 }
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ParleyTooFewMembers",namespace="west"}', value: 1 }
          - { labels: '{alertname="ParleyMetricsAbsent"}', value: 1 }

  - name: a link is cut only if the peer runs, and an apply is stuck only if it does not advance
    interval: 1m
    input_series:
      - { series: 'up{job="parley",deployment="blue",instance="r2"}', values: 1x20 }
      - { series: 'parley_ready{job="parley",deployment="blue",instance="r2"}', values: 1x20 }
      - { series: 'up{job="parley",deployment="green",instance="r2"}', values: 0x20 }
      - { series: 'up{job="parley",deployment="gone",instance="r2"}', values: 1 stale }
      - { series: 'parley_peer_reachable{job="parley",deployment="blue",instance="r1",peer="r2"}', values: 0x20 }
      - { series: 'parley_peer_reachable{job="parley",deployment="green",instance="r1",peer="r2"}', values: 0x20 }
      - { series: 'parley_apply_revision{job="parley",deployment="blue"}', values: 1x20 }
      - { series: 'parley_apply_revision{job="parley",deployment="green"}', values: 1x20 }
      - { series: 'parley_apply_steps_remaining{job="parley",deployment="blue"}', values: 2x20 }
      - { series: 'parley_apply_steps_remaining{job="parley",deployment="green"}', values: 3x7 2x7 1x7 }
      - { series: 'parley_apply_refused{job="parley",deployment="blue"}', values: 1x20 }
      - { series: 'parley_apply_refused{job="parley",deployment="green"}', values: 0x20 }
      - { series: 'parley_resp_certificate_expiry_timestamp_seconds{job="parley",deployment="blue"}', values: 86400x20 }
      - { series: 'parley_resp_certificate_expiry_timestamp_seconds{job="parley",deployment="green"}', values: 8640000x20 }
    promql_expr_test:
      - expr: count by (alertname, deployment) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ParleyLinkCut",deployment="blue"}', value: 1 }
          - { labels: '{alertname="ParleyApplyStuck",deployment="blue"}', value: 1 }
          - { labels: '{alertname="ParleyRevisionRefused",deployment="blue"}', value: 1 }
          - { labels: '{alertname="ParleyRedisCertificateExpiring",deployment="blue"}', value: 1 }
          - { labels: '{alertname="ParleyNodeDown",deployment="green"}', value: 1 }
          - { labels: '{alertname="ParleyUnavailable",deployment="green"}', value: 1 }
          - { labels: '{alertname="ParleyMetricsAbsent",deployment="gone"}', value: 1 }
