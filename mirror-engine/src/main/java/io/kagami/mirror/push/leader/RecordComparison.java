package io.kagami.mirror.push.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongToIntFunction;

/** Compares what a {@code read_committed} consumer sees in one range of both logs. It blocks on this cluster's disk. Not thread-safe. */
final class RecordComparison {
    /** Bounds the keys that are looked up at once. */
    private static final int SUSPECTS_MAX = 100_000;

    /** How far above its place on the target a pushed record is looked for. It lands too low if the target has lost markers. */
    private static final int DISPLACEMENT_MAX = 10_000;

    /**
     * Which differences compaction explains.
     *
     * @param producerId the push's, or {@link #NO_PRODUCER}
     * @param sharedOffset below it, the target's batches are known to be copies, whoever wrote them
     * @param exclusive whether any other producer's batch from there on is a difference
     * @param sparseOffset below it, the target may lack records
     * @param known the push that has written the target's log
     * @param targetEnd where the push is about to continue, or {@link Long#MAX_VALUE} while it writes
     * @param compactedUpstream whether a source compacts the topic, so that a log which was fetched again after a crash can have new gaps
     */
    record Rules(
            long producerId,
            long sharedOffset,
            boolean exclusive,
            long sparseOffset,
            PushProgress known,
            long targetEnd,
            boolean compactedUpstream) {
        static final long NO_PRODUCER = Long.MIN_VALUE;

        Rules(
                long producerId,
                long sharedOffset,
                boolean exclusive,
                long sparseOffset,
                PushProgress known,
                long targetEnd) {
            this(producerId, sharedOffset, exclusive, sparseOffset, known, targetEnd, false);
        }
    }

    /** This cluster's log. */
    record Local(
            long startOffset,
            long lastStableOffset,
            long compactedOffset,
            long removedOffset,
            LongToIntFunction epochAt,
            LongFunction<Batches> reads) {}

    /**
     * @param equal the records that are equal in both logs
     * @param equalEnd the offset after the last of them, or 0
     * @param difference the first, or null
     */
    record Result(long nextOffset, long bytes, long targetRecords, long equal, long equalEnd, Divergence difference) {
        static Result at(long offset) {
            return new Result(offset, 0, 0, 0, 0, null);
        }

        Result then(Result next) {
            return new Result(
                    next.nextOffset,
                    bytes + next.bytes,
                    targetRecords + next.targetRecords,
                    equal + next.equal,
                    Math.max(equalEnd, next.equalEnd),
                    next.difference);
        }
    }

    private final Rules rules;
    private final Local local;
    private final Decompression decompression = new Decompression();
    private final Set<BatchView> onlyOnTarget = new LinkedHashSet<>();

    /** By key, the last record that the target lacks, and that another replica may have compacted. */
    private final Map<ByteBuffer, Long> suspects = new HashMap<>();

    /** The records that the target has in gaps of the mirrored range, and that may not be the ones which were mirrored. */
    private final List<Stray> strays = new ArrayList<>();

    private record Stray(ByteBuffer key, long offset, BatchView batch) {}

    /** Whether the compared range includes the end of what was mirrored. */
    private boolean reachesStop;

    /** On the first record that the target does not have yet; null until it is needed. */
    private LogCursor unpushed;

    private long targetRecords;
    private long equal;
    private long equalEnd;
    private Divergence difference;

    RecordComparison(Rules rules, Local local) {
        this.rules = rules;
        this.local = local;
    }

    /** Compares from the offset to the end of the target's batches, but not beyond {@code to}. */
    Result run(Batches target, long from, long to) {
        try (decompression) {
            return compare(target, from, to);
        } finally {
            unpushed = null;
        }
    }

    private Result compare(Batches target, long from, long to) {
        long end = Math.min(to, target.nextOffset());
        reachesStop = end >= rules.known().origin().commonOffset();
        LogCursor theirs = new LogCursor(decompression, offset -> target, from, end);

        LogCursor ours = new LogCursor(
                decompression, local.reads(), Math.max(from, localStart()), Math.min(end, local.lastStableOffset()));
        while (theirs.offset() < end || ours.offset() < end) {
            boolean onTarget = theirs.offset() <= ours.lastOffset();
            boolean onLocal = ours.offset() <= theirs.lastOffset();
            boolean filler = onTarget && checkTarget(theirs, onLocal ? ours : null);
            if (onLocal && ours.isRecord() && !(onTarget && theirs.isRecord() && !filler)) {
                checkMissing(
                        ours.record(),
                        onTarget
                                && (filler || theirs.batch().control())
                                && theirs.batch().producerId() == rules.producerId());
            }
            long last = Math.min(theirs.lastOffset(), ours.lastOffset());
            if (theirs.lastOffset() == last) {
                theirs.next();
            }
            if (ours.lastOffset() == last) {
                ours.next();
            }
        }
        resolveStrays();
        resolveSuspects();
        resolveDisplaced(target);
        return new Result(
                end,
                target.all().stream()
                        .mapToLong(batch -> batch.view().sizeInBytes())
                        .sum(),
                targetRecords,
                equal,
                equalEnd,
                difference);
    }

    /**
     * A pushed batch that has landed at another offset is no loss, and an operator who produces the target's tail must not get it again. Its producer ID
     * does not prove that, because this cluster may have lost records after it has pushed them. So it must have them, in their order.
     */
    private void resolveDisplaced(Batches target) {
        List<BatchView> pushed = onlyOnTarget().stream()
                .filter(batch -> batch.producerId() == rules.producerId())
                .toList();
        if (pushed.isEmpty()) {
            return;
        }
        LogCursor ours = new LogCursor(
                decompression,
                local.reads(),
                Math.max(
                        localStart(),
                        Math.min(
                                rules.known().confirmedOffset(),
                                pushed.getFirst().baseOffset())),
                Math.min(local.lastStableOffset(), pushed.getLast().lastOffset() + DISPLACEMENT_MAX));
        for (BatchView batch : pushed) {
            if (!skipThrough(
                    ours, new LogCursor(decompression, offset -> target, batch.baseOffset(), batch.lastOffset() + 1))) {
                return;
            }
            onlyOnTarget.remove(batch);
        }
    }

    /** Advances this cluster's cursor behind each of the other's records. Returns false if one is missing. */
    private static boolean skipThrough(LogCursor ours, LogCursor theirs) {
        for (; theirs.offset() < Long.MAX_VALUE; theirs.next()) {
            if (theirs.isRecord() && !FillerRecords.isFiller(theirs.record())) {
                while (ours.offset() < Long.MAX_VALUE && !ours.hasRecord(theirs)) {
                    ours.next();
                }
                if (ours.offset() == Long.MAX_VALUE) {
                    return false;
                }
                ours.next();
            }
        }
        return true;
    }

    /** The target's batches with records that would be lost with its topic. */
    List<BatchView> onlyOnTarget() {
        return onlyOnTarget.stream()
                .sorted(Comparator.comparingLong(BatchView::baseOffset))
                .toList();
    }

    /**
     * Returns whether the target has a filler, which stands for a hole as a marker does.
     *
     * @param ours null if this cluster has nothing at the offset
     */
    private boolean checkTarget(LogCursor theirs, LogCursor ours) {
        long offset = theirs.offset();
        boolean pushed = theirs.batch().producerId() == rules.producerId();
        boolean copy = pushed || offset < rules.sharedOffset();
        if (!copy && rules.exclusive() && difference == null) {
            difference = new Divergence.ForeignWrite(offset, theirs.batch().producerId());
        }
        if (!theirs.isRecord()) {
            // Compaction may have removed the records that a failover aborted.
            if (!copy && ControlRecord.of(theirs.batch().bytes(), 0).type() == ControlRecord.COMMIT) {
                differ(offset, "the target has committed a transaction of its own");
            }
            return false;
        }
        targetRecords++;
        if (ours != null && ours.hasRecord(theirs)) {
            long skipped = ours.skipSame(theirs);
            targetRecords += skipped;
            equal += 1 + skipped;
            equalEnd = theirs.offset() + 1;
        } else if (FillerRecords.isFiller(theirs.record())) {
            if (!pushed || !rules.known().fillers().pending()) {
                differ(offset, "the target has a filler that would not be removed");
            }
            return true;
        } else if (ours != null || !copy || offset >= local.lastStableOffset() || (pushed && isMisplaced(theirs))) {
            onlyOnTarget.add(theirs.batch());
            differ(
                    offset,
                    ours != null && ours.isRecord()
                            ? "the records are not equal"
                            : "only the target has a visible record");
        } else if (pushed && isUnconfirmedGap(offset)) {
            onlyOnTarget.add(theirs.batch());
            difference = Objects.requireNonNullElse(difference, new Divergence.Unverifiable(offset));
        } else if (offset < local.startOffset()
                && (!pushed || offset >= rules.known().origin().fillOffset())) {
            onlyOnTarget.add(theirs.batch());
        } else if (!pushed && mayBeStray(theirs)) {
            strays.add(new Stray(copyOf(theirs.record().key()), offset, theirs.batch()));
        }
        return false;
    }

    /**
     * The old source may have lost its last records and used their offsets again. Each lookup reads this cluster's log, so it covers only
     * another leader epoch than the mirrored one, and the last records.
     */
    private boolean mayBeStray(LogCursor theirs) {
        long offset = theirs.offset();
        return offset < rules.known().origin().commonOffset()
                && theirs.record().key() != null
                && (BatchHeader.leaderEpoch(theirs.batch().bytes(), 0)
                                != local.epochAt().applyAsInt(offset)
                        || (reachesStop && offset >= local.removedOffset()));
    }

    /** Compaction explains the gap if a later record has the key. */
    private void resolveStrays() {
        if (strays.isEmpty()) {
            return;
        }
        Map<ByteBuffer, Long> last = new HashMap<>();
        strays.forEach(stray -> last.put(stray.key(), stray.offset()));
        removeReplaced(last, Collections.min(last.values()), local.lastStableOffset());
        for (Stray stray : strays) {
            if (last.containsKey(stray.key())) {
                onlyOnTarget.add(stray.batch());
                differ(stray.offset(), "only the target has the record, and no later one in the local log has its key");
            }
        }
    }

    /** Removes each key that this cluster has at a higher offset within the range. */
    private void removeReplaced(Map<ByteBuffer, Long> offsets, long from, long to) {
        for (LogCursor later = new LogCursor(decompression, local.reads(), from, to);
                later.offset() < to && !offsets.isEmpty();
                later.next()) {
            if (later.isRecord() && offsets.getOrDefault(later.record().key(), Long.MAX_VALUE) < later.offset()) {
                offsets.remove(later.record().key());
            }
        }
    }

    private static ByteBuffer copyOf(ByteBuffer key) {
        return ByteBuffer.allocate(key.remaining()).put(key).flip();
    }

    /** A new leader can still have records where its predecessor has advanced the target. */
    private long localStart() {
        return Math.max(local.startOffset(), rules.known().origin().fillOffset());
    }

    /** Whether no response has placed the target's record, which this replica lacks. */
    private boolean isUnconfirmedGap(long offset) {
        return offset >= Math.max(localStart(), rules.known().confirmedOffset());
    }

    /** Of a pushed record where this cluster has a gap: whether it has taken the place of a marker, rather than been compacted here. */
    private boolean isMisplaced(LogCursor theirs) {
        RecordCursor record = theirs.record();
        long offset = record.offset();
        // Unconfirmed offsets are not compacted during a push, so only another replica or the source can have had a
        // record there.
        boolean compactedFurther = local.compactedOffset()
                > Math.max(offset, rules.known().compaction().lastOffset());
        boolean removable = !isUnconfirmedGap(offset)
                || compactedFurther
                || rules.compactedUpstream()
                || (record.isTombstone() && offset < local.removedOffset());
        if (unpushed == null) {
            unpushed = new LogCursor(
                    decompression, local.reads(), Math.max(rules.targetEnd(), localStart()), local.lastStableOffset());
            while (!unpushed.isRecord() && unpushed.offset() < Long.MAX_VALUE) {
                unpushed.next();
            }
        }
        // If the target loses confirmed markers, the next batch lands too low.
        return !removable || (offset >= localStart() && unpushed.hasRecord(theirs));
    }

    /** @param marked whether a marker or filler of this push has the offset, which the target's compaction cannot explain */
    private void checkMissing(RecordCursor record, boolean marked) {
        boolean uncompacted = record.offset() >= rules.known().compaction().mostOffset();
        // If the target loses its last records, the next markers take their place. The check after that error must look
        // their keys up.
        boolean doubtful = marked && (uncompacted || rules.targetEnd() != Long.MAX_VALUE);
        if ((record.offset() < rules.sparseOffset() && !doubtful) || difference != null) {
            return;
        }
        ByteBuffer key = record.key();
        if (uncompacted || (marked && record.offset() < rules.known().origin().commonOffset())) {
            lacks(record.offset());
        } else if (key != null
                && !(record.isTombstone()
                        && record.offset() < rules.known().compaction().leastOffset())) {
            suspects.put(copyOf(key), record.offset());
            if (suspects.size() == SUSPECTS_MAX) {
                resolveSuspects();
            }
        }
    }

    /** A record was rightly removed only if one with its key follows, in the range that the other replica had compacted and this one has not. */
    private void resolveSuspects() {
        if (suspects.isEmpty()) {
            return;
        }
        long from = Math.max(Collections.min(suspects.values()), local.compactedOffset());
        long to = Math.min(rules.known().compaction().mostOffset(), local.lastStableOffset());
        removeReplaced(suspects, from, to);
        suspects.values().stream().min(Long::compare).ifPresent(this::lacks);
        suspects.clear();
    }

    private void lacks(long offset) {
        differ(offset, "the target lacks the record");
    }

    /** Strays and suspects are resolved after the records that follow them. */
    private void differ(long offset, String reason) {
        if (difference == null || offset < difference.offset()) {
            difference = new Divergence.Differs(offset, reason);
        }
    }
}
