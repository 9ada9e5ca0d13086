package io.kagami.log.clean;

import io.kagami.log.clean.core.DirtyKeys;
import io.kagami.log.clean.core.EmptyBatch;
import io.kagami.log.clean.core.SegmentGroups;
import io.kagami.log.clean.core.SegmentGroups.Group;
import io.kagami.log.clean.core.Survivors;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import io.kagami.log.segment.AbortedCursor;
import io.kagami.log.segment.AbortedTxnIndex;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentGone;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Compacts one log at a time: notes the last offset of each key in the dirty part, as far as memory allows, then copies the segments from the
 * first one on without what is superfluous, and has each copy swapped in. A segment that is known to lose nothing stays. Needs no lock and no loop while it copies: sealed
 * segments do not change, and the swap looks whether they are still there. One thread; several compactors work side by side.
 */
public final class Compactor {
    private final BatchRewriter rewriter;
    private final Pace pace;
    private final Limits limits;

    /**
     * Memory of one compactor.
     *
     * @param mapBytes for the offsets of keys
     * @param loadFactor part of the map that may be filled
     * @param bufferBytes for reading, and again for writing
     * @param batchBytesMax largest batch
     */
    public record Limits(long mapBytes, double loadFactor, int bufferBytes, int batchBytesMax) {}

    public Compactor(BatchRewriter rewriter, Pace pace, Limits limits) {
        this.rewriter = rewriter;
        this.pace = pace;
        this.limits = limits;
    }

    public Turn newTurn() {
        return new Turn();
    }

    /** The rounds of one log that follow each other at once. The second one needs far fewer entries in the map; see {@link DirtyKeys}. */
    public final class Turn {
        private final DirtyKeys keys = new DirtyKeys(limits.mapBytes(), limits.loadFactor());
        private final BatchReader reader =
                new BatchReader(rewriter, limits.bufferBytes(), limits.batchBytesMax(), pace);
        private final ByteBuffer writeBuffer = ByteBuffer.allocateDirect(limits.bufferBytes());
        /** See {@link KeyPass#run}. */
        private final Set<Segment> plain = new HashSet<>();
        /** The segments that the first round has found or made. A repair can bring others, with keys that it has not seen. */
        private final Set<Segment> known = new HashSet<>();

        private int rounds;
        private long cleanedTo = -1;

        private Turn() {}

        /**
         * Carries out one round. The log may lose segments meanwhile.
         *
         * @throws IOException when the disk fails; what was swapped in until then stays
         */
        public Cleaned run(Round round) throws IOException, CleaningFailed, Pace.Stopped {
            boolean continues = rounds++ == 1
                    && round.dirty().firstDirtyOffset() == cleanedTo
                    && round.sealed().stream().allMatch(each -> each.baseOffset() >= cleanedTo || known.contains(each));
            if (!continues) {
                plain.clear();
            }
            known.addAll(round.sealed());
            keys.beginRound(round.facts(), continues);
            try {
                Cleaned done = new Work(this, round).run();
                cleanedTo = done.cleanedTo();
                return done;
            } catch (SegmentGone e) {
                return Cleaned.logChanged();
            } catch (IOException | CleaningFailed e) {
                if (!round.swap().valid()) {
                    return Cleaned.logChanged(); // of course it found less than it was told
                }
                throw e;
            }
        }
    }

    private final class Work {
        private final Turn turn;
        private final Round round;
        private final BatchReader reader;
        private AbortedFeed aborts;
        private long roundEnd;
        private long keyless;
        private long bytesBefore;
        private long bytesAfter;
        private int segmentsBefore;
        private int segmentsAfter;

        Work(Turn turn, Round round) {
            this.turn = turn;
            this.round = round;
            this.reader = turn.reader;
        }

        Cleaned run() throws IOException, CleaningFailed, Pace.Stopped {
            ProducersBelow producers = ProducersBelow.read(round, reader, pace);
            KeyPass keyPass = new KeyPass(round, producers.stableEnd(), turn.keys, reader, pace);
            keyPass.run(turn.plain);
            roundEnd = keyPass.endOffset();
            if (roundEnd <= round.dirty().firstDirtyOffset()) {
                return Cleaned.nothing();
            }
            int below = 0;
            while (below < round.facts().size() && round.facts().get(below).baseOffset() < roundEnd) {
                below++;
            }
            int entriesMax =
                    round.settings().indexBytesMax() / Math.max(OffsetIndex.ENTRY_BYTES, TimeIndex.ENTRY_BYTES);
            List<Group> groups = SegmentGroups.of(round.facts().subList(0, below), round.segmentBytes(), entriesMax);
            aborts = new AbortedFeed(round.segments(), round.facts().get(0).baseOffset(), pace);
            Survivors survivors = new Survivors(
                    turn.keys, roundEnd, producers.ends(), aborts.sweep(), round.nowMs(), round.deleteRetentionMs());
            for (Group group : groups) {
                if (mayChange(group) && !clean(group, survivors)) {
                    return Cleaned.logChanged();
                }
            }
            return new Cleaned(
                    Cleaned.Kind.DONE,
                    roundEnd,
                    bytesBefore,
                    bytesAfter,
                    segmentsBefore,
                    segmentsAfter,
                    turn.keys.count(),
                    keyPass.hasFilledMap(),
                    keyless);
        }

        private boolean mayChange(Group group) {
            return group.to() - group.from() > 1
                    || !turn.plain.contains(round.sealed().get(group.from()))
                    || turn.keys.mayReplaceIn(group.from());
        }

        /** Copies some neighbouring segments into one and has it swapped in; false when the log has changed. */
        private boolean clean(Group group, Survivors survivors) throws IOException, CleaningFailed, Pace.Stopped {
            List<Segment> old = round.sealed().subList(group.from(), group.to());
            long base = old.get(0).baseOffset();
            Segment cleaned = Segment.create(
                    round.disk(), round.directory(), base, FileNames.CLEANED, round.settings(), round.nowMs());
            boolean swapped = false;
            try {
                survivors.beginSegment(round.swap().removalBound());
                CleanedWriter writer = new CleanedWriter(cleaned, turn.writeBuffer, pace);
                for (Segment source : old) {
                    copy(source, source == old.get(old.size() - 1), survivors, writer, cleaned);
                }
                writer.finish();
                int written = cleaned.size();
                swapped = round.swap().replace(old, cleaned, roundEnd, survivors.removedEnd());
                if (swapped) {
                    turn.known.add(cleaned);
                    old.forEach(source -> bytesBefore += source.size());
                    bytesAfter += written;
                    segmentsBefore += old.size();
                    segmentsAfter++;
                }
                return swapped;
            } finally {
                if (!swapped) {
                    cleaned.close();
                    Segment.deleteFiles(round.disk(), round.directory(), base, FileNames.CLEANED);
                }
            }
        }

        private void copy(
                Segment source, boolean lastSource, Survivors survivors, CleanedWriter writer, Segment cleaned)
                throws IOException, CleaningFailed, Pace.Stopped {
            AbortedCursor byMarker = new AbortedCursor(source);
            pace.spent((long) source.aborted().count() * AbortedTxnIndex.ENTRY_BYTES);
            reader.open(source);
            while (reader.next()) {
                ByteBuffer buf = reader.buffer();
                int controlType = reader.control().type();
                if (BatchHeader.baseOffset(buf, reader.at()) < roundEnd) { // Later batches bypass the sweep.
                    aborts.advanceTo(BatchHeader.lastOffset(buf, reader.at()));
                }
                if (survivors.begin(buf, reader.at(), controlType, lastSource && reader.lastOfSegment())) {
                    reader.records((offset, key, hasValue) -> {
                        keyless += key == null && offset < roundEnd ? 1 : 0;
                        survivors.onRecord(offset, key, hasValue);
                    });
                }
                ByteBuffer result = result(survivors);
                if (result == null) {
                    continue;
                }
                writer.add(result);
                if (lastSource && reader.lastOfSegment() && endsEarly(result)) {
                    writer.add(EmptyBatch.of(buf, reader.at())); // the segments are to meet without a gap
                }
                Aborted aborted = byMarker.at(BatchHeader.lastOffset(buf, reader.at()));
                if (aborted != null && controlType == ControlRecord.ABORT && BatchHeader.recordCount(result, 0) > 0) {
                    cleaned.appendAborted(aborted);
                }
            }
        }

        /** Whether a v0/v1 wrapper lost its last records, and so its last offset. */
        private boolean endsEarly(ByteBuffer result) {
            return BatchHeader.lastOffset(result, result.position())
                    < BatchHeader.lastOffset(reader.buffer(), reader.at());
        }

        private ByteBuffer result(Survivors survivors) throws CleaningFailed {
            return switch (survivors.end()) {
                case COPY -> reader.batch();
                case EMPTY -> EmptyBatch.of(reader.buffer(), reader.at());
                case REWRITE -> rewritten(survivors);
                case DROP -> null;
            };
        }

        private ByteBuffer rewritten(Survivors survivors) throws CleaningFailed {
            try {
                return rewriter.rewrite(reader.batch(), survivors.kept(), survivors.newHorizonMs());
            } catch (BatchRewriter.Unreadable e) {
                throw reader.failed(e.getMessage(), e);
            }
        }
    }
}
