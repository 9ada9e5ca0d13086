package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.copy.leader.RemovalCounter;
import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.LagMeters;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.AppendStep;
import io.kagami.mirror.peer.PushCalls.HistoryStep;
import io.kagami.mirror.peer.PushCalls.NewKeyStep;
import io.kagami.mirror.peer.PushCalls.OldKeyStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.PushState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package: runs the pushed partitions that this node leads for one mirror. Used on the mirror's loop only. */
public final class PushLeader implements PushCalls {
    static final long TICK_MS = 1_000;
    private static final long RELEASE_POLL_MS = 20;

    private static final int TICKS_PER_IDLE_CHECK = 5;
    private static final int TICKS_PER_CHECKPOINT = 15;
    private static final int TICKS_PER_DELETION = 60;

    private final LeaderContext mirror;
    private final PushContext context;
    private final Supplier<List<String>> changedTopics;

    /** By topic and partition. */
    private final Map<String, Map<Integer, PartitionPush>> led = new TreeMap<>();

    /** Those that wait for their last responses, and then release the partition. */
    private final List<PartitionPush> retiring = new ArrayList<>();

    /** Null while nothing is pushed. */
    private MirrorExecutor.Cancel timer;

    private long ticks;

    /** The partitions with a step of {@link TailAppend} under way. */
    private final Set<MirrorPartition> appending = new HashSet<>();

    public PushLeader(LeaderContext mirror, SourceCluster cluster, FlightBudget budget, RangeReader ranges) {
        this.mirror = mirror;
        this.context = new PushContext(mirror, cluster, budget, ranges);
        this.changedTopics = mirror.pushes().changedTopics();
    }

    /** The metadata has changed. */
    public void reconcile() {
        changedTopics.get().forEach(this::reconcile);
        if (timer == null && !led.isEmpty()) {
            tick();
        }
    }

    private void reconcile(String name) {
        Map<Integer, PartitionPush> parts = led.computeIfAbsent(name, topic -> new TreeMap<>());
        for (PartitionPush part : List.copyOf(parts.values())) {
            if (!part.isCurrent()) {
                retiring.add(parts.remove(part.id().partition()));
                part.advance();
            }
        }
        mirror.pushed(name)
                .ifPresentOrElse(
                        topic -> topic.partitions().forEach(id -> {
                            int electedEpoch = mirror.leadership().electedEpoch(id);
                            if (electedEpoch != Leadership.NONE) {
                                parts.computeIfAbsent(
                                                id.partition(),
                                                number -> new PartitionPush(context, id, electedEpoch, topic.push()))
                                        .advance();
                            }
                        }),
                        () -> retiring.addAll(led.remove(name).values()));
    }

    /** Ends all writes before a shutdown. Completes when the partitions are released, which spares the next leader its wait. */
    public CompletableFuture<?> release() {
        context.beginClosing();
        List<PartitionPush> parts = Stream.concat(
                        retiring.stream(), led.values().stream().flatMap(topic -> topic.values().stream()))
                .toList();
        parts.forEach(PartitionPush::advance);
        return context.flow()
                .iterate(
                        false,
                        any -> parts.stream().allMatch(PartitionPush::isReleased),
                        waiting -> context.flow().delay(RELEASE_POLL_MS).thenApply(later -> false));
    }

    private void tick() {
        ticks++;
        retiring.removeIf(PartitionPush::hasEnded);
        timer = led.isEmpty() && retiring.isEmpty() ? null : mirror.executor().after(TICK_MS, this::tick);
        retiring.forEach(PartitionPush::advance);
        List<PartitionPush> parts =
                led.values().stream().flatMap(topic -> topic.values().stream()).toList();
        throttle(parts);
        for (PartitionPush part : parts) {
            part.advance();
            if (ticks % TICKS_PER_IDLE_CHECK == 0) {
                part.checkIdle();
            }
            if (ticks % TICKS_PER_CHECKPOINT == 0) {
                part.checkpoint();
            }
            if (ticks % TICKS_PER_DELETION == 0) {
                part.followSourceDeletions();
            }
        }
        mirror.meters()
                .push()
                .publish(
                        parts.stream().collect(Collectors.groupingBy(PartitionPush::state, Collectors.counting())),
                        parts.stream().map(PartitionPush::sampleLag).reduce(LagMeters.Lag::plus));
        if (timer == null) {
            context.trim();
        }
    }

    /** The nodes divide {@code throttle.rate} by the partitions that they lead. */
    private void throttle(List<PartitionPush> parts) {
        long all = led.keySet().stream()
                .flatMap(name -> mirror.pushed(name).stream())
                .filter(topic -> !topic.push().paused())
                .mapToLong(topic -> topic.push().partitions().size())
                .sum();
        long own =
                parts.stream().filter(part -> part.state() != PushState.PAUSED).count();
        context.window().throttle(own == 0 || own > all ? 1 : (double) own / all);
    }

    @Override
    public CompletionStage<PushCalls.Survey> survey(MirrorPartition partition, PushCalls.Target target) {
        return new TargetSurvey(context, partition, target).survey();
    }

    @Override
    public CompletionStage<HistoryStep> compareHistory(
            MirrorPartition partition, PushCalls.Target target, long fromOffset) {
        return new TargetSurvey(context, partition, target).compareHistory(fromOffset);
    }

    @Override
    public CompletionStage<PushCalls.SalvageStep> salvage(
            MirrorPartition partition, PushCalls.Target target, long fromOffset) {
        return new TargetSurvey(context, partition, target)
                .salvage(fromOffset, batch -> false)
                .thenApply(PushCalls.BackupStep::salvaged);
    }

    @Override
    public CompletionStage<PushCalls.BackupStep> salvageWithBackup(
            MirrorPartition partition, PushCalls.Target target, long fromOffset, PushCalls.TailRange saved) {
        return new TargetSurvey(context, partition, target)
                .salvage(
                        fromOffset,
                        batch -> batch.lastOffset() < saved.toOffset() && RemoteSalvage.isInTail(batch, saved));
    }

    @Override
    public CompletionStage<PushCalls.TailStep> salvageTail(MirrorPartition partition, PushCalls.TailRange range) {
        return new RemoteSalvage(context, partition).tail(range);
    }

    @Override
    public CompletionStage<AppendStep> appendTail(MirrorPartition partition, Append append) {
        if (!appending.add(partition)) {
            throw new Refused(Errors.CONCURRENT_TRANSACTIONS.code(), "an earlier append is still running");
        }
        return context.flow()
                .on(Flow.attempt(new TailAppend(context, partition, append)::run))
                .whenComplete((step, failure) -> appending.remove(partition));
    }

    @Override
    public CompletionStage<NewKeyStep> newKeys(String topic, int sourcePartition, TailRange range, int oldPartitions) {
        SourceKey key = new SourceKey(topic, range.sourceTopicId(), sourcePartition);
        return context.client()
                .metadata(topic)
                .thenCompose(leaders -> context.comparer()
                        .read(
                                key,
                                range.fromOffset(),
                                range.toOffset(),
                                read -> completedFuture(KeyScans.ofNew(read, range.fromOffset(), oldPartitions))));
    }

    @Override
    public CompletionStage<OldKeyStep> oldKeys(
            MirrorPartition id, int partition, int partitions, long fromOffset, List<Long> wanted) {
        LeaderLog log = logOf(id);
        return CompletableFuture.supplyAsync(
                () -> KeyScans.ofOld(log, fromOffset, partition, partitions, new HashSet<>(wanted)),
                mirror.pushes().readers(log.view(), fromOffset));
    }

    @Override
    public CompletionStage<PushCost> estimate(
            MirrorPartition partition, Map<String, String> retention, boolean sweeps) {
        LeaderLog log = logOf(partition);
        long nowMs = mirror.executor().nowMs();
        return CompletableFuture.supplyAsync(
                () -> CostEstimate.of(
                        log,
                        new PushProgress.Origin(0, 0, RemovalCounter.retainedOffset(log.view(), retention, nowMs)),
                        sweeps,
                        nowMs),
                mirror.pushes().readers(log.view(), 0));
    }

    @Override
    public CompletionStage<Outlook> outlook(
            MirrorPartition partition, long fromOffset, Map<String, String> retention, long compactionLagMs) {
        LeaderLog log = logOf(partition);
        long nowMs = mirror.executor().nowMs();
        return CompletableFuture.supplyAsync(
                () -> TraceEstimate.sample(
                        log,
                        Math.max(fromOffset, RemovalCounter.retainedOffset(log.view(), retention, nowMs)),
                        compactionLagMs < 0 ? 0 : CleanedRange.cleanableOffset(log, compactionLagMs, nowMs)),
                mirror.pushes().readers(log.view(), 0));
    }

    /** Also of a mirrored partition. */
    private LeaderLog logOf(MirrorPartition partition) {
        return mirror.local()
                .log(partition)
                .orElseThrow(() -> new Refused(
                        Errors.NOT_LEADER_OR_FOLLOWER.code(),
                        "the log of " + partition + " is offline, or its leader is changing"));
    }

    @Override
    public CompletionStage<List<PushStatus>> statuses(List<String> topics, boolean compare) {
        reconcile();
        List<PartitionPush> parts = topics.stream()
                .flatMap(topic -> led.getOrDefault(topic, Map.of()).values().stream())
                .toList();
        if (compare) {
            parts.forEach(PartitionPush::compareAhead);
        }
        return completedFuture(parts.stream().map(PartitionPush::status).toList());
    }

    @Override
    public CompletionStage<PushCalls.TailStart> locateTail(MirrorPartition partition, PushCalls.TailRange range) {
        return new TailLocator(context, partition, range).locate();
    }

    @Override
    public CompletionStage<PushCalls.BatchHash> hashBatch(
            MirrorPartition partition, Uuid sourceTopicId, long lastOffset) {
        return context.comparer()
                .hashBatch(partition, sourceTopicId, lastOffset)
                .thenApply(PushCalls.BatchHash::new);
    }

    @Override
    public CompletionStage<VerifyMirrorRecordsResponse> verify(
            MirrorPartition partition, long fromOffset, long toOffset, int bytes) {
        PartitionPush part = led.getOrDefault(partition.topic(), Map.of()).get(partition.partition());
        if (part == null) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader has changed");
        }
        long first = Math.min(toOffset, Math.max(fromOffset, part.firstOffset()));
        return (first == toOffset
                        ? completedFuture(RecordComparison.Result.at(first))
                        : part.compare(first, toOffset, bytes))
                .thenApply(result -> {
                    List<ReplicaFinding> findings = Stream.ofNullable(result.difference())
                            .map(found -> new ReplicaFinding(
                                    mirror.leadership().self(),
                                    true,
                                    found.offset(),
                                    found.notice().text()))
                            .toList();
                    return new VerifyMirrorRecordsResponse(
                            (short) 0,
                            null,
                            result.bytes() == 0 ? result.nextOffset() : first,
                            result.nextOffset(),
                            result.bytes(),
                            0,
                            result.nextOffset() == fromOffset ? 1 : 0,
                            1 - findings.size(),
                            findings,
                            -1,
                            List.of());
                });
    }

    @Override
    public CompletionStage<KeptPrefix> prepareStandby(MirrorPartition id) {
        Push push = mirror.pushed(id.topic())
                .map(PushedTopic::push)
                .filter(found -> found.stage() == Push.Stage.HANDED_OVER)
                .orElseThrow(() -> new Refused(Errors.INVALID_REQUEST.code(), "the topic is not handed over"));
        long common = push.partitions().get(id.partition()).origin().commonOffset();
        String clusterId = context.client().cluster().pinned();
        long nowMs = mirror.executor().nowMs();
        return context.read(id, log -> {
                    long end =
                            common <= log.view().startOffset() ? 0 : log.view().endIfTruncated(common);
                    return end <= log.view().startOffset()
                            ? new KeptPrefix(0, -1)
                            : new KeptPrefix(end, log.view().epochAt(end - 1));
                })
                .thenCompose(kept -> retain(id, push, kept))
                .thenCompose(kept -> mirror.journal()
                        .load(id)
                        .thenCompose(loaded ->
                                mirror.journal().lowerPositions(id.topicId(), id.partition(), kept.endOffset()))
                        .thenCompose(lowered -> mirror.journal()
                                .putLastPosition(
                                        clusterId,
                                        id.topicId(),
                                        id.partition(),
                                        new LastPosition(
                                                push.index(),
                                                mirror.name(),
                                                kept.lastEpoch(),
                                                kept.endOffset(),
                                                nowMs)))
                        .thenCompose(stored -> markComplete(id, nowMs))
                        .thenApply(stored -> kept));
    }

    private CompletionStage<KeptPrefix> retain(MirrorPartition id, Push push, KeptPrefix kept) {
        PushProgress progress = push.partitions().get(id.partition());
        LeaderLog log = context.log(id);
        long start = Math.min(log.view().startOffset(), progress.verifiedOffset());
        CopyBack.Original original = new CopyBack.Original(
                start,
                kept.endOffset(),
                progress.verifiedOffset(),
                mirror.compacted(id.topic()) || log.compactedOffset() > start,
                log.view().removals().endOffset());
        CopyBack.Pushed pushed = new CopyBack.Pushed(
                Math.max(start, progress.origin().startOffset()), push.target().producerId(), -1);
        // This cluster may have lost the last records since they were compared.
        long end = Math.min(original.endOffset(), log.view().endOffset());
        return context.flow()
                .on(mirror.pushes()
                        .retained()
                        .retain(id, new RetainedRecords.Range(push.id(), kept.endOffset(), end, false)))
                .thenApply(holders -> kept.with(new CopyBack(push.id(), original, pushed, holders, 0, -1)));
    }

    /** The target has every tombstone since the stop, so the time without mirroring is no compaction gap. */
    private CompletionStage<Void> markComplete(MirrorPartition id, long nowMs) {
        SyncedOffsets.Key key = SyncedOffsets.Key.ofCompleteness(id.topicId(), id.partition());
        OptionalLong stored = mirror.synced().last(mirror.name(), key);
        return stored.isEmpty()
                ? completedFuture(null)
                : mirror.synced()
                        .put(
                                mirror.name(),
                                Map.of(
                                        key,
                                        new Completeness(
                                                        nowMs,
                                                        Completeness.of(stored.getAsLong())
                                                                .suspect())
                                                .toNumber()));
    }
}
