package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.core.Placeholders;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.source.ManagedTopic.Deletion;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.KeptCopies;
import io.kagami.sim.world.Node;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * Remembers each record of a {@link ManagedTopic} that Kagami could serve, and requires a reason for each that a new consumer no longer gets.
 * The reasons follow from what the source and the operator have done, and use none of the product's rules.
 *
 * <p>A wrong config that is reverted before Kagami shows a hold looks like DeleteRecords, so what it has deleted below
 * the group's offset counts as a purge. A config that was accepted once stays accepted.
 */
final class LastCopyAudit {
    private static final int FETCH_BYTES = 1 << 20;
    private static final int LEDGER_SECONDS = 30;

    /** What has become of a record or a topic. */
    enum Fate {
        EXPIRED,
        COMPACTED,
        /** The source has deleted it in the ordinary way, or the operator has accepted that. */
        PURGED,
        SALVAGED,
        DAMAGED,
        /** Kagami serves a record that a mistake has deleted on the source. */
        HELD,
        OUTLIVED_TOPIC,
        TAIL_SAVED
    }

    private record Row(long offset, long timestamp, String key, String value) {}

    private record Read(Set<Row> rows, long endOffset) {}

    final ManagedTopic topic;
    final TopicPartition partition;

    private final LifecycleWorld world;
    private final Applications reader;
    private final Consumer<Fate> fates;

    /** In the order in which they first became readable. */
    private final Set<Row> served = new LinkedHashSet<>();

    /** The records that only the ledger can explain, and when a consumer first missed each. An entry may follow the loss. */
    private final Map<Row, Long> missed = new LinkedHashMap<>();

    /** The timestamps and keys of the writes to Kagami, which no deletion on the source concerns. */
    private final Set<List<?>> local = new HashSet<>();

    private final Set<Row> purged = new LinkedHashSet<>();
    private final Set<Row> damaged = new HashSet<>();
    private final Set<Map<String, String>> acceptedConfigs = new HashSet<>();
    private final Set<Deletion> likePurges = new HashSet<>();

    /** Of the first copy; null until it exists. */
    private Uuid copyId;

    private long acceptedStart;
    private int acceptances;
    private long latestClockMs;
    private boolean wasMisconfigured;
    private boolean wasOnlyCompacted;
    private boolean hadOffset;
    private List<?> observed = List.of();
    private Map<String, String> sourceConfigs = Map.of();

    /** The source's end offset when it got its present configs. */
    private long configuredAt;

    LastCopyAudit(LifecycleWorld world, ManagedTopic topic, Applications reader, Consumer<Fate> fates) {
        this.world = world;
        this.topic = topic;
        this.partition = new TopicPartition(topic.name, 0);
        this.reader = reader;
        this.fates = fates;
        acceptCurrent();
        world.mirror.auditor.always(this::observe);
    }

    /** Until the returned action runs, the operator accepts the source's configs and all its deletions. */
    Runnable beginAcceptance() {
        acceptances++;
        acceptCurrent();
        return () -> acceptances--;
    }

    private void acceptCurrent() {
        acceptedStart = topic.log.start;
        if (topic.exists()) {
            acceptedConfigs.add(Map.copyOf(topic.configs()));
        }
    }

    /** If Kagami shows no hold by now, nothing will tell it the wrong config's deletions from DeleteRecords. */
    void beforeRevert() {
        if (!"true".equals(image().configs().get("mirror.log.start.held"))) {
            topic.deletions.stream().filter(deletion -> !deletion.unread()).forEach(likePurges::add);
        }
    }

    void onLocalWrite(MemoryRecords batch) {
        rows(List.of(batch.firstBatch())).forEach(row -> local.add(List.of(row.timestamp(), row.key())));
    }

    void onDamage(RecordBatch batch) {
        damaged.addAll(rows(List.of(batch)));
    }

    private TopicImage image() {
        return world.mirror.topic(topic.name);
    }

    /** Whether the copy has made way for the source's new topic. Its records are then in kept ranges. */
    boolean isSuperseded() {
        return copyId != null && (image() == null || !image().id().equals(copyId));
    }

    private void observe() {
        if (isSuperseded()) {
            return;
        }
        wasMisconfigured |= topic.isMisconfigured();
        wasOnlyCompacted |= topic.has("compact") && !topic.has("delete");
        if (acceptances > 0) {
            acceptCurrent();
        }
        ReplicaLog log = world.mirror.log(topic.name, 0);
        if (log == null) {
            return;
        }
        copyId = image().id();
        for (Node node : world.simulated.nodes()) {
            latestClockMs = Math.max(latestClockMs, node.machine().wallMs());
        }
        List<ReplicaLog.Stored> visible = world.mirror.auditor.visible(image(), 0);
        if (!visible.equals(observed)) {
            observed = visible;
            rows(visible.stream().map(ReplicaLog.Stored::header).toList()).stream()
                    .filter(row -> row.offset() >= log.start())
                    .forEach(served::add);
        }
        if (topic.exists()) {
            acceptIfHarmless(visible, log.start());
            hadOffset = world.mirror.committed(ManagedTopic.GROUP, topic.name, 0) >= 0;
        } else {
            checkOldCopy();
        }
    }

    /**
     * A change needs no operator at a moment when Kagami has all records from before it, and it would remove none of them. The only size limit in use
     * is smaller than a batch, so a new retention qualifies only for an empty log.
     */
    private void acceptIfHarmless(List<ReplicaLog.Stored> visible, long startOffset) {
        if (!topic.configs().equals(sourceConfigs)) {
            sourceConfigs = Map.copyOf(topic.configs());
            configuredAt = topic.log.end;
        }
        List<RecordBatch> batches =
                visible.stream().map(ReplicaLog.Stored::header).toList();
        long endOffset = batches.isEmpty()
                ? startOffset
                : Math.max(startOffset, batches.get(batches.size() - 1).nextOffset());
        if (acceptedConfigs.contains(sourceConfigs) || endOffset < configuredAt || !image().mirrored()) {
            return;
        }
        List<Row> present = rows(batches).stream()
                .filter(row -> row.offset() >= startOffset)
                .toList();
        Set<String> keys = new HashSet<>();
        if (present.isEmpty()) {
            acceptedConfigs.add(sourceConfigs);
        } else if (topic.has("compact")
                && present.stream().allMatch(row -> row.value() != null && keys.add(row.key()))
                && acceptedConfigs.add(Map.of(ManagedTopic.POLICY, "compact"))) {
            world.simulated.note("EVENT", "compaction would remove none of " + present + " in " + partition);
        }
    }

    private void checkOldCopy() {
        var offsets = world.mirror.auditor.stores().offsets(topic.name, 0);
        world.require(
                image().partitions() == 1
                        && Collections.disjoint(image().configs().entrySet(), ManagedTopic.RECREATED_CONFIGS.entrySet())
                        && offsets.values().stream()
                                .noneMatch(commit -> ManagedTopic.RECREATED.equals(commit.metadata())),
                Invariant.OLD_COPY,
                () -> "The recreated " + topic.name + " has changed the old copy: " + offsets + " and " + image());
    }

    private static List<Row> rows(List<RecordBatch> batches) {
        return ReadCommitted.visible(batches).stream()
                .map(record -> new Row(
                        record.offset(),
                        record.timestamp(),
                        Utils.utf8(record.key()),
                        record.hasValue() ? Utils.utf8(record.value()) : null))
                .toList();
    }

    /** Makes one attempt. A new leader's high watermark may lag, so the records above it wait for the next read. */
    void sample() {
        List<Row> expected = List.copyOf(served);
        reader.client.refresh();
        world.attempt(() -> {
            Read read = read();
            judge(
                    expected.stream()
                            .filter(row -> row.offset() < read.endOffset())
                            .toList(),
                    read);
        });
    }

    private Read read() {
        Set<Row> rows = new HashSet<>();
        long next = reader.records.offset(partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED);
        while (true) {
            long from = next;
            Records.Fetched fetched;
            try {
                fetched = reader.records.fetch(partition, from, IsolationLevel.READ_COMMITTED, FETCH_BYTES);
            } catch (RequestFailed e) {
                if (e.error() != Errors.CORRUPT_MESSAGE) {
                    throw e;
                }
                // The reader seeks past a loss, and the ledger must then explain what it misses.
                next++;
                continue;
            }
            if (isSuperseded() || fetched.leader() != image().partition(0).leader()) {
                throw new RequestFailed(Errors.NOT_LEADER_OR_FOLLOWER, partition + " has another leader");
            }
            List<RecordBatch> batches = fetched.batches();
            requireNoLossAmong(batches);
            rows(batches).stream().filter(row -> row.offset() >= from).forEach(rows::add);
            next = batches.isEmpty() ? from : batches.get(batches.size() - 1).nextOffset();
            if (next == from
                    && from < fetched.data().lastStableOffset()
                    && from
                            < world.mirror
                                    .auditor
                                    .image()
                                    .bucket()
                                    .head(new PartitionId(image().id(), 0))
                                    .offloadedEnd()) {
                throw new RequestFailed(Errors.OFFSET_NOT_AVAILABLE, partition + " waits for the bucket");
            }
            if (next == from || next >= fetched.data().highWatermark()) {
                return new Read(rows, next);
            }
        }
    }

    /** Nobody acknowledges a loss in this swarm. */
    private void requireNoLossAmong(List<RecordBatch> batches) {
        for (RecordBatch batch : batches) {
            ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
            batch.writeTo(bytes);
            world.require(
                    !Placeholders.is(bytes, 0),
                    Invariant.LAST_COPY,
                    () -> "A consumer of " + partition + " has skipped the lost offset " + batch.baseOffset()
                            + " without an error");
        }
    }

    private Read readKept() {
        KeptCopies kept = world.simulated.kept();
        Set<Row> rows = new HashSet<>();
        kept.rangesOf(topic.name).stream()
                .filter(range -> range.cause() == KeptItem.Cause.RECREATED)
                .forEach(range -> rows.addAll(rows(kept.of(range))));
        return new Read(rows, Long.MAX_VALUE);
    }

    private void judge(List<Row> expected, Read read) {
        world.mirror.auditor.audit();
        for (Row row : expected) {
            Fate reason = reasonToRemove(row);
            if (read.rows().contains(row)) {
                if (reason == null && row.offset() < topic.log.start) {
                    fates.accept(Fate.HELD);
                }
            } else if (reason != null) {
                fates.accept(reason);
                if (reason == Fate.PURGED) {
                    purged.add(row);
                }
            } else if (missed.putIfAbsent(row, world.nowMs()) == null) {
                world.simulated.note("EVENT", "a consumer of " + partition + " misses " + row);
            }
        }
    }

    /** Returns null if the record must stay. */
    private Fate reasonToRemove(Row row) {
        for (Map<String, String> configs : acceptedConfigs) {
            String policy = configs.get(ManagedTopic.POLICY);
            if (policy.contains("compact") && isReplaced(row)) {
                return Fate.COMPACTED;
            }
            if (policy.contains("delete") && isExpired(row, configs)) {
                return Fate.EXPIRED;
            }
        }
        boolean ordinary = topic.deletions.stream()
                .filter(deletion -> deletion.from() <= row.offset() && row.offset() < deletion.to())
                .anyMatch(deletion -> deletion.isOrdinary() || likePurges.contains(deletion));
        return isFromSource(row) && (ordinary || row.offset() < acceptedStart) ? Fate.PURGED : null;
    }

    private boolean isFromSource(Row row) {
        return !local.contains(List.of(row.timestamp(), row.key()));
    }

    /** A newer value that only the source has replaces nothing. */
    private boolean isReplaced(Row row) {
        return served.stream()
                .dropWhile(other -> !other.equals(row))
                .anyMatch(later -> later.offset() > row.offset() && later.key().equals(row.key()));
    }

    /** The only size limit in use is smaller than a batch. */
    private boolean isExpired(Row row, Map<String, String> configs) {
        return row.timestamp() + Long.parseLong(configs.get(ManagedTopic.RETENTION_MS)) <= latestClockMs
                || Long.parseLong(configs.get(ManagedTopic.RETENTION_BYTES)) >= 0;
    }

    /** The faults and the commands must have ended. */
    void finish() {
        List<Row> expected = List.copyOf(served);
        judge(expected, isSuperseded() ? readKept() : reader.client.retry(LifecycleWorld.PATIENCE_MS, this::read));
        for (int seconds = 0; seconds < LEDGER_SECONDS && !unexplained().isEmpty(); seconds++) {
            world.mirror.run(1_000);
        }
        List<Row> lost = unexplained();
        world.require(
                lost.isEmpty(),
                Invariant.LAST_COPY,
                () -> partition + " has lost the offsets "
                        + lost.stream().map(Row::offset).toList() + ", the first by " + missed.get(lost.get(0))
                        + " ms. The ledger has " + ledger() + ", and the source " + topic.deletions);
        missed.keySet().forEach(row -> fates.accept(damaged.contains(row) ? Fate.DAMAGED : Fate.SALVAGED));
        checkAlarms();
        checkPurges();
        if (!topic.exists() && hadOffset && !isSuperseded()) {
            world.require(
                    reader.committed(ManagedTopic.GROUP, topic.name, 0) >= 0,
                    Invariant.OLD_COPY,
                    () -> "The group's offset in " + partition + " was deleted with the source's topic");
            fates.accept(Fate.OUTLIVED_TOPIC);
        }
    }

    /** An ordinary purge is kept until it is accepted or the retention would have ended, unless a disk is full. */
    private void checkPurges() {
        if (world.mix.faults().contains(Fault.FULL_DISKS)) {
            return;
        }
        KeptCopies kept = world.simulated.kept();
        List<Row> lost = new ArrayList<>(purged);
        lost.removeIf(
                row -> row.offset() < acceptedStart || damaged.contains(row) || reasonToRemove(row) != Fate.PURGED);
        kept.rangesOf(topic.name).forEach(range -> lost.removeAll(rows(kept.of(range))));
        world.require(
                lost.isEmpty(),
                Invariant.LAST_COPY,
                () -> partition + " has not kept the purged offsets "
                        + lost.stream().map(Row::offset).toList() + " in " + kept.rangesOf(topic.name) + " after "
                        + topic.deletions);
    }

    /** After the operator has saved the tail of a stopped topic, no record is left that only the source has had. */
    void checkTail() {
        long mirroredEnd = served.stream()
                .filter(this::isFromSource)
                .mapToLong(row -> row.offset() + 1)
                .max()
                .orElse(0);
        List<Row> tail = rows(topic.log.history.values().stream()
                        .map(SourceLog.Batch::decode)
                        .toList())
                .stream()
                .filter(row -> row.offset() >= topic.log.start && row.offset() >= mirroredEnd)
                .toList();
        List<Row> unsaved = notInLedger(tail);
        world.require(
                unsaved.isEmpty(),
                Invariant.SAVED_TAIL,
                () -> "Only the source has " + unsaved + " of " + partition + ": " + ledger());
        tail.forEach(row -> fates.accept(Fate.TAIL_SAVED));
    }

    private List<LedgerEntry> ledger() {
        return world.mirror.auditor.stores().ledger(copyId, 0);
    }

    private List<Row> unexplained() {
        return notInLedger(List.copyOf(missed.keySet()));
    }

    /** An entry counts for the records that it has kept, or for those whose bytes were damaged. */
    private List<Row> notInLedger(List<Row> rows) {
        List<Row> rest = new ArrayList<>(rows);
        for (LedgerEntry entry : ledger()) {
            if (entry.kind() == LedgerEntry.Kind.DAMAGED) {
                rest.removeIf(row -> damaged.contains(row)
                        && entry.firstOffset() <= row.offset()
                        && row.offset() <= entry.lastOffset());
            } else if (entry.salvaged() != null) {
                rest.removeAll(rows(world.simulated.salvaged(entry)));
            }
        }
        return rest;
    }

    /** Retention is no longer recognizable under other configs or by a slow clock, and a purge is not without the group's offset or after a change of the policy. */
    private void checkAlarms() {
        boolean hidesRetention = wasMisconfigured || world.mix.faults().contains(Fault.CLOCK_JUMP);
        for (LedgerEntry entry : ledger()) {
            world.require(
                    entry.kind() != LedgerEntry.Kind.UNREAD_DELETED
                            || topic.deletions.stream()
                                    .filter(deletion -> deletion.to() > entry.firstOffset())
                                    .anyMatch(deletion -> !topic.exists()
                                            || (wasOnlyCompacted && wasMisconfigured)
                                            || (deletion.unread() && (hidesRetention || !deletion.isOrdinary()))),
                    Invariant.SILENT_PURGE,
                    () -> "The ledger has " + entry + " after " + topic.deletions);
        }
    }
}
