package io.kagami.broker.mirror.verify;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.verify.LocalReplicas.Lease;
import io.kagami.broker.mirror.verify.ReplicaLogs.Batches;
import io.kagami.broker.mirror.verify.ReplicaLogs.Digest;
import io.kagami.broker.mirror.verify.ReplicaLogs.Range;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.mirror.inspect.core.BatchComparison;
import io.kagami.mirror.inspect.core.BatchComparison.Chunk;
import io.kagami.mirror.inspect.core.BatchComparison.Difference;
import io.kagami.mirror.inspect.core.MissingRecords;
import io.kagami.mirror.inspect.core.RecordwiseComparison;
import io.kagami.mirror.inspect.core.ReplicaOutcomes;
import io.kagami.mirror.inspect.core.SourceOutcomes;
import io.kagami.mirror.inspect.core.Suspect;
import io.kagami.mirror.inspect.core.VisibilityCheck;
import io.kagami.mirror.inspect.core.VisibilityCheck.Outcomes;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.runtime.SourceReads;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.records.CommitFilter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves VerifyMirrorRecords on a partition's leader: fetches one chunk from the source, and compares every replica with it. A follower sends its bytes only
 * if their digest differs from the leader's. It keeps nothing between requests. Thread-safe.
 */
public final class RecordVerifier implements AutoCloseable {
    static final int CHUNK_BYTES_MAX = 4 << 20;

    /** Bounds the memory of all verifications on this broker. */
    private static final int STEPS_AT_ONCE = 8;

    private static final long FOLLOWER_TIMEOUT_MS = 15_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final SourceReads sources;
    private final VerifyLoop loop = new VerifyLoop();
    private final LocalReplicas local;
    private final Semaphore steps = new Semaphore(STEPS_AT_ONCE);

    /** @param problem why the replica could not be read, or null */
    private record Replica(int broker, Batches batches, Outcomes outcomes, String problem) {}

    /** @param range what the source's batches cover of the request */
    private record Step(
            VerifyMirrorRecordsRequest request,
            Range range,
            Chunk source,
            SourceOutcomes outcomes,
            long sourceEnd,
            boolean compacted,
            boolean rebuilt) {}

    public RecordVerifier(Cluster cluster, Partitions partitions, NodeCalls calls, SourceReads sources) {
        this.cluster = cluster;
        this.calls = calls;
        this.sources = sources;
        this.local = new LocalReplicas(partitions, loop);
        calls.serve(ReplicaLogs.class, key -> local);
    }

    /** @throws Refused if the request is invalid, or this broker does not lead the partition */
    public CompletionStage<VerifyMirrorRecordsResponse> verify(VerifyMirrorRecordsRequest request) {
        TopicImage topic = cluster.image().topics().get(request.topic());
        if (topic == null
                || !(request.mirror().equals(topic.mirror()) || topic.role().isPushedBy(request.mirror()))
                || request.partition() < 0
                || request.partition() >= topic.partitions()) {
            throw new Refused(MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(), "the mirror has no such partition");
        }
        if (request.fromOffset() < 0 || request.toOffset() <= request.fromOffset() || request.maxBytes() <= 0) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(), "the range of offsets is empty, or the size is not positive");
        }
        PartitionImage partition = topic.partition(request.partition());
        if (!partition.ledBy(cluster.nodeId())) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader has changed");
        }
        if (topic.role().isPushedBy(request.mirror())) {
            return sources.verifyPushed(request, topic.id());
        }
        List<Integer> brokers =
                new ArrayList<>(partition.replicas().isEmpty() ? List.of(cluster.nodeId()) : partition.replicas());
        Set<Integer> suspected = suspects(request).stream().map(Suspect::broker).collect(Collectors.toSet());
        brokers.removeIf(broker -> (request.keysOnly() && !suspected.contains(broker))
                || request.skippedReplicas().contains(broker));
        Range range = new Range(
                topic.name(),
                topic.id(),
                request.partition(),
                request.fromOffset(),
                request.toOffset(),
                Math.min(request.maxBytes(), CHUNK_BYTES_MAX));
        CompletionStage<Boolean> compaction = sources.isCompacted(request.mirror(), topic.name());
        if (!steps.tryAcquire()) {
            throw new Refused(
                    Errors.THROTTLING_QUOTA_EXCEEDED.code(), "other verifications keep the partition's leader busy");
        }
        return compaction
                .thenCompose(compacted -> sources.readSource(
                                request.mirror(), range.topic(), range.partition(), range.from(), range.bytes())
                        .thenCompose(source -> CompletableFuture.completedFuture(source)
                                .thenComposeAsync(
                                        fetched -> onSource(
                                                fetched, range, brokers, compacted || request.compacted(), request),
                                        loop)
                                .whenComplete((response, failure) -> source.close())))
                .whenComplete((response, failure) -> steps.release());
    }

    private CompletionStage<VerifyMirrorRecordsResponse> onSource(
            RangeReader.Batches fetched,
            Range requested,
            List<Integer> brokers,
            boolean compacted,
            VerifyMirrorRecordsRequest request) {
        if (fetched.throttleMs() > 0 || fetched.startOffset() > requested.from()) {
            long next = Math.min(requested.to(), Math.max(requested.from(), fetched.startOffset()));
            return CompletableFuture.completedFuture(new VerifyMirrorRecordsResponse(
                    (short) 0,
                    null,
                    next,
                    next,
                    0,
                    0,
                    fetched.throttleMs(),
                    brokers.size(),
                    List.of(),
                    -1,
                    fetched.throttleMs() > 0 ? request.missing() : List.of()));
        }
        Chunk source = Chunk.of(fetched.batches(), requested.from(), requested.to());
        if (source.nextOffset() <= requested.from()) {
            throw new Refused(Errors.CORRUPT_MESSAGE.code(), "the source sent invalid data: " + source.fault());
        }
        Range range = new Range(
                requested.topic(),
                requested.topicId(),
                requested.partition(),
                requested.from(),
                Math.min(requested.to(), source.nextOffset()),
                requested.bytes());
        SourceOutcomes onSource = new SourceOutcomes(
                source.batches(), new CommitFilter(fetched.aborted()), fetched.stableOffset(), fetched.highWatermark());
        Step step = new Step(request, range, source, onSource, fetched.highWatermark(), compacted, fetched.rebuilt());
        // Outcomes are read before the batches: compaction forgets an aborted transaction only after it has removed
        // them.
        Map<Integer, CompletableFuture<Outcomes>> outcomes = new HashMap<>();
        brokers.forEach(broker -> outcomes.put(broker, outcomes(broker, step)));
        return all(outcomes.values())
                .thenCompose(known -> local.afterDownloads(() -> readReplicas(step, brokers, outcomes)))
                .thenCompose(response -> response);
    }

    private static CompletableFuture<Void> all(Collection<? extends CompletableFuture<?>> stages) {
        return CompletableFuture.allOf(stages.toArray(CompletableFuture<?>[]::new));
    }

    private static List<Suspect> suspects(VerifyMirrorRecordsRequest request) {
        return request.missing().stream()
                .filter(MissingRecord::isSuspect)
                .map(Suspect::decode)
                .toList();
    }

    private ReplicaLogs logs(int broker) {
        return calls.on(broker, ReplicaLogs.class, "", FOLLOWER_TIMEOUT_MS);
    }

    /** The cause of a failure is reported by the read that follows. */
    private CompletableFuture<Outcomes> outcomes(int broker, Step step) {
        boolean needed = step.compacted() || step.rebuilt() || !step.outcomes().isEmpty();
        if (!needed || (broker != cluster.nodeId() && !isActive(broker))) {
            return CompletableFuture.completedFuture(Outcomes.UNKNOWN);
        }
        return logs(broker)
                .outcomes(step.range())
                .exceptionally(refused -> Outcomes.UNKNOWN)
                .toCompletableFuture();
    }

    private boolean isActive(int broker) {
        return cluster.image().brokers().isActive(broker);
    }

    private CompletionStage<VerifyMirrorRecordsResponse> readReplicas(
            Step step, List<Integer> brokers, Map<Integer, CompletableFuture<Outcomes>> outcomes) {
        Lease own = local.lease(step.range());
        Digest digest = brokers.size() > 1 ? own.digest() : null;
        List<CompletableFuture<Replica>> replicas = brokers.stream()
                .map(broker -> read(
                        broker, step.range(), own, digest, outcomes.get(broker).join()))
                .toList();
        return all(replicas)
                .thenComposeAsync(
                        all -> compare(
                                step,
                                replicas.stream().map(CompletableFuture::join).toList()),
                        loop)
                .whenComplete((response, failure) -> own.close());
    }

    private CompletableFuture<Replica> read(int broker, Range range, Lease lease, Digest ownDigest, Outcomes outcomes) {
        Batches own = lease.batches();
        if (broker == cluster.nodeId()) {
            return CompletableFuture.completedFuture(new Replica(broker, own, outcomes, null));
        }
        if (!isActive(broker)) {
            return CompletableFuture.completedFuture(new Replica(broker, null, outcomes, "the broker is not running"));
        }
        ReplicaLogs follower = logs(broker);
        return follower.digest(range)
                .thenCompose(digest -> (digest.bytes() > 0 && digest.equals(ownDigest))
                                || (lease.fromBucket() && digest.evicted() && digest.startOffset() == own.startOffset())
                        ? CompletableFuture.completedFuture(own)
                        : follower.read(range))
                .handle((batches, failure) ->
                        new Replica(broker, batches, outcomes, failure == null ? null : Causes.rootMessage(failure)))
                .toCompletableFuture();
    }

    private CompletionStage<VerifyMirrorRecordsResponse> compare(Step step, List<Replica> replicas) {
        Range range = step.range();
        boolean lookahead = step.request().keysOnly();
        List<ReplicaFinding> findings = new ArrayList<>();
        IdentityHashMap<Replica, Chunk> chunks = new IdentityHashMap<>();
        long next = range.to();
        long first = range.from();
        for (Replica replica : replicas) {
            Chunk chunk = chunk(replica, range, lookahead, findings);
            if (chunk != null) {
                chunks.put(replica, chunk);
                first = Math.max(first, replica.batches().startOffset());
                // Beyond the verified range, the source's records stand in for those that are not mirrored yet.
                if (!lookahead || chunk.nextOffset() < replica.batches().endOffset()) {
                    next = Math.min(next, chunk.limit());
                }
            }
        }
        // After a failover, the destination's own records replace mirrored ones.
        boolean mirrored = cluster.image()
                .topic(range.topicId())
                .filter(TopicImage::mirrored)
                .isPresent();
        long bytes = lookahead || replicas.isEmpty() ? step.source().batches().remaining() : 0;
        int compactedBatches = 0;
        SortedMap<Integer, NavigableMap<Long, Long>> lacking = new TreeMap<>();
        List<MissingRecord> followed = new ArrayList<>();
        List<CompletableFuture<Optional<ReplicaFinding>>> confirmed = new ArrayList<>();
        for (Map.Entry<Replica, Chunk> each : chunks.entrySet()) {
            int broker = each.getKey().broker();
            Chunk chunk = each.getValue();
            if (!lookahead) {
                BatchComparison.Result result = compareReplica(step, each.getKey(), chunk, next, mirrored);
                bytes = Math.max(bytes, result.bytes());
                if (mirrored) {
                    lacking.put(broker, result.lacking());
                }
                compactedBatches = Math.max(compactedBatches, result.compactedBatches());
                if (result.difference().isPresent()) {
                    Difference difference = result.difference().get();
                    logs(broker).examine(range);
                    findings.add(new ReplicaFinding(broker, true, difference.offset(), difference.text()));
                    continue;
                }
            }
            if (chunk.fault() != null && chunk.nextOffset() < next) {
                // Only a look-ahead gets here. The damage lies beyond the verified range, but hides what became of the
                // suspects.
                findings.add(new ReplicaFinding(
                        broker, false, chunk.nextOffset(), "the replica's log is damaged: " + chunk.fault()));
            } else if (mirrored && step.compacted()) {
                VisibilityCheck check = checkVisibility(step, each.getKey(), chunk, next);
                check.followed().forEach(suspect -> followed.add(suspect.encode()));
                confirmed.add(new Candidates(logs(broker), range, check.candidates(), loop)
                        .confirm()
                        .toCompletableFuture());
            }
        }
        List<MissingRecord> missing = step.request().missing().stream()
                .filter(record -> !record.isSuspect())
                .toList();
        followed.addAll(MissingRecords.after(missing, step.source().batches(), range.from(), next, lacking));
        Compared compared = new Compared(Math.min(first, next), next, bytes, compactedBatches, followed);
        return all(confirmed).thenApply(done -> {
            confirmed.forEach(finding -> finding.join().ifPresent(findings::add));
            return compared.response(step, replicas.size(), findings);
        });
    }

    /** @param mirrored false after a failover, which has aborted the open transactions on this cluster only */
    private static BatchComparison.Result compareReplica(
            Step step, Replica replica, Chunk chunk, long to, boolean mirrored) {
        long from = replica.batches().startOffset();
        ReplicaOutcomes outcomes = new ReplicaOutcomes(replica.outcomes());
        BatchComparison.Result result = BatchComparison.compare(step.source(), chunk, from, to, step.compacted());
        if (step.rebuilt() && !result.isIdentical()) {
            result = new RecordwiseComparison(step.source(), chunk, outcomes, step.compacted()).run(from, to);
        }
        return mirrored && result.difference().isEmpty() && !step.outcomes().isEmpty()
                ? result.with(outcomes.compare(step.outcomes(), chunk.batches(), to))
                : result;
    }

    /** Null if the replica cannot be compared, which is added to the findings. */
    private static Chunk chunk(Replica replica, Range range, boolean lookahead, List<ReplicaFinding> findings) {
        Batches read = replica.batches();
        String problem = replica.problem();
        if (problem == null && read.fault() == null && read.endOffset() <= range.from() && !lookahead) {
            problem = "the replica is out of sync: its log ends at " + read.endOffset();
        }
        if (problem != null) {
            findings.add(new ReplicaFinding(replica.broker(), false, range.from(), problem));
            return null;
        }
        return read.fault() != null
                ? Chunk.unreadable(read.startOffset(), read.fault())
                : Chunk.of(read.bytes(), read.startOffset(), Math.min(range.to(), read.endOffset()));
    }

    private static VisibilityCheck checkVisibility(Step step, Replica replica, Chunk chunk, long next) {
        VisibilityCheck check = new VisibilityCheck(
                suspects(step.request()),
                step.source().batches(),
                new VisibilityCheck.Replica(
                        replica.broker(), chunk.batches(), replica.batches().endOffset(), replica.outcomes()),
                replica.batches().startOffset(),
                next);
        if (next >= step.sourceEnd()) {
            check.endOfSource();
        } else if (step.request().keysOnly() || next >= step.request().toOffset()) {
            check.endOfRange();
        }
        return check;
    }

    private record Compared(long first, long next, long bytes, int compactedBatches, List<MissingRecord> followed) {
        VerifyMirrorRecordsResponse response(Step step, int replicas, List<ReplicaFinding> findings) {
            Set<Integer> reported =
                    findings.stream().map(ReplicaFinding::broker).collect(Collectors.toSet());
            return new VerifyMirrorRecordsResponse(
                    (short) 0,
                    null,
                    first,
                    next,
                    bytes,
                    compactedBatches,
                    0,
                    replicas - findings.size(),
                    findings.stream()
                            .sorted(Comparator.comparingInt(ReplicaFinding::broker))
                            .toList(),
                    step.sourceEnd(),
                    followed.stream()
                            .filter(record -> !record.isSuspect()
                                    || !reported.contains(Suspect.decode(record).broker()))
                            .toList());
        }
    }

    @Override
    public void close() {
        loop.close();
    }
}
