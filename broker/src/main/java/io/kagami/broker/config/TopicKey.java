package io.kagami.broker.config;

import static io.kagami.broker.config.ValueRule.any;
import static io.kagami.broker.config.ValueRule.bool;
import static io.kagami.broker.config.ValueRule.cleanupPolicy;
import static io.kagami.broker.config.ValueRule.doubles;
import static io.kagami.broker.config.ValueRule.gzipLevel;
import static io.kagami.broker.config.ValueRule.ints;
import static io.kagami.broker.config.ValueRule.longs;
import static io.kagami.broker.config.ValueRule.oneOf;
import static io.kagami.broker.config.ValueRule.throttledReplicas;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.copy.StartOffsets;
import org.apache.kafka.common.config.ConfigDef;

/** The definition of each topic config: name, broker-level synonym, default, valid values and description. */
@SuppressWarnings("ImmutableEnumChecker") // ValueRule is deeply immutable
public enum TopicKey {
    SEGMENT_BYTES(
            "segment.bytes",
            "log.segment.bytes",
            "1073741824",
            ints(1 << 20),
            "Size at which the active segment is rolled."),
    SEGMENT_MS("segment.ms", "log.roll.ms", "604800000", longs(1), "Age at which the active segment is rolled."),
    SEGMENT_JITTER_MS(
            "segment.jitter.ms",
            "log.roll.jitter.ms",
            "0",
            longs(0),
            "Maximum random time subtracted from segment.ms."),
    SEGMENT_INDEX_BYTES(
            "segment.index.bytes",
            "log.index.size.max.bytes",
            "10485760",
            ints(4),
            "Maximum size of a segment's index. At least 64 KiB is used."),
    FLUSH_MESSAGES(
            "flush.messages",
            "log.flush.interval.messages",
            "9223372036854775807",
            longs(1),
            "Number of appended records that triggers an fsync."),
    FLUSH_MS(
            "flush.ms",
            "log.flush.interval.ms",
            "9223372036854775807",
            longs(0),
            "Maximum time between an append and its fsync."),
    RETENTION_BYTES(
            "retention.bytes",
            "log.retention.bytes",
            "-1",
            any(ConfigDef.Type.LONG),
            "Partition size above which old segments are deleted, or -1 for no limit."),
    RETENTION_MS(
            "retention.ms",
            "log.retention.ms",
            "604800000",
            longs(-1),
            "Age at which segments are deleted, or -1 for no limit."),
    INDEX_INTERVAL_BYTES(
            "index.interval.bytes",
            "log.index.interval.bytes",
            "4096",
            ints(0),
            "Log bytes between two index entries."),
    DELETE_RETENTION_MS(
            "delete.retention.ms",
            "log.cleaner.delete.retention.ms",
            "86400000",
            longs(0),
            "Time that compaction retains tombstones."),
    MIN_COMPACTION_LAG_MS(
            "min.compaction.lag.ms",
            "log.cleaner.min.compaction.lag.ms",
            "0",
            longs(0),
            "Minimum age of a record before it can be compacted."),
    MAX_COMPACTION_LAG_MS(
            "max.compaction.lag.ms",
            "log.cleaner.max.compaction.lag.ms",
            "9223372036854775807",
            longs(1),
            "Record age that triggers compaction regardless of the dirty ratio."),
    FILE_DELETE_DELAY_MS(
            "file.delete.delay.ms",
            "log.segment.delete.delay.ms",
            "60000",
            longs(0),
            "Delay before the files of a deleted segment are removed."),
    MIN_CLEANABLE_DIRTY_RATIO(
            "min.cleanable.dirty.ratio",
            "log.cleaner.min.cleanable.ratio",
            "0.5",
            doubles(0, 1),
            "Uncompacted fraction of a log that triggers compaction."),
    CLEANUP_POLICY(
            "cleanup.policy",
            "log.cleanup.policy",
            "delete",
            cleanupPolicy(),
            "Whether old records are deleted by retention, compacted, or both. An empty value retains all records."),
    PREALLOCATE("preallocate", "log.preallocate", "false", bool(), "No effect: segments are not preallocated."),
    INTERNAL_SEGMENT_BYTES(
            OwnTopics.INTERNAL_SEGMENT_BYTES, null, null, ints(14), "Segment size for tests. Overrides segment.bytes."),
    MAX_MESSAGE_BYTES(
            "max.message.bytes", "message.max.bytes", "1048588", ints(0), "Maximum size of a produced record batch."),
    MAX_DECOMPRESSED_MESSAGE_BYTES(
            "max.decompressed.message.bytes",
            "max.decompressed.message.bytes",
            "2147483639",
            ints(1, Integer.MAX_VALUE - 8),
            "Maximum decompressed size of a record in a produced batch."),
    COMPRESSION_TYPE(
            "compression.type",
            "compression.type",
            "producer",
            oneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
            "Codec in which produced batches are stored. The value producer keeps the client's codec."),
    COMPRESSION_GZIP_LEVEL(
            "compression.gzip.level",
            "compression.gzip.level",
            "-1",
            gzipLevel(),
            "Level used when the broker compresses with gzip."),
    COMPRESSION_LZ4_LEVEL(
            "compression.lz4.level",
            "compression.lz4.level",
            "9",
            ints(1, 17),
            "Level used when the broker compresses with lz4."),
    COMPRESSION_ZSTD_LEVEL(
            "compression.zstd.level",
            "compression.zstd.level",
            "3",
            ints(-131_072, 22),
            "Level used when the broker compresses with zstd."),
    MESSAGE_TIMESTAMP_TYPE(
            "message.timestamp.type",
            "log.message.timestamp.type",
            "CreateTime",
            oneOf("CreateTime", "LogAppendTime"),
            "Whether records keep the producer's timestamp or get the broker's."),
    MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
            "message.timestamp.before.max.ms",
            "log.message.timestamp.before.max.ms",
            "9223372036854775807",
            longs(0),
            "How far a produced CreateTime timestamp may be behind the broker's clock."),
    MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "message.timestamp.after.max.ms",
            "log.message.timestamp.after.max.ms",
            "3600000",
            longs(0),
            "How far a produced CreateTime timestamp may be ahead of the broker's clock."),
    ERRORS_DEADLETTERQUEUE_GROUP_ENABLE(
            "errors.deadletterqueue.group.enable",
            null,
            "false",
            bool(),
            "No effect: Kagami writes no dead-letter queues."),
    UNCLEAN_LEADER_ELECTION_ENABLE(
            "unclean.leader.election.enable",
            "unclean.leader.election.enable",
            "false",
            bool(),
            "Elects a replica outside the ISR when no other is left, which can lose acknowledged records."),
    MIN_INSYNC_REPLICAS(
            "min.insync.replicas",
            "min.insync.replicas",
            "1",
            ints(1),
            "Minimum ISR size for writes with acks=all and for the high watermark to advance, capped at the replication factor. Unless it is set, it is 2 with three or more replicas."),
    LEADER_REPLICATION_THROTTLED_REPLICAS(
            "leader.replication.throttled.replicas",
            null,
            "",
            throttledReplicas(),
            "Replicas, as partition:broker or *, to which leader.replication.throttled.rate applies while they serve a follower outside the ISR."),
    FOLLOWER_REPLICATION_THROTTLED_REPLICAS(
            "follower.replication.throttled.replicas",
            null,
            "",
            throttledReplicas(),
            "Replicas, as partition:broker or *, to which follower.replication.throttled.rate applies while they are outside the ISR."),
    REMOTE_STORAGE_ENABLE(
            "remote.storage.enable",
            null,
            "false",
            bool(),
            "Whether old records are kept only in the bucket. When it is turned off, they are downloaded again."),
    LOCAL_RETENTION_MS(
            "local.retention.ms",
            "log.local.retention.ms",
            "-2",
            longs(-2),
            "Age at which an offloaded segment leaves the disk; -2 for retention.ms, -1 for no limit."),
    LOCAL_RETENTION_BYTES(
            "local.retention.bytes",
            "log.local.retention.bytes",
            "-2",
            longs(-2),
            "Size of a partition's local segments above which offloaded ones leave the disk; -2 for retention.bytes, -1 for no limit."),
    REMOTE_LOG_COPY_DISABLE(
            "remote.log.copy.disable",
            null,
            "false",
            bool(),
            "Stops further offloading, and leaves the offloaded records in the bucket."),
    REMOTE_COPY_LAG_MS(
            "remote.copy.lag.ms",
            "log.remote.copy.lag.ms",
            "0",
            longs(-1),
            "No effect: the backup uploads all records."),
    REMOTE_COPY_LAG_BYTES(
            "remote.copy.lag.bytes",
            "log.remote.copy.lag.bytes",
            "-1",
            longs(-1),
            "No effect: the backup uploads all records."),
    REMOTE_LOG_DELETE_ON_DISABLE(
            "remote.log.delete.on.disable",
            null,
            "false",
            bool(),
            "No effect: turning off remote.storage.enable never deletes records."),
    MIRROR_UNCLEAN_ELECTION(
            ConfigRules.UNCLEAN_ELECTION,
            null,
            "false",
            bool(),
            "Whether a mirror topic truncates the records that its source lost in an unclean leader election."),
    MIRROR_UNCLEAN_ELECTION_ALIAS(
            ConfigRules.UNCLEAN_ELECTION_ALIAS,
            null,
            "false",
            bool(),
            "Alias of " + ConfigRules.UNCLEAN_ELECTION + ", which takes precedence."),
    MIRROR_PLACEHOLDERS(
            RetentionRules.PLACEHOLDERS,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the overrides that substitute for unreadable source configs."),
    MIRROR_START_HELD(
            RetentionRules.START_HELD,
            null,
            null,
            bool(),
            "Set by a mirror: the log start offset does not follow the source's until kagami mirrors accept."),
    MIRROR_COMPACTION_HELD(
            RetentionRules.COMPACTION_HELD,
            null,
            null,
            bool(),
            "Set by a mirror: the topic keeps records that the source may have compacted."),
    MIRROR_ACCEPTED(
            RetentionRules.ACCEPTED,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a broker: the retention and compaction configs that a restore returns to."),
    MIRROR_SOURCE_POLICY(
            RetentionRules.SOURCE_POLICY,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the source's cleanup.policy, which limits the policy that runs when a hold ends."),
    MIRROR_SOURCE_MIN_ISR(
            RetentionRules.SOURCE_MIN_ISR,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the source's min.insync.replicas, for a push or an undo that creates the topic again."),
    MIRROR_SOURCE_REPLICAS(
            RetentionRules.SOURCE_REPLICAS,
            null,
            null,
            ints(1),
            "Set by a mirror: the source's replication factor, for a push or an undo that creates the topic again."),
    MIRROR_SOURCE_CONFIGS(
            RetentionRules.SOURCE_CONFIGS,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the source's configs that are not synced, for a push or an undo."),
    MIRROR_SUBSTITUTES(
            RetentionRules.SUBSTITUTES,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the overrides that keep a broker default from removing more than the source does."),
    MIRROR_START_OFFSETS(
            StartOffsets.CONFIG,
            null,
            null,
            any(ConfigDef.Type.STRING),
            "Set by a mirror: the offsets that topics.start.position has left out.");

    private final String key;
    private final String brokerKey;
    private final String defaultValue;
    private final ValueRule rule;
    private final String doc;

    TopicKey(String key, String brokerKey, String defaultValue, ValueRule rule, String doc) {
        this.key = key;
        this.brokerKey = brokerKey;
        this.defaultValue = defaultValue;
        this.rule = rule;
        this.doc = doc;
    }

    public String key() {
        return key;
    }

    /** The broker config that sets the default, or null. */
    public String brokerKey() {
        return brokerKey;
    }

    String defaultValue() {
        return defaultValue;
    }

    ValueRule rule() {
        return rule;
    }

    String doc() {
        return doc;
    }

    /** Internal keys have no default, and DescribeConfigs lists them only where they are set. */
    boolean internal() {
        return defaultValue == null;
    }
}
