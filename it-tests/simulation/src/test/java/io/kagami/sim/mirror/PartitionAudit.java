package io.kagami.sim.mirror;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.core.GapPadding;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.SchemaIds;
import io.kagami.sim.mirror.Auditor.Sighting;
import io.kagami.sim.mirror.ReplicaLog.Stored;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceLog.Batch;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Checks the replicas of one destination partition against the source, the ledger and the stored state. */
final class PartitionAudit {

    private static final Set<Flag> TRUNCATING =
            Set.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH, Permit.RECOPY, Mark.RESTORE);

    final Set<Invariant> waived = EnumSet.noneOf(Invariant.class);

    private final Auditor auditor;
    private final Source source;
    private final int number;
    /** The batches that any replica has had, by base offset. */
    private final Map<Long, List<Stored>> seen = new HashMap<>();
    /** The origins of the mirrored batches among them, by end offset. */
    private final TreeMap<Long, Batch> copied = new TreeMap<>();
    /** The batches that consumers could read. */
    private final TreeMap<Long, Stored> visible = new TreeMap<>();

    private final Map<Node, Integer> powerLosses = new HashMap<>();
    private final Map<Node, MachineProcess> processes = new HashMap<>();
    private TopicImage topic;
    private ReplicaLog leader;
    private int leaderTruncations;
    private long leaderStart;
    private int leaderEpoch = -1;
    private long ledAtMs = -1;
    private PartitionState lastState;
    private long highestVisible;

    private boolean permitted;

    /** It stays set, because a log keeps its compacted batches when the policy changes. */
    private boolean compacted;

    /** The ID of the last stop that was to go to a cut. */
    private long consistentStop = -1;
    /** The pushed records are truncated without a trace, and copied back. The push has its own audit of them. */
    private boolean handedOver;

    /** What the stop of an undo has taken from the log so far. */
    private final List<Stored> rewritten = new ArrayList<>();

    /** Of the last handover. It stays after the copy-back. */
    private long handoverOffset;

    private boolean readOnly;
    /** The check of a release waits while a state log is offline. */
    private boolean releaseUnchecked;

    private long lastWritableMs = Integer.MIN_VALUE;
    private long lastMirroringMs;

    PartitionAudit(Auditor auditor, Source source, int number) {
        this.auditor = auditor;
        this.source = source;
        this.number = number;
    }

    /** The log of the last leader, or null. */
    ReplicaLog leader() {
        return leader;
    }

    List<Stored> visible() {
        return List.copyOf(visible.values());
    }

    long copiedEnd() {
        Map.Entry<Long, Stored> last = visible.lastEntry();
        return last == null || (origin(last.getValue()) == null && !isPadding(last.getValue()))
                ? 0
                : last.getValue().next();
    }

    void notePermits(TopicImage image) {
        if (!image.mirrored() && image.role().lastStop().isConsistent()) {
            consistentStop = Math.max(consistentStop, image.desiredIndex());
        }
        handedOver |= image.permits().contains(Mark.HANDOVER);
        permitted |= !Collections.disjoint(image.permits(), TRUNCATING)
                || "true".equals(image.configs().get(ConfigRules.UNCLEAN_ELECTION));
    }

    void check(Sighting now) {
        topic = now.topic();
        compacted |= topic.configs().getOrDefault("cleanup.policy", "").contains("compact");
        notePermits(topic);
        handoverOffset = handedOverEnd() > 0 ? handedOverEnd() : handoverOffset;
        boolean writable = !topic.partition(number).mirroring().readOnly();
        PartitionState state = auditor.stores().state(topic, number);
        lastWritableMs = writable ? source.env.nowMs() : lastWritableMs;
        lastMirroringMs = state != null && state.phase() == Phase.MIRRORING ? source.env.nowMs() : lastMirroringMs;
        boolean restarted =
                processes.put(now.node(), now.node().process()) != now.node().process();
        if (now.change() != null) {
            Stored previous = now.change().previous();
            for (Stored added : now.change().added()) {
                if (topic.mirror() != null) {
                    checkBatch(now, previous, added, restarted);
                }
                seen.computeIfAbsent(added.base(), base -> new ArrayList<>()).add(added);
                previous = added;
            }
        }
        if (now.leads()) {
            checkVisible(now);
            int epoch = topic.partition(number).leaderEpoch();
            require(
                    epoch >= leaderEpoch,
                    Invariant.LEADER_EPOCHS,
                    () -> "falls from epoch " + leaderEpoch + " to " + epoch);
            leaderEpoch = epoch;
            boolean deferred = releaseUnchecked && topic.desired() == Desired.STOPPED;
            releaseUnchecked = writable && (deferred || readOnly);
            if (releaseUnchecked && !auditor.statesOffline()) {
                releaseUnchecked = false;
                if (topic.mirror() != null) {
                    checkReleased(now, state);
                    checkRewritten(now.log());
                }
            }
            readOnly = !writable;
            ledAtMs = source.env.nowMs();
            checkRecovered(state);
        } else if (!writable) {
            checkFollower(now);
        }
    }

    /** An in-sync replica without a pending truncation holds a prefix of the leader's log. */
    private void checkFollower(Sighting now) {
        PartitionImage image = topic.partition(number);
        if (ledAtMs == source.env.nowMs()
                && image.leaderEpoch() == leaderEpoch
                && image.isr().contains(now.node().id())
                && !image.mirroring().pointDue()
                && !image.mirroring().pending().containsKey(now.node().id())) {
            requirePrefix(now.node().id(), now.log());
        }
    }

    /** The recovery from an unclean election on the source also waits for replicas that are down. */
    private void checkRecovered(PartitionState state) {
        if (lastState != null
                && state != null
                && lastState.phase() == Phase.ULE_RECOVERY
                && state.phase() == Phase.MIRRORING
                && state.stateEpoch() == lastState.stateEpoch() + 1) {
            for (int node : topic.partition(number).replicas()) {
                ReplicaLog log = auditor.log(node, topic, number);
                if (log != null
                        && topic.partition(number).mirroring().pending().containsKey(node)
                        && !auditor.world().node(node).running()) {
                    requirePrefix(node, log);
                }
            }
        }
        lastState = state;
    }

    private void requirePrefix(int node, ReplicaLog log) {
        Map.Entry<Long, Stored> last = log.batches().lastEntry();
        require(
                last == null || last.getValue().next() <= leader.start() || has(leader, last.getValue()),
                Invariant.CONSISTENCY,
                () -> "has " + last.getValue() + " on node " + node + ", which its leader has not");
    }

    /** @param restarted the batch may be older than the last audit of its node */
    private void checkBatch(Sighting now, Stored previous, Stored added, boolean restarted) {
        if (previous != null && previous.next() > now.log().start()) {
            require(
                    added.base() >= previous.next(),
                    Invariant.NO_DUPLICATE,
                    () -> "has " + added + " after " + previous);
            require(
                    added.epoch() >= previous.epoch(),
                    Invariant.LEADER_EPOCHS,
                    () -> "has " + added + " after " + previous);
        }
        List<Stored> earlier = seen.getOrDefault(added.base(), List.of());
        boolean known = earlier.stream()
                .anyMatch(other -> other.records().equals(added.records()) || (compacted && other.spansSame(added)));
        boolean fresh = !known && !restarted && !isReinstated();
        Batch origin = origin(added);
        if (origin == null
                && added.next() <= handoverOffset
                && earlier.stream().anyMatch(other -> isHistory(added, other))) {
            return;
        }
        if (isPadding(added)) {

            require(
                    auditor.stores().inLedger(topic.id(), number, added.base(), added.next() - 1),
                    Invariant.NO_SILENT_GAP,
                    () -> "has the padding " + added + " without a ledger entry");
            return;
        }
        if (origin == null) {
            boolean mayBeLocal = source.env.nowMs() - lastWritableMs < auditor.inFlightMs()
                    // A point can be from before a recreation.
                    || (topic.role().lastStop().isUndo() && origin(added, Uuid.ZERO_UUID) != null)
                    || (topic.role().lastStop().isUndo()
                            && earlier.stream().anyMatch(other -> isRestamped(other, added)))
                    || ((added.header().isControlBatch() || added.next() <= handedOverEnd() || skipsSchemaIds(added))
                            && topic.desired() == Desired.STOPPED)
                    || (!fresh
                            && (known || lastWritableMs >= 0 || added.header().isControlBatch()));
            require(mayBeLocal, Invariant.IDENTICAL_BATCHES, () -> "has " + added + ", which the source never had");
            return;
        }
        if (fresh && now.leads()) {
            require(
                    readOnly || topic.partition(number).mirroring().readOnly(),
                    Invariant.ONE_WRITER,
                    () -> "is writable and gets the source's " + added);
            require(
                    source.env.nowMs() - lastMirroringMs < auditor.inFlightMs(),
                    Invariant.MIRROR_STATES,
                    () -> "gets " + added + " in " + auditor.stores().state(topic, number));
            require(
                    added.epoch() <= now.replica().leaderEpoch(),
                    Invariant.LEADER_EPOCHS,
                    () -> "gets " + added + " in epoch " + now.replica().leaderEpoch());
        }
        if (!known || (now.leads() && !compacted)) {
            checkFollows(now.log(), previous, origin);
        }
        copied.put(added.next(), origin);
    }

    /** Whether an undo may have refilled the log of a topic that the source has replaced. */
    private boolean isReinstated() {
        return topic.role().lastStop().isUndo()
                && source.topics.values().stream().noneMatch(each -> each.id.equals(topic.sourceTopicId()));
    }

    /** What the source lacks after a handover is restored in another epoch. A transaction whose marker lies above it may become padding. */
    private static boolean isHistory(Stored added, Stored earlier) {
        return isPadding(added)
                ? earlier.header().isTransactional() || isPadding(earlier)
                : contents(earlier.records()).containsAll(contents(added.records()));
    }

    /** Records that an undo returns from a replaced topic raise the epochs of the batches after them. */
    private static boolean isRestamped(Stored before, Stored after) {
        return after != null
                && before.epoch() < after.epoch()
                && contents(before.records()).equals(contents(after.records()));
    }

    private static boolean skipsSchemaIds(Stored batch) {
        return SchemaIds.isReservation(
                RecordBatches.of(batch.records().buffer()).get(0));
    }

    private static boolean isPadding(Stored batch) {
        ByteBuffer bytes = batch.records().buffer();
        return batch.header().magic() >= 2 && GapPadding.is(bytes, bytes.position());
    }

    /** A stop restores the batches below this offset, which the push's audit checks. */
    private long handedOverEnd() {
        CopyBack copy = topic.partition(number).mirroring().copyBack();
        return copy == null ? 0 : copy.endOffset();
    }

    /** Walks back through the source's history to the previous batch of this log. */
    private void checkFollows(ReplicaLog log, Stored previous, Batch added) {
        long start = log.start();
        Batch last = previous == null ? null : origin(previous);
        long from = previous == null ? start : previous.next();
        Batch at = added.before();
        for (; at != null && !at.same(last) && at.next() > from; at = at.before()) {
            Batch skipped = at;
            // A batch below the log start may have come and gone between two audits.
            boolean deleted = at.next() <= start && (at.served() || at.next() <= handoverOffset);
            require(
                    at.removed()
                            || deleted
                            || (at.next() <= log.compactedTo() && isObsolete(at, log))
                            // It lacks what its predecessor had compacted. The undo's own audit counts the live
                            // records.
                            || (compacted && isReinstated())
                            || isReplacedWithoutTrace(at)
                            || auditor.stores().inLedger(topic.id(), number, Math.max(from, at.base()), at.next() - 1),
                    Invariant.NO_SILENT_GAP,
                    () -> "continues with " + added + " and lacks " + skipped);
        }
        require(
                from <= start
                        || (at != null && at.same(last))
                        || (previous != null && isPadding(previous))
                        || (last == null && from <= handoverOffset),
                Invariant.IDENTICAL_BATCHES,
                () -> "has " + previous + " and gets " + added + " of another history");
    }

    /** Whether compaction may remove the whole batch. A node can fetch and compact it between two audits. */
    private static boolean isObsolete(Batch batch, ReplicaLog log) {
        RecordBatch header =
                MemoryRecords.readableRecords(ByteBuffer.wrap(batch.bytes())).firstBatch();
        Collection<Stored> later = log.batches().tailMap(batch.next()).values();
        Set<ByteBuffer> keys = new HashSet<>();
        header.forEach(row -> keys.add(row.key()));
        later.stream()
                .filter(each -> !each.header().isControlBatch()
                        && abortMarker(each.header(), later).isEmpty())
                .forEach(each -> each.header().forEach(row -> keys.remove(row.key())));
        return !header.isControlBatch()
                && (keys.isEmpty() || abortMarker(header, later).isPresent());
    }

    /** The documented limit: the source replaced mirrored batches, and has deleted everything that could have been compared. */
    private boolean isReplacedWithoutTrace(Batch skipped) {
        long sourceStart = source.origins(topic.name(), topic.sourceTopicId(), number).stream()
                .mapToLong(log -> log.start)
                .max()
                .orElse(0);
        List<Batch> replaced = copied.tailMap(skipped.base(), false).values().stream()
                .filter(batch -> !descendsFrom(batch, skipped))
                .toList();
        return !replaced.isEmpty() && replaced.stream().allMatch(batch -> batch.next() <= sourceStart);
    }

    private static boolean descendsFrom(Batch batch, Batch ancestor) {
        Batch at = batch;
        while (at != null && at.next() > ancestor.next()) {
            at = at.before();
        }
        return at != null && at.same(ancestor);
    }

    /** The source's batch of which this is a copy, or null. */
    Batch origin(Stored batch) {
        return origin(batch, topic.sourceTopicId());
    }

    /** @param sourceTopicId zero for any topic of the name */
    private Batch origin(Stored batch, Uuid sourceTopicId) {
        return source.origins(topic.name(), sourceTopicId, number).stream()
                .flatMap(log -> log.writtenAt(batch.base()).stream())
                .filter(candidate -> isCopy(batch, candidate))
                .findFirst()
                .orElse(null);
    }

    boolean isCopy(Stored batch, Batch candidate) {
        MemoryRecords original = MemoryRecords.readableRecords(ByteBuffer.wrap(candidate.bytes()));
        return original.equals(batch.records())
                || (compacted
                        && candidate.next() == batch.next()
                        && candidate.epoch() == batch.epoch()
                        && contents(original).containsAll(contents(batch.records())));
    }

    private static List<List<?>> contents(MemoryRecords records) {
        List<List<?>> contents = new ArrayList<>();
        records.records().forEach(row -> contents.add(List.of(row.offset(), new SimpleRecord(row))));
        return contents;
    }

    private void checkVisible(Sighting now) {
        ReplicaLog log = now.log();
        int losses = now.node().machine().powerLosses();
        // Without power, a leader loses what was not flushed; the mirror fetches it again.
        boolean lostPower = !Objects.equals(powerLosses.put(now.node(), losses), losses) && losses > 0;
        if (log != leader || log.truncations() != leaderTruncations) {
            // A log that begins anew may start below what retention or the source has deleted.
            List<Stored> gone = visible.values().stream()
                    .filter(batch -> batch.next() > Math.max(leaderStart, log.start()) && !has(log, batch))
                    .toList();
            if (!gone.isEmpty()) {
                visible.tailMap(gone.get(0).base()).clear();
                if (topic.role().lastStop().isUndo()) {
                    // The originals of a handover replace the copied-back part of a compacted log.
                    gone.stream()
                            .filter(batch -> !compacted || batch.next() > handedOverEnd())
                            .forEach(rewritten::add);
                } else if (!lostPower && !handedOver && topic.mirror() != null) {
                    checkTruncation(
                            gone,
                            Math.max(
                                    Math.max(leaderStart, log.start()),
                                    gone.get(0).base()));
                    if (!isBeyondCut(gone.get(0).base())) {
                        checkRewound(log, gone);
                    }
                }
            }
            visible.values().removeIf(batch -> batch.next() > log.start() && !has(log, batch));
            leader = log;
            leaderTruncations = log.truncations();
        }
        leaderStart = log.start();

        long highWatermark = now.replica().highWatermark();
        highestVisible = Math.max(highestVisible, highWatermark);
        for (Stored batch :
                log.from(visible.isEmpty() ? 0 : visible.lastEntry().getValue().next())) {
            if (batch.next() > highWatermark) {
                break;
            }
            visible.put(batch.base(), batch);
        }
    }

    private boolean has(ReplicaLog log, Stored batch) {
        Stored there = log.batches().get(batch.base());
        return there == null
                ? compacted && batch.next() <= log.end()
                : there.records().equals(batch.records()) || (compacted && there.spansSame(batch));
    }

    private boolean isOwnMarker(Stored batch) {
        return batch.header().isControlBatch() && origin(batch) == null;
    }

    private boolean isOwnReservation(Stored batch) {
        return origin(batch) == null
                && SchemaIds.isReservation(
                        RecordBatches.of(batch.records().buffer()).getFirst());
    }

    /** Compaction removes such a batch, so the next alignment must copy it again. */
    private boolean isAbortedByStop(Stored batch, List<Stored> log) {
        return abortMarker(batch.header(), log).filter(this::isOwnMarker).isPresent();
    }

    private static Optional<Stored> abortMarker(RecordBatch batch, Collection<Stored> log) {
        return log.stream()
                .filter(marker -> batch.isTransactional()
                        && marker.base() >= batch.nextOffset()
                        && marker.header().isControlBatch()
                        && marker.header().producerId() == batch.producerId())
                .findFirst()
                .filter(marker -> marker.header().iterator().hasNext()
                        && ControlRecordType.parse(
                                        marker.header().iterator().next().key())
                                == ControlRecordType.ABORT);
    }

    private void checkTruncation(List<Stored> gone, long from) {
        long last = gone.get(gone.size() - 1).next() - 1;
        List<LedgerEntry> entries = auditor.stores().ledger(topic.id(), number);
        boolean gap = entries.stream()
                .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.RETENTION_GAP && entry.firstOffset() == last + 1);
        // The audit does not see compaction remove a batch from the middle of a log.
        long first = gone.stream()
                .filter(batch -> !compacted || !isReplaced(batch, gone))
                .mapToLong(batch -> Math.max(from, batch.base()))
                .findFirst()
                .orElse(from);
        boolean markersOnly =
                gone.stream().allMatch(batch -> isOwnMarker(batch) || (compacted && isAbortedByStop(batch, gone)));
        boolean ofStop = markersOnly || gone.stream().allMatch(batch -> isOwnMarker(batch) || isOwnReservation(batch));
        boolean recorded = entries.stream()
                .anyMatch(entry -> entry.firstOffset() <= first
                        && entry.lastOffset() >= last
                        && (ofStop || entry.salvaged() != null));
        require(
                gap || recorded,
                Invariant.NO_UNASKED_TRUNCATION,
                () -> "lost " + gone + " without a ledger entry and a salvage file: " + entries);
        require(
                gap || permitted || markersOnly || isBeyondCut(from),
                Invariant.NO_UNASKED_TRUNCATION,
                () -> "lost " + gone + " without permission");
    }

    /** An undo releases a log only when each batch that it has taken is back, or saved in a file. */
    private void checkRewritten(ReplicaLog log) {
        List<LedgerEntry> saved = auditor.stores().ledger(topic.id(), number).stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.UNDONE && entry.salvaged() != null)
                .toList();
        List<Stored> lost = rewritten.stream()
                .filter(batch -> !batch.header().isControlBatch()
                        && batch.next() > log.start()
                        && !has(log, batch)
                        && !isRestamped(batch, log.batches().get(batch.base()))
                        && saved.stream()
                                .noneMatch(entry ->
                                        entry.firstOffset() < batch.next() && entry.lastOffset() >= batch.next() - 1))
                .toList();
        rewritten.clear();
        require(
                lost.isEmpty(),
                Invariant.NO_UNASKED_TRUNCATION,
                () -> "lost " + lost + " in an undo, which has saved " + saved);
    }

    private static boolean isReplaced(Stored batch, List<Stored> log) {
        List<ByteBuffer> laterKeys = log.stream()
                .filter(later -> later.base() >= batch.next())
                .flatMap(later -> keys(later).stream())
                .toList();
        return !batch.header().isControlBatch() && laterKeys.containsAll(keys(batch));
    }

    private static List<ByteBuffer> keys(Stored batch) {
        List<ByteBuffer> keys = new ArrayList<>();
        batch.header().forEach(record -> keys.add(record.key()));
        return keys;
    }

    /** Whether a consistent failover has truncated here. It sets the groups' offsets only when all partitions have reached the cut. */
    private boolean isBeyondCut(long offset) {
        return auditor.stores().ledger(topic.id(), number).stream()
                .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.BEYOND_CUT
                        && entry.mark() == consistentStop
                        && entry.firstOffset() <= offset);
    }

    /** No synced offset may point into the truncated tail. A log that is copied anew gets the same offsets again. */
    private void checkRewound(ReplicaLog log, List<Stored> gone) {
        long from = gone.get(0).base();
        long validEnd = Math.max(log.end(), recopiedEnd(gone));
        if (log.hasBatchBelow(from)) {
            auditor.stores()
                    .offsets(topic.name(), number)
                    .forEach((group, commit) -> require(
                            commit.offset() <= validEnd || !commit.metadata().equals("of " + group),
                            Invariant.SYNCED_OFFSETS,
                            () -> "is truncated to " + from + ", and " + group + " keeps " + commit));
        }
    }

    /** A restore copies a compacted log anew only above its held records. Returns the end of the batches that it gets again, or 0. */
    private long recopiedEnd(List<Stored> gone) {
        if (!compacted || !topic.permits().contains(Mark.RESTORE)) {
            return 0;
        }
        List<SourceLog> logs = source.origins(topic.name(), topic.sourceTopicId(), number);
        return gone.stream()
                .map(this::origin)
                .takeWhile(batch -> batch != null
                        && (batch.removed()
                                || logs.stream().anyMatch(log -> batch.same(log.history.get(batch.base())))))
                .mapToLong(Batch::next)
                .max()
                .orElse(0);
    }

    private void checkReleased(Sighting now, PartitionState state) {
        require(state != null && state.phase() == Phase.STOPPED, Invariant.ONE_WRITER, () -> "is released in " + state);
        NavigableMap<Long, Stored> batches = now.log().batches();
        LastPosition position = auditor.stores().position(topic.id(), number);
        if (batches.isEmpty()
                || (position == null && origin(batches.firstEntry().getValue()) == null)) {
            return;
        }
        require(position != null, Invariant.CLEAN_STOP, () -> "is released without a last mirrored position");
        if (position == null || !now.log().hasBatchBelow(position.endOffset())) {
            return;
        }
        CopyBack restored = topic.partition(number).mirroring().copyBack();
        List<Stored> resets = batches
                .tailMap(Math.max(
                        position.endOffset(),
                        restored == null || restored.stopId() != position.stopId() ? 0 : restored.restoredOffset()))
                .values()
                .stream()
                .filter(PartitionAudit::isReset)
                .toList();
        require(
                resets.size() == 1
                        || (resets.size() > 1 && topic.role().lastStop().hasOffsetGap()),
                Invariant.CLEAN_STOP,
                () -> "is mirrored to " + position.endOffset() + " and has the resets " + resets);
        for (Stored reset : resets) {
            require(
                    now.replica().highWatermark() >= reset.next()
                            || topic.partition(number).isr().stream()
                                    .filter(node -> auditor.world().node(node).ready())
                                    .map(node -> auditor.log(node, topic, number))
                                    .allMatch(log -> log == null || log.end() >= reset.next()),
                    Invariant.CLEAN_STOP,
                    () -> "is released before the reset " + reset + " is replicated");
            Set<Long> open = new TreeSet<>();
            for (Stored batch : batches.headMap(reset.base()).values()) {
                if (batch.header().isControlBatch()) {
                    open.remove(batch.header().producerId());
                } else if (batch.header().isTransactional()) {
                    open.add(batch.header().producerId());
                }
                require(
                        batch.base() >= position.endOffset() || batch.epoch() < reset.epoch(),
                        Invariant.CLEAN_STOP,
                        () -> "has " + batch + " before the reset " + reset);
            }
            require(
                    open.isEmpty(),
                    Invariant.CLEAN_STOP,
                    () -> "is released with open transactions of the producers " + open);
        }
    }

    private static boolean isReset(Stored batch) {
        Iterator<Record> rows = batch.header().iterator();
        return batch.header().isControlBatch()
                && rows.hasNext()
                && !EnumSet.of(ControlRecordType.ABORT, ControlRecordType.COMMIT)
                        .contains(ControlRecordType.parse(rows.next().key()));
    }

    /** @param before null if the offset may fall */
    void checkCommit(TopicImage newest, GroupRecord.Offset commit, GroupRecord.Commit before) {
        if (leader == null) {
            return;
        }
        long offset = commit.value().offset();
        // A leader that is stopping or has crashed may have shown more than the last audit saw.
        boolean unaudited = ledAtMs < source.env.nowMs();
        // A log that begins anew shows nothing until its first batch, in which the offset may lie, is replicated.
        boolean beginsAnew = leader.batches().isEmpty()
                || offset < leader.batches().firstEntry().getValue().next();
        require(
                offset <= highestVisible || beginsAnew || unaudited,
                Invariant.SYNCED_OFFSETS,
                () -> "is visible up to " + highestVisible + " and gets " + commit);
        require(
                commit.value().leaderEpoch() <= newest.partition(number).leaderEpoch(),
                Invariant.SYNCED_OFFSETS,
                () -> "is in epoch " + leaderEpoch + " and gets " + commit);
        boolean clamped = newest.desired() == Desired.STOPPED || permitted || leader.truncations() > 0;
        // A start needs no permit to remove an offset gap, and first rewinds the groups at its end.
        Stored passed = before == null ? null : leader.batches().get(before.offset() - 1);
        boolean leavesGap = passed != null && isReset(passed) && origin(passed) == null;
        require(
                before == null || offset >= before.offset() || clamped || leavesGap,
                Invariant.SYNCED_OFFSETS,
                () -> "had " + before + " and gets " + commit);
    }

    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        auditor.require(
                holds || waived.contains(invariant),
                invariant,
                () -> topic.name() + "-" + number + " " + otherwise.get());
    }
}
