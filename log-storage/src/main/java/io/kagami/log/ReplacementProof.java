package io.kagami.log;

import io.kagami.log.clean.BatchRewriter;
import io.kagami.log.clean.core.OffsetMap;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Proves that each intact value that a source's copy lacks has a newer committed record of its key in this log. It is not enough that the log has
 * caught up, because a tombstone can expire on the source before it is mirrored.
 *
 * <p>The keys of damaged batches are unknown. The copy may lack one of their offsets only if every later offset has a record, because any
 * other may have been that tombstone.
 * It receives the batches in offset order, and is used once.
 */
final class ReplacementProof {
    private static final long MAP_BYTES = 32 << 20;
    private static final double LOAD_FACTOR = 0.9;
    private static final String UNPROVEN = "it lacks damaged records, whose replacements may never have been mirrored";

    private final Donor.Audit audit;
    private final Supplier<LogView> log;
    /** For each key, the lowest offset that replaces its dropped value, or 0 once it is replaced. */
    private final OffsetMap dropped = new OffsetMap(MAP_BYTES, LOAD_FACTOR);
    /** The end offsets of the parts that are not intact, by start offset. */
    private final NavigableMap<Long, Long> holes = new TreeMap<>();
    /** How many offsets of such a part have no record in the copy, by start offset. */
    private final NavigableMap<Long, Long> unfilled = new TreeMap<>();

    private int unreplaced;
    private long intactEnd;
    private String failure;

    ReplacementProof(Donor.Audit audit, Supplier<LogView> log) {
        this.audit = audit;
        this.log = log;
    }

    /** @param copied whether the copy replaces this segment */
    void onSegment(List<Part> parts, boolean copied) {
        for (Part part : parts) {
            long start = Math.max(part.startOffset(), log.get().startOffset());
            if (part.kind() != Kind.INTACT && start < part.endOffset()) {
                holes.put(start, part.endOffset());
                if (copied) {
                    unfilled.put(start, part.endOffset() - start);
                }
            }
        }
    }

    /** @param other the batch that takes its place, which may be empty or the same */
    void onIntact(ByteBuffer intact, ByteBuffer other) throws IOException {
        checkGap(intact);
        if (intact.equals(other)) {
            onKept(intact);
        } else if (!audit.mayReplace(intact, other)) {
            failure = "it contradicts this log, or lacks records that are too recent for compaction";
        } else {
            Set<Long> kept = new HashSet<>();
            read(other, (offset, key, hasValue) -> kept.add(offset));
            read(intact, (offset, key, hasValue) -> {
                replace(key, offset);
                if (hasValue && !kept.contains(offset)) {
                    drop(key, offset);
                }
            });
        }
    }

    void onCopied(ByteBuffer batch) throws IOException {
        Optional<Long> hole = holeAt(BatchHeader.lastOffset(batch, 0));
        if (hole.isPresent()) {
            int records = BatchHeader.recordCount(batch, 0);
            unfilled.computeIfPresent(hole.get(), (start, count) -> count > records ? count - records : null);
            onKept(batch);
        }
    }

    /** Whether later batches can change the result. */
    boolean needsMore() {
        return failure == null && (unreplaced > 0 || !unfilled.isEmpty());
    }

    boolean hasFailed() {
        return failure != null;
    }

    /** Why the copy must not be used, once all batches that were needed have been received. */
    Optional<String> objection() {
        Map.Entry<Long, Long> first = unfilled.firstEntry();
        if (failure == null && first != null && (first.getValue() > 1 || holes.lastKey() > first.getKey())) {
            return Optional.of(UNPROVEN);
        }
        return failure == null && unreplaced > 0
                ? Optional.of("it lacks the last values of " + unreplaced + " keys")
                : Optional.ofNullable(failure);
    }

    private void checkGap(ByteBuffer intact) {
        long base = BatchHeader.baseOffset(intact, 0);
        long end = BatchHeader.lastOffset(intact, 0) + 1;
        if (unfilled.lowerKey(base) != null) {
            boolean before = base > Math.max(intactEnd, holes.lowerEntry(base).getValue());
            boolean within = BatchHeader.recordCount(intact, 0) < end - base;
            if (before || within) {
                failure = UNPROVEN;
            }
        }
        intactEnd = end;
    }

    private Optional<Long> holeAt(long offset) {
        return Optional.ofNullable(holes.floorEntry(offset))
                .filter(hole -> offset < hole.getValue())
                .map(Map.Entry::getKey);
    }

    private void onKept(ByteBuffer batch) throws IOException {
        if (unreplaced > 0) {
            read(batch, (offset, key, hasValue) -> replace(key, offset));
        }
    }

    private void replace(ByteBuffer key, long offset) {
        long lowest = dropped.get(key);
        if (lowest > 0 && offset >= lowest && offset < log.get().lastStableOffset()) {
            dropped.put(key, 0);
            unreplaced--;
        }
    }

    private void drop(ByteBuffer key, long offset) {
        if (offset >= log.get().startOffset()) {
            unreplaced += dropped.get(key) > 0 ? 0 : 1;
            if (!dropped.put(key, offset + 1)) {
                failure = "it lacks values of more than " + dropped.countMax() + " keys";
            }
        }
    }

    /** Skips markers, aborted records and those without a key, which this log's compaction removes too. */
    private void read(ByteBuffer batch, BatchRewriter.Sink sink) throws IOException {
        try {
            if (batch.hasRemaining() && !BatchHeader.control(batch, 0) && !isAborted(batch)) {
                audit.readKeys(batch, (offset, key, hasValue) -> {
                    if (key != null) {
                        sink.onRecord(offset, key, hasValue);
                    }
                });
            }
        } catch (BatchRewriter.Unreadable | StorageFault e) {
            failure = "its keys cannot be compared: " + e.getMessage();
        } catch (StaleViewException e) {
            throw new IOException("the log has changed during the repair", e);
        }
    }

    private boolean isAborted(ByteBuffer batch) {
        long offset = BatchHeader.lastOffset(batch, 0);
        return BatchHeader.transactional(batch, 0)
                && log.get().abortedIn(offset, offset + 1).stream()
                        .anyMatch(txn -> txn.producerId() == BatchHeader.producerId(batch, 0));
    }
}
