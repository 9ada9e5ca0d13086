package io.kagami.log;

import static io.kagami.log.LogCleaning.onWriter;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileReason;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scrub and the repair of one log. Whoever finds something wrong only makes the segment suspect; the repair examines it and decides. The log
 * stays online throughout. Methods that take the writer's executor block, and must be called on another thread.
 */
public final class LogIntegrity {
    private static final Logger LOG = LoggerFactory.getLogger(LogIntegrity.class);

    private final SegmentedLog log;
    /** Whether the next repair examines every segment with a damaged range, even if no donor offers anything. */
    private final AtomicBoolean reviewDue;

    /** The base offsets of the segments to verify. Nothing is known against them, so they are not suspect. */
    private final Set<Long> requested = ConcurrentHashMap.newKeySet();

    private volatile boolean mayHaveSuspects;

    /** @param obstacle why a donor that may have missing offsets was not read, or a segment was not repaired */
    public record Result(int rebuiltSegments, int repairedSegments, Optional<String> obstacle) {}

    LogIntegrity(SegmentedLog log, boolean hasPendingRanges) {
        this.log = log;
        this.reviewDue = new AtomicBoolean(hasPendingRanges);
    }

    /** Verifies the segment that has the offset, and returns the offset of the next one, or -1. */
    public long scrub(long offset, Pace pace, Executor writer) throws Pace.Stopped {
        Examination exam = onWriter(writer, () -> {
            if (offset == 0) {
                log.repair(() -> log.damage().scrub(log.view().startOffset()));
            }
            return new Examination(log, offset);
        });
        verify(exam, pace, writer);
        if (exam.isActive() && !needsRepair()) {
            onWriter(writer, () -> {
                log.repair(log.chain()::markFirstSegment);
                return null;
            });
            // Above the recovery point, a start after a crash could take later damage for a torn write and truncate
            // there.
            log.force();
        }
        return exam.isActive() ? -1 : exam.endOffset();
    }

    private void verify(Examination exam, Pace pace, Executor writer) throws Pace.Stopped {
        try {
            judge(exam.run(pace));
        } catch (IOException e) {
            if (onWriter(writer, exam::isCurrent)) {
                exam.segment().integrity().onFailure(e);
                onSuspect();
                throw new StorageFault("cannot verify " + exam.segment().path() + ": " + FileReason.of(e), e);
            }
        }
    }

    private void judge(Examination exam) throws IOException {
        boolean unknownPlaceholders = exam.ranges(Kind.PLACEHOLDER).stream()
                .anyMatch(hole -> exam.view()
                        .damageIn(hole.startOffset(), hole.endOffset())
                        .isEmpty());
        if (!exam.isIntact() || unknownPlaceholders) {
            suspect(exam.segment());
            return;
        }
        exam.segment()
                .integrity()
                .onVerified(log.chain().disk(), exam.expected(), exam.survey().digest());
        log.chain().checkpoint(exam.segment());
        if (!exam.knownRanges().isEmpty()) {
            reviewDue.set(true);
            log.announce();
        }
    }

    /** Has the next repair verify the segment with this offset, which counts as intact until then. Any thread. */
    public void requestVerification(long offset) {
        SegmentList segments = log.view().segments();
        requested.add(segments.get(segments.floor(offset)).baseOffset());
        log.announce();
    }

    ProducerSnapshots snapshots() {
        return log.snapshots();
    }

    boolean isVerificationRequested() {
        return !requested.isEmpty();
    }

    void suspect(long offset) {
        SegmentList segments = log.view().segments();
        suspect(segments.get(segments.floor(offset)));
    }

    void suspect(Segment segment) {
        segment.integrity().suspect(true);
        onSuspect();
    }

    /** A segment may have become suspect. */
    void onSuspect() {
        mayHaveSuspects = true;
        log.announce();
    }

    /** For code that marks segments without knowing their log. */
    void noticeSuspects() {
        if (log.view().segments().all().stream()
                .anyMatch(segment -> segment.integrity().isSuspect())) {
            onSuspect();
        }
    }

    /** The offsets of the suspect segments. Any thread. */
    public List<DamagedRange> suspects() {
        List<DamagedRange> suspects = new ArrayList<>();
        SegmentedView view = log.view();
        for (int i = 0; mayHaveSuspects && i < view.segments().count(); i++) {
            Segment segment = view.segments().get(i);
            if (segment.integrity().isSuspect()) {
                suspects.add(DamagedRange.pending(segment.baseOffset(), view.endOffsetOf(i)));
            }
        }
        return suspects;
    }

    public boolean isReviewDue() {
        return reviewDue.get() || isVerificationRequested();
    }

    /** Whether a segment is suspect or a range is pending. Any thread. */
    public boolean needsRepair() {
        return !suspects().isEmpty() || log.view().damage().stream().anyMatch(DamagedRange::isPending);
    }

    /**
     * Makes one attempt at all damage. Only one thread may repair.
     *
     * @param donors in order of preference; asked only if batches are damaged
     * @throws StorageFault if the log is offline
     */
    public Result repair(Supplier<List<Donor>> donors, Pace pace, Executor writer) throws Pace.Stopped {
        for (Long offset : List.copyOf(requested)) {
            requested.remove(offset);
            verify(onWriter(writer, () -> new Examination(log, offset)), pace, writer);
        }
        boolean review = reviewDue.getAndSet(false);
        LogRepair repair = new LogRepair(log, donors, pace, writer);
        SegmentedView view = log.view();
        for (int i = 0; i < view.segments().count(); i++) {
            Segment segment = view.segments().get(i);
            List<DamagedRange> ranges = view.damageIn(segment.baseOffset(), view.endOffsetOf(i));
            try {
                if (segment.integrity().isSuspect() || (review ? !ranges.isEmpty() : repair.canAdvance(ranges))) {
                    repair.run(segment.baseOffset());
                }
            } catch (IOException e) {
                LOG.atWarn()
                        .addKeyValue("segment", segment.path())
                        .addKeyValue("reason", FileReason.of(e))
                        .log("The repair of a segment failed and will be retried");
                repair.onObstacle(FileReason.of(e));
            }
        }
        return repair.result();
    }

    /** The ledger has recorded this lost range, or its acknowledgement. Does nothing if a repair has changed the range meanwhile. Writer only. */
    public void advance(DamagedRange lost, DamagedRange.State next) {
        if (log.view().damage().contains(lost)) {
            log.repair(() -> log.damage().replace(lost.startOffset(), lost.endOffset(), List.of(lost.in(next))));
        }
    }
}
