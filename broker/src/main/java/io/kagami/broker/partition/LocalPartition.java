package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.Appended;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogIntegrity;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.LastTransaction;
import io.kagami.log.core.ProducerCheck;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerFault;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A partition with its log on this broker. Fields are written by the loop alone and read by anyone. */
final class LocalPartition implements Replica {
    private static final Logger LOG = LoggerFactory.getLogger(LocalPartition.class);

    private final String topic;
    private final Uuid topicId;
    private final int number;
    private final PartitionQueue loop;
    /** Consumers, which wait for the high watermark. */
    private final FetchWaiters waiters = new FetchWaiters();
    /** Followers, which wait for the log end. */
    private final FetchWaiters followers = new FetchWaiters();

    private final ReplicaRole role;
    private final SpaceGate space;
    private final MirrorWrites mirrorWrites;
    private final RemovalHolds holds;
    private final RecordRemover remover;
    private final boolean flushesUnreplicated;
    private final ReplicaBackup backup = new ReplicaBackup(this);
    private volatile PartitionLog log;
    /** Who may append when the log can be used. */
    private volatile Mode mode;
    /** The log cannot be written; it may be readable. */
    private volatile boolean offline;
    /** The leader epoch in which it went offline. */
    private volatile int lastEpochOnline;

    private volatile int renewals;
    private volatile String mirror;
    private volatile int leaderEpoch;
    private volatile int fetchedInEpoch = -1;
    private volatile TopicRules rules;
    private volatile boolean deleted;

    /** Read-only for a handover. Open transactions can still end. */
    private boolean handingOver;

    private final PendingTruncation truncation;
    private final PrefixRebuild rebuild;

    /**
     * @param log null when there is none: the partition is offline then
     * @param onTruncated called when {@link #truncatedIndex} has changed, or a withheld leader can report it
     */
    LocalPartition(
            String topic,
            Uuid topicId,
            int number,
            PartitionQueue loop,
            PartitionLog log,
            Mode mode,
            String mirror,
            int leaderEpoch,
            TopicRules rules,
            LocalNode node,
            SpaceGate space,
            RemovalHolds holds,
            Partitions partitions,
            Runnable onTruncated) {
        this.topic = topic;
        this.truncation = new PendingTruncation(node, onTruncated);
        this.rebuild = new PrefixRebuild(this, partitions, node.id(), onTruncated);
        this.topicId = topicId;
        this.number = number;
        this.loop = loop;
        this.space = space;
        this.mirrorWrites = new MirrorWrites(this, space);
        this.holds = holds;
        this.remover = new RecordRemover(this, holds);
        this.flushesUnreplicated = node.flushesUnreplicated();
        this.log = log;
        this.mode = mode;
        this.offline = log == null || log.offline();
        this.mirror = mirror;
        this.leaderEpoch = leaderEpoch;
        this.lastEpochOnline = leaderEpoch;
        this.rules = rules;
        this.role = new ReplicaRole(new PartitionId(topicId, number), topic + "-" + number, node, waiters::passed);
    }

    @Override
    public String topic() {
        return topic;
    }

    @Override
    public Uuid topicId() {
        return topicId;
    }

    @Override
    public int partition() {
        return number;
    }

    @Override
    public Mode mode() {
        return offline ? Mode.OFFLINE : mode;
    }

    @Override
    public boolean readable() {
        PartitionLog current = log;
        return current != null && (!offline || current.readable());
    }

    @Override
    public String trouble() {
        PartitionLog current = log;
        if (!offline) {
            return "";
        }
        return current == null
                ? "its log is in a data directory that is offline, or could not be made"
                : current.fault().map(Throwable::getMessage).orElse("its storage failed");
    }

    @Override
    public int renewals() {
        return renewals;
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public TopicRules rules() {
        return rules;
    }

    @Override
    public LogView view() {
        PartitionLog current = log;
        if (current == null) {
            throw new StorageFault(this + " has no usable log; an earlier line says why", null);
        }
        return current.view();
    }

    @Override
    public long highWatermark() {
        return watermarks(view()).high();
    }

    @Override
    public Watermarks watermarks(LogView view) {
        return role.watermarks(view);
    }

    @Override
    public long committedReadLimit() {
        PartitionLog current = log;
        long transactionalEnd = isReadOnly() && current != null && !current.offline()
                ? current.producers().transactionalEndOffset()
                : 0;
        long limit = transactionalEnd > 0 ? holds.committedReadLimit(this) : NO_LIMIT;
        // A failover drops nothing from a tail without transactions.
        return transactionalEnd > limit ? limit : NO_LIMIT;
    }

    /** Any thread. */
    void wakeConsumers() {
        waiters.wakeAll();
    }

    @Override
    public boolean watermarksAreCurrent() {
        return role.watermarksAreCurrent();
    }

    @Override
    public ReplicaRole role() {
        return role;
    }

    @Override
    public int tenure() {
        return role.tenure();
    }

    @Override
    public boolean underMinIsr() {
        return role.underMinIsr();
    }

    @Override
    public CompletionStage<Void> committed(int tenure, long endOffset, long timeoutMs) {
        CompletionStage<Void> replicated = role.committed(tenure, endOffset, timeoutMs);
        // The source still has the records of a mirror partition.
        return backup.acknowledged(
                flushesUnreplicated && !isReadOnly()
                        ? replicated.thenCompose(done -> flushedIfUnreplicated(endOffset))
                        : replicated);
    }

    /** It follows the commit, because the ISR can shrink while a write waits. */
    private CompletionStage<Void> flushedIfUnreplicated(long endOffset) {
        if (role.image().isr().size() > 1 || log == null || log.isFlushedBelow(endOffset)) {
            return CompletableFuture.completedFuture(null);
        }
        return AppendFaults.translate(flushed());
    }

    @Override
    public CompletionStage<Void> replicate(LeaderResponse response) {
        return onLoop(() -> apply(response)).thenCompose(flush -> flush);
    }

    @Override
    public CompletionStage<Void> replicate(LeaderResponse response, Executor fetcher) {
        return onLoop(task -> loop.execute(task, fetcher), () -> apply(response))
                .thenCompose(flush -> flush);
    }

    private CompletionStage<Void> apply(LeaderResponse response) {
        refuseIfOffline();
        long end = log.view().endOffset();
        if (response.leaderEpoch() == leaderEpoch && response.fetchOffset() == end && role.settled()) {
            space.replicate(this, log, response);
        }
        // Records that a crash or a restore brought back could outrank the committed ones in an election.
        if (log.view().endOffset() < end) {
            return truncation.durable(flushed());
        }
        boolean grew = log.view().endOffset() > end;
        if (grew) {
            mirrorWrites.onReplicated(log.view().endOffset());
        }
        // What the leader forces before it relies on it, its followers force before they acknowledge it.
        boolean forced = grew && (mirrorWrites.isStopping() || OwnTopics.reserved(topic));
        return forced || log.flushDue() ? flushed() : CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean settled() {
        return role.settled();
    }

    @Override
    public List<Integer> followersApart(boolean inSyncOnly) {
        return role.apart(inSyncOnly);
    }

    @Override
    public long truncatedIndex() {
        return truncation.durableIndex();
    }

    @Override
    public Optional<LogIntegrity> integrity() {
        return offline ? Optional.empty() : log.integrity();
    }

    @Override
    public Optional<LogPrefix> evictedPrefix() {
        return log.evictedPrefix();
    }

    @Override
    public RecordRemover remover() {
        return remover;
    }

    ReplicaBackup backup() {
        return backup;
    }

    /** See {@link PrefixRebuild#obstacle}. */
    Optional<String> awaitedBucket() {
        return offline ? Optional.empty() : rebuild.obstacle();
    }

    MirrorWrites mirrorWrites() {
        return mirrorWrites;
    }

    /** A repair may have changed the log below its end. Any thread. */
    void onRepaired() {
        change(() -> role.repaired(log.view()));
    }

    @Override
    public CompletionStage<?> advanceLoss(DamagedRange range, DamagedRange.State next) {
        return change(() -> log.integrity().orElseThrow().advance(range, next));
    }

    @Override
    public boolean dropsDamagedTail(int self, int fetchEpoch) {
        if (!hasDamagedTail(self)) {
            fetchedInEpoch = fetchEpoch;
            return false;
        }
        change(() -> {
            if (hasDamagedTail(self)) {
                remover.remove(Removal.from(log.view().intactEndOffset(), Reason.DAMAGED_TAIL));
            }
        });
        return true;
    }

    /** An eligible replica keeps its log end, because it may be elected. So does one that has fetched, because the leader may be adding it to the ISR. */
    private boolean hasDamagedTail(int self) {
        LogView view = view();
        return view.intactEndOffset() < view.endOffset()
                && fetchedInEpoch != leaderEpoch
                && !role.image().isr().contains(self)
                && !role.image().elr().contains(self);
    }

    /** On the loop, after an append of this broker's own. */
    void announceAppend() {
        LogView view = log.view();
        followers.passed(view.endOffset());
        role.appended(view);
    }

    private void wakeAll() {
        waiters.wakeAll();
        followers.wakeAll();
        role.announceChange();
    }

    @Override
    public void sourceEnd(long end) {
        mirrorWrites.sourceEnd(end);
    }

    @Override
    public void sourceStart(long offset) {
        mirrorWrites.sourceStart(offset);
    }

    @Override
    public LocalPushes.SourceRange sourceRange() {
        return new LocalPushes.SourceRange(mirrorWrites.sourceStart(), mirrorWrites.sourceEnd());
    }

    @Override
    public long pushableOffset() {
        return remover.pushableOffset();
    }

    @Override
    public boolean comesAgain(long offset) {
        long known = mirrorWrites.sourceEnd();
        return mode == Mode.MIRRORED && (known < 0 || offset <= known);
    }

    @Override
    public Executor loop() {
        return loop;
    }

    @Override
    public long blockedMs() {
        return loop.loop().busyMs();
    }

    @Override
    public boolean hasTasks() {
        return !loop.isEmpty();
    }

    PartitionQueue owner() {
        return loop;
    }

    @Override
    public CompletionStage<Appended> append(ByteBuffer batches) {
        return append(batches, () -> true);
    }

    @Override
    public CompletionStage<Appended> appendIfBegun(ByteBuffer batch) {
        return append(batch, () -> log.producers().hasBegun(batch, batch.position()));
    }

    @Override
    public CompletionStage<Appended> appendBumpedMarker(ByteBuffer marker) {
        return append(marker, () -> {
            ProducerCheck.requireBumpedEpoch(log.producers(), marker, marker.position());
            return true;
        });
    }

    private CompletionStage<Appended> append(ByteBuffer batches, BooleanSupplier precondition) {
        CompletableFuture<Appended> result = new CompletableFuture<>();
        Runnable work = () -> {
            CompletableFuture<Appended> written = new CompletableFuture<>();
            settle(written, () -> {
                refuseUnlessWritable();
                if (handingOver && !BatchHeader.control(batches, batches.position())) {
                    throw new ReadOnlyTopicException(
                            "Topic " + topic + " is read-only: it is being handed over to another cluster.");
                }
                if (!precondition.getAsBoolean()) {
                    return null;
                }
                Appended appended = space.produce(this, log, batches, leaderEpoch);
                announceAppend();
                return appended;
            });
            written.whenComplete((appended, failure) -> {
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (log.flushDue()) {
                    flushed().whenComplete((nothing, fault) -> complete(result, appended, fault));
                } else {
                    result.complete(appended);
                }
            });
        };
        // coordinators append on the loop itself, in the middle of a task
        if (loop.inLoop()) {
            work.run();
        } else if (!loop.offer(work)) {
            result.completeExceptionally(new TimeoutException("the broker has too much to write at the moment"));
        }
        return AppendFaults.translate(result);
    }

    /** Completes on the loop when all that was appended so far is on disk; the loop does not wait for it. */
    @SuppressWarnings("ReferenceEquality") // a reopened log is another object
    CompletableFuture<Void> flushed() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        PartitionLog forced = log;
        forced.forceSoon().whenComplete((nothing, failure) -> {
            try {
                loop.execute(() -> {
                    if (failure instanceof StorageFault fault && forced == log) {
                        takeOffline(fault);
                    }
                    complete(done, null, failure);
                });
            } catch (RejectedExecutionException e) {
                done.completeExceptionally(e);
            }
        });
        return done;
    }

    private static <T> void complete(CompletableFuture<T> result, T value, Throwable failure) {
        if (failure == null) {
            result.complete(value);
        } else {
            result.completeExceptionally(failure);
        }
    }

    private void refuseUnlessWritable() {
        if (deleted) {
            throw new UnknownTopicOrPartitionException(this + " has been deleted");
        }
        if (role.tenure() == NOT_LEADER) {
            throw role.notLeader();
        }
        if (offline) {
            throw new KafkaStorageException(this + " is offline: " + trouble());
        }
        if (mode == Mode.MIRRORED) {
            throw new ReadOnlyTopicException(ReadOnlyTopicException.mirrored(topic, mirror));
        }
        refuseUnlessLeader();
    }

    void refuseUnlessLeader() {
        if (role.tenure() == NOT_LEADER || !role.settled()) {
            throw role.notLeader();
        }
    }

    @Override
    public ProducerEntry producer(long producerId) {
        PartitionLog current = log;
        return current == null || current.offline()
                ? ProducerEntry.unknown(producerId)
                : current.producers().entry(producerId);
    }

    @Override
    public CompletionStage<List<ProducerEntry>> openTransactions() {
        return CompletableFuture.supplyAsync(
                () -> {
                    refuseIfOffline();
                    return log.producers().openEntries();
                },
                loop());
    }

    @Override
    public Optional<LastTransaction> mirroredTransaction(long producerId) {
        PartitionLog current = log;
        if (current == null || current.offline()) {
            return Optional.empty();
        }
        LastTransaction live = current.producers().entry(producerId).lastTransaction();
        return Optional.of(
                mode == Mode.MIRRORED && live.exists()
                        ? live
                        : current.producers().beforeReset(producerId));
    }

    @Override
    public CompletionStage<List<ProducerEntry>> producers() {
        return onLoop(() -> {
            refuseIfOffline();
            return List.copyOf(log.producers().entries());
        });
    }

    @Override
    public CompletionStage<AppendOutcome> appendMirrored(long expectedEndOffset, ByteBuffer batches) {
        return onLoop(() -> mirrorWrites.append(expectedEndOffset, batches))
                .thenCompose(outcome -> space.pace(this, outcome.position().endOffset(), outcome));
    }

    @Override
    public CompletionStage<Position> appendRestored(long expectedEndOffset, ByteBuffer batches, long removedOffset) {
        return change(() -> mirrorWrites.appendRestored(expectedEndOffset, batches, removedOffset))
                .thenCompose(position -> space.pace(this, position.endOffset(), position));
    }

    @Override
    public CompletionStage<Position> appendKept(long expectedEndOffset, ByteBuffer batches, long removedOffset) {
        return change(() -> {
                    refuseUnlessLeader();
                    if (log.view().endOffset() != expectedEndOffset
                            || BatchHeader.maxLeaderEpoch(batches) > leaderEpoch) {
                        throw new InvalidRequestException(this + " no longer ends at offset " + expectedEndOffset);
                    }
                    space.restore(this, log, batches, removedOffset);
                    announceAppend();
                })
                .thenCompose(position -> space.pace(this, position.endOffset(), position));
    }

    /** On the loop, after a {@link KeptSeeding}. */
    void endSeeding() {
        if (!deleted) {
            role.endSeeding(offline ? null : log.view());
            upkeep(online -> announceAppend());
            wakeAll();
        }
    }

    @Override
    public CompletionStage<Position> appendOwn(long expectedEndOffset, ByteBuffer batch) {
        return change(() -> mirrorWrites.appendOwn(expectedEndOffset, batch));
    }

    @Override
    public CompletionStage<Optional<Truncation>> remove(Removal removal) {
        return removal.shape() == Removal.Shape.TAIL
                ? NotLocalException.retry(() -> removeNow(remover.ofWholeBatches(removal)), loop)
                        .thenCompose(removed -> removed)
                : removeNow(removal);
    }

    private CompletionStage<Optional<Truncation>> removeNow(Removal removal) {
        return onLoop(() -> {
            refuseIfOffline();
            Optional<Truncation> proposal = remover.remove(removal);
            wakeAll();
            return proposal;
        });
    }

    /** Runs before the replica acts on the image. An offline log is truncated when it returns. */
    private void applyPendingTruncation(Mirroring mirroring) {
        upkeep(online -> rebuild.followStart());
        truncation
                .due(mirroring)
                .ifPresent(pending -> upkeep(online ->
                        truncation.applied(pending, remover.applyStored(pending.truncation()), this::flushed)));
    }

    private void checkOffloadedRange(PartitionImage image) {
        rebuild.check(image, truncation.due(image.mirroring()).map(Mirroring.Pending::truncation));
    }

    /** Whether a disk of the cluster is or recently was full. */
    boolean needsSpace() {
        return space.allowsDeletingMirroredRecords();
    }

    @Override
    public CompletionStage<Long> deleteRecords(long beforeOffset) {
        return onLoop(() -> {
            if (mode == Mode.MIRRORED && needsSpace()) {
                refuseIfOffline();
                refuseUnlessLeader();
            } else {
                refuseUnlessWritable();
            }
            if (!rules.deletes()) {
                throw new PolicyViolationException(this + " is compacted only: its records are not deleted by offset");
            }
            long before = beforeOffset == -1 ? highWatermark() : beforeOffset;
            if (before < 0 || before > highWatermark()) {
                throw new OffsetOutOfRangeException(
                        "offset " + before + " of " + this + ", which ends at " + highWatermark());
            }
            remover.remove(Removal.below(before, Reason.DELETE_RECORDS));
            wakeAll();
            return log.view().startOffset();
        });
    }

    @Override
    public CompletionStage<Position> leaderEpoch(int epoch) {
        return change(() -> leaderEpoch = Math.max(leaderEpoch, epoch));
    }

    private void switchTo(Mode wanted) {
        if (mode != wanted) {
            LOG.debug("{} is {} now, it was {}", this, wanted, mode);
            mirrorWrites.onModeChange();
            mode = wanted;
        }
    }

    @Override
    public CompletionStage<Void> force() {
        return forced(() -> null);
    }

    /** Runs the work, then completes with what it gave when all that was appended is on disk. */
    private <T> CompletionStage<T> forced(Supplier<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        onLoop(() -> {
                    refuseIfOffline();
                    T value = work.get();
                    return flushed().thenApply(nothing -> value);
                })
                .thenCompose(flush -> flush)
                .whenComplete((value, failure) -> complete(result, value, failure));
        return result;
    }

    @Override
    public CompletionStage<Position> closeMirror() {
        return change(mirrorWrites::close);
    }

    @Override
    public CompletionStage<List<AbortedTransaction>> abortOpen(int epoch) {
        return forced(() -> mirrorWrites.abortOpen(epoch));
    }

    @Override
    public CompletionStage<?> commitOpen(int epoch, Predicate<ProducerEntry> which) {
        return forced(() -> mirrorWrites.commitOpen(epoch, which));
    }

    @Override
    public CompletionStage<Reset> resetProducers(int epoch, long endOffset) {
        return forced(() -> mirrorWrites.resetProducers(epoch, endOffset));
    }

    @Override
    public Runnable onChange(long offset, Runnable wake) {
        return await(waiters, offset, wake, view -> watermarks(view).high());
    }

    @Override
    public Runnable onAppend(long offset, Runnable wake) {
        return await(followers, offset, wake, LogView::endOffset);
    }

    private Runnable await(FetchWaiters among, long offset, Runnable wake, ToLongFunction<LogView> limit) {
        Runnable cancel = among.add(offset, wake);
        PartitionLog current = log;
        // A change between the caller's read and its registration must not be missed.
        boolean serves = role.tenure() != NOT_LEADER
                || (among == waiters && role.lease().isHeld(leaderEpoch, Platform.nanoTime()));
        boolean gone = deleted || current == null || current.offline() || !serves;
        long reached = gone ? Long.MAX_VALUE : limit.applyAsLong(current.view());
        if (reached > offset) {
            among.passed(reached);
        }
        return cancel;
    }

    /** The image says something new about this partition. */
    void follow(TopicImage topicImage, int minIsr, TopicRules newRules) {
        assert loop.inLoop();
        PartitionImage image = topicImage.partition(number);
        mirror = topicImage.mirror();
        rules = newRules;
        handingOver = topicImage.role().isHandingOver();
        mirrorWrites.follow(topicImage, role.image(), image);
        leaderEpoch = Math.max(leaderEpoch, image.leaderEpoch());
        switchTo(modeOf(image));
        upkeep(online -> checkOffloadedRange(image));
        applyPendingTruncation(image.mirroring());
        role.follow(image, minIsr, offline ? null : log.view());
        wakeAll();
        upkeep(PartitionLog::renewResumePoint); // Before the loop truncates the next log of a failover.
    }

    static Mode modeOf(PartitionImage image) {
        return image.mirroring().readOnly() ? Mode.MIRRORED : Mode.WRITABLE;
    }

    /** Unlike {@link #mode()}, this also holds while the log is offline. */
    boolean isReadOnly() {
        return mode == Mode.MIRRORED;
    }

    boolean isDeleted() {
        return deleted;
    }

    LogName logName() {
        return new LogName(topic, number);
    }

    /** Null when there is none. */
    PartitionLog log() {
        return log;
    }

    /** The log goes on in another data directory, as another object. */
    void moved(PartitionLog there) {
        assert loop.inLoop();
        log = there;
    }

    /** Runs upkeep of the log (roll, reconfigure); a fault takes the partition offline. */
    void upkeep(Consumer<PartitionLog> work) {
        assert loop.inLoop();
        if (deleted || offline) {
            return;
        }
        try {
            work.accept(log);
        } catch (StorageFault e) {
            takeOffline(e);
        }
    }

    /** Queues {@link #upkeep} on the loop, unless the loop rejects it. Any thread. */
    void queueUpkeep(Consumer<PartitionLog> work) {
        try {
            loop.execute(() -> upkeep(work));
        } catch (RejectedExecutionException e) {
            LOG.debug("Skipped the upkeep of {}: {}", this, e.getMessage());
        }
    }

    /** The topic is gone: nothing is appended any more, and whoever waits learns it. */
    void markDeleted() {
        assert loop.inLoop();
        deleted = true;
        role.resign();
        wakeAll();
    }

    int waiting() {
        return waiters.size() + followers.size();
    }

    private CompletionStage<Position> change(Runnable work) {
        return onLoop(() -> {
            refuseIfOffline();
            work.run();
            wakeAll();
            return position();
        });
    }

    void refuseIfOffline() {
        if (deleted) {
            throw new UnknownTopicOrPartitionException(this + " has been deleted");
        }
        if (offline) {
            throw new StorageFault(this + " is offline: " + trouble(), null);
        }
    }

    Position position() {
        LogView now = view();
        return new Position(
                now.startOffset(),
                now.endOffset(),
                watermarks(now).high(),
                now.lastEpoch(),
                leaderEpoch,
                now.sizeInBytes());
    }

    private <T> CompletionStage<T> onLoop(Supplier<T> work) {
        return onLoop(loop, work);
    }

    private <T> CompletionStage<T> onLoop(Executor queue, Supplier<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        if (loop.inLoop()) {
            settle(result, work);
            return result;
        }
        try {
            queue.execute(() -> settle(result, work));
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    /**
     * Expected refusals and disk faults end in the stage. IllegalArgumentException is the log's word for batches that do not continue it,
     * with nothing written. Anything else is a bug: the stage fails and the loop's fatal handler is told.
     */
    private <T> void settle(CompletableFuture<T> result, Supplier<T> work) {
        T value;
        try {
            value = work.get();
        } catch (StorageFault e) {
            takeOffline(e);
            result.completeExceptionally(e);
            return;
        } catch (ApiException | ProducerFault | NotLocalException | IllegalArgumentException e) {
            result.completeExceptionally(e);
            return;
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
            throw e;
        }
        result.complete(value);
    }

    private void takeOffline(StorageFault fault) {
        if (!offline) {
            LOG.error("{} goes offline: {}", this, fault.getMessage(), fault);
            lastEpochOnline = leaderEpoch;
            offline = true;
            log.retire();
            role.onStorageFailure();
            wakeAll();
        }
    }

    /** Whether what the log says and what is told here are two things: it failed while nobody used it, or it may be back. */
    @SuppressWarnings("ReferenceEquality") // a reopened log is another object
    boolean outOfStep(PartitionLog found) {
        PartitionLog current = log;
        return offline ? found != null && (found != current || !found.offline()) : current.offline();
    }

    @Override
    public boolean delaysElection() {
        PartitionLog current = log;
        return current != null && current.isLoading() && role.image().leader() == PartitionImage.NO_LEADER;
    }

    /** Whether it has got another leader epoch since it went offline. */
    boolean beginsAnew() {
        return leaderEpoch > lastEpochOnline;
    }

    /** The log as it is now in its directory: it failed on another thread, or was opened again. */
    void reopen(PartitionLog found, LogOptions options) {
        assert loop.inLoop();
        if (deleted || !offline || found == null || found.offline()) {
            noteFault(Optional.ofNullable(found));
        } else {
            found.reconfigure(options);
            log = found;
            role.replaced(found.view());
            truncation.reopened();
            checkOffloadedRange(role.image());
            offline = false;
            applyPendingTruncation(role.image().mirroring());
            int renewed = renewals + 1; // one writer
            renewals = renewed;
            LOG.info(
                    "{} is online again, from {} to {}",
                    this,
                    found.view().startOffset(),
                    found.view().endOffset());
            wakeAll();
        }
    }

    /** @param failed the directory's log of this name, if that is offline, perhaps for another reason than before */
    void noteFault(Optional<PartitionLog> failed) {
        assert loop.inLoop();
        if (deleted) {
            return;
        }
        if (offline) {
            failed.ifPresent(found -> log = found);
        } else {
            log.fault().ifPresent(this::takeOffline);
        }
    }

    @Override
    public String toString() {
        return topic + "-" + number;
    }
}
