package io.kagami.sim.runtime;

/** A method of the product whose returns a check can {@linkplain Hooks#watch watch}. No request shows these moments. */
public enum Probe {
    HIGH_WATERMARK("broker/partition/core/ReplicaState", "advance"),
    ISR_PROPOSAL("broker/partition/core/ReplicaState", "isrChange"),
    FOLLOWER_APPEND("broker/partition/MirrorWrites", "onReplicated"),
    /** The follower's next fetch acknowledges its log, and follows when the result completes. */
    LEADER_RESPONSE("broker/partition/LocalPartition", "apply"),
    LOG_CHANGE("log/SegmentedLog", "publish"),
    TRUNCATION("log/SegmentedLog", "truncateTo"),
    LOG_RESTART("log/SegmentedLog", "restartAt"),
    STATE_WRITE("broker/mirror/shard/LedShards$Shard", "submit"),
    JOURNAL_APPEND("log/OffsetJournal", "append"),
    BACKLOG_APPEND("log/SegmentedLog", "appendUncached"),
    RECENT_READ("log/RecentAppends", "read"),
    SEGMENT_REOPEN("log/segment/SegmentFiles", "reopen"),
    MIRROR_TASK("mirror/loop/MirrorLoop", "run"),
    PARTITION_STATUS("mirror/runtime/leader/PartitionLifecycle", "status"),
    SYNCED_OFFSET("mirror/sync/offsets/SyncedGroups", "get"),
    REGISTRATION("broker/server/ClusterMember", "register"),
    /** A round has its own thread, so this watcher may wait. */
    BACKUP_STEP("broker/bucket/round/Round", "step"),
    /** The method is static, so its argument takes the place of the receiver. */
    FAILPOINT("mirror/Failpoint", "reached");

    final String type;
    final String method;

    Probe(String type, String method) {
        this.type = "io/kagami/" + type;
        this.method = method;
    }
}
