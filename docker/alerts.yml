# Alert rules for Prometheus. Each job is one cluster. docs/reference/metrics.md describes the metrics.
# An alert is critical only if somebody must act now: a failover would lose records, clients are failing, or a last copy is at risk.
groups:
  - name: kagami
    rules:
      - alert: KagamiSourceDown
        expr: |
          min by (job, mirror) (kagami_mirror_source_up) == 0
          unless on (job) kagami_frozen == 1
          and on (job, mirror) sum by (job, mirror) (kagami_mirror_partitions{state!="STOPPED"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} does not respond."
          remedy: "Read the connection fault in kagami mirrors describe -- {{ $labels.mirror }}. If the source is lost, follow docs/mirror/failover-runbook.md."

      - alert: KagamiMirrorBehind
        expr: max by (job, mirror) (kagami_mirror_caught_up_age_seconds) > 120 unless on (job) kagami_frozen == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} was last caught up {{ $value | humanizeDuration }} ago, which is over 2 minutes."
          remedy: "Find the topics in kagami mirrors describe -- {{ $labels.mirror }}. Resume paused topics, and check the throttles and the bandwidth to the source."

      - alert: KagamiMirrorPartitionFailed
        expr: |
          sum by (job, mirror) (kagami_mirror_partitions{state="FAILED"}
            - ignoring (state) kagami_mirror_orphaned_failed_partitions or ignoring (state) kagami_mirror_partitions{state="FAILED"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.mirror }} has {{ $value }} FAILED partitions, apart from those of deleted or recreated topics."
          remedy: "Read the cause in kagami mirrors describe --failed -- {{ $labels.mirror }}, and follow docs/operate/troubleshoot.md."

      - alert: KagamiConfigHeld
        expr: max by (job, mirror) (kagami_mirror_configs_held - kagami_mirror_topics_with_held_records) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} holds config changes of the source that would remove records."
          remedy: "List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change."

      - alert: KagamiRecordsHeld
        expr: max by (job, mirror) (kagami_mirror_topics_with_held_records) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} may have the only copy of records in {{ $value }} topics."
          remedy: "List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change."

      - alert: KagamiSourceTopicDeleted
        expr: sum by (job, mirror) (kagami_mirror_orphaned_partitions{reason="DELETED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} has the only copy of {{ $value }} partitions whose source topic was deleted."
          remedy: "List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change."

      - alert: KagamiSourceTopicRecreated
        expr: sum by (job, mirror) (kagami_mirror_orphaned_partitions{reason="RECREATED"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.mirror }} has the only copy of {{ $value }} partitions whose source topic was recreated."
          remedy: "The new topics are not mirrored until you act. List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change."

      - alert: KagamiKeptRecordsExpiring
        expr: max by (job, mirror) (kagami_mirror_kept_items{expiry="IMMINENT"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} will delete kept records within a day, as kept.retention.ms asks."
          remedy: "Review them with kagami mirrors kept -- {{ $labels.mirror }}. Do nothing if the changes were intended. Otherwise undo them, or add the topics to kept.exempt."

      - alert: KagamiKeptExpiryStopped
        expr: max by (job, mirror) (kagami_mirror_kept_items{expiry="STOPPED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has removed so much at once that the kept records do not expire."
          remedy: "List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change."

      - alert: KagamiMirrorStalled
        expr: sum by (job, mirror, reason) (kagami_mirror_stalled_partitions) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} has {{ $value }} partitions without progress: {{ $labels.reason }}."
          remedy: "Read the partitions and the cause in kagami mirrors describe -- {{ $labels.mirror }}. See docs/operate/monitor.md#stalls."

      - alert: KagamiMirrorSyncStale
        # The age is NaN, which differs from itself, until the first successful sync.
        expr: |
          max by (job, mirror, sync) (kagami_mirror_sync_age_seconds > 600
            or (kagami_mirror_sync_age_seconds != kagami_mirror_sync_age_seconds) and rate(kagami_mirror_sync_failures_total[5m]) > 0)
          and on (job, mirror) sum by (job, mirror) (kagami_mirror_partitions{state!="STOPPED"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot complete its {{ $labels.sync }} sync."
          remedy: "Read the sync error in kagami mirrors describe -- {{ $labels.mirror }}, and check the ACLs of the mirror on the source."

      - alert: KagamiCutMissing
        expr: max by (job, mirror) (kagami_mirror_cut_missing) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} has no consistent cut, so a failover can tear or repeat transactions."
          remedy: "Read the reason in kagami mirrors describe -- {{ $labels.mirror }}, and look it up in docs/reference/status-codes.md."

      - alert: KagamiCutOld
        expr: max by (job, mirror) (kagami_mirror_cut_age_seconds > 60) unless on (job) kagami_frozen == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The consistent cut of mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} old, which is over a minute."
          remedy: "Read what it waits for in kagami mirrors describe -- {{ $labels.mirror }}. Resume paused topics, and remove the lag."

      - alert: KagamiUnreadRecordsDeleted
        expr: sum by (job, mirror) (kagami_mirror_ledger_unacknowledged_entries{kind="UNREAD_DELETED"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has deleted records that a group had not read, or records of a compacted topic."
          remedy: "List them with kagami mirrors kept -- {{ $labels.mirror }}, which prints the commands that undo or accept the change. kagami ledger --mirror={{ $labels.mirror }} names the groups."

      - alert: KagamiMirrorRetentionGap
        expr: |
          sum by (job, mirror) (increase(kagami_mirror_retention_gaps_total[15m])) > 0
          unless sum by (job, mirror) (kagami_mirror_ledger_unacknowledged_entries{kind="RETENTION_GAP"}) == 0
        labels:
          severity: critical
        annotations:
          summary: "The source deleted records before mirror {{ $labels.mirror }} copied them."
          remedy: "List the lost offsets with kagami ledger --mirror={{ $labels.mirror }}. Raise the retention on the source, or remove the cause of the lag."

      - alert: KagamiSourceWrittenAfterDrain
        expr: max by (job, mirror) (kagami_mirror_source_records_after_drain) > 0
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has received {{ $value }} records since the drain, which are not mirrored."
          remedy: "Move the remaining producers to the destination. Save their records with kagami mirrors salvage --topics all -- {{ $labels.mirror }}"

      - alert: KagamiSourceHasTail
        expr: max by (job, mirror) (kagami_mirror_source_tail_records - kagami_mirror_source_records_after_drain) > 0
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has up to {{ $value }} records of stopped topics that the destination lacks."
          remedy: "Unless this is a drill, stop the source's producers and save the records with kagami mirrors salvage --topics all -- {{ $labels.mirror }}"

      - alert: KagamiClusterFrozen
        expr: max by (job) (kagami_frozen) == 1 unless on (job) kagami_frozen_writable_topics > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster is frozen at a recovery point, and mirrors nothing."
          remedy: "If it should be the standby, run kagami bucket take-over. After a drill, stop it."

      - alert: KagamiFrozenClusterWritable
        expr: max by (job) (kagami_frozen_writable_topics) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A frozen cluster has {{ $value }} writable topics without retention, compaction or backup."
          remedy: "If applications stay on it, run kagami bucket take-over. After a drill, stop it."

      - alert: KagamiForwardingUnavailable
        expr: sum by (job, mirror) (kagami_mirror_forward_unavailable_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot forward the writes to {{ $value }} partitions."
          remedy: "Read the cause in kagami mirrors describe -- {{ $labels.mirror }}. Fix it, move the producers back to the source, or fail over if the source is lost."

      - alert: KagamiPushFailed
        expr: sum by (job, mirror) (kagami_mirror_push_partitions{state="FAILED"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "The push of mirror {{ $labels.mirror }} has {{ $value }} FAILED partitions."
          remedy: "Read the cause in kagami mirrors describe --failed -- {{ $labels.mirror }}, and follow docs/operate/troubleshoot.md."

      - alert: KagamiPushBehind
        expr: max by (job, mirror) (kagami_mirror_push_caught_up_age_seconds) > 120
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The push of mirror {{ $labels.mirror }} was last caught up {{ $value | humanizeDuration }} ago, which is over 2 minutes."
          remedy: "Find the topics in kagami mirrors describe -- {{ $labels.mirror }}. Check for paused topics, open transactions, the throttle and the connection to the target."

      - alert: KagamiNodeDown
        expr: up{job=~"kagami.*"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} cannot be scraped."
          remedy: "Read the server log and restart the node. If it runs, check metrics.listener and the network."

      - alert: KagamiClusterDown
        expr: max by (job) (up{job=~"kagami.*"}) == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "No node of the cluster can be scraped, so it may be unable to mirror or fail over."
          remedy: "Read the server logs and restart the nodes. If they run, check metrics.listener and the network."

      - alert: KagamiNoController
        expr: sum by (job) (kagami_active_controller) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of one."
          remedy: "Start a majority of the voters, and check the network between their controller listeners."

      - alert: KagamiVoterUnavailable
        expr: max by (job) (kagami_raft_unavailable_voters) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} voters of the metadata quorum are down, or cannot vote yet with a new metadata directory."
          remedy: "Stop no other voter. /health/ready names the nodes: start those that are stopped, with an empty metadata directory if the disk is lost."

      - alert: KagamiRecordsMayBeLost
        expr: |
          time() - max by (job) (kagami_last_incident_timestamp_seconds > 0) < 3600
          unless sum by (job) (kagami_mirror_ledger_unacknowledged_entries{kind=~"UNCLEAN_ELECTION|LOG_LOST|QUORUM_RECOVERED"}) == 0
        labels:
          severity: critical
        annotations:
          summary: "An unclean election, a lost log or a quorum recovery in the last hour may have lost committed records."
          remedy: "kagami ledger names the partitions and offsets. A running mirror fetches its records again."

      - alert: KagamiPartitionsOffline
        expr: max by (job) (kagami_offline_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no leader."
          remedy: "Start the nodes that have their replicas. /health/ready names the partitions."

      - alert: KagamiUnderMinIsr
        expr: sum by (job) (kagami_under_min_isr_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions are below min.insync.replicas and refuse writes with acks=all."
          remedy: "Start the nodes that have their replicas. /health/ready names the partitions."

      - alert: KagamiUnderReplicated
        expr: sum by (job) (kagami_under_replicated_partitions) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions have replicas out of sync."
          remedy: "List them with kafka-topics.sh --describe --under-replicated-partitions, and check the missing nodes and their disks."

      - alert: KagamiDiskHung
        expr: kagami_disk_stall_seconds > 10
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk call in {{ $labels.directory }} of {{ $labels.instance }} has not returned for {{ $value | humanizeDuration }}."
          remedy: "Check the disk, its mount and the kernel log. If the call does not return, kill the node, and repair or replace the disk."

      - alert: KagamiLogDirectoryFailed
        expr: kagami_log_directory_logs_offline > 0 or kagami_log_directory_troubled > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has offline logs or cannot be written."
          remedy: "Read the fault in /health/ready of the node, then free space or replace the disk."

      - alert: KagamiLogDamaged
        expr: kagami_log_damaged_offsets > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Offsets {{ $labels.first_offset }} to {{ $labels.last_offset }} of {{ $labels.topic }}-{{ $labels.partition }} are damaged on {{ $labels.instance }}."
          remedy: "kagami storage scrub --status names what the repair waits for."

      - alert: KagamiRecordsLostToDamage
        expr: max by (job, topic, partition, first_offset, last_offset) (kagami_log_lost_offsets) > 0
        labels:
          severity: critical
        annotations:
          summary: "Offsets {{ $labels.first_offset }} to {{ $labels.last_offset }} of {{ $labels.topic }}-{{ $labels.partition }} were damaged, and no intact copy was found."
          remedy: "Review the loss with kagami ledger, and then add --acknowledge."

      - alert: KagamiFileDamaged
        expr: kagami_damaged_files > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} damaged files on {{ $labels.instance }} cannot be rewritten."
          remedy: "/health/ready names the files. Check the disk, and then run kagami storage scrub."

      - alert: KagamiScrubOverdue
        expr: kagami_scrub_age_seconds > clamp_min(2 * kagami_scrub_interval_seconds, 86400)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has completed no scrub pass for {{ $value | humanizeDuration }}."
          remedy: "Run kagami storage scrub --status. If the pass is too slow, raise log.scrub.io.max.bytes.per.second."

      - alert: KagamiBackupOld
        expr: min by (job) (kagami_backup_age_seconds) > max by (job) (2 * kagami_backup_interval_seconds + 60)
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "The cluster has stored no complete point for {{ $value | humanizeDuration }}."
          remedy: "/health/ready on any broker names the cause. Mirroring and failovers are not affected."

      - alert: KagamiBackupProblem
        expr: max by (job, code) (kagami_backup_problem) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The backup reports {{ $labels.code }}."
          remedy: "/health/ready has the details and the remedy."

      - alert: KagamiDiskSpaceLow
        expr: kagami_log_directory_free_bytes / kagami_log_directory_capacity_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} free, which is under 10%."
          remedy: "Add disk space, move replicas to another log directory, or move salvage/ to another disk; it may have the last copy of its records."

      - alert: KagamiDiskNearFloor
        expr: kagami_log_directory_free_bytes < 2 * kagami_log_directory_floor_bytes
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has {{ $value | humanize1024 }}B free, and will soon stop taking records."
          remedy: "Add disk space, move replicas, or shorten the retention, which deletes the oldest records on all replicas."

      - alert: KagamiDiskFull
        expr: kagami_log_directory_full > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has reached its floor and takes no records."
          remedy: "Add disk space or move replicas. Otherwise delete records with kafka-delete-records.sh, which keeps no copy of them. Writes and mirroring then resume automatically."

      - alert: KagamiCoordinatorStateHigh
        expr: kagami_coordinator_headroom_bytes < 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The groups of {{ $labels.instance }} need more than 70% of coordinator.state.max.bytes once their consumers join."
          remedy: "Raise the heap or the limit, or delete unused groups, which loses their offsets, and add them to groups.exclude."

      - alert: KagamiCoordinatorCannotTakeOver
        expr: |
          max by (job, broker) (kagami_coordinator_takeover_bytes)
          > min by (job, broker) (kagami_coordinator_headroom_bytes >= 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Broker {{ $labels.broker }} would be short of coordinator memory if another node failed."
          remedy: "Raise the heap or coordinator.state.max.bytes, add a broker, or delete unused groups, which loses their offsets, and add them to groups.exclude."

      - alert: KagamiCoordinatorStateFull
        expr: kagami_coordinator_state_bytes / kagami_coordinator_state_limit_bytes >= 0.9
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of coordinator.state.max.bytes. At the limit, it refuses new consumers and transactional IDs."
          remedy: "Raise the heap or the limit, or delete unused groups, which loses their offsets."

      - alert: KagamiCapacityLow
        expr: kagami_capacity_used_ratio >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit for {{ $labels.resource }}."
          remedy: "Look up the resource under Capacity warnings in docs/operate/sizing.md."

      - alert: KagamiCleanerFailed
        expr: kagami_cleaner_failed_logs > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} logs of {{ $labels.instance }} cannot be compacted, and keep growing."
          remedy: "Read the cause after 'Log cannot be compacted' in the server log. The cleaner retries by itself."

      - alert: KagamiUserImportStale
        expr: min by (job, source) (kagami_user_import_age_seconds) > 86400 and on (job) sum by (job) (kagami_mirror_partitions{state="MIRRORING"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The SCRAM users from {{ $labels.source }} are more than a day old, and topics are still being mirrored."
          remedy: "Repair the scheduled job that exports and imports the users. A password that has changed since then would fail after a failover. Do not import from a source on which you have blocked the applications."

      - alert: KagamiListenerCertificateExpiring
        expr: kagami_listener_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in the {{ $labels.store }} of listener {{ $labels.listener }} on {{ $labels.instance }} has less than 14 days left."
          remedy: "Replace the store file, which the broker reloads without a restart. Remove retired CAs from a trust store."

      - alert: KagamiMirrorCertificateExpiring
        expr: kagami_mirror_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in the {{ $labels.store }} of mirror {{ $labels.mirror }} on {{ $labels.instance }} has less than 14 days left."
          remedy: "Replace the store file, or alter the config of the mirror if the store is embedded. Remove retired CAs from a trust store."
