# For promtool test rules. Each query lists the alerts that began to fire in that minute.
rule_files:
  - ../../../../docker/alerts.yml
evaluation_interval: 1m

tests:
  - name: every fault begins at minute 2
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_source_up{job="kagami", mirror="m"}', values: 1 1 0x20}
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="MIRRORING"}', values: 1x22}
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="FAILED"}', values: 0 0 1x20}
      - {series: 'kagami_mirror_caught_up_age_seconds{job="kagami", mirror="m"}', values: 0 0 121x20}
      - {series: 'kagami_mirror_forward_unavailable_partitions{job="kagami", mirror="m"}', values: 0 0 1x20}
      - {series: 'kagami_mirror_push_partitions{job="kagami", mirror="m", state="FAILED"}', values: 0 0 1x20}
      - {series: 'kagami_mirror_push_caught_up_age_seconds{job="kagami", mirror="m"}', values: 0 0 121x20}
      - {series: 'kagami_mirror_stalled_partitions{job="kagami", mirror="m", reason="failed"}', values: 0 0 1x20}
      - {series: 'kagami_mirror_sync_age_seconds{job="kagami", mirror="m", sync="groups"}', values: 0 0 601x20}
      - {series: 'kagami_mirror_retention_gaps_total{job="kagami", mirror="m"}', values: 0 0 1x20}
      - {series: 'kagami_user_import_age_seconds{job="kagami", source="s"}', values: 0 0 86401x20}
      - {series: 'up{job="kagami"}', values: 1 1 0x20}
      - {series: 'kagami_active_controller{job="kagami"}', values: 1 1 0x20}
      - {series: 'kagami_raft_unavailable_voters{job="kagami"}', values: 0 0 1x20}
      - {series: 'kagami_offline_partitions{job="kagami"}', values: 0 0 1x20}
      - {series: 'kagami_under_min_isr_partitions{job="kagami"}', values: 0 0 1x20}
      - {series: 'kagami_under_replicated_partitions{job="kagami"}', values: 0 0 1x20}
      - {series: 'kagami_disk_stall_seconds{job="kagami"}', values: 0 9 11x20}
      - {series: 'kagami_log_directory_troubled{job="kagami"}', values: 0 0 1x20}
      - {series: 'kagami_log_directory_free_bytes{job="kagami"}', values: 11 11 9x20}
      - {series: 'kagami_log_directory_capacity_bytes{job="kagami"}', values: 100x22}
      - {series: 'kagami_log_directory_floor_bytes{job="kagami"}', values: 5x22}
      - {series: 'kagami_log_directory_full{job="kagami"}', values: 0 0 0 1x19}
      - {series: 'kagami_listener_certificate_expiry_timestamp_seconds{job="kagami"}', values: 1209700x22}
      - {series: 'kagami_mirror_certificate_expiry_timestamp_seconds{job="kagami", mirror="m"}', values: 1209700x22}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorRetentionGap"}', value: 1}
          - {labels: '{alertname="KagamiPushFailed"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiSourceDown"}', value: 1}
          - {labels: '{alertname="KagamiForwardingUnavailable"}', value: 1}
          - {labels: '{alertname="KagamiNodeDown"}', value: 1}
          - {labels: '{alertname="KagamiNoController"}', value: 1}
          - {labels: '{alertname="KagamiPartitionsOffline"}', value: 1}
          - {labels: '{alertname="KagamiUnderMinIsr"}', value: 1}
          - {labels: '{alertname="KagamiDiskHung"}', value: 1}
          - {labels: '{alertname="KagamiLogDirectoryFailed"}', value: 1}
          - {labels: '{alertname="KagamiDiskNearFloor"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorPartitionFailed"}', value: 1}
          - {labels: '{alertname="KagamiDiskFull"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="KagamiClusterDown"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorBehind"}', value: 1}
          - {labels: '{alertname="KagamiPushBehind"}', value: 1}
          - {labels: '{alertname="KagamiMirrorStalled"}', value: 1}
          - {labels: '{alertname="KagamiVoterUnavailable"}', value: 1}
          - {labels: '{alertname="KagamiMirrorSyncStale"}', value: 1}
          - {labels: '{alertname="KagamiUserImportStale"}', value: 1}
          - {labels: '{alertname="KagamiDiskSpaceLow"}', value: 1}
          - {labels: '{alertname="KagamiListenerCertificateExpiring"}', value: 1}
          - {labels: '{alertname="KagamiMirrorCertificateExpiring"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="KagamiUnderReplicated"}', value: 1}

  - name: an incident alerts for an hour
    interval: 1m
    input_series:
      - {series: 'kagami_last_incident_timestamp_seconds{job="kagami"}', values: 0x4 300x90}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="KagamiRecordsMayBeLost"}', value: 1}
      - expr: count by (alertname) (ALERTS)
        eval_time: 70m
        exp_samples: []

  - name: an acknowledgement ends the alerts of the ledger, and the source is written after a drain
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_retention_gaps_total{job="kagami", mirror="m"}', values: 0 1x5}
      - {series: 'kagami_last_incident_timestamp_seconds{job="kagami"}', values: 0 60x5}
      - {series: 'kagami_mirror_ledger_unacknowledged_entries{job="kagami", mirror="m", kind="RETENTION_GAP"}', values: 0 1 1 0x3}
      - {series: 'kagami_mirror_ledger_unacknowledged_entries{job="kagami", mirror="m", kind="UNREAD_DELETED"}', values: 0 1 1 0x3}
      - {series: 'kagami_mirror_ledger_unacknowledged_entries{job="kagami", kind="LOG_LOST"}', values: 0 1 1 0x3}
      - {series: 'kagami_mirror_source_records_after_drain{job="kagami", mirror="m"}', values: 0 0 0 7x3}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorRetentionGap"}', value: 1}
          - {labels: '{alertname="KagamiRecordsMayBeLost"}', value: 1}
          - {labels: '{alertname="KagamiUnreadRecordsDeleted"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiSourceWrittenAfterDrain"}', value: 1}

  - name: the source returns with a tail at minute 2, which is saved at minute 4
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_source_tail_records{job="kagami", mirror="m"}', values: 0 0 437 437 0}
      - {series: 'kagami_mirror_source_records_after_drain{job="kagami", mirror="m"}', values: 0x4}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="KagamiSourceHasTail"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []

  - name: a frozen cluster reports no outage, and fails over at minute 10
    interval: 1m
    input_series:
      - {series: 'kagami_frozen{job="kagami"}', values: 1x16}
      - {series: 'kagami_frozen_writable_topics{job="kagami"}', values: 0x9 2x6}
      - {series: 'kagami_mirror_source_up{job="kagami", mirror="m"}', values: 0x16}
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="MIRRORING"}', values: 3x16}
      - {series: 'kagami_mirror_caught_up_age_seconds{job="kagami", mirror="m"}', values: 900+60x16}
      - {series: 'kagami_mirror_cut_age_seconds{job="kagami", mirror="m"}', values: 900+60x16}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="KagamiClusterFrozen"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="KagamiFrozenClusterWritable"}', value: 1}

  - name: one cut is lost at minute 2, and another stops advancing
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_cut_missing{job="kagami", instance="a", mirror="lost"}', values: 0 0 1x6}
      - {series: 'kagami_mirror_cut_missing{job="kagami", instance="b", mirror="lost"}', values: 0x8}
      - {series: 'kagami_mirror_cut_age_seconds{job="kagami", instance="a", mirror="old"}', values: 1 1 61+60x6}
      - {series: 'kagami_mirror_cut_age_seconds{job="kagami", instance="b", mirror="old"}', values: NaN NaN NaN NaN NaN NaN NaN NaN}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 6m, exp_samples: []}
      - expr: count by (alertname, mirror) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="KagamiCutMissing", mirror="lost"}', value: 1}
          - {labels: '{alertname="KagamiCutOld", mirror="old"}', value: 1}

  - name: a sync fails and has never succeeded
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="MIRRORING"}', values: 1x22}
      - {series: 'kagami_mirror_sync_age_seconds{job="kagami", mirror="m", sync="acls"}', values: NaN NaN NaN NaN NaN NaN NaN NaN}
      - {series: 'kagami_mirror_sync_age_seconds{job="kagami", mirror="m", sync="groups"}', values: NaN NaN NaN NaN NaN NaN NaN NaN}
      - {series: 'kagami_mirror_sync_failures_total{job="kagami", mirror="m", sync="groups"}', values: 1+1x7}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorSyncStale"}', value: 1}

  - name: limits come near at minute 2
    interval: 1m
    input_series:
      - {series: 'kagami_coordinator_headroom_bytes{job="kagami", instance="a", broker="1"}', values: 20 20 -1x20}
      - {series: 'kagami_coordinator_headroom_bytes{job="kagami", instance="b", broker="2"}', values: 20x22}
      - {series: 'kagami_coordinator_takeover_bytes{job="kagami", instance="a", broker="2"}', values: 20 20 21x20}
      - {series: 'kagami_coordinator_takeover_bytes{job="kagami", instance="c", broker="2"}', values: 15x22}
      - {series: 'kagami_coordinator_takeover_bytes{job="kagami", instance="b", broker="1"}', values: 15x22}
      - {series: 'kagami_coordinator_state_bytes{job="kagami", instance="a"}', values: 89 89 90x20}
      - {series: 'kagami_coordinator_state_limit_bytes{job="kagami", instance="a"}', values: 100x22}
      - {series: 'kagami_capacity_used_ratio{job="kagami", resource="files"}', values: 0.79 0.79 0.8x20}
      - {series: 'kagami_cleaner_failed_logs{job="kagami"}', values: 0 0 1x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 1m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiCoordinatorStateFull"}', value: 1}
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="KagamiCoordinatorStateHigh", broker="1"}', value: 1}
          - {labels: '{alertname="KagamiCoordinatorCannotTakeOver", broker="2"}', value: 1}
          - {labels: '{alertname="KagamiCapacityLow"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"} unless ALERTS offset 1m)
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="KagamiCleanerFailed"}', value: 1}

  - name: mistakes on the source
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_configs_held{job="kagami", mirror="m"}', values: 1 1 1 1 0}
      - {series: 'kagami_mirror_topics_with_held_records{job="kagami", mirror="m"}', values: 0 0 1 1 0}
      - {series: 'kagami_mirror_orphaned_partitions{job="kagami", mirror="m", reason="DELETED"}', values: 3 3 0 0 0}
      - {series: 'kagami_mirror_recreated_partitions{job="kagami", mirror="m", topic="t"}', values: _ _ 3 3 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="KagamiConfigHeld"}', value: 1}
          - {labels: '{alertname="KagamiSourceTopicDeleted"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiRecordsHeld"}', value: 1}
          - {labels: '{alertname="KagamiSourceTopicRecreated"}', value: 1}
      - {expr: ALERTS, eval_time: 4m, exp_samples: []}

  - name: the predecessor of a recreated topic is a warning, unless a new topic is not mirrored
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_kept_bytes{job="kagami", mirror="m", cause="RECREATED"}', values: 9 9 9 9 0}
      - {series: 'kagami_mirror_recreated_partitions{job="kagami", mirror="m", topic="t"}', values: _ _ 3 3 stale}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="KagamiRecreatedTopicKept", severity="warning"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiSourceTopicRecreated"}', value: 1}
      - {expr: ALERTS, eval_time: 4m, exp_samples: []}

  - name: the commands for a recreated topic select no other topic
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_recreated_partitions{job="kagami", mirror="m", topic="pay.eu"}', values: 3x2}
    alert_rule_test:
      - alertname: KagamiSourceTopicRecreated
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: kagami, mirror: m, topic: pay.eu, severity: critical}
            exp_annotations:
              summary: >-
                Topic pay.eu was deleted and created again on the source of mirror m.
                Kagami keeps the old records and does not mirror the new topic, so a failover would lose the new records.
              remedy: >-
                If that was intended, run `kagami mirrors accept --topics='pay\.eu' -- m`, which deletes the old records and mirrors the new topic.
                If it was a mistake, run `kagami mirrors undo --topics='pay\.eu' -- m`, which returns the old records to the source.

  - name: intended changes and a restart are not critical, but another failure beside them is
    interval: 1m
    input_series:
      - {series: 'up{job="kagami", instance="a"}', values: 1x12}
      - {series: 'up{job="kagami", instance="b"}', values: 0x5 1x6}
      - {series: 'kagami_mirror_partitions{job="kagami", instance="a", mirror="m", state="FAILED"}', values: 3x5 4x6}
      - {series: 'kagami_mirror_orphaned_failed_partitions{job="kagami", instance="a", mirror="m"}', values: 3x12}
      - {series: 'kagami_mirror_orphaned_partitions{job="kagami", instance="a", mirror="m", reason="DELETED"}', values: 3x12}
      - {series: 'kagami_mirror_kept_items{job="kagami", mirror="m", expiry="IMMINENT"}', values: 1x12}
      - {series: 'kagami_mirror_kept_items{job="kagami", mirror="m", expiry="STOPPED"}', values: 1x12}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="KagamiNodeDown", severity="warning"}', value: 1}
          - {labels: '{alertname="KagamiSourceTopicDeleted", severity="warning"}', value: 1}
          - {labels: '{alertname="KagamiKeptRecordsExpiring", severity="warning"}', value: 1}
          - {labels: '{alertname="KagamiKeptExpiryStopped", severity="warning"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="KagamiMirrorPartitionFailed"}', value: 1}

  - name: an undo stays unfinished until it is repeated
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_unfinished_undos{job="kagami", instance="a", mirror="m"}', values: 0 1x3 0x3}
      - {series: 'kagami_mirror_unfinished_undos{job="kagami", instance="b", mirror="m"}', values: 0x8}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="KagamiUndoUnfinished", severity="critical"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []

  - name: the bucket denies access for a while
    interval: 1m
    input_series:
      - {series: 'kagami_backup_age_seconds{job="kagami", instance="a"}', values: 10+60x8 10}
      - {series: 'kagami_backup_interval_seconds{job="kagami", instance="a"}', values: 30x9}
      - {series: 'kagami_backup_problem{job="kagami", instance="a", code="BUCKET_DENIED"}', values: 1x8 stale}
    promql_expr_test:
      - expr: count by (alertname, code) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="KagamiBackupOld"}', value: 1}
          - {labels: '{alertname="KagamiBackupProblem", code="BUCKET_DENIED"}', value: 1}
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}

  - name: damage and an overdue scrub
    interval: 1m
    input_series:
      - {series: 'kagami_log_damaged_offsets{job="kagami", topic="t", partition="3", first_offset="5", last_offset="8"}', values: 4x6}
      - {series: 'kagami_log_lost_offsets{job="kagami", topic="t", partition="3", first_offset="5", last_offset="8"}', values: 4x6}
      - {series: 'kagami_damaged_files{instance="a"}', values: 1x6}
      - {series: 'kagami_damaged_files{instance="b"}', values: 0x6}
      - {series: 'kagami_scrub_age_seconds{instance="a"}', values: 1300000x6}
      - {series: 'kagami_scrub_interval_seconds{instance="a"}', values: 604800x6}
      - {series: 'kagami_scrub_age_seconds{instance="b"}', values: 80000x6}
      - {series: 'kagami_scrub_interval_seconds{instance="b"}', values: 60x6}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="KagamiLogDamaged", job="kagami", topic="t", partition="3", first_offset="5", last_offset="8"}', value: 1}
          - {labels: '{alertname="KagamiRecordsLostToDamage", job="kagami", topic="t", partition="3", first_offset="5", last_offset="8"}', value: 1}
          - {labels: '{alertname="KagamiFileDamaged", instance="a"}', value: 1}
          - {labels: '{alertname="KagamiScrubOverdue", instance="a"}', value: 1}

  - name: the source is dismantled after a failover
    interval: 1m
    input_series:
      - {series: 'kagami_mirror_source_up{job="kagami", mirror="m"}', values: 0x10}
      - {series: 'kagami_mirror_sync_age_seconds{job="kagami", mirror="m", sync="groups"}', values: 601x10}
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="MIRRORING"}', values: 0x10}
      - {series: 'kagami_mirror_partitions{job="kagami", mirror="m", state="STOPPED"}', values: 3x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}

  - name: a healthy move raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="kagami-move", instance="a"}', values: 1x30}
      - {series: 'kagami_build_info{job="kagami-move", instance="a"}', values: 1x30}
      - {series: 'kagami_metrics_omitted_series{job="kagami-move", instance="a"}', values: 0x30}
      - {series: 'kagami_move_reading_age_seconds{job="kagami-move", instance="a"}', values: 2x30}
      - {series: 'kagami_move_topics{job="kagami-move", instance="a", stage="COPYING"}', values: 2x30}
      - {series: 'kagami_move_groups{job="kagami-move", instance="a", cluster="TARGET"}', values: 1x30}
      - {series: 'kagami_move_lag{job="kagami-move", instance="a", topic="read"}', values: 500x30}
      - {series: 'kagami_move_lag_seconds{job="kagami-move", instance="a", topic="read"}', values: 60x30}
      - {series: 'kagami_move_readers{job="kagami-move", instance="a", topic="read"}', values: 1x30}
      - {series: 'kagami_move_lag_seconds{job="kagami-move", instance="a", topic="unread"}', values: 900x30}
      - {series: 'kagami_move_readers{job="kagami-move", instance="a", topic="unread"}', values: 0x30}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}

  - name: every fault of a move begins at minute 2
    interval: 1m
    input_series:
      - {series: 'up{job="kagami-move", instance="b"}', values: 1 1 0x20}
      - {series: 'kagami_move_reading_age_seconds{job="kagami-move", instance="a"}', values: 2 2 121x20}
      - {series: 'kagami_move_lag_seconds{job="kagami-move", instance="a", topic="read"}', values: 2 2 61 901x19}
      - {series: 'kagami_move_readers{job="kagami-move", instance="a", topic="read"}', values: 1x22}
      - {series: 'kagami_move_lag_seconds{job="kagami-move", instance="a", topic="unread"}', values: 2 2 901x20}
      - {series: 'kagami_move_readers{job="kagami-move", instance="a", topic="unread"}', values: 0x22}
      - {series: 'kagami_move_problems{job="kagami-move", instance="a", code="SOURCE_CHANGED"}', values: _ _ 1x20}
      - {series: 'kagami_move_problems{job="kagami-move", instance="a", code="GROUP_ON_BOTH"}', values: _ _ 1x20}
      - {series: 'kagami_move_problems{job="kagami-move", instance="a", code="PUSH_DIFFERS"}', values: _ _ 1x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 2m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="KagamiMoveSplit"}', value: 2}
          - {labels: '{alertname="KagamiMoveProblem"}', value: 1}
          - {labels: '{alertname="KagamiMoveReadersBehind"}', value: 1}
      - expr: count by (alertname, severity, topic, code) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="KagamiMoveDown", severity="critical"}', value: 1}
          - {labels: '{alertname="KagamiMoveReadersBehind", severity="critical", topic="read"}', value: 1}
          - {labels: '{alertname="KagamiMoveSplit", severity="critical", code="SOURCE_CHANGED"}', value: 1}
          - {labels: '{alertname="KagamiMoveSplit", severity="critical", code="GROUP_ON_BOTH"}', value: 1}
          - {labels: '{alertname="KagamiMoveProblem", severity="warning", code="PUSH_DIFFERS"}', value: 1}
          - {labels: '{alertname="KagamiMoveStale", severity="warning"}', value: 1}
          - {labels: '{alertname="KagamiMoveBehind", severity="warning", topic="unread"}', value: 1}
