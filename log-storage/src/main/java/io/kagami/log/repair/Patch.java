package io.kagami.log.repair;

import io.kagami.log.DamagedRange;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.Placeholders;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.BatchScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Stages one segment again: its intact batches, what donors have of the others, and placeholders for the rest. Used once. */
public final class Patch implements Refill.Sink {

    private final Staging staging;
    private final EpochHistory epochs;
    private final ProducerTable producers;
    private final LostOutcomes outcomes;
    private final List<DamagedRange> missing = new ArrayList<>();
    private boolean leavesGaps;

    /** @param producers as they were at the segment's base offset; the patch advances them */
    public Patch(Staging staging, EpochHistory epochs, ProducerTable producers, LostOutcomes outcomes) {
        this.staging = staging;
        this.epochs = epochs;
        this.producers = producers;
        this.outcomes = outcomes;
    }

    /** Stages nothing for the offsets that no donor has, so the caller must prove that the segment never had them. */
    public Patch withGaps() {
        leavesGaps = true;
        return this;
    }

    /** Returns the ranges that have placeholders, as pending. */
    public List<DamagedRange> run(BatchScan.Source file, long baseOffset, List<Part> parts, Refill refill, Pace pace)
            throws IOException, Pace.Stopped {
        staging.begin(baseOffset);
        long endOffset = baseOffset;
        for (int i = 0; i < parts.size(); i++) {
            Part part = parts.get(i);
            if (part.kind() == Kind.INTACT) {
                copy(file, part, pace);
            } else if (i + 1 < parts.size() && parts.get(i + 1).kind() != Kind.INTACT) {
                continue; // A donor's batch can span both parts.
            } else {
                refill.copy(endOffset, part.endOffset(), this);
            }
            endOffset = part.endOffset();
        }
        staging.padTo(endOffset, epochs.epochAt(endOffset - 1));
        staging.finish();
        return List.copyOf(missing);
    }

    private void copy(BatchScan.Source file, Part part, Pace pace) throws IOException, Pace.Stopped {
        IntactBatches intact = new IntactBatches(file, List.of(part), 0);
        for (Optional<ByteBuffer> batch = intact.nextUpTo(Long.MAX_VALUE);
                batch.isPresent();
                batch = intact.nextUpTo(Long.MAX_VALUE)) {
            onBatch(batch.get());
            pace.spent(batch.get().limit());
        }
    }

    @Override
    public void onBatch(ByteBuffer batch) throws IOException {
        staging.add(batch);
        producers.onBatch(batch, 0, ControlRecord.of(batch, 0));
    }

    @Override
    public void onMissing(long startOffset, long endOffset) throws IOException {
        if (leavesGaps) {
            return;
        }
        long offset = startOffset;
        long affectedOffset = startOffset;
        for (Map.Entry<ProducerEntry, LostOutcomes.Outcome> ended :
                outcomes.endedBelow(endOffset, producers.openEntries())) {
            if (ended.getValue() == LostOutcomes.Outcome.UNKNOWN) {
                affectedOffset = Math.min(affectedOffset, ended.getKey().firstOffset());
            }
            if (offset < endOffset) {
                boolean commit = ended.getValue() == LostOutcomes.Outcome.COMMITTED;
                onBatch(Placeholders.marker(
                        offset, epochAt(offset), ended.getKey(), commit ? ControlRecord.COMMIT : ControlRecord.ABORT));
                offset++;
            }
        }
        while (offset < endOffset) {
            long end = Placeholders.endOfOne(offset, endOffset);
            for (EpochHistory.Entry epoch : epochs.entries()) {
                end = epoch.startOffset() > offset ? Math.min(end, epoch.startOffset()) : end;
            }
            onBatch(Placeholders.range(offset, end, epochAt(offset)));
            offset = end;
        }
        missing.add(new DamagedRange(startOffset, endOffset, affectedOffset, DamagedRange.State.PENDING));
    }

    private int epochAt(long offset) {
        return Math.max(staging.lastEpoch(), epochs.epochAt(offset));
    }
}
