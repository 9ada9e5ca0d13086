package io.kagami.mirror;

import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.SourceCluster.Leader;
import io.kagami.mirror.core.BatchRules;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.FetchSession.Slot;
import io.kagami.mirror.core.HoleCheck;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceMark;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** From an answer of the source to the local log: walk, judge, append, follow the log start. One bad partition is its own affair. Loop only. */
final class DataPath implements SourceFetcher.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(DataPath.class);

    private final MirrorContext mirror;
    private final Events events;
    private final LogStartFollower starts;
    private SourceCluster source;
    private Fetchers fetchers;
    private Recreation recreation;
    private BadBatches bad;
    private CompactionWatch compaction;
    private TailProof tails;

    /** What the data path reports. */
    interface Events {
        void failed(MirrorPart part, Failure failure);

        /** Nothing was appended: the local leader epoch must rise first. */
        void epochTooLow(MirrorPart part);

        void raiseEpoch(MirrorPart part, int target);

        void appended(MirrorPart part);

        void outOfRange(MirrorPart part);

        /** The partition is off its fetcher until it is known whether the leader's log goes on where ours ends. */
        void compare(MirrorPart part);

        void diverged(MirrorPart part, int sourceEpoch, long sourceEnd);

        /** The source does not know the topic: it may be deleted. */
        void suspectDeleted(MirrorPart part);

        /** No append of the partition is in flight any more. */
        void quiet(MirrorPart part);
    }

    DataPath(MirrorContext mirror, Events events, LogStartFollower starts) {
        this.starts = starts;
        this.mirror = mirror;
        this.events = events;
    }

    void wire(SourceCluster cluster, Fetchers pool, CompactionWatch watch, BatchProbe probe) {
        this.source = cluster;
        this.fetchers = pool;
        this.recreation = new Recreation(mirror, cluster);
        this.compaction = watch;
        this.tails = new TailProof(probe);
        this.bad = new BadBatches(mirror, cluster, pool, events::failed);
    }

    @Override
    public void onPartition(SourceFetcher from, MirrorPart part, Slot asked, PartitionData data, FetchAnswer answer) {
        source.faults().onResponse(AclOperation.READ, part.id.topic(), data.errorCode());
        if (data.errorCode() != 0) {
            onError(part, data);
            return;
        }
        part.leaderErrors = 0;
        if (from.byName() && createdAnew(part, asked, data)) {
            return;
        }
        if (data.logStartOffset() >= 0) {
            part.sourceStart = data.logStartOffset();
        }
        if (data.highWatermark() >= 0) {
            measured(from, part, data.highWatermark());
        }
        if (data.divergingEpoch().endOffset() >= 0) {
            events.diverged(
                    part, data.divergingEpoch().epoch(), data.divergingEpoch().endOffset());
            return;
        }
        ByteBuffer batches = RecordSlices.of(data);
        if (batches.hasRemaining()) {
            onBatches(from, part, asked, batches, answer);
        } else {
            starts.follow(part);
        }
    }

    /** Asked by name, another topic that has it shows only in a log that goes back. */
    private boolean createdAnew(MirrorPart part, Slot asked, PartitionData data) {
        SourceMark now = new SourceMark(asked.leaderEpoch(), data.logStartOffset(), data.highWatermark());
        String why = part.mark.contradiction(now);
        part.mark = now;
        if (why != null) {
            recreation.note(part, -1, why);
            events.failed(part, Failure.permanent(why));
        }
        return why != null;
    }

    /** What the local log has of the source now, and had until the answer before this one. */
    private void measured(SourceFetcher from, MirrorPart part, long sourceEnd) {
        long end = mirror.local()
                .position(part.id)
                .map(at -> part.reached(at.endOffset()))
                .orElse(-1L);
        if (part.answered && part.sourceEnd >= 0 && end >= part.sourceEnd) {
            part.hadAllAtMs = Math.max(part.hadAllAtMs, from.measuredBeforeMs());
        }
        part.answered = true;
        ends(part, sourceEnd);
        part.measuredAtMs = from.requestedAtMs();
        hasAll(part, end);
    }

    private void ends(MirrorPart part, long sourceEnd) {
        if (part.sourceEnd != sourceEnd) {
            mirror.local().sourceEnd(part.id, sourceEnd);
        }
        part.sourceEnd = sourceEnd;
    }

    private static void hasAll(MirrorPart part, long end) {
        if (part.sourceEnd >= 0 && end >= part.sourceEnd) {
            part.hadAllAtMs = Math.max(part.hadAllAtMs, part.measuredAtMs);
        }
    }

    private void onBatches(SourceFetcher from, MirrorPart part, Slot asked, ByteBuffer batches, FetchAnswer answer) {
        Optional<Position> local = mirror.local().position(part.id);
        if (offline(part)) {
            events.failed(part, Failure.storage("its log cannot be written here, see the server's log"));
            return;
        }
        if (local.isEmpty()) {
            fetchers.leaderError(part, false);
            return;
        }
        Position at = local.get();
        if (compaction.holdsBack(part, at, from.answeredBeforeMs())) {
            return;
        }
        boolean empty = at.startOffset() == at.endOffset() && part.appendsInFlight == 0;
        Leader leader = source.leader(part.id.topic(), part.id.partition());
        Walk walk = BatchWalker.walk(batches, true);
        if (!empty && part.sourceStart >= asked.offset() && !starts.keeps(part)) {
            // the source keeps nothing of what is here, so nothing can be compared, and its first batch may reach below
            // its start: ours goes first
            from.move(part, asked);
            starts.follow(part);
            return;
        }
        long end = walk.nextOffset();
        if (end - asked.offset() != walk.records() || walk.firstOffset() != asked.offset()) {
            HoleCheck.Verdict holes = part.holes.judge(
                    batches, walk.validBytes(), asked.offset(), part.sourceEnd, mirror.compacted(part.id.topic()));
            if (holes instanceof HoleCheck.Verdict.Refuse refused) {
                bad.met(from, part, asked, batches, Failure.retryable(refused.text()));
                return;
            }
            int taken = ((HoleCheck.Verdict.Take) holes).bytes();
            if (taken < walk.validBytes()) {
                batches.limit(batches.position() + taken);
                walk = BatchWalker.walk(batches, false);
            }
        }
        BatchRules.Verdict verdict = BatchRules.judge(
                walk,
                new BatchRules.Facts(
                        asked.offset(),
                        asked.lastEpoch(),
                        empty,
                        source.fencingEpoch(leader.epoch()),
                        at.leaderEpoch()));
        if (verdict instanceof BatchRules.Verdict.Nothing) {
            // the limit cut the first batch; it comes whole when the partition is first in an answer
            from.move(part, asked);
        } else if (verdict instanceof BatchRules.Verdict.Append append) {
            append(from, part, asked, at, batches, walk, append, answer);
        } else if (verdict instanceof BatchRules.Verdict.Fence) {
            part.seenEpoch = Math.max(part.seenEpoch, walk.maxEpoch());
            events.epochTooLow(part);
        } else if (verdict instanceof BatchRules.Verdict.RefreshMetadata refresh) {
            part.note = refresh.text();
            mirror.meters().fetchError("UNKNOWN_SOURCE_EPOCH");
            fetchers.leaderError(part, false);
        } else if (verdict instanceof BatchRules.Verdict.Failed failed) {
            if (failed.failure().permanent()) {
                events.failed(part, failed.failure());
            } else {
                bad.met(from, part, asked, batches, failed.failure());
            }
        } else {
            throw new AssertionError(verdict);
        }
    }

    private void append(
            SourceFetcher from,
            MirrorPart part,
            Slot asked,
            Position at,
            ByteBuffer batches,
            Walk walk,
            BatchRules.Verdict.Append verdict,
            FetchAnswer answer) {
        ByteBuffer good = batches.slice(batches.position(), verdict.bytes());
        part.seenEpoch = Math.max(part.seenEpoch, walk.maxEpoch());
        // a leader that is written to reads its high watermark first and then its batches, which may go beyond it
        ends(part, Math.max(part.sourceEnd, walk.nextOffset()));
        if (verdict.raiseTo() >= 0) {
            events.raiseEpoch(part, verdict.raiseTo());
        }
        CompletionStage<AppendOutcome> append;
        if (verdict.restartAt() >= 0) {
            // the source's log starts inside its first batch: two steps here, so nothing is fetched ahead of them
            fetchers.detach(part);
            long base = verdict.restartAt();
            append = mirror.local().restartAt(part.id, base).thenCompose(moved -> mirror.local()
                    .appendMirrored(part.id, base, good));
        } else {
            from.move(
                    part,
                    new Slot(
                            walk.nextOffset(),
                            walk.lastEpoch(),
                            asked.leaderEpoch(),
                            mirror.config().fetch().partitionBytes()));
            // after a batch that was put aside the log ends before it
            boolean skips = part.next(at.endOffset(), asked.leaderEpoch()) == asked.offset();
            long end = skips ? at.endOffset() : asked.offset();
            append = tails.of(part, from.connection(), at)
                    .thenCompose(proven -> mirror.local().appendMirrored(part.id, end, good));
        }
        part.appendsInFlight++;
        answer.retain();
        long generation = part.generation;
        append.whenComplete((outcome, failure) -> {
            answer.release();
            mirror.turns().post(() -> onAppended(part, generation, walk, verdict.bytes(), outcome, failure));
        });
    }

    void followStart(MirrorPart part) {
        starts.follow(part);
    }

    /** Looks at those too for which nothing new came since their connection was made; asked at every refresh. */
    void prove(Collection<MirrorPart> parts) {
        for (MirrorPart part : parts) {
            Connection connection = part.fetcher == null ? null : part.fetcher.connection();
            Optional<Position> at = mirror.local().position(part.id);
            if (connection != null && part.answered && at.isPresent() && part.provenOn != connection) {
                long generation = part.generation;
                tails.of(part, connection, at.get()).whenComplete((proven, why) -> {
                    if (why instanceof TailProof.Missing missing
                            && missing.rewritten()
                            && generation == part.generation) {
                        events.failed(part, Failure.realign(missing.getMessage()));
                    }
                });
            }
        }
    }

    private void onAppended(
            MirrorPart part, long generation, Walk walk, int bytes, AppendOutcome outcome, Throwable failure) {
        part.appendsInFlight--;
        boolean current = generation == part.generation;
        Throwable why = failure == null ? null : Causes.of(failure);
        if (why instanceof TailProof.Missing missing) {
            if (current && missing.rewritten()) {
                events.failed(part, Failure.realign(missing.getMessage()));
            } else if (current) {
                part.note = missing.getMessage();
                fetchers.leaderError(part, false);
            }
        } else if (failure != null) {
            String text = "local append at offset " + walk.firstOffset() + " failed: " + SourceCluster.text(why);
            LOG.atError()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("partition", part)
                    .setCause(why)
                    .log("A mirrored append failed");
            // an answer that came while the log went offline has taken the partition off its fetcher already
            if (current || offline(part)) {
                boolean storage = why instanceof StorageFault;
                events.failed(part, storage ? Failure.storage(text) : Failure.realign(text));
            }
        } else {
            switch (outcome.result()) {
                case APPENDED -> {
                    part.mirroredBytes += bytes;
                    hasAll(part, part.reached(outcome.position().endOffset()));
                    mirror.meters().appended(part.id.topic(), bytes, walk.records(), walk.batches());
                    events.appended(part);
                    starts.follow(part);
                }
                case STALE -> {
                    if (current) {
                        fetchers.detach(part); // fetched again from the real log end below
                    }
                }
                case NOT_MIRRORED -> {
                    if (current) {
                        fetchers.leaderError(part, false);
                    }
                }
                case EPOCH_TOO_LOW -> {
                    if (current) {
                        events.epochTooLow(part);
                    }
                }
            }
        }
        if (part.appendsInFlight == 0) {
            events.quiet(part);
            fetchers.attach(part);
        }
    }

    /** Its log was there when mirroring began, and the topic still is. */
    private boolean offline(MirrorPart part) {
        return part.phase() == Phase.MIRRORING
                && mirror.local().position(part.id).isEmpty()
                && mirror.cluster()
                        .topic(part.id.topic())
                        .filter(topic -> topic.topicId().equals(part.id.topicId()))
                        .isPresent();
    }

    private void onError(MirrorPart part, PartitionData data) {
        Errors error = Errors.forCode(data.errorCode());
        mirror.meters().fetchError(error.name());
        switch (error) {
            case OFFSET_OUT_OF_RANGE -> events.outOfRange(part);
            case NOT_LEADER_OR_FOLLOWER,
                    FENCED_LEADER_EPOCH,
                    UNKNOWN_LEADER_EPOCH,
                    LEADER_NOT_AVAILABLE,
                    REPLICA_NOT_AVAILABLE,
                    OFFSET_NOT_AVAILABLE,
                    KAFKA_STORAGE_ERROR,
                    NOT_CONTROLLER -> fetchers.leaderError(part, hinted(part, data));
            case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INCONSISTENT_TOPIC_ID -> {
                fetchers.leaderError(part, false);
                events.suspectDeleted(part);
            }
            case TOPIC_AUTHORIZATION_FAILED ->
                events.failed(
                        part,
                        Failure.untilResolved("the source refuses READ on topic " + part.id.topic()
                                + "; add that ACL for the mirror's principal"));
            default -> events.failed(part, fetchFailure(error));
        }
    }

    /** An outage within the source, such as of its remote store, may outlast any number of attempts. */
    private static Failure fetchFailure(Errors error) {
        String text = "the source answered a fetch with " + error.name();
        boolean outage = error == Errors.UNKNOWN_SERVER_ERROR
                || (error.exception() instanceof RetriableException && error != Errors.CORRUPT_MESSAGE);
        return outage
                ? Failure.untilResolved(text + "; see the source broker's log. The fetch is retried until it succeeds")
                : Failure.retryable(text);
    }

    private boolean hinted(MirrorPart part, PartitionData data) {
        return source.hint(
                part.id.topic(),
                part.id.partition(),
                data.currentLeader().leaderId(),
                data.currentLeader().leaderEpoch());
    }

    @Override
    public void onUncompared(List<MirrorPart> parts) {
        fetchers.identify(parts, events::compare);
    }

    @Override
    public void onLost(SourceFetcher from, Throwable why) {
        mirror.meters().fetchError("CONNECTION_LOST");
        LOG.atDebug()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("sourceBroker", from.node())
                .addKeyValue("reason", SourceCluster.text(why))
                .log("Lost the connection to a source broker");
        fetchers.refreshSoon();
    }

    @Override
    public void onTooLarge(MirrorPart part, String text) {
        mirror.meters().fetchError("ANSWER_TOO_LARGE");
        events.failed(part, Failure.retryable(text));
    }

    @Override
    public void onUnusable(SourceFetcher from, String text) {
        from.parts().forEach(part -> events.failed(part, Failure.retryable(text)));
    }

    /** Whether a raise in the background is needed although no data came. */
    EpochFence.Verdict fence(MirrorPart part, Position local) {
        Leader leader = source.leader(part.id.topic(), part.id.partition());
        return EpochFence.judge(part.seenEpoch, leader.epoch(), local.leaderEpoch());
    }
}
