package io.kagami.mirror.copy.align;

import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.log.core.GapPadding;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.DeletionCheck.Deletion;
import io.kagami.mirror.status.DeletionCheck.Mistake;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.RetentionCheck.Verdict;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.RecordSlices;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.StreamsTopics;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a source whose log starts above the destination's end. The log restarts there, or is padded up to there while a consistent cut or a hold needs its
 * records, or the partition fails, by policy or to keep its records. Used on the mirror's loop only.
 */
final class RetentionGaps {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionGaps.class);
    private static final int BATCH_BYTES = 256 << 10;
    private static final int RETAINED_CHUNKS_AT_ONCE = 8;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final TruncationPlanner planner;
    private final LogTruncator truncator;
    private final TruncationGuard guard;
    private final RetentionCheck retention;
    private final DeletionCheck deletions;
    private final LeaderEvents events;
    private final Flow.Gate retainedChunks;

    /**
     * Continuations run only while {@code current} is true.
     *
     * @param then runs when the log continues at the source's log start
     * @param retry repeats the alignment, with the reason
     */
    record Gap(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            long firstMissing,
            long sourceStart,
            Runnable then,
            Consumer<String> retry)
            implements Cancellable {
        MirrorPartition id() {
            return part.id();
        }

        Gap from(long offset) {
            return new Gap(part, current, at, offset, sourceStart, then, retry);
        }
    }

    RetentionGaps(
            LeaderContext mirror,
            SourceCluster source,
            TruncationPlanner planner,
            LogTruncator truncator,
            TruncationGuard guard,
            RetentionCheck retention,
            DeletionCheck deletions,
            LeaderEvents events) {
        this.events = events;
        this.retainedChunks = new Flow.Gate(mirror.flow(), RETAINED_CHUNKS_AT_ONCE);
        this.mirror = mirror;
        this.source = source;
        this.planner = planner;
        this.truncator = truncator;
        this.guard = guard;
        this.retention = retention;
        this.deletions = deletions;
    }

    /**
     * This cluster has had the handed-over records, so their deletion is no loss, unless it would have kept them.
     *
     * @param follow moves the log to the source's log start offset without a ledger entry
     */
    void handle(Gap gap, Runnable follow) {
        long handedOver = mirror.handedOverOffset(gap.id());
        if (gap.firstMissing() >= handedOver) {
            loseRecords(gap);
            return;
        }
        mirror.whenDone(retention.check(gap.id().topic(), gap.current()), gap.ifCurrent(verdict -> {
            if (verdict == Verdict.UNKNOWN) {
                handle(gap, follow);
            } else if (verdict != Verdict.DELETE) {
                keepHandedOver(gap);
            } else {
                Deletion deletion = new Deletion(gap.id(), 0, Math.min(gap.sourceStart(), handedOver), -1);
                Runnable delete = gap.sourceStart() > handedOver ? () -> loseRecords(gap.from(handedOver)) : follow;
                unlessUnread(gap, deletion, () -> unlessKept(gap, deletion, delete));
            }
        }));
    }

    /** Once the log has the records again, their purge is kept like any other. */
    private void unlessKept(Gap gap, Deletion deletion, Runnable delete) {
        if (retained(gap).isEmpty()) {
            delete.run();
            return;
        }
        mirror.onLoop(
                deletions.keepsPurgeInCopyBack(deletion),
                gap.ifCurrent(keeps -> {
                    if (keeps) {
                        keepHandedOver(gap);
                    } else {
                        delete.run();
                    }
                }),
                gap.ifCurrent(failure -> gap.retry().accept(Texts.reason(failure))));
    }

    private Optional<CopyBack> retained(Gap gap) {
        return mirror.pushes()
                .retained()
                .pending(gap.id())
                .filter(found -> !found.holders().isEmpty());
    }

    /** The topic keeps what its source deletes, so the log takes these records from the range that retains them. */
    private void keepHandedOver(Gap gap) {
        CopyBack copy = retained(gap).orElse(null);
        if (copy == null) {
            loseRecords(gap);
        } else if (Lifecycle.firstAlignment(gap.part().owner().state())) {
            // After a crash, a first alignment would take the restored records for foreign ones. The first fetch finds
            // the gap again.
            gap.then().run();
        } else {
            findEnd(gap, end -> {
                if (end <= gap.firstMissing()) {
                    continueAt(gap, end);
                } else {
                    copyRetained(gap, copy, end);
                }
            });
        }
    }

    private void copyRetained(Gap gap, CopyBack copy, long end) {
        RetainedHistory history = new RetainedHistory(mirror, retainedChunks, gap.part(), copy, gap.current());
        truncator.change(
                gap.part(),
                history.copy(gap.firstMissing(), Math.min(end, copy.endOffset())),
                gap.current(),
                gap.ifCurrent(reached -> {
                    gap.part().owner().note(null);
                    if (!reached) {
                        loseRecords(gap);
                    } else if (end > copy.endOffset()) {
                        gap.retry().accept("the source has also deleted later records");
                    } else {
                        continueAt(gap, end);
                    }
                }),
                gap.ifCurrent(failure ->
                        gap.retry().accept("the kept records cannot be restored: " + Texts.reason(failure))));
    }

    /** A failover restores the handed-over records, so the partition halts if a group still needs them, or if that cannot be known. */
    private void unlessUnread(Gap gap, Deletion deletion, Runnable delete) {
        Consumer<String> keep = reason -> {
            if (planner.permitted(gap.part(), Permit.TRUNCATE_LOCAL)) {
                restart(gap);
            } else {
                halt(gap, kept(gap, reason));
            }
        };
        mirror.onLoop(
                deletions.findMistakeInCopyBack(deletion),
                gap.ifCurrent(mistake -> mistake.map(Mistake::cause).ifPresentOrElse(keep, delete)),
                gap.ifCurrent(failure -> keep.accept(Texts.reason(failure))));
    }

    private void loseRecords(Gap gap) {
        long lastMissing = gap.sourceStart() - 1;
        if (mirror.config().haltOnRetentionGap()) {
            halt(
                    gap,
                    StatusCode.RETENTION_GAP_HALTED.of(
                            "firstOffset", gap.firstMissing(), "lastOffset", lastMissing, "mirror", mirror.name()));
        } else if (beginsMirroring(gap)) {
            mirror.whenDone(retention.check(gap.id().topic(), gap.current()), gap.ifCurrent(verdict -> {
                switch (verdict) {
                    case DELETE -> restart(gap);
                    case UNKNOWN -> loseRecords(gap);
                    case HELD, OWN_RETENTION -> findEnd(gap, end -> keepLog(gap, end));
                }
            }));
        } else if (planner.permitted(gap.part(), Permit.TRUNCATE_LOCAL)) {
            restart(gap);
        } else if (gap.at().isEmpty() && gap.firstMissing() >= mirror.handedOverOffset(gap.id())) {
            pass(gap);
        } else {
            gap.part()
                    .owner()
                    .note(
                            "the source deleted offsets " + gap.firstMissing() + " to " + lastMissing
                                    + " before they were copied; waiting for the source's topic configs before local records are deleted");
            mirror.whenDone(retention.check(gap.id().topic(), gap.current()), gap.ifCurrent(verdict -> {
                gap.part().owner().note(null);
                switch (verdict) {
                    case DELETE -> pass(gap);
                    case UNKNOWN -> loseRecords(gap);
                    case HELD -> halt(gap, kept(gap, "the source's deletion of them is held"));
                    case OWN_RETENTION -> halt(gap, kept(gap, "the destination topic has its own retention"));
                }
            }));
        }
    }

    private Notice kept(Gap gap, String reason) {
        // The retained records of a handover would be deleted too.
        long start = gap.at().isEmpty() ? gap.firstMissing() : gap.at().startOffset();
        long end = Math.max(gap.at().endOffset(), Math.min(gap.sourceStart(), mirror.handedOverOffset(gap.id())));
        return StatusCode.RETENTION_GAP_KEPT.of(
                "firstOffset",
                gap.firstMissing(),
                "lastOffset",
                gap.sourceStart() - 1,
                "offsets",
                end - start,
                "startOffset",
                start,
                "endOffset",
                end,
                "reason",
                reason,
                "mirror",
                mirror.name(),
                "topic",
                gap.id().topic());
    }

    /** Records the gap, which is a loss even though mirroring halts, and fails the partition. */
    private void halt(Gap gap, Notice cause) {
        // The mark differs from that of the entry for continuing.
        LedgerEntry entry = planner.gapEntry(
                gap.part(),
                gap.firstMissing(),
                gap.sourceStart(),
                ~gap.sourceStart(),
                cause.cause() + "; nothing was truncated on the destination");
        planner.recordGap(
                gap.part(),
                gap.current(),
                entry,
                cause.cause(),
                () -> gap.part().owner().failed(Failure.permanent(cause)));
    }

    /** The destination may delete its records, as soon as no cut needs them. */
    private void pass(Gap gap) {
        boolean held = gap.part().fetch().heldOffset() < gap.sourceStart()
                && gap.firstMissing() == gap.at().endOffset()
                && !Lifecycle.firstAlignment(gap.part().owner().state());
        if (held) {
            findEnd(gap, end -> keepLog(gap, end));
        } else {
            restart(gap);
        }
    }

    /** A start or a restore may truncate what was written since the stop, but not the records that the topic keeps. */
    private boolean beginsMirroring(Gap gap) {
        return Lifecycle.firstAlignment(gap.part().owner().state())
                && !gap.at().isEmpty()
                && mirror.handedOverOffset(gap.id()) < 0;
    }

    private void findEnd(Gap gap, LongConsumer then) {
        Consumer<PartitionData> read = gap.ifCurrent(data -> onFirstBatch(gap, data, then));
        mirror.whenDone(
                source.probes()
                        .<Void>read(
                                gap.id(),
                                gap.sourceStart(),
                                BATCH_BYTES,
                                data -> Stages.after(() -> read.accept(data)),
                                reason -> Stages.after(
                                        () -> gap.ifCurrent(gap.retry()).accept(reason))),
                done -> {});
    }

    /** The source has deleted the log's records too, which is reviewed like any other deletion. */
    private void restart(Gap gap) {
        if (gap.at().isEmpty()) {
            restartAt(gap, gap.sourceStart(), Optional.empty());
            return;
        }
        gap.part().owner().note("reading the offsets of the source's groups after a retention gap");
        Deletion deletion = new Deletion(gap.id(), gap.part().fetch().reviewedOffset(), gap.sourceStart(), -1);
        mirror.onLoop(
                deletions.findMistake(deletion),
                gap.ifCurrent(mistake -> {
                    gap.part().owner().note(null);
                    if (mistake.isPresent()) {
                        findEnd(
                                gap,
                                end -> restartAt(gap, end < gap.firstMissing() ? gap.sourceStart() : end, mistake));
                    } else {
                        restartAt(gap, gap.sourceStart(), mistake);
                    }
                }),
                gap.ifCurrent(failure ->
                        gap.retry().accept("the source's deletion cannot be reviewed: " + Texts.reason(failure))));
    }

    /** Kafka Streams purges a record right after it has read it, so any restart can leave a gap in a repartition topic. That is no loss. */
    private void findReader(Gap gap, Consumer<Map<String, Long>> then) {
        if (!StreamsTopics.isRepartition(gap.id().topic())) {
            then.accept(Map.of());
            return;
        }
        mirror.onLoop(
                deletions.findPurgingApplication(new Deletion(gap.id(), gap.firstMissing(), gap.sourceStart(), -1)),
                gap.ifCurrent(then),
                gap.ifCurrent(failure ->
                        gap.retry().accept("the source's deletion cannot be reviewed: " + Texts.reason(failure))));
    }

    private void restartAt(Gap gap, long offset, Optional<Mistake> mistake) {
        findReader(gap, readBy -> restartAt(gap, offset, mistake, mistake.isEmpty() ? readBy : Map.of()));
    }

    private void restartAt(Gap gap, long offset, Optional<Mistake> mistake, Map<String, Long> readBy) {
        Removal.Extent missing = new Removal.Extent(gap.firstMissing(), offset);
        String why = missing.isEmpty()
                ? ""
                : report(gap, offset, readBy)
                        + "; the destination log was emptied and restarts at the source log start offset"
                        + mistake.map(found -> "; " + found.cause()).orElse("");
        // The start offset is the mark, because the gap may have grown after a crash.
        LogTruncator.Plan plan = new LogTruncator.Plan(
                Removal.restartAt(offset, Removal.Reason.SOURCE_START),
                missing,
                offset,
                -1,
                why,
                false,
                mistake,
                readBy,
                // Before a command's alignment, the log may have records that the source never had.
                readBy.isEmpty()
                        || Lifecycle.firstAlignment(gap.part().owner().state())
                        || planner.permitted(gap.part(), Permit.TRUNCATE_LOCAL));
        planner.run(gap.part(), gap.current(), plan, () -> {
            if (!missing.isEmpty() && readBy.isEmpty()) {
                mirror.meters().retentionGap(offset - gap.firstMissing());
            }
            continueAt(gap, offset);
        });
    }

    private String report(Gap gap, long endOffset, Map<String, Long> readBy) {
        gap.part().fetch().onUncopied(gap.firstMissing(), endOffset);
        if (!readBy.isEmpty()) {
            return "Kafka Streams application " + Texts.named(readBy.keySet(), Printable::of)
                    + " had read and purged offsets " + gap.firstMissing() + " to " + (endOffset - 1)
                    + " before they were copied, which is no loss";
        }
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("topic", gap.id().topic())
                .addKeyValue("partition", gap.id().partition())
                .addKeyValue("firstMissing", gap.firstMissing())
                .addKeyValue("sourceStart", gap.sourceStart())
                .log("Retention gap: mirroring continues at the source log start offset");
        Notice cause = StatusCode.RETENTION_GAP.of("firstOffset", gap.firstMissing(), "lastOffset", endOffset - 1);
        gap.part().onRetentionGap(cause);
        return cause.cause();
    }

    /** The source serves the batch that contains its log start offset whole, so the missing offsets end where that batch begins. */
    private void onFirstBatch(Gap gap, PartitionData data, LongConsumer then) {
        ByteBuffer batches = RecordSlices.of(data);
        Walk walk = BatchWalker.walk(batches, false);
        if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            gap.retry().accept("the source's log start offset has moved");
            return;
        }
        if (batches.hasRemaining() && walk.batches() == 0) {
            gap.retry().accept("the source's first batch is incomplete or invalid");
            return;
        }
        then.accept(walk.batches() == 0 ? gap.sourceStart() : Math.min(gap.sourceStart(), walk.firstOffset()));
    }

    private void keepLog(Gap gap, long endOffset) {
        if (endOffset == gap.firstMissing()) {
            continueAt(gap, endOffset);
            return;
        }
        findReader(gap, readBy -> keepLog(gap, endOffset, readBy));
    }

    private void keepLog(Gap gap, long endOffset, Map<String, Long> readBy) {
        mirror.onLoop(
                mirror.local().openTransactions(gap.id()),
                gap.ifCurrent(open -> {
                    boolean fits = open.size() <= endOffset - gap.firstMissing();
                    if (!fits && beginsMirroring(gap)) {
                        halt(gap, kept(gap, "the source no longer has them"));
                    } else if (!fits) {
                        restart(gap);
                    } else {
                        guard.check(
                                gap.part(),
                                gap.current(),
                                () -> announce(gap, endOffset, () -> pad(gap, endOffset, open, readBy)),
                                why -> gap.part().owner().failed(why));
                    }
                }),
                gap.ifCurrent(failure -> gap.retry().accept("the local log cannot be read: " + Texts.reason(failure))));
    }

    /** After a power loss or an unclean election, the gap can begin below the cut. */
    private void announce(Gap gap, long endOffset, Runnable then) {
        mirror.onLoop(
                events.beforePadding(gap.id(), gap.firstMissing(), endOffset),
                gap.ifCurrent(done -> then.run()),
                gap.ifCurrent(failure -> gap.retry()
                        .accept("waiting for the coordinator after a retention gap: " + Texts.reason(failure))));
    }

    private void pad(Gap gap, long endOffset, List<ProducerEntry> open, Map<String, Long> readBy) {
        String text = report(gap, endOffset, readBy);
        String action = text + "; the destination keeps its earlier records"
                + (beginsMirroring(gap) ? "" : " for the consistent cut")
                + (open.isEmpty() ? "" : ", and has aborted the transactions that were open in them");
        // The mark differs from those of a restart and a halt.
        long mark = TruncationPlanner.upTo(gap.firstMissing(), endOffset);
        LedgerEntry entry = planner.gapEntry(gap.part(), gap.firstMissing(), endOffset, mark, action)
                .withGroups(readBy);
        ByteBuffer padding =
                GapPadding.of(gap.firstMissing(), endOffset, gap.at().lastBatchEpoch(), open);
        planner.recordGap(
                gap.part(),
                gap.current(),
                entry,
                text,
                () -> truncator.change(
                        gap.part(),
                        mirror.local().appendMirrored(gap.id(), gap.firstMissing(), padding),
                        gap.current(),
                        gap.ifCurrent(outcome -> {
                            if (outcome.result() == Result.APPENDED) {
                                if (readBy.isEmpty()) {
                                    mirror.meters().retentionGap(endOffset - gap.firstMissing());
                                }
                                continueAt(gap, endOffset);
                            } else {
                                gap.retry()
                                        .accept("the local log cannot be continued after a retention gap: "
                                                + (outcome.result() == Result.NO_SPACE
                                                        ? "a disk is full"
                                                        : "its leader or its end offset has changed"));
                            }
                        }),
                        gap.ifCurrent(failure -> TruncationPlanner.fail(gap.part(), failure))));
    }

    private void continueAt(Gap gap, long endOffset) {
        if (endOffset < gap.sourceStart()) {
            int leaderEpoch =
                    source.leader(gap.id().topic(), gap.id().partition()).epoch();
            gap.part().fetch().skip(endOffset, gap.sourceStart(), leaderEpoch);
        }
        gap.then().run();
    }
}
