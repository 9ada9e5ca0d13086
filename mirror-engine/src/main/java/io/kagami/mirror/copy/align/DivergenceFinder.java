package io.kagami.mirror.copy.align;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.core.EpochSearch;
import io.kagami.mirror.copy.align.core.EpochSearch.Step;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.TailSearch;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.BatchProbe.Outcome;
import io.kagami.mirror.source.OffsetLookup;
import io.kagami.mirror.source.OffsetLookup.Response;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.TruncationPreview.Identity;
import java.util.function.Consumer;

/**
 * Finds the offset up to which a destination log equals the source's. Deleted records cannot be compared, so the offset of a divergence is known only if
 * a record below it is equal. It changes nothing. Used on the mirror's loop only.
 */
final class DivergenceFinder {
    private final LeaderContext mirror;
    private final SourceCluster source;
    private final OffsetLookup lookups;
    private final BatchProbe probe;

    /** The result of a search. */
    sealed interface Found {
        /**
         * @param common the logs are equal below this offset, which can lie below the destination's log start
         * @param end the log end offset after truncating to {@code common}; lower if that lies inside a batch
         * @param sourceStart the source's log start offset
         * @param unproven the logs diverge and no record is known to be equal, so they may also differ in the records that the source has deleted
         */
        record Point(long common, long end, long sourceStart, boolean unproven) implements Found {}

        /** A retriable failure: refresh the metadata and search again. */
        record Unavailable(String text) implements Found {}

        /** The source refused a request or contradicted itself. */
        record Refused(String text) implements Found {}
    }

    /**
     * @param expected the logs diverge if they are not equal up to this offset
     * @param limit the upper end of the searched range
     * @param epochsCompared whether the source has confirmed by leader epochs that its log covers that range
     */
    private record Search(
            MirrorPartition id,
            EpochSearch.Local local,
            long expected,
            long sourceStart,
            long limit,
            boolean epochsCompared,
            Consumer<Found> then) {}

    DivergenceFinder(LeaderContext mirror, SourceCluster source, BatchProbe probe) {
        this.mirror = mirror;
        this.source = source;
        this.lookups = source.offsets();
        this.probe = probe;
    }

    /** @param bound an upper bound for the result, whatever the epochs say */
    void find(MirrorPartition id, Position at, long bound, Consumer<Found> then) {
        EpochSearch.Local local = new EpochSearch.Local(
                at.startOffset(),
                at.endOffset(),
                at.lastBatchEpoch(),
                epoch ->
                        mirror.local().endOfEpoch(id, epoch).map(end -> new EpochAnswer(end.epoch(), end.endOffset())));
        // The end of the source's current epoch is its log end offset.
        Step first = at.isEmpty() && at.lastBatchEpoch() < 0 && bound >= at.endOffset()
                ? new Step.Lookup(source.leader(id.topic(), id.partition()).epoch(), at.endOffset())
                : EpochSearch.begin(local, bound);
        step(id, local, Math.min(bound, at.endOffset()), first, then);
    }

    /** Unlike {@link #find}, this takes no deleted batch for an equal one. */
    void identify(
            MirrorPartition id, long mirroredEnd, long sourceStart, Consumer<Identity> then, Consumer<String> failed) {
        mirror.whenDone(probe.compare(id, mirroredEnd), outcome -> {
            if (outcome instanceof Outcome.Unavailable no) {
                failed.accept(no.text());
            } else if (outcome instanceof Outcome.Compared at && at.verdict() != TailSearch.Verdict.UNKNOWN) {
                then.accept(at.verdict() == TailSearch.Verdict.SAME ? Identity.SAME : Identity.OTHER);
            } else {
                boolean shorter = outcome instanceof Outcome.Beyond batch && sourceStart < batch.next();
                then.accept(shorter ? Identity.OTHER : Identity.UNKNOWN);
            }
        });
    }

    private void step(MirrorPartition id, EpochSearch.Local local, long expected, Step step, Consumer<Found> then) {
        int epoch = step instanceof Step.Lookup request ? request.epoch() : -1;
        if (step instanceof Step.Invalid lie) {
            then.accept(new Found.Refused(lie.text()));
            return;
        }
        mirror.whenDone(
                lookups.epochEnd(id.topic(), id.partition(), epoch),
                response -> onResponse(id, local, expected, step, response, then));
    }

    private void onResponse(
            MirrorPartition id,
            EpochSearch.Local local,
            long expected,
            Step step,
            Response response,
            Consumer<Found> then) {
        if (response.refused()) {
            then.accept(new Found.Refused(response.text()));
        } else if (!response.ok()) {
            then.accept(new Found.Unavailable(response.text()));
        } else if (step instanceof Step.Lookup request && response.epochEnd() == null) {
            compare(new Search(id, local, expected, response.sourceStart(), request.bound(), false, then));
        } else if (step instanceof Step.Lookup request) {
            Step next = EpochSearch.next(local, request, response.epochEnd());
            if (next instanceof Step.Common cut) {
                compare(new Search(id, local, expected, response.sourceStart(), cut.offset(), true, then));
            } else {
                step(id, local, expected, next, then);
            }
        } else {
            compare(new Search(id, local, expected, response.sourceStart(), ((Step.Common) step).offset(), true, then));
        }
    }

    /** Confirms the result of the epoch comparison by comparing batches. */
    private void compare(Search search) {
        long start = search.local().start();
        if (search.limit() < start || search.limit() == 0) {
            finish(search, search.limit(), false);
        } else {
            // At the log start, only the digest of the deleted record before it is left.
            search(search, TailSearch.begin(Math.min(start, search.limit() - 1), search.limit()));
        }
    }

    private void search(Search search, TailSearch.Step step) {
        if (step instanceof TailSearch.Step.Common same) {
            long equalBelow = same.offset();
            finish(
                    search,
                    equalBelow,
                    equalBelow == search.limit() || equalBelow > search.local().start());
            return;
        }
        TailSearch.Step.Compare requested = (TailSearch.Step.Compare) step;
        mirror.whenDone(probe.compare(search.id(), requested.below()), outcome -> {
            if (outcome instanceof Outcome.Unavailable no) {
                search.then().accept(new Found.Unavailable(no.text()));
            } else if (outcome instanceof Outcome.Compared at) {
                search(search, TailSearch.next(requested, at.base(), at.next(), at.verdict()));
            } else if (outcome instanceof Outcome.None && requested.below() == search.limit()) {
                finish(search, search.limit(), false);
            } else if (outcome instanceof Outcome.Beyond beyond && !search.epochsCompared()) {
                onAbsent(search, requested, beyond);
            } else {
                search(search, TailSearch.none(requested));
            }
        });
    }

    /** A batch that is out of range was lost by the source, unless its log start offset has passed the batch by now. */
    private void onAbsent(Search search, TailSearch.Step.Compare requested, Outcome.Beyond batch) {
        if (!batch.outOfRange()) {
            search.then()
                    .accept(new Found.Unavailable(
                            "waiting for the source's high watermark to reach offset " + batch.next()));
            return;
        }
        mirror.whenDone(lookups.logStart(search.id().topic(), search.id().partition()), response -> {
            if (response.ok()) {
                TailSearch.Verdict verdict =
                        response.sourceStart() >= batch.next() ? TailSearch.Verdict.UNKNOWN : TailSearch.Verdict.OTHER;
                search(search, TailSearch.next(requested, batch.base(), batch.next(), verdict));
            } else {
                search.then().accept(new Found.Unavailable(response.text()));
            }
        });
    }

    /** @param compared whether the destination has a record or a digest below {@code equalBelow} that did not differ */
    private void finish(Search search, long equalBelow, boolean compared) {
        EpochSearch.Local local = search.local();
        long sourceStart = search.sourceStart();
        boolean unproven = equalBelow < search.expected() && (!compared || equalBelow <= sourceStart);
        // The log never moves back into the offsets that its start position has left out.
        long leftOut = mirror.leftOut(search.id()).endOffset();
        long common = unproven || equalBelow == 0
                ? Math.min(Math.max(equalBelow, local.start()), Math.max(sourceStart, leftOut))
                : Math.max(equalBelow, Math.min(local.start(), leftOut));
        if (common < local.start() || common >= local.end()) {
            search.then().accept(new Found.Point(common, common, sourceStart, unproven));
            return;
        }
        mirror.onLoop(
                mirror.local().endIfTruncated(search.id(), common),
                end -> search.then().accept(new Found.Point(common, end, sourceStart, unproven)),
                failure -> search.then()
                        .accept(new Found.Unavailable("the local log cannot be read: " + Texts.reason(failure))));
    }
}
