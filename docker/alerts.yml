# Alert rules for Prometheus. Each job is one cluster, or has moves if its name begins with kagami-move. docs/reference/metrics.md describes the metrics.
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
          summary: "The source of mirror {{ $labels.mirror }} does not respond. If it still takes writes, a failover would lose them."
          remedy: "Read the connection fault in `kagami mirrors describe -- {{ $labels.mirror }}`, and fix it. Mirroring then resumes by itself. If the source is lost, fail over as docs/mirror/failover-runbook.md describes."

      - alert: KagamiMirrorBehind
        expr: max by (job, mirror) (kagami_mirror_caught_up_age_seconds) > 120 unless on (job) kagami_frozen == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} was last caught up {{ $value | humanizeDuration }} ago, which is over 2 minutes. A failover would lose the writes of that time."
          remedy: "Find the topics that lag in `kagami mirrors describe -- {{ $labels.mirror }}`. Resume paused topics, and check the throttles and the bandwidth to the source. During the first copy, just wait."

      - alert: KagamiMirrorPartitionFailed
        expr: |
          sum by (job, mirror) (kagami_mirror_partitions{state="FAILED"}
            - ignoring (state) kagami_mirror_orphaned_failed_partitions or ignoring (state) kagami_mirror_partitions{state="FAILED"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.mirror }} has stopped copying {{ $value }} partitions after an error, so a failover would lose their new records."
          remedy: "Read the error and its remedy in `kagami mirrors describe --failed -- {{ $labels.mirror }}`. When you have removed the cause, run `kagami mirrors recover --topics=TOPIC -- {{ $labels.mirror }}`."

      - alert: KagamiConfigHeld
        expr: max by (job, mirror) (kagami_mirror_configs_held - kagami_mirror_topics_with_held_records) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "On the source of mirror {{ $labels.mirror }}, a topic has a new retention or cleanup policy that removes records. Kagami has not applied that change, and still has the records."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. If that was a mistake, run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`. If it was intended, run `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}`, or wait until kept.retention.ms has passed, if it is set."

      - alert: KagamiRecordsHeld
        expr: max by (job, mirror) (kagami_mirror_topics_with_held_records) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} keeps records that the source has removed from {{ $value }} topics. The change has since been reverted, or the topic has failed over. These topics can keep growing."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. To return the records to the source, run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`, or fail back if the topic has failed over. If you do not need them, run `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}`."

      - alert: KagamiSourceTopicDeleted
        expr: sum by (job, mirror) (kagami_mirror_orphaned_partitions{reason="DELETED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "One or more topics were deleted on the source of mirror {{ $labels.mirror }}. Kagami still has their records."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. If that was a mistake, run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`. If it was intended, run `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}`, or wait until kept.retention.ms has passed, if it is set."

      - alert: KagamiSourceTopicRecreated
        # --topics takes patterns and the word all, so the remedy escapes the name.
        expr: sum by (job, mirror, topic) (kagami_mirror_recreated_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Topic {{ $labels.topic }} was deleted and created again on the source of mirror {{ $labels.mirror }}. Kagami keeps the old records and does not mirror the new topic, so a failover would lose the new records."
          remedy: "If that was intended, run `kagami mirrors accept --topics='{{ $labels.topic | reReplaceAll `[.]` `\\.` | reReplaceAll `^all$` `(all)` }}' -- {{ $labels.mirror }}`, which deletes the old records and mirrors the new topic. If it was a mistake, run `kagami mirrors undo --topics='{{ $labels.topic | reReplaceAll `[.]` `\\.` | reReplaceAll `^all$` `(all)` }}' -- {{ $labels.mirror }}`, which returns the old records to the source."

      - alert: KagamiRecreatedTopicKept
        expr: max by (job, mirror) (kagami_mirror_kept_bytes{cause="RECREATED"}) > 0 unless on (job, mirror) kagami_mirror_recreated_partitions > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "One or more topics were deleted and created again on the source of mirror {{ $labels.mirror }}. Kagami mirrors the new topics, and keeps the old ones beside them. A failover would give the applications only the new ones."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. If that was a mistake, run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`. If it was intended, run `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}`, or wait until kept.retention.ms has passed, if it is set."

      - alert: KagamiKeptRecordsExpiring
        expr: max by (job, mirror) (kagami_mirror_kept_items{expiry="IMMINENT"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} keeps records that its source no longer has. Their time under kept.retention.ms is almost over, so Kagami will delete this last copy within a day."
          remedy: "Run `kagami mirrors kept -- {{ $labels.mirror }}`, which lists the topics and times, and shows how to return or read the records. To keep them longer, add the topic to the mirror config kept.exempt. Do nothing if you do not need them."

      - alert: KagamiKeptExpiryStopped
        expr: max by (job, mirror) (kagami_mirror_kept_items{expiry="STOPPED"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Changes on the source have removed records from a third or more of mirror {{ $labels.mirror }}, counted in topics or bytes. That may be an accident, so Kagami keeps the records beyond kept.retention.ms."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. Run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}` for mistakes, and `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}` for intended changes. The rest expires again when less than a third is affected."

      - alert: KagamiUndoUnfinished
        expr: max by (job, mirror) (kagami_mirror_unfinished_undos) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "An undo of mirror {{ $labels.mirror }} has stopped before its end, so a topic on Kafka may be incomplete."
          remedy: "Keep the topic's applications stopped. Find the topic with `kagami mirrors kept -- {{ $labels.mirror }}`, and repeat the undo without --to: `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`."

      - alert: KagamiMirrorStalled
        expr: sum by (job, mirror, reason) (kagami_mirror_stalled_partitions) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} makes no progress in {{ $value }} partitions, for the reason {{ $labels.reason }}. Their lag can grow."
          remedy: "Read the partitions and the cause in `kagami mirrors describe -- {{ $labels.mirror }}`, and remove that cause. Mirroring continues by itself unless a partition has failed."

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
          summary: "Mirror {{ $labels.mirror }} cannot copy the source's {{ $labels.sync }}, so a failover would use old ones."
          remedy: "Read the sync error in `kagami mirrors describe -- {{ $labels.mirror }}`. Check that the source grants the mirror its ACLs."

      - alert: KagamiCutMissing
        expr: max by (job, mirror) (kagami_mirror_cut_missing) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} has no consistent cut, which is a position in all topics that splits no transaction. A failover now can split or repeat transactions, or is refused if the mirror demands the cut."
          remedy: "Read the reason in `kagami mirrors describe -- {{ $labels.mirror }}`, and remove it. `kagami help CODE` explains its status code."

      - alert: KagamiCutOld
        expr: max by (job, mirror) (kagami_mirror_cut_age_seconds > 60) unless on (job) kagami_frozen == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The consistent cut of mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} old, which is over a minute. A failover would have to go back that far, or do without it."
          remedy: "Read what the cut waits for in `kagami mirrors describe -- {{ $labels.mirror }}`. Resume paused topics, and remove the cause of any lag."

      - alert: KagamiUnreadRecordsDeleted
        expr: sum by (job, mirror) (kagami_mirror_ledger_unacknowledged_entries{kind="UNREAD_DELETED"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has deleted records that a group had not read, or records of a compacted topic. Unless the mirror has salvage=false, Kagami keeps them."
          remedy: "List the topics with `kagami mirrors kept -- {{ $labels.mirror }}`. If that was a mistake, run `kagami mirrors undo --topics=TOPIC -- {{ $labels.mirror }}`. If it was intended, run `kagami mirrors accept --topics=TOPIC -- {{ $labels.mirror }}`, or wait until kept.retention.ms has passed, if it is set. If nothing was saved, find the topic with `kagami ledger --mirror={{ $labels.mirror }}`, and end the alert with `kagami ledger --mirror={{ $labels.mirror }} --topics=TOPIC --acknowledge`."

      - alert: KagamiMirrorRetentionGap
        expr: |
          sum by (job, mirror) (increase(kagami_mirror_retention_gaps_total[15m])) > 0
          unless sum by (job, mirror) (kagami_mirror_ledger_unacknowledged_entries{kind="RETENTION_GAP"}) == 0
        labels:
          severity: critical
        annotations:
          summary: "The source deleted records before mirror {{ $labels.mirror }} had copied them, so neither cluster has them. More can be lost while the mirror lags."
          remedy: "Raise the retention on the source, or remove the cause of the lag. List the lost offsets with `kagami ledger --mirror={{ $labels.mirror }}`. Undo any UNREAD_DELETED entry that was a mistake, and then run `kagami ledger --mirror={{ $labels.mirror }} --acknowledge`."

      - alert: KagamiSourceWrittenAfterDrain
        expr: max by (job, mirror) (kagami_mirror_source_records_after_drain) > 0
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has received {{ $value }} records since the drain moved its topics to Kagami. A producer still writes there, and consumers on Kagami do not get those records."
          remedy: "Move the remaining producers to Kagami. Then append their records with `kagami mirrors salvage --topics all --append -- {{ $labels.mirror }}`."

      - alert: KagamiSourceHasTail
        expr: max by (job, mirror) (kagami_mirror_source_tail_records - kagami_mirror_source_records_after_drain) > 0
        labels:
          severity: critical
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} has up to {{ $value }} records that Kagami lacks, in topics that have failed over. The source's retention will delete them."
          remedy: "Unless this is a drill, stop the source's producers, and append the records with `kagami mirrors salvage --topics all --append -- {{ $labels.mirror }}`."

      - alert: KagamiClusterFrozen
        expr: max by (job) (kagami_frozen) == 1 unless on (job) kagami_frozen_writable_topics > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster was recovered from a backup and is still frozen, so it mirrors nothing."
          remedy: "If it should be the standby, run `kagami bucket take-over`. After a drill, stop it."

      - alert: KagamiFrozenClusterWritable
        expr: max by (job) (kagami_frozen_writable_topics) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A cluster that was recovered from a backup is still frozen, but has {{ $value }} writable topics. They have no retention, compaction or backup."
          remedy: "If applications stay on it, run `kagami bucket take-over`. After a drill, stop it."

      - alert: KagamiForwardingUnavailable
        expr: sum by (job, mirror) (kagami_mirror_forward_unavailable_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot forward writes to {{ $value }} partitions of the source, so their producers on Kagami are failing."
          remedy: "Read the cause in `kagami mirrors describe -- {{ $labels.mirror }}`. Fix it, move the producers back to the source, or fail over if the source is lost."

      - alert: KagamiPushFailed
        expr: sum by (job, mirror) (kagami_mirror_push_partitions{state="FAILED"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} has stopped pushing {{ $value }} partitions to the other cluster after an error. They cannot be handed over."
          remedy: "Read the error and its remedy in `kagami mirrors describe --failed -- {{ $labels.mirror }}`. When you have removed the cause, run `kagami mirrors recover --topics=TOPIC -- {{ $labels.mirror }}`. If the push belongs to an undo, repeat the undo instead."

      - alert: KagamiPushBehind
        expr: max by (job, mirror) (kagami_mirror_push_caught_up_age_seconds) > 120
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The push of mirror {{ $labels.mirror }} to the other cluster was last caught up {{ $value | humanizeDuration }} ago, which is over 2 minutes. A handover would have to wait for it."
          remedy: "Find the topics that lag in `kagami mirrors describe -- {{ $labels.mirror }}`. Check for paused topics, open transactions, the throttle and the connection. During the first copy, just wait."

      - alert: KagamiMoveDown
        expr: up{job=~"kagami-move.*"} == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot reach the move at {{ $labels.instance }}. If its process has stopped, groups that have moved before their topics get no new records."
          remedy: "Read the output of the process, and restart it with `kagami move --dir DIR --follow`. If it runs, check --metrics-listener and the network. If the move is over, remove it from Prometheus."

      - alert: KagamiMoveReadersBehind
        expr: kagami_move_lag_seconds > 60 and kagami_move_readers > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The copy of {{ $labels.topic }} by the move at {{ $labels.instance }} is {{ $value | humanizeDuration }} behind. Groups that read it on the target get their records that late."
          remedy: "Look for a problem in `kagami move --dir DIR --status`, and check both clusters and the bandwidth. If the move is throttled, run `kagami move --dir DIR --rate unlimited`."

      - alert: KagamiMoveSplit
        expr: kagami_move_problems{code=~"SOURCE_CHANGED|GROUP_ON_BOTH"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "An application uses the wrong cluster of the move at {{ $labels.instance }} ({{ $labels.code }}), so records can be missed or processed twice."
          remedy: "Find the topic or the group in `kagami move --dir DIR --status`. Stop the application on that cluster, and follow the remedy that the command prints."

      - alert: KagamiMoveProblem
        expr: kagami_move_problems{code!~"SOURCE_CHANGED|GROUP_ON_BOTH"} > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The move at {{ $labels.instance }} has the problem {{ $labels.code }}, so a topic cannot finish."
          remedy: "Read the topic and the remedy in `kagami move --dir DIR --status`."

      - alert: KagamiMoveStale
        expr: kagami_move_reading_age_seconds > 120
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "The move at {{ $labels.instance }} has not read both clusters for {{ $value | humanizeDuration }}, so it may not copy, and would miss a late write."
          remedy: "Read the cause after 'Retrying' in the output of the process, and remove it. The move then continues by itself. New credentials need a restart."

      - alert: KagamiMoveBehind
        expr: kagami_move_lag_seconds > 900 unless kagami_move_readers > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The copy of {{ $labels.topic }} by the move at {{ $labels.instance }} is {{ $value | humanizeDuration }} behind. A finish would have to wait for it, and the source's retention could overtake it."
          remedy: "Check in `kagami move --dir DIR --status` that the lag shrinks. During the first copy, just wait. Otherwise check both clusters, the bandwidth and --rate."

      - alert: KagamiNodeDown
        expr: up{job=~"kagami.*", job!~"kagami-move.*"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot reach node {{ $labels.instance }}. The node has stopped, or its metrics listener is unreachable."
          remedy: "Read the server log and restart the node. If it runs, check metrics.listener and the network."

      - alert: KagamiClusterDown
        expr: max by (job) (up{job=~"kagami.*", job!~"kagami-move.*"}) == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot reach any node of the cluster, which may be unable to mirror or fail over."
          remedy: "Read the server logs and restart the nodes. If they run, check metrics.listener and the network."

      - alert: KagamiNoController
        expr: sum by (job) (kagami_active_controller) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of one, so it cannot elect leaders or fail over."
          remedy: "Start a majority of the voters, and check the network between their controller listeners."

      - alert: KagamiVoterUnavailable
        expr: max by (job) (kagami_raft_unavailable_voters) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} voters of the metadata quorum are down, or cannot vote yet with a new metadata directory. The loss of another can stop the cluster."
          remedy: "Stop no other voter. Find the nodes in /health/ready, and start those that are stopped. If a node has lost its disk, start it with an empty metadata directory."

      - alert: KagamiRecordsMayBeLost
        expr: |
          time() - max by (job) (kagami_last_incident_timestamp_seconds > 0) < 3600
          unless sum by (job) (kagami_mirror_ledger_unacknowledged_entries{kind=~"UNCLEAN_ELECTION|LOG_LOST|QUORUM_RECOVERED"}) == 0
        labels:
          severity: critical
        annotations:
          summary: "Kagami may have lost committed records in the last hour, through an unclean election, a lost log or a quorum recovery."
          remedy: "List the partitions and offsets with `kagami ledger`. A running mirror fetches its records again. For other topics, earlier points of a backup may still have them. Then run `kagami ledger --acknowledge`."

      - alert: KagamiPartitionsOffline
        expr: max by (job) (kagami_offline_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no leader, so they cannot be read, written or mirrored."
          remedy: "Start the nodes that have their replicas. /health/ready names the partitions."

      - alert: KagamiUnderMinIsr
        expr: sum by (job) (kagami_under_min_isr_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have fewer replicas in sync than min.insync.replicas, and refuse writes with acks=all."
          remedy: "Start the nodes that have their replicas. /health/ready names the partitions."

      - alert: KagamiUnderReplicated
        expr: sum by (job) (kagami_under_replicated_partitions) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions have replicas that are out of sync, because a node is down or slow. They survive fewer further failures."
          remedy: "List them with `kafka-topics.sh --describe --under-replicated-partitions`, and check the missing nodes and their disks."

      - alert: KagamiDiskHung
        expr: kagami_disk_stall_seconds > 10
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk call in {{ $labels.directory }} of {{ $labels.instance }} has not returned for {{ $value | humanizeDuration }}, so the partitions on that disk can stall."
          remedy: "Check the disk, its mount and the kernel log. If the call does not return, kill the node, and repair or replace the disk."

      - alert: KagamiLogDirectoryFailed
        expr: kagami_log_directory_logs_offline > 0 or kagami_log_directory_troubled > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has offline logs or cannot be written, so its replicas take no records."
          remedy: "Read the fault in /health/ready of the node, then free space or replace the disk."

      - alert: KagamiLogDamaged
        expr: kagami_log_damaged_offsets > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Offsets {{ $labels.first_offset }} to {{ $labels.last_offset }} of {{ $labels.topic }}-{{ $labels.partition }} are damaged on the disk of {{ $labels.instance }}, and Kagami has not been able to repair them yet."
          remedy: "Run `kagami storage scrub --status` to see what the repair waits for. Make that copy available, for example by starting its node."

      - alert: KagamiRecordsLostToDamage
        expr: max by (job, topic, partition, first_offset, last_offset) (kagami_log_lost_offsets) > 0
        labels:
          severity: critical
        annotations:
          summary: "Offsets {{ $labels.first_offset }} to {{ $labels.last_offset }} of {{ $labels.topic }}-{{ $labels.partition }} were damaged, and no intact copy was found. Consumers on Kagami cannot get those records."
          remedy: "Review the loss with `kagami ledger --damaged`, and tell the topic's owners. Then run `kagami ledger --topics=TOPIC --damaged --acknowledge`."

      - alert: KagamiFileDamaged
        expr: kagami_damaged_files > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} files on {{ $labels.instance }} are damaged, and Kagami cannot rewrite them."
          remedy: "Find the files in /health/ready. Check the disk, and then run `kagami storage scrub`."

      - alert: KagamiScrubOverdue
        expr: kagami_scrub_age_seconds > clamp_min(2 * kagami_scrub_interval_seconds, 86400)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not finished checking its logs for damage in {{ $value | humanizeDuration }}, so damage could go unnoticed."
          remedy: "Run `kagami storage scrub --status`. If the check is too slow, raise log.scrub.io.max.bytes.per.second."

      - alert: KagamiBackupOld
        expr: min by (job) (kagami_backup_age_seconds) > max by (job) (2 * kagami_backup_interval_seconds + 60)
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "The backup has stored no complete recovery point for {{ $value | humanizeDuration }}. A recovery from it would lose the records of that time."
          remedy: "Read the cause in /health/ready of any broker, and fix it. Mirroring and failovers are not affected."

      - alert: KagamiBackupProblem
        expr: max by (job, code) (kagami_backup_problem) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The backup reports the problem {{ $labels.code }}, so it may be incomplete or out of date."
          remedy: "Read the details and the remedy in /health/ready of any broker."

      - alert: KagamiDiskSpaceLow
        expr: kagami_log_directory_free_bytes / kagami_log_directory_capacity_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} free, which is under 10%."
          remedy: "Add disk space, or move replicas to another log directory. `kagami mirrors kept MIRROR` shows the space that kept records take, and `kagami mirrors accept MIRROR --topics=TOPIC` deletes them."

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
          summary: "Log directory {{ $labels.directory }} of {{ $labels.instance }} has reached its minimum of free space, and takes no more records."
          remedy: "Add disk space, move replicas, or delete kept records with `kagami mirrors accept MIRROR --topics=TOPIC`. As a last resort, use kafka-delete-records.sh, which keeps no copy. Writes and mirroring then resume by themselves."

      - alert: KagamiCoordinatorStateHigh
        expr: kagami_coordinator_headroom_bytes < 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The groups of {{ $labels.instance }} would need more than 70% of coordinator.state.max.bytes once their consumers join, as they do after a failover."
          remedy: "Raise the heap or that limit. You can also add unused groups to groups.exclude and delete them, which loses their offsets."

      - alert: KagamiCoordinatorCannotTakeOver
        expr: |
          max by (job, broker) (kagami_coordinator_takeover_bytes)
          > min by (job, broker) (kagami_coordinator_headroom_bytes >= 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "If another node failed, broker {{ $labels.broker }} would not have enough memory for that node's groups and transactions."
          remedy: "Raise the heap or coordinator.state.max.bytes, or add a broker. You can also add unused groups to groups.exclude and delete them, which loses their offsets."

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
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit for {{ $labels.resource }}. At the limit, it can refuse new partitions, clients or groups."
          remedy: "For files, raise ulimit -n, and for connections, max.connections. For coordinator_ids, delete unused groups. For any other resource, raise the heap. docs/operate/sizing.md lists the limits."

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
          summary: "The SCRAM users from {{ $labels.source }} were imported more than a day ago. A password that has changed since then would fail after a failover."
          remedy: "Repair the scheduled job that exports and imports the users. Do not import from a source on which you have blocked the applications."

      - alert: KagamiListenerCertificateExpiring
        expr: kagami_listener_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in the {{ $labels.store }} of listener {{ $labels.listener }} on {{ $labels.instance }} expires in less than 14 days. Connections that depend on it will then fail."
          remedy: "Replace the store file, which the broker reloads without a restart. Remove retired CAs from a trust store."

      - alert: KagamiMirrorCertificateExpiring
        expr: kagami_mirror_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in the {{ $labels.store }} of mirror {{ $labels.mirror }} on {{ $labels.instance }} expires in less than 14 days. Connections to the source that depend on it will then fail."
          remedy: "Replace the store file, or alter the config of the mirror if the store is embedded. Remove retired CAs from a trust store."
