package io.kagami.mirror.copy.fetch;

import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.fetch.core.BatchRules;
import io.kagami.mirror.copy.fetch.core.HoleCheck;
import io.kagami.mirror.copy.fetch.core.Overlap;
import io.kagami.mirror.copy.fetch.core.SourceMark;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceCluster.Leader;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.records.RecordSlices;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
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

/**
 * Validates each partition of a fetch response, appends its batches and follows the log start offset. An error affects only its own partition. Used on
 * the mirror's loop only.
 */
final class FetchResponseHandler implements SourceFetcher.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(FetchResponseHandler.class);

    private final LeaderContext mirror;
    private final LogStartFollower starts;
    private final SourceCluster source;
    private final FetcherPool fetchers;
    private final RecreatedTopics recreation;
    private final BadBatches bad;
    private final CompactionWatch compaction;
    private final TailCheck tails;
    private final BlockedLogs blocked;
    private final BufferGate gate;
    private final HiddenTails hidden;
    private final TransactionWatch transactions;

    FetchResponseHandler(
            LeaderContext mirror,
            SourceCluster source,
            FetcherPool fetchers,
            CompactionWatch compaction,
            LogStartFollower starts,
            RecreatedTopics recreation,
            BatchProbe probe,
            BlockedLogs blocked,
            BufferGate gate) {
        this.transactions = new TransactionWatch(mirror);
        this.gate = gate;
        this.blocked = blocked;
        this.mirror = mirror;
        this.source = source;
        this.fetchers = fetchers;
        this.compaction = compaction;
        this.starts = starts;
        this.recreation = recreation;
        this.tails = new TailCheck(mirror.executor(), probe);
        this.bad = new BadBatches(mirror, fetchers);
        this.hidden = new HiddenTails(mirror, source, this);
    }

    void close() {
        hidden.close();
    }

    @Override
    public void onPartition(
            SourceFetcher from, PartitionFetch part, Slot requested, PartitionData data, ResponseBuffer buffer) {
        source.faults().onResponse(AclOperation.READ, part.id().topic(), data.errorCode());
        if (data.errorCode() != 0) {
            onError(part, data);
            return;
        }
        part.assignment().onServed();
        if (from.byName() && isRecreated(part, requested, data)) {
            return;
        }
        if (data.logStartOffset() >= 0) {
            part.onSourceStart(data.logStartOffset());
        }
        if (data.highWatermark() >= 0) {
            part.onHighWatermark(from, data.highWatermark());
        }
        if (data.divergingEpoch().endOffset() >= 0) {
            part.owner()
                    .diverged(
                            data.divergingEpoch().epoch(), data.divergingEpoch().endOffset());
            return;
        }
        if (from.dialect().hidesAborted()) {
            hidden.onStableOffset(part, requested.offset(), data.lastStableOffset());
        }
        ByteBuffer batches = RecordSlices.of(data);
        if (!batches.hasRemaining()) {
            starts.follow(part);
            return;
        }
        Walk walk = verify(batches);
        Optional<ByteBuffer> trimmed = from.dialect().rebuildsBatches()
                ? Overlap.trim(batches, walk, requested.offset(), requested.lastEpoch())
                : Optional.empty();
        onBatches(
                from,
                part,
                requested,
                trimmed.orElse(batches),
                trimmed.map(FetchResponseHandler::verify).orElse(walk),
                buffer);
    }

    /** Without topic ids, a recreated topic shows only in offsets that move backwards. */
    private boolean isRecreated(PartitionFetch part, Slot requested, PartitionData data) {
        SourceMark now = new SourceMark(requested.leaderEpoch(), data.logStartOffset(), data.highWatermark());
        Notice why = part.checkMark(now);
        if (why != null) {
            recreation.note(part, -1, why.cause());
            part.owner().failed(Failure.permanent(why));
        }
        return why != null;
    }

    /** Checks the headers and checksums of fetched batches. */
    static Walk verify(ByteBuffer batches) {
        return BatchWalker.walk(batches, true);
    }

    @Override
    public void onBatches(
            SourceFetcher from,
            PartitionFetch part,
            Slot requested,
            ByteBuffer batches,
            Walk walk,
            ResponseBuffer buffer) {
        Optional<Position> local = mirror.local().position(part.id());
        if (offline(part)) {
            part.owner().failed(Failure.storage(StatusCode.LOG_OFFLINE.of()));
            return;
        }
        if (local.isEmpty()) {
            fetchers.leaderError(part, false);
            return;
        }
        if (part.isWriting() && !part.tail().startedOn(from.connection())) {
            // The tail check must see the appends of the previous connection. The partition is reattached when they
            // finish.
            fetchers.detach(part);
            return;
        }
        Position at = local.get();
        boolean sparse = walk.batches() > 0
                && (walk.firstOffset() > requested.offset()
                        || walk.nextOffset() - walk.firstOffset() != walk.records());
        if (compaction.holdsBack(part, at, sparse, from.previousResponseAt())) {
            return;
        }
        boolean empty = at.startOffset() == at.endOffset() && !part.isWriting();
        Leader leader = source.leader(part.id().topic(), part.id().partition());

        if (!empty && part.sourceStart() >= requested.offset() && !starts.keeps(part)) {
            // The source has deleted all local records, and its first batch may overlap them.
            // The local log start offset must move first.
            from.move(part, requested);
            starts.follow(part);
            return;
        }
        // The source's log can start inside the batch that continues this one.
        boolean continues = walk.firstOffset() == at.endOffset()
                && requested.offset() <= part.sourceStart()
                && part.reached(at.endOffset()) == requested.offset();
        long expected = continues ? at.endOffset() : requested.offset();
        if (walk.nextOffset() - expected != walk.records() || walk.firstOffset() != expected) {
            HoleCheck.Verdict holes = part.holes()
                    .judge(
                            batches,
                            walk.validBytes(),
                            expected,
                            part.sourceEnd(),
                            mirror.compacted(part.id().topic()));
            if (holes instanceof HoleCheck.Verdict.Refuse refused) {
                bad.onCorruptBatch(from, part, requested, batches, Failure.retryable(refused.cause()));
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
                        expected, requested.lastEpoch(), empty, source.fencingEpoch(leader.epoch()), at.leaderEpoch()));
        if (verdict instanceof BatchRules.Verdict.Nothing) {
            // The size limit truncated the first batch. It arrives whole when it leads a response.
            from.move(part, requested);
        } else if (verdict instanceof BatchRules.Verdict.Append append) {
            ByteBuffer valid = batches.slice(batches.position(), append.bytes());
            Optional<Failure> lost =
                    mirror.pushes().retained().pending(part.id()).flatMap(copy -> copy.lossIn(valid, expected));
            if (lost.isPresent()) {
                part.owner().failed(lost.get());
            } else if (append.restartAt() >= 0 && replacesDeletedRecord(part, valid)) {
                part.owner().failed(Failure.realign(StatusCode.TAIL_DIFFERS.of()));
            } else {
                append(from, part, requested, at, batches, walk, append, buffer);
            }
        } else if (verdict instanceof BatchRules.Verdict.Fence) {
            part.onBatchEpoch(walk.maxEpoch());
            part.owner().epochTooLow();
        } else if (verdict instanceof BatchRules.Verdict.RefreshMetadata refresh) {
            part.owner().note(refresh.text());
            mirror.meters().fetchError("UNKNOWN_SOURCE_EPOCH");
            fetchers.leaderError(part, false);
        } else if (verdict instanceof BatchRules.Verdict.Failed failed) {
            if (failed.failure().permanent()) {
                part.owner().failed(failed.failure());
            } else {
                bad.onCorruptBatch(from, part, requested, batches, failed.failure());
            }
        } else {
            throw new AssertionError(verdict);
        }
    }

    /** The tail check for batches that begin below the end of an empty log, and so contain the offset to compare. */
    private boolean replacesDeletedRecord(PartitionFetch part, ByteBuffer batches) {
        return mirror.local()
                .startDigest(part.id())
                .filter(digest -> part.sourceStart() < digest.startOffset())
                .filter(digest -> SameRecords.judge(digest, batches) == TailSearch.Verdict.OTHER)
                .isPresent();
    }

    private void append(
            SourceFetcher from,
            PartitionFetch part,
            Slot requested,
            Position at,
            ByteBuffer batches,
            Walk walk,
            BatchRules.Verdict.Append verdict,
            ResponseBuffer buffer) {
        ByteBuffer good = batches.slice(batches.position(), verdict.bytes());
        part.onBatchEpoch(walk.maxEpoch());
        // A leader reads its high watermark before its batches, which can therefore exceed it.
        part.onValidated(walk, good);
        transactions.onBatches(good);
        if (verdict.raiseTo() >= 0) {
            part.owner().raiseEpoch(verdict.raiseTo());
        }
        CompletionStage<AppendOutcome> append;
        if (verdict.restartAt() >= 0) {
            // The source's log starts inside a batch. Fetching pauses while the log is moved.
            fetchers.detach(part);
            long base = verdict.restartAt();
            Removal ofNothing =
                    Removal.restartAt(base, Removal.Reason.SOURCE_START).announcedUpTo(0);
            append = mirror.local()
                    .remove(part.id(), ofNothing)
                    .thenCompose(moved -> mirror.local().appendMirrored(part.id(), base, good));
        } else {
            from.move(
                    part,
                    new Slot(
                            walk.nextOffset(),
                            walk.lastEpoch(),
                            requested.leaderEpoch(),
                            mirror.config().fetch().partitionBytes()));
            // After skipped offsets, the log ends below the fetch offset.
            boolean skips = part.fetchOffset(at.endOffset(), requested.leaderEpoch()) == requested.offset();
            long end = skips ? at.endOffset() : requested.offset();
            part.recentPieces().onBatches(end, good);
            append = tails.of(part, from.connection(), at)
                    .thenCompose(passed -> mirror.local().appendMirrored(part.id(), end, good));
        }
        part.beginWrite();
        blocked.onAppend(part);
        buffer.retain();
        long generation = part.generation();
        append.whenComplete((outcome, failure) -> {
            buffer.release();
            mirror.executor().post(() -> onAppended(part, generation, walk, verdict.bytes(), outcome, failure));
        });
    }

    /** Checks the tails of partitions that have received no records on their connection. Called at each metadata refresh. */
    void checkTail(Collection<PartitionFetch> parts) {
        for (PartitionFetch part : parts) {
            Connection connection =
                    part.fetcher() == null ? null : part.fetcher().connection();
            Optional<Position> at = mirror.local().position(part.id());
            if (connection != null
                    && part.assignment().responded()
                    && at.isPresent()
                    && !part.isWriting()
                    && !part.tail().startedOn(connection)) {
                long generation = part.generation();
                tails.of(part, connection, at.get()).whenComplete((passed, why) -> {
                    if (why instanceof TailCheck.NotPassed missing
                            && missing.rewritten()
                            && generation == part.generation()) {
                        part.owner().failed(Failure.realign(StatusCode.TAIL_DIFFERS.of()));
                    }
                });
            }
        }
    }

    private void onAppended(
            PartitionFetch part, long generation, Walk walk, int bytes, AppendOutcome outcome, Throwable failure) {
        part.endWrite();
        boolean current = generation == part.generation();
        Throwable why = failure == null ? null : Causes.of(failure);
        if (why instanceof TailCheck.NotPassed missing) {
            if (current && missing.rewritten()) {
                part.owner().failed(Failure.realign(StatusCode.TAIL_DIFFERS.of()));
            } else if (current) {
                part.owner().note(missing.getMessage());
                fetchers.leaderError(part, false);
            }
        } else if (failure != null) {
            Notice cause = StatusCode.PARTITION_ERROR.of(
                    "reason",
                    "the append to the local log at offset " + walk.firstOffset() + " failed: " + Texts.reason(why));
            LOG.atError()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("partition", part)
                    .setCause(why)
                    .log("A mirrored append failed");
            // If the log went offline, another response may have detached the partition already.
            if (current || offline(part)) {
                boolean storage = why instanceof StorageFault;
                part.owner().failed(storage ? Failure.storage(cause) : Failure.realign(cause));
            }
        } else {
            switch (outcome.result()) {
                case APPENDED -> {
                    part.onAppended(bytes, outcome.position().endOffset());
                    mirror.meters().appended(part.id().topic(), bytes, walk.records(), walk.batches());
                    part.owner().appended();
                    gate.onAppended(bytes);
                    starts.follow(part);
                }
                case STALE -> {
                    if (current) {
                        fetchers.detach(part); // reattached below, at the actual log end offset
                    }
                }
                case NO_SPACE -> blocked.onNoSpace(part);
                case NOT_MIRRORED -> {
                    if (current) {
                        fetchers.leaderError(part, false);
                    }
                }
                case EPOCH_TOO_LOW -> {
                    if (current) {
                        part.owner().epochTooLow();
                    }
                }
            }
        }
        if (!part.isWriting()) {
            part.owner().writesFinished();
            fetchers.attach(part);
        }
    }

    /** Whether the log has gone offline while its topic still exists. */
    private boolean offline(PartitionFetch part) {
        return part.phase() == Phase.MIRRORING
                && mirror.local().position(part.id()).isEmpty()
                && mirror.cluster()
                        .topic(part.id().topic())
                        .filter(topic -> topic.topicId().equals(part.id().topicId()))
                        .isPresent();
    }

    private void onError(PartitionFetch part, PartitionData data) {
        Errors error = Errors.forCode(data.errorCode());
        mirror.meters().fetchError(error.name());
        switch (error) {
            case OFFSET_OUT_OF_RANGE -> part.owner().outOfRange();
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
                part.owner().topicUnknown();
            }
            default ->
                part.owner()
                        .failed(fetchFailure(
                                error, source.prefix().strip(part.id().topic())));
        }
    }

    /** An outage within the source, such as of its remote store, may outlast any number of attempts. */
    private static Failure fetchFailure(Errors error, String topic) {
        if (error == Errors.TOPIC_AUTHORIZATION_FAILED) {
            return Failure.untilResolved(StatusCode.READ_DENIED.of("topic", topic));
        }
        boolean outage = error == Errors.UNKNOWN_SERVER_ERROR
                || (error.exception() instanceof RetriableException && error != Errors.CORRUPT_MESSAGE);
        return outage
                ? Failure.untilResolved(StatusCode.SOURCE_OUTAGE.of("error", error.name()))
                : Failure.retryable(StatusCode.PARTITION_ERROR.of(
                        "reason", "the source responded to a fetch with " + error.name()));
    }

    private boolean hinted(PartitionFetch part, PartitionData data) {
        return source.hint(
                part.id().topic(),
                part.id().partition(),
                data.currentLeader().leaderId(),
                data.currentLeader().leaderEpoch());
    }

    @Override
    public void onUncompared(List<PartitionFetch> parts) {
        fetchers.identify(parts, part -> part.owner().sourceLeaderChanged());
    }

    @Override
    public void onLost(SourceFetcher from, Throwable why) {
        mirror.meters().fetchError("CONNECTION_LOST");
        LOG.atDebug()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("sourceBroker", from.node())
                .addKeyValue("reason", Texts.reason(why))
                .log("Lost the connection to a source broker");
        fetchers.refreshSoon();
    }

    @Override
    public void onTooLarge(PartitionFetch part, Notice cause) {
        mirror.meters().fetchError("ANSWER_TOO_LARGE");
        part.owner().failed(Failure.retryable(cause));
    }

    @Override
    public void onUnusable(SourceFetcher from, Notice cause) {
        from.parts().forEach(part -> part.owner().failed(Failure.retryable(cause)));
    }
}
