package io.kagami.sim.source;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** A source topic with one partition, a producer and a group. The source enforces its configs, also those that an administrator sets by mistake. */
public final class ManagedTopic {
    public static final String GROUP = "reader";
    public static final String POLICY = "cleanup.policy";
    public static final String RETENTION_MS = "retention.ms";
    public static final String RETENTION_BYTES = "retention.bytes";

    /** The metadata of the offsets that are committed for a recreated topic. */
    public static final String RECREATED = "recreated";

    /** Only a recreated topic has these values. The first is harmless, so no hold would keep it from the old copy. */
    public static final Map<String, String> RECREATED_CONFIGS =
            Map.of("max.message.bytes", "777777", RETENTION_MS, "1777", POLICY, "delete,compact");

    private static final int KEYS = 12;

    /** Why the log start has moved. */
    public enum Cause {
        RETENTION,
        WRONG_CONFIG,
        DELETE_RECORDS
    }

    /** @param unread whether the new log start has passed the group's offset */
    public record Deletion(long from, long to, Cause cause, boolean unread) {
        public boolean isOrdinary() {
            return cause == Cause.RETENTION || (cause == Cause.DELETE_RECORDS && !unread);
        }
    }

    public final String name;

    /** The log of the original topic. */
    public final SourceLog log;

    public final List<Deletion> deletions = new ArrayList<>();

    private final Source source;
    private final Random random;
    private final Map<String, String> intended;
    private long groupOffset;
    private boolean groupFailed;
    private int written;

    public ManagedTopic(Source source, Random random, String name, String policy, long retentionMs) {
        this.source = source;
        this.random = random;
        this.name = name;
        this.intended = Map.of(
                POLICY,
                policy,
                RETENTION_MS,
                Long.toString(retentionMs),
                RETENTION_BYTES,
                "-1",
                "segment.ms",
                "2000",
                "min.cleanable.dirty.ratio",
                "0.01");
        this.log = source.create(name, 1).partitions.get(0);
        revert();
        commit(0);
    }

    /** Whether the original topic exists. */
    public boolean exists() {
        return source.target.find(name, 0) == log;
    }

    /** The configs of the original topic, which must exist. */
    public Map<String, String> configs() {
        return source.configs.get(name);
    }

    public boolean isMisconfigured() {
        return exists() && !configs().equals(intended);
    }

    public void revert() {
        source.configs.put(name, new TreeMap<>(intended));
    }

    /** Some keys never recur, and some records are tombstones. */
    public MemoryRecords newBatch() {
        SimpleRecord[] records = new SimpleRecord[1 + random.nextInt(3)];
        for (int i = 0; i < records.length; i++) {
            written++;
            records[i] = new SimpleRecord(
                    source.env.wallMs(),
                    Utils.utf8("k" + (random.nextInt(5) == 0 ? KEYS + written : random.nextInt(KEYS))),
                    random.nextInt(10) == 0 ? null : Utils.utf8("v" + written));
        }
        return MemoryRecords.withRecords(Compression.NONE, records);
    }

    /** Writes to the topic that has the name now, if any. */
    public void produce(int batches) {
        for (int i = 0; i < batches && source.topics.containsKey(name); i++) {
            source.log(name, 0).putReplicated(newBatch());
        }
    }

    /** The group stops for good when a mistake deletes its next record, as with {@code auto.offset.reset=none}. */
    public void consume(int lag) {
        long offset = Math.max(log.start, log.end - lag);
        if (exists() && !groupFailed && offset > groupOffset) {
            commit(offset);
        }
    }

    private void commit(long offset) {
        groupOffset = offset;
        source.groups.commit(GROUP, name, 0, offset, -1);
    }

    /** Runs the retention and the cleaner once. */
    public void clean() {
        if (has("delete")) {
            trim(Math.max(startByTime(), startBySize()), isMisconfigured() ? Cause.WRONG_CONFIG : Cause.RETENTION);
        }
        if (has("compact")) {
            Cleaner.compact(log, 1);
        }
    }

    public boolean has(String policy) {
        return exists() && configs().get(POLICY).contains(policy);
    }

    private long startByTime() {
        return Cleaner.startByTime(
                log, source.env.wallMs(), Long.parseLong(configs().get(RETENTION_MS)));
    }

    private long startBySize() {
        long limit = Long.parseLong(configs().get(RETENTION_BYTES));
        long bytes = 0;
        for (SourceLog.Batch batch : log.history.descendingMap().values()) {
            bytes += batch.bytes().length;
            if (limit >= 0 && bytes >= limit) {
                return batch.base();
            }
        }
        return 0;
    }

    /** Deletes records that the group has read. */
    public void purge() {
        deleteRecords(groupOffset - random.nextInt(3));
    }

    /** Deletes at least one record that the group has not read, if there is one. */
    public void deleteUnread() {
        deleteRecords(Math.max(groupOffset + 1, log.end - random.nextInt(4)));
    }

    private void deleteRecords(long to) {
        if (has("delete")) {
            trim(Math.min(to, log.end), Cause.DELETE_RECORDS);
        }
    }

    private void trim(long to, Cause cause) {
        if (to > log.start) {
            Deletion deletion = new Deletion(log.start, to, cause, to > groupOffset);
            source.env.note(name + " has the " + deletion + " with the group at " + groupOffset);
            deletions.add(deletion);
            groupFailed |= deletion.unread() && !deletion.isOrdinary();
            log.trim(to);
        }
    }

    public void delete() {
        source.delete(name);
    }

    /** The new log may be shorter or longer than the old one. The old group and a new one commit in it. */
    public void recreate() {
        delete();
        SourceLog next = source.create(name, 1 + random.nextInt(2)).partitions.get(0);
        source.configs.put(name, new TreeMap<>(RECREATED_CONFIGS));
        produce(1 + random.nextInt(2 * log.history.size()));
        for (String group : List.of(GROUP, "newcomer")) {
            source.groups.commit(
                    group,
                    new PartitionName(name, 0),
                    GroupPosition.consumer(random.nextLong(next.end + 1), -1, RECREATED));
        }
    }
}
