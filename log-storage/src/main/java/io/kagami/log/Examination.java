package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.repair.IndexAudit;
import io.kagami.log.repair.Survey;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentIntegrity.Expected;
import io.kagami.log.segment.SegmentReader;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Compares the files of one segment with what the log remembers of it. It is created on the writer and {@linkplain #run runs} on another thread,
 * so its result counts only while the segment {@link #isCurrent}.
 */
final class Examination {
    private final SegmentedLog log;
    private final SegmentedView view;
    private final int index;
    private final Expected expected;
    private Survey survey;
    private IndexAudit indexes;
    private boolean derivedFilesIntact;
    private boolean epochsDiffer;
    private Optional<IOException> readFailure = Optional.empty();

    Examination(SegmentedLog log, long offset) {
        log.requireOnline();
        this.log = log;
        this.view = log.view();
        this.index = view.segments().floor(offset);
        this.expected = segment().integrity().expected();
    }

    Examination run(Pace pace) throws IOException, Pace.Stopped {
        try (SegmentReader file = open()) {
            indexes = new IndexAudit(log.chain().disk(), segment(), expected);
            survey = new Survey(file, expected.bytes(), baseOffset(), endOffset()).run(true, this::onBatch, pace);
            readFailure = file.failure();
            derivedFilesIntact = file.exists()
                    && indexes.matches()
                    && log.snapshots().areIntact(baseOffset(), isActive() ? Long.MAX_VALUE : endOffset());
        }
        return this;
    }

    private void onBatch(BatchScan batch) throws IOException {
        epochsDiffer |= segment().integrity().contradicts(batch, view::epochAt);
        indexes.onBatch(batch);
    }

    SegmentReader open() throws IOException {
        return new SegmentReader(log.chain().disk(), segment().path());
    }

    SegmentedView view() {
        return view;
    }

    int index() {
        return index;
    }

    Segment segment() {
        return view.segments().get(index);
    }

    long baseOffset() {
        return segment().baseOffset();
    }

    long endOffset() {
        return view.endOffsetOf(index);
    }

    boolean isActive() {
        return index == view.segments().count() - 1;
    }

    boolean isCurrent() {
        return !log.offline() && log.view().segments().all().contains(segment());
    }

    Expected expected() {
        return expected;
    }

    Survey survey() {
        return survey;
    }

    Optional<IOException> readFailure() {
        return readFailure;
    }

    boolean abortsUnchanged() {
        return indexes.abortsUnchanged();
    }

    boolean digestDiffers() {
        return expected.digest()
                .filter(digest -> !digest.equals(survey.digest()))
                .isPresent();
    }

    /** Whether batches that are valid in themselves may have a wrong base offset or leader epoch. */
    boolean headersInDoubt() {
        return epochsDiffer || (digestDiffers() && !survey.has(Kind.DAMAGED));
    }

    boolean batchesIntact() {
        return !survey.has(Kind.DAMAGED) && !headersInDoubt();
    }

    boolean isIntact() {
        return batchesIntact() && derivedFilesIntact;
    }

    /** The ranges of this kind above the log start. */
    List<DamagedRange> ranges(Kind kind) {
        return survey.parts().stream()
                .filter(part -> part.kind() == kind && part.endOffset() > view.startOffset())
                .map(part -> DamagedRange.pending(part.startOffset(), part.endOffset()))
                .toList();
    }

    /** The ranges that the log has recorded for this segment. */
    List<DamagedRange> knownRanges() {
        return view.damageIn(baseOffset(), endOffset());
    }
}
