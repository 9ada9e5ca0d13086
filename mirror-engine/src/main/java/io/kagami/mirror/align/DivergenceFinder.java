package io.kagami.mirror.align;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.CutSearch;
import io.kagami.mirror.core.CutSearch.Step;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.TailSearch;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.BatchProbe.Outcome;
import io.kagami.mirror.source.OffsetLookup;
import io.kagami.mirror.source.OffsetLookup.Answer;
import io.kagami.mirror.source.OffsetLookup.Question;
import java.util.function.Consumer;

/** Asks the source until it is known up to where the two logs are the same. Cuts nothing. Loop only. */
final class DivergenceFinder {
    private final MirrorContext mirror;
    private final OffsetLookup questions;
    private final BatchProbe probe;

    /** How it ended. */
    sealed interface Found {
        /**
         * @param common up to where the logs are the same
         * @param end where the local log ends when it is cut there: whole batches go, so the one that holds the offset goes as well
         * @param sourceStart log start of the source
         */
        record Cut(long common, long end, long sourceStart) implements Found {}

        /** Ask again, from the beginning, when the leader is known. */
        record NoAnswer(String text) implements Found {}

        /** Asking again would not help. */
        record Refused(String text) implements Found {}
    }

    /** @param epochsCompared whether the source has confirmed by leader epochs that its log covers the searched range */
    private record Search(
            MirrorPartition id,
            CutSearch.Local local,
            long sourceStart,
            boolean epochsCompared,
            Consumer<Found> then) {}

    DivergenceFinder(MirrorContext mirror, OffsetLookup questions, BatchProbe probe) {
        this.mirror = mirror;
        this.questions = questions;
        this.probe = probe;
    }

    /** @param bound offset from which on nothing is common, whatever the epochs say; the log end when only they decide */
    void find(MirrorPartition id, Position at, long bound, Consumer<Found> then) {
        CutSearch.Local local =
                new CutSearch.Local(at.startOffset(), at.endOffset(), at.lastBatchEpoch(), epoch -> mirror.local()
                        .endOfEpoch(id, epoch)
                        .map(end -> new EpochAnswer(end.epoch(), end.endOffset())));
        step(id, local, CutSearch.begin(local, bound), then);
    }

    private void step(MirrorPartition id, CutSearch.Local local, Step step, Consumer<Found> then) {
        int epoch = step instanceof Step.Ask ask ? ask.epoch() : -1;
        if (step instanceof Step.Lie lie) {
            then.accept(new Found.Refused(lie.text()));
            return;
        }
        questions.ask(
                new Question(id.topic(), id.partition(), epoch, answer -> onAnswer(id, local, step, answer, then)));
    }

    private void onAnswer(MirrorPartition id, CutSearch.Local local, Step step, Answer answer, Consumer<Found> then) {
        if (answer.refused()) {
            then.accept(new Found.Refused(answer.text()));
        } else if (!answer.ok()) {
            then.accept(new Found.NoAnswer(answer.text()));
        } else if (step instanceof Step.Ask ask && answer.epochEnd() == null) {
            search(
                    new Search(id, local, answer.sourceStart(), false, then),
                    TailSearch.begin(local.start(), ask.cut()));
        } else if (step instanceof Step.Ask ask) {
            Step next = CutSearch.next(local, ask, answer.epochEnd());
            if (next instanceof Step.Cut cut) {
                compare(id, local, cut.offset(), answer.sourceStart(), then);
            } else {
                step(id, local, next, then);
            }
        } else {
            compare(id, local, ((Step.Cut) step).offset(), answer.sourceStart(), then);
        }
    }

    /** What the epochs say is common is believed when the records are the same, too. */
    private void compare(
            MirrorPartition id, CutSearch.Local local, long common, long sourceStart, Consumer<Found> then) {
        search(new Search(id, local, sourceStart, true, then), TailSearch.begin(local.start(), common));
    }

    private void search(Search search, TailSearch.Step step) {
        if (step instanceof TailSearch.Step.Common same) {
            cut(search.id(), search.local(), same.offset(), search.sourceStart(), search.then());
            return;
        }
        TailSearch.Step.Compare asked = (TailSearch.Step.Compare) step;
        probe.compare(search.id(), asked.below(), outcome -> {
            if (outcome instanceof Outcome.NoAnswer no) {
                search.then().accept(new Found.NoAnswer(no.text()));
            } else if (outcome instanceof Outcome.Compared at) {
                search(search, TailSearch.next(asked, at.base(), at.next(), at.verdict()));
            } else if (outcome instanceof Outcome.Beyond beyond && !search.epochsCompared()) {
                onAbsent(search, asked, beyond);
            } else {
                search(search, TailSearch.none(asked));
            }
        });
    }

    /** A batch that is out of range was lost by the source, unless its log start offset has passed the batch by now. */
    private void onAbsent(Search search, TailSearch.Step.Compare asked, Outcome.Beyond batch) {
        if (!batch.outOfRange()) {
            search.then()
                    .accept(new Found.NoAnswer(
                            "waiting for the source's high watermark to reach offset " + batch.next()));
            return;
        }
        questions.ask(new Question(search.id().topic(), search.id().partition(), -1, answer -> {
            if (answer.ok()) {
                TailSearch.Verdict verdict =
                        answer.sourceStart() >= batch.next() ? TailSearch.Verdict.UNKNOWN : TailSearch.Verdict.OTHER;
                search(search, TailSearch.next(asked, batch.base(), batch.next(), verdict));
            } else {
                search.then().accept(new Found.NoAnswer(answer.text()));
            }
        }));
    }

    private void cut(MirrorPartition id, CutSearch.Local local, long common, long sourceStart, Consumer<Found> then) {
        if (common >= local.end()) {
            then.accept(new Found.Cut(common, common, sourceStart));
            return;
        }
        mirror.onLoop(
                mirror.local().endIfTruncated(id, common),
                end -> then.accept(new Found.Cut(common, end, sourceStart)),
                failure -> then.accept(
                        new Found.NoAnswer("the destination log cannot be read: " + Texts.reason(failure))));
    }
}
