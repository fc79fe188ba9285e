# Prometheus alert rules for ledger-node. The nodes of one ledger share the target labels `cluster`, `namespace` and `job`, of
# which the first two may be absent. A job whose name contains `ledger-node`, as that of the Helm chart does, is watched even
# if none of its nodes has ever answered.
# Each alert names the section of the manual that says what to do.
groups:
  - name: ledger-node
    rules:
      - alert: LedgerHasNoLeader
        expr: >-
          sum by (cluster, namespace, job, group, stream, partition) (ledger_raft_is_leader) < 1
          unless on (cluster, namespace, job, group) ledger_raft_is_leader == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: >-
            No node of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} leads
            {{ if $labels.stream }}partition {{ $labels.partition }} of the stream {{ $labels.stream }}{{ else }}group {{ $labels.group }}{{ end }},
            so writes stop.
          runbook: 'docs/recovery.md#when-something-fails'

      # Without metrics, no other critical alert can fire. This also covers targets that have disappeared, as pods do.
      - alert: LedgerIsUnreachable
        expr: count by (cluster, namespace, job) (last_over_time(ledger_raft_term{group="0"}[7d])) unless on (cluster, namespace, job) up == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No node of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} can be reached, so the ledger is probably down.
          runbook: 'docs/recovery.md#when-something-fails'

      - alert: LedgerLeaderIsUnfit
        expr: ledger_health_problems{cause="leader_unfit"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} leads although it is unfit, and no voter can take over. "ledger health" says why.'
          runbook: 'docs/members.md#which-node-leads'

      # A new pod has a new address, so the rule must not need earlier metrics of the same instance.
      - alert: LedgerNodeIsDown
        expr: up == 0 and on (cluster, namespace, job) last_over_time(ledger_raft_term{group="0"}[7d])
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is not responding. Writes may stop if another node fails.'
          runbook: 'docs/recovery.md#when-something-fails'

      # A node refuses to be scraped until it belongs to a cluster.
      - alert: LedgerHasNotStarted
        expr: >-
          count by (cluster, namespace, job) (up{job=~".*ledger-node.*"} == 0)
          unless on (cluster, namespace, job) last_over_time(ledger_raft_term{group="0"}[7d])
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The nodes of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} have not formed a cluster. Check that all of them run.
          runbook: 'docs/kubernetes.md#a-pod-does-not-start'

      # A pod that is not scheduled has no address and is no target, so this rule uses kube-state-metrics.
      - alert: LedgerPodIsMissing
        expr: kube_statefulset_replicas{statefulset=~".*ledger-node.*"} - kube_statefulset_status_replicas_ready > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.statefulset }} has {{ $value }} fewer ready pods than it should.'
          runbook: 'docs/kubernetes.md#a-pod-does-not-start'

      - alert: LedgerStateDiverged
        expr: ledger_state_diverged == 1
        labels: { severity: critical }
        annotations:
          summary: The state of {{ $labels.instance }} differs from that of the majority, so it has stopped serving requests.
          runbook: 'docs/recovery.md#a-node-whose-state-is-wrong'

      - alert: LedgerDiskFull
        expr: ledger_disk_full == 1
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is full.
          runbook: 'docs/recovery.md#disk-full'

      - alert: LedgerMemoryFull
        expr: ledger_memory_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The {{ $labels.kind }} memory of {{ $labels.instance }} is nearly full, so new accounts and holds are refused.
          runbook: 'docs/recovery.md#memory-full'

      - alert: LedgerDiskIsStalled
        expr: ledger_disk_stalled == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: Syncs on the disk of {{ $labels.instance }} do not finish. Writes may stop if another node fails.
          runbook: 'docs/recovery.md#when-something-fails'

      - alert: LedgerDiskIsSlow
        expr: histogram_quantile(0.99, rate(ledger_disk_sync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One in a hundred syncs on {{ $labels.instance }} takes {{ $value | humanizeDuration }} or longer.
          runbook: 'docs/monitoring.md#metrics'

      - alert: LedgerDiskFullWithinADay
        expr: predict_linear(ledger_disk_free_bytes[6h], 86400) < 0 and ledger_disk_full == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: At the current rate, the disk of {{ $labels.instance }} will be full within a day.
          runbook: 'docs/sizing.md#bound-the-log'

      - alert: LedgerLogDamaged
        expr: ledger_damaged_files_total > 0 or ledger_log_damage_total > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found a damaged file. Check its disk. "ledger health" lists the files that are not repaired yet.'
          runbook: 'docs/recovery.md#damaged-files'

      - alert: LedgerKeepsElecting
        expr: changes(ledger_raft_term[10m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} saw more than three elections in ten minutes. Look for a slow disk, a busy machine or a bad network.'
          runbook: 'docs/monitoring.md#metrics'

      - alert: LedgerAppliesSlowly
        expr: ledger_raft_commit_index - ledger_raft_applied_index > 10000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is {{ $value }} entries behind in applying the log, so its reads are delayed.'
          runbook: 'docs/monitoring.md#metrics'

      - alert: LedgerWritesQueue
        expr: ledger_proposals_queued_bytes > 32 * 1024 * 1024
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Writes are queuing on {{ $labels.instance }}. Beyond 64 MiB it refuses them with OVERLOADED.
          runbook: 'docs/monitoring.md#metrics'

      - alert: LedgerWritesAreSlow
        expr: histogram_quantile(0.99, sum by (cluster, namespace, job, le) (rate(ledger_write_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One in a hundred writes to {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} takes {{ $value | humanizeDuration }} or longer.
          runbook: 'docs/monitoring.md#metrics'

      - alert: LedgerRowsAreLate
        expr: ledger_projection_lag_records > 100000 and deriv(ledger_projection_lag_records[10m]) >= 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The projection of {{ $labels.instance }} is {{ $value }} records behind and is not catching up.
          runbook: 'docs/postgres.md#when-it-is-paused'

      - alert: LedgerArchiveIsBehind
        expr: max by (cluster, namespace, job) (ledger_archive_lag_seconds) > 120 or sum by (cluster, namespace, job) (increase(ledger_archive_failures_total[2m])) > 1 or max by (cluster, namespace, job) (ledger_archive_failing) > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: The archive of {{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is failing or behind, so recent writes may be only on the nodes. "ledger status" says why.
          runbook: 'docs/archive.md#what-to-expect'

      - alert: LedgerProjectionIsPaused
        expr: ledger_health_problems{cause=~"projection_paused|projection_stalled"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.cause }}, so history is unavailable. "ledger health" says what to do.'
          runbook: 'docs/monitoring.md#check-health'

      - alert: LedgerAuditHasFailed
        expr: ledger_health_problems{check="audit", cause!="audit_pending"} > 0 or ledger_health_problems{cause=~"delivery_refused|assertion_failed"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.cause }}, so the books may not balance. Run "ledger audit".'
          runbook: 'docs/recovery.md#the-audit-fails'

      # Change the hour if --audit-interval is longer than a few minutes, or off.
      - alert: LedgerAuditIsOverdue
        expr: ledger_health_problems{cause="audit_pending"} > 0 or time() - ledger_audit_passed_timestamp_seconds > 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports that no audit has passed for a long time. "ledger audit" says what cannot be checked.'
          runbook: 'docs/audit.md'

      - alert: LedgerCrossPartitionIsStuck
        expr: ledger_health_problems{cause="cross_partition_stuck"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Cross-partition requests make no progress on {{ $labels.instance }}. "ledger health" names the partitions.'
          runbook: 'docs/monitoring.md#check-health'

      # Health has already waited for the consumer's own threshold, so that a nightly job raises nothing.
      - alert: LedgerConsumerIsStuck
        expr: ledger_health_problems{check="consumers", cause!="records_expiring"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.cause }} for a consumer or a webhook. "ledger health" says what to do.'
          runbook: 'docs/monitoring.md#consumers-and-webhooks'

      - alert: LedgerUnreadRecordsExpire
        expr: ledger_health_problems{cause="records_expiring"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: Retention on {{ $labels.instance }} will delete records that a consumer or a webhook has not processed. "ledger health" names it.
          runbook: 'docs/monitoring.md#consumers-and-webhooks'

      - alert: LedgerReplicaIsUnhealthy
        expr: ledger_health_problems{check="replicas", cause!="state_diverged"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.cause }}. "ledger health" says what to do.'
          runbook: 'docs/monitoring.md#check-health'

      - alert: LedgerResourcesAreLow
        expr: ledger_health_problems{cause=~"disk_low|disk_filling|memory_low|memory_filling|heap_low|rows_low|rows_filling|rows_full"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.cause }}. "ledger health" says what to do.'
          runbook: 'docs/monitoring.md#check-health'

      - alert: LedgerCertificateExpires
        expr: ledger_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook: 'docs/security.md#replace-certificates'

      - alert: LedgerHearsAnotherCluster
        expr: increase(ledger_gossip_dropped_total{reason=~"foreign_cluster|other_cluster_name"}[10m]) > 10
        labels: { severity: warning }
        annotations:
          summary: Nodes of another cluster are contacting {{ $labels.instance }}. Its log shows their address.
          runbook: 'docs/members.md#name-a-cluster'
