package io.kagami.mirror.core.push;

import static io.kagami.mirror.core.push.TargetConfigs.MAX_LAG;
import static io.kagami.mirror.core.push.TargetConfigs.MESSAGE_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.MIN_LAG;
import static io.kagami.mirror.core.push.TargetConfigs.POLICY;
import static io.kagami.mirror.core.push.TargetConfigs.RETENTION_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.RETENTION_MS;
import static io.kagami.mirror.core.push.TargetConfigs.SEGMENT_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.SEGMENT_MS;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_AFTER;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_BEFORE;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_DIFFERENCE;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_TYPE;
import static io.kagami.mirror.core.push.TargetConfigs.TOMBSTONE_MS;

import io.kagami.mirror.core.configs.UnsyncedConfigs;
import io.kagami.protocol.status.Traces;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The configs that the target's topic has during a push. The target must store each record as it is sent, and keep it for the comparison. Its
 * segments outlast the push, so they must already be those that the {@link FinalConfigs} need.
 *
 * @param sealBytes see {@link Push.Target}
 * @param transactions whether the topic has had any, as far as that is known
 */
public record PushConfigs(FinalConfigs last, int sealBytes, boolean transactions) {
    /** With other values than the push's, the target accepts records and then changes them. */
    public static final Set<String> ALTERING_RECORDS = Set.of(POLICY, TIMESTAMP_TYPE);

    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);
    private static final String DIRTY_RATIO = "min.cleanable.dirty.ratio";

    private static final Map<String, String> FIXED = Map.ofEntries(
            Map.entry(TIMESTAMP_TYPE, "CreateTime"),
            Map.entry(TIMESTAMP_DIFFERENCE, UNLIMITED),
            Map.entry(TIMESTAMP_BEFORE, UNLIMITED),
            Map.entry(TIMESTAMP_AFTER, UNLIMITED),
            Map.entry("compression.type", "producer"),
            Map.entry(POLICY, "delete"),
            Map.entry(RETENTION_MS, "-1"),
            Map.entry(RETENTION_BYTES, "-1"));

    /** The cleaner runs for any dirty byte, and DeleteRecords stays possible. */
    private static final Map<String, String> SWEEP = Map.of(POLICY, "compact,delete", DIRTY_RATIO, "0.0");

    /** Kafka rejects a batch that exceeds either. */
    private static final List<String> BATCH_LIMITS = List.of(MESSAGE_BYTES, SEGMENT_BYTES);

    /** A push that a format 7 node has started disables compaction with these, in place of the policy. */
    private static final List<String> COMPACTION_LAGS = List.of(MIN_LAG, MAX_LAG);

    private static final int MERGED_BYTES_MAX = 1_000_000;

    /** Kafka's default request limit. */
    private static final long REQUEST_BYTES = 100 << 20;

    /** The cleaner writes each tombstone's deadline into its batch, so an unlimited retention would outlast the push. */
    private static final long SWEEP_TOMBSTONE_MS = Duration.ofDays(30).toMillis();

    private static final long SEAL_BYTES_MAX = 16 << 20;

    /** For a record that grows when it is compressed alone. */
    private static final int SEAL_MARGIN_BYTES = 4096;

    /** Rolls no segment between real records, but still the one whose empty records have the timestamp 0. */
    private static final long NO_ROLL_MS = Duration.ofDays(3650).toMillis();

    private static final int SEGMENTS_PER_RETENTION_MAX = 16;
    private static final int MERGED_BATCHES_PER_SEGMENT = 16;

    public PushConfigs(FinalConfigs last, int sealBytes) {
        this(last, sealBytes, false);
    }

    public PushConfigs after(List<Traces> partitions) {
        return new PushConfigs(last, sealBytes, partitions.stream().anyMatch(Traces::transactions));
    }

    /** Whether the push needs the key in one particular state, whatever it was before. */
    public static boolean owns(String key) {
        return FIXED.containsKey(key) || COMPACTION_LAGS.contains(key) || BATCH_LIMITS.contains(key);
    }

    static boolean mayChange(String key) {
        return owns(key)
                || Set.of(TOMBSTONE_MS, DIRTY_RATIO, SEGMENT_MS).contains(key)
                || UnsyncedConfigs.TIERING_KEYS.contains(key);
    }

    /** The smallest segment size that still takes any record, or the topic's own if that is smaller. */
    public static int sealBytes(FinalConfigs last) {
        long anyRecord = Math.max(FinalConfigs.SEGMENT_BYTES_MIN, Math.min(SEAL_BYTES_MAX, last.number(MESSAGE_BYTES)));
        return (int) Math.min(anyRecord + SEAL_MARGIN_BYTES, last.number(SEGMENT_BYTES));
    }

    /** A merged batch must also fit the topic after the handover. */
    public int mergedBytesMax() {
        return (int) Math.min(Math.min(MERGED_BYTES_MAX, last.number(SEGMENT_BYTES) / 2), last.number(MESSAGE_BYTES));
    }

    /** Kafka rolls a segment only between two batches, so a merged one must span a small part of a segment's time. */
    public long mergedMsMax() {
        return segmentMs() / MERGED_BATCHES_PER_SEGMENT;
    }

    /**
     * Kafka rolls by the records' timestamps, so the topic's own value gives the segments that retention has on the source. But the source may have
     * written them under a longer one, and each costs the target open files. In a compacted topic, a roll would expose records to the cleaner.
     * After transactions, it would expose those to retention that a younger marker keeps in the source's segment.
     */
    private long segmentMs() {
        OptionalLong retentionMs =
                last.isCompacted() || transactions ? OptionalLong.empty() : last.retention(RETENTION_MS);
        return Math.max(
                last.number(SEGMENT_MS),
                retentionMs.isPresent()
                        ? Math.min(NO_ROLL_MS, retentionMs.getAsLong() / SEGMENTS_PER_RETENTION_MAX)
                        : NO_ROLL_MS);
    }

    /**
     * The values of {@code max.message.bytes}, of which the push takes the first that the target's policy allows. The last is the least that it
     * needs. The others leave room for a record from before the limit was lowered.
     */
    public List<Long> messageLimits() {
        long needed = Math.max(last.number(MESSAGE_BYTES), sealBytes);
        return Stream.concat(
                        Stream.iterate(
                                Math.max(REQUEST_BYTES, grownBytes()),
                                bytes -> bytes > Math.max(needed, MERGED_BYTES_MAX),
                                bytes -> bytes / 2),
                        Stream.of(needed))
                .toList();
    }

    /** A batch can grow when it is compressed again. */
    private long grownBytes() {
        return Math.min(Integer.MAX_VALUE, Math.max(MERGED_BYTES_MAX, 2 * last.number(MESSAGE_BYTES)));
    }

    /** The change to one of the {@link #messageLimits}; none if the topic has at least that. */
    public static Map<String, String> forMessages(TargetConfigs now, long bytes) {
        return Long.parseLong(now.values().getOrDefault(MESSAGE_BYTES, UNLIMITED)) < bytes
                ? Map.of(MESSAGE_BYTES, Long.toString(bytes))
                : Map.of();
    }

    /** The changes that a push needs. Tiering begins with it, because the target's disks may not hold the topic. */
    public Map<String, String> forPush(TargetConfigs now, long messageBytes) {
        Map<String, String> wanted = new TreeMap<>(FIXED);
        wanted.putAll(forMessages(now, messageBytes));
        wanted.put(SEGMENT_BYTES, segmentBytes());
        wanted.put(SEGMENT_MS, Long.toString(segmentMs()));
        UnsyncedConfigs.TIERING_KEYS.forEach(key -> last.carriedOver(key).ifPresent(value -> wanted.put(key, value)));
        return now.changesTo(wanted);
    }

    /** A follower refuses a fetch above this size, and a fetch can have a whole segment. The cleaner joins segments up to it. */
    private String segmentBytes() {
        return Long.toString(Math.max(last.number(SEGMENT_BYTES), sealBytes));
    }

    /** The changes after which the next write rolls a segment that has a padded filler. */
    public Map<String, String> forSeal(TargetConfigs now) {
        return now.changesTo(Map.of(SEGMENT_BYTES, Integer.toString(sealBytes)));
    }

    /** The changes that make the cleaner run. {@link #forPush} stops it again. */
    public Map<String, String> forSweep(TargetConfigs now) {
        Map<String, String> wanted = new TreeMap<>(SWEEP);
        if (Long.parseLong(now.values().getOrDefault(TOMBSTONE_MS, "0")) < sweepTombstoneMs()) {
            wanted.put(TOMBSTONE_MS, Long.toString(sweepTombstoneMs()));
        }
        wanted.put(SEGMENT_BYTES, segmentBytes());
        COMPACTION_LAGS.forEach(key -> wanted.put(key, last.value(key)));
        return now.changesTo(wanted);
    }

    private long sweepTombstoneMs() {
        return Math.max(SWEEP_TOMBSTONE_MS, last.number(TOMBSTONE_MS));
    }

    /**
     * Whether a sweep would remove only what the topic's own compaction may remove at any time.
     *
     * @param pushedAll whether the target has no records of its own
     */
    public static boolean toleratesSweep(FinalConfigs last, boolean pushedAll) {
        TargetConfigs original = last.original();
        return last.isCompacted()
                && last.local().value(POLICY).contains("compact")
                && (pushedAll
                        || (original.isCompacted()
                                && Long.parseLong(original.values().getOrDefault(MIN_LAG, UNLIMITED))
                                        <= last.compactionLagMs()));
    }

    /** Whether a push of any release may have left these configs. */
    public boolean mayHaveLeft(TargetConfigs now) {
        boolean uncompacted = now.has(POLICY, "delete")
                || now.has(MIN_LAG, UNLIMITED)
                || now.changesTo(SWEEP).isEmpty();
        return uncompacted
                && Set.of(POLICY).containsAll(now.changesTo(FIXED).keySet())
                && forMessages(now, grownBytes()).isEmpty();
    }

    /** Whether a push of any release may set this override without storing it first. */
    public boolean isKnown(String key, String value) {
        boolean ofSweep = sealBytes > 0
                && (value.equals(SWEEP.get(key))
                        || (key.equals(SEGMENT_BYTES) && value.equals(Integer.toString(sealBytes)))
                        || (key.equals(TOMBSTONE_MS) && value.equals(Long.toString(sweepTombstoneMs()))));
        return ofSweep
                || (BATCH_LIMITS.contains(key)
                        ? value.equals(Long.toString(REQUEST_BYTES)) || value.equals(Long.toString(grownBytes()))
                        : value.equals(COMPACTION_LAGS.contains(key) ? UNLIMITED : FIXED.get(key)));
    }
}
