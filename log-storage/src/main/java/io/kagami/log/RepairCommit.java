package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.repair.Staging;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.HeaderCorrection;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The steps of a repair that change the log. Each runs on the writer, and fails without effect if the log was truncated or its segments have left it. Indexes,
 * leader epochs and producer state are derived again from the batch headers, as after a truncation.
 */
final class RepairCommit {
    /** Instead of a donor's removed offset, if the new batches are compacted exactly as far as the old ones were. */
    static final long SAME_COMPACTION = -1;

    private final SegmentedLog log;
    private final SegmentChain chain;
    private final Executor writer;
    private final Pace pace;
    private EpochHistory epochs;
    private boolean reachedEnd;
    private int truncations;

    RepairCommit(SegmentedLog log, Executor writer, Pace pace) {
        this.pace = pace;
        this.truncations = log.recovery().cuts();
        this.log = log;
        this.chain = log.chain();
        this.writer = writer;
    }

    private void change(List<Segment> segments, DiskAction action) throws IOException, Pace.Stopped {
        boolean current = LogCleaning.onWriter(writer, () -> {
            boolean present =
                    log.recovery().cuts() == truncations && chain.list().all().containsAll(segments);
            if (present) {
                log.repair(() -> {
                    log.resume().remove();
                    action.run();
                });
                truncations = log.recovery().cuts();
            }
            return present;
        });
        if (!current) {
            throw new IOException("the log has changed during the repair");
        }
    }

    void correct(Examination exam, HeaderCorrection correction) throws IOException, Pace.Stopped {
        change(
                List.of(exam.segment()),
                () -> correction.apply(chain.disk(), exam.segment().path()));
    }

    /** The segment's files stay as they are. */
    void keep(Examination exam, List<DamagedRange> ranges) throws IOException, Pace.Stopped {
        change(List.of(exam.segment()), () -> {
            log.damage().replace(exam.baseOffset(), exam.endOffset(), ranges);
            log.publish();
            exam.segment().integrity().suspect(false);
        });
    }

    /** Ends appends to the segment, and returns whether it must be examined again for that. */
    boolean prepare(Examination exam) throws IOException, Pace.Stopped {
        if (!chain.disk().exists(chain.directory().resolveSibling(DirectoryLock.FILE))) {
            throw new IOException("the log directory is gone");
        }
        change(List.of(exam.segment()), () -> {
            exam.segment().integrity().suspect(true);
            log.integrity().orElseThrow().onSuspect();
            if (!chain.disk().exists(chain.directory())) {
                chain.disk().createDirectory(chain.directory());
                TopicIdFiles.write(chain.disk(), chain.directory(), log.topicId());
                chain.disk().forceDirectory(chain.directory().getParent());
            }
            if (exam.segment() == chain.active()) {
                log.rollForRepair();
            }
        });
        return exam.isActive();
    }

    /** Makes sure that the offsets below the bound are in sealed segments. The result has the current view, and has not run. */
    Examination sealBelow(Examination exam, long bound) throws IOException, Pace.Stopped {
        change(List.of(exam.segment()), () -> {
            if (chain.active().baseOffset() < bound) {
                log.rollForRepair();
            }
        });
        Examination now = LogCleaning.onWriter(writer, () -> new Examination(log, exam.baseOffset()));
        if (now.segment() != exam.segment()) {
            throw new IOException("the log has changed during the repair");
        }
        return now;
    }

    /** @param producersStale whether later producer state may have been derived from placeholders */
    void rebuild(Examination exam, List<DamagedRange> ranges, boolean producersStale) throws IOException, Pace.Stopped {
        log.snapshots().removeUnreadable(exam.baseOffset(), exam.endOffset());
        ProducerTable producers = producersAt(exam.view(), exam.index());
        try {
            change(List.of(exam.segment()), () -> {
                if (exam.index() > 0) {
                    log.snapshots().takeIfAbsent(exam.baseOffset(), producers);
                }
                // An active segment was empty. If it has grown since, it stays suspect.
                if (exam.segment().size() == exam.expected().bytes()) {
                    reindex(exam.segment(), producers);
                }
                log.damage().add(ranges);
            });
            finish(
                    exam.baseOffset(),
                    exam.endOffset(),
                    ranges,
                    producersStale ? Optional.of(producers) : Optional.empty());
        } finally {
            producers.discard();
        }
    }

    /** Puts the staged files in the place of the view's segments {@code [from, to)}. */
    void replace(SegmentedView view, int from, int to, Staging staging, List<DamagedRange> ranges, long removedEnd)
            throws IOException, Pace.Stopped {
        List<Segment> old = view.segments().all().subList(from, to);
        long baseOffset = old.get(0).baseOffset();
        long endOffset = view.endOffsetOf(to - 1);
        ProducerTable producers =
                from == 0 && removedEnd > baseOffset && view.evicted().isEmpty()
                        ? ProducerMemory.PROCESS.newTable()
                        : producersAt(view, from);
        try {
            change(old, () -> {
                log.damage().add(ranges);
                if (removedEnd != SAME_COMPACTION) {
                    log.onCompactedElsewhere(baseOffset, endOffset, removedEnd);
                }
                old.forEach(Segment::detach);
                staging.commit();
                reload(old, staging.baseOffsets(), producers);
            });
            finish(baseOffset, endOffset, ranges, Optional.of(producers).filter(complete -> ranges.isEmpty()));
        } finally {
            producers.discard();
        }
    }

    /** The earlier ranges stay pending until everything that was derived from their placeholders is replaced. */
    private void finish(long baseOffset, long endOffset, List<DamagedRange> ranges, Optional<ProducerTable> producers)
            throws IOException, Pace.Stopped {

        if (producers.isPresent() && baseOffset < endOffset) {
            rederiveFrom(endOffset, producers.get());
        }
        change(List.of(), () -> {
            log.damage().replace(baseOffset, endOffset, ranges);
            log.damage().deleteSpareBytes(baseOffset, endOffset);
        });
    }

    private void reindex(Segment segment, ProducerTable producers) throws IOException {
        chain.checkpoint(segment);
        segment.detach();
        Segment.deleteAllIndexes(chain.disk(), chain.directory(), segment.baseOffset());
        reload(List.of(segment), List.of(segment.baseOffset()), producers);
    }

    private void reload(List<Segment> old, List<Long> baseOffsets, ProducerTable producers) throws IOException {
        epochs = log.epochs();
        boolean[] irregular = {false};
        List<Segment> loaded = chain.reload(old, baseOffsets, log.nowMs(), batch -> {
            ControlRecord control = batch.control();
            int epoch = BatchHeader.leaderEpoch(batch.header(), batch.at());
            long offset = Math.max(batch.baseOffset(), log.view().startOffset());
            if (batch.lastOffset() >= offset && epoch != -1) {
                epochs = epochs.insert(epoch, offset);
                irregular[0] |= epochs.epochAt(offset) != epoch;
            }
            return producers.onBatch(batch.header(), batch.at(), control);
        });
        log.epochs(epochs);
        if (irregular[0]) {
            loaded.forEach(segment -> segment.integrity().acceptEpochs());
        }
    }

    /**
     * Replays the following segments, until no transaction of the repaired one is open and a snapshot agrees. It ends at further damage, whose
     * repair continues from there.
     */
    private void rederiveFrom(long repairedEnd, ProducerTable producers) throws IOException, Pace.Stopped {
        for (long next = repairedEnd; ; ) {
            long offset = next;
            producers.expire(log.nowMs(), log.options().producerExpiryMs());
            if (producers.lastStableOffset(offset) >= repairedEnd && snapshotAgrees(offset, producers)) {
                return;
            }
            Examination exam = LogCleaning.onWriter(writer, () -> new Examination(log, offset))
                    .run(pace);
            if (exam.baseOffset() != offset) {
                throw new IOException("the log has changed during the repair");
            }
            change(List.of(exam.segment()), () -> rederive(exam, producers));
            SegmentedView view = log.view();
            int index = view.segments().floor(offset);
            if (!exam.batchesIntact() || !exam.knownRanges().isEmpty() || reachedEnd) {
                return;
            }
            next = view.endOffsetOf(index);
        }
    }

    private void rederive(Examination exam, ProducerTable producers) throws IOException {
        reachedEnd = exam.segment() == chain.active();
        log.snapshots().take(exam.baseOffset(), producers);
        log.snapshots().write();
        if (!exam.batchesIntact()) {
            log.integrity().orElseThrow().suspect(exam.baseOffset());
            return;
        }
        reindex(exam.segment(), producers);
        if (reachedEnd) {
            log.snapshots().removeAbove(exam.baseOffset());
            log.rebuildProducers();
        }
        if (!exam.isIntact()) {
            log.integrity().orElseThrow().suspect(exam.baseOffset());
        }
    }

    private boolean snapshotAgrees(long offset, ProducerTable replayed) throws IOException {
        ProducerSnapshots.Loaded snapshot = log.snapshots().load(offset);
        if (snapshot == null) {
            return false;
        }
        ProducerTable stored = snapshot.table();
        boolean agrees = snapshot.offset() == offset && stored.open().equals(replayed.open());
        for (ProducerEntry entry : replayed.entries()) {
            ProducerEntry other = stored.entry(entry.producerId());
            agrees &= entry.epoch() == other.epoch() && entry.lastSequence() == other.lastSequence();
        }
        stored.discard();
        return agrees;
    }

    /** The producer state before a segment; the caller discards it. A snapshot can name a transaction whose marker compaction has removed since. */
    ProducerTable producersAt(SegmentedView view, int index) throws IOException {
        SegmentList segments = view.segments();
        log.snapshots().write();
        long firstBase = segments.get(0).baseOffset();
        ProducerSnapshots.Loaded snapshot =
                log.snapshots().load(segments.get(index).baseOffset());
        boolean usable = snapshot != null
                && snapshot.offset() >= Math.max(view.removals().endOffset(), firstBase);
        if (snapshot != null && !usable) {
            snapshot.table().discard();
            // Only the first snapshot knows the transactions that begin in the evicted range.
            snapshot = view.evicted().isEmpty() ? null : log.snapshots().load(firstBase);
            usable = snapshot != null;
        }
        ProducerTable table = usable ? snapshot.table() : ProducerMemory.PROCESS.newTable();
        long from = usable ? snapshot.offset() : 0;
        for (int i = segments.floor(from); i < index; i++) {
            try {
                if (!ProducerRebuild.from(from, SegmentList.of(List.of(segments.get(i))), table)) {
                    throw new Damage(segments.get(i).path() + " must be repaired first");
                }
            } catch (IOException e) {
                table.discard();
                segments.get(i).integrity().onFailure(e);
                throw e;
            }
        }
        return table;
    }
}
