package io.kagami.broker.mirror.verify;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.mirror.verify.LocalReplicas.Lease;
import io.kagami.broker.mirror.verify.ReplicaLogs.Batches;
import io.kagami.broker.mirror.verify.ReplicaLogs.Digest;
import io.kagami.broker.mirror.verify.ReplicaLogs.Range;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.rpc.NodeCalls;
import io.kagami.mirror.core.BatchComparison;
import io.kagami.mirror.core.BatchComparison.Chunk;
import io.kagami.mirror.core.MissingRecords;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves VerifyMirrorRecords on a partition's leader: fetches one chunk from the source, and compares every replica with it. A follower sends its bytes only
 * if their digest differs from the leader's. It keeps nothing between requests. Thread-safe.
 */
public final class RecordVerifier implements AutoCloseable {
    private static final int CHUNK_BYTES_MAX = 4 << 20;

    /** Bounds the memory of all verifications on this broker. */
    private static final int STEPS_AT_ONCE = 8;

    private static final long FOLLOWER_TIMEOUT_MS = 15_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final Inspections inspections;
    private final VerifyLoop loop = new VerifyLoop();
    private final LocalReplicas local;
    private final Semaphore steps = new Semaphore(STEPS_AT_ONCE);

    /** @param problem why the replica could not be read, or null */
    private record Replica(int broker, Batches batches, String problem) {}

    public RecordVerifier(Cluster cluster, Partitions partitions, NodeCalls calls, Inspections inspections) {
        this.cluster = cluster;
        this.calls = calls;
        this.inspections = inspections;
        this.local = new LocalReplicas(partitions, loop);
        calls.serve(ReplicaLogs.class, key -> local);
    }

    /** @throws Refused if the request is invalid, or this broker does not lead the partition */
    public CompletionStage<VerifyMirrorRecordsResponse> verify(VerifyMirrorRecordsRequest request) {
        TopicImage topic = cluster.image().topics().get(request.topic());
        if (topic == null
                || !request.mirror().equals(topic.mirror())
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
        List<Integer> brokers =
                new ArrayList<>(partition.replicas().isEmpty() ? List.of(cluster.nodeId()) : partition.replicas());
        brokers.removeIf(
                broker -> request.keysOnly() || request.skippedReplicas().contains(broker));
        Range range = new Range(
                topic.name(),
                topic.id(),
                request.partition(),
                request.fromOffset(),
                request.toOffset(),
                Math.min(request.maxBytes(), CHUNK_BYTES_MAX));
        CompletionStage<Boolean> compaction = inspections.isCompacted(request.mirror(), topic.name());
        if (!steps.tryAcquire()) {
            throw new Refused(
                    Errors.THROTTLING_QUOTA_EXCEEDED.code(), "other verifications keep the partition's leader busy");
        }
        return compaction
                .thenCompose(compacted -> inspections
                        .readSource(request.mirror(), range.topic(), range.partition(), range.from(), range.bytes())
                        .thenCompose(source -> CompletableFuture.completedFuture(source)
                                .thenComposeAsync(
                                        fetched -> onSource(
                                                fetched,
                                                range,
                                                brokers,
                                                compacted || request.compacted(),
                                                request.missing()),
                                        loop)
                                .whenComplete((response, failure) -> source.close())))
                .whenComplete((response, failure) -> steps.release());
    }

    private CompletionStage<VerifyMirrorRecordsResponse> onSource(
            RangeReader.Batches fetched,
            Range requested,
            List<Integer> brokers,
            boolean compacted,
            List<MissingRecord> missing) {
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
                    fetched.throttleMs() > 0 ? missing : List.of()));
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
        Lease own = local.lease(range);
        Digest digest = brokers.size() > 1 ? own.digest() : null;
        List<CompletableFuture<Replica>> replicas = brokers.stream()
                .map(broker -> read(broker, range, own.batches(), digest))
                .toList();
        return CompletableFuture.allOf(replicas.toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        all -> compare(
                                source,
                                replicas.stream().map(CompletableFuture::join).toList(),
                                range,
                                compacted,
                                fetched.highWatermark(),
                                missing),
                        loop)
                .whenComplete((response, failure) -> own.close());
    }

    private CompletableFuture<Replica> read(int broker, Range range, Batches own, Digest ownDigest) {
        if (broker == cluster.nodeId()) {
            return CompletableFuture.completedFuture(new Replica(broker, own, null));
        }
        if (!cluster.image().brokers().isActive(broker)) {
            return CompletableFuture.completedFuture(new Replica(broker, null, "the broker is not running"));
        }
        ReplicaLogs follower = calls.on(broker, ReplicaLogs.class, "", FOLLOWER_TIMEOUT_MS);
        return follower.digest(range)
                .thenCompose(digest -> digest.bytes() > 0 && digest.equals(ownDigest)
                        ? CompletableFuture.completedFuture(own)
                        : follower.read(range))
                .handle((batches, failure) ->
                        new Replica(broker, batches, failure == null ? null : Causes.rootMessage(failure)))
                .toCompletableFuture();
    }

    private VerifyMirrorRecordsResponse compare(
            Chunk source,
            List<Replica> replicas,
            Range range,
            boolean compacted,
            long sourceEnd,
            List<MissingRecord> missing) {
        List<ReplicaFinding> findings = new ArrayList<>();
        IdentityHashMap<Replica, Chunk> chunks = new IdentityHashMap<>();
        for (Replica replica : replicas) {
            Batches read = replica.batches();
            if (replica.problem() != null) {
                findings.add(new ReplicaFinding(replica.broker(), false, range.from(), replica.problem()));
            } else if (read.fault() != null) {
                chunks.put(replica, Chunk.unreadable(read.startOffset(), read.fault()));
            } else if (read.endOffset() <= range.from()) {
                findings.add(new ReplicaFinding(
                        replica.broker(),
                        false,
                        range.from(),
                        "the replica is out of sync: its log ends at " + read.endOffset()));
            } else {
                chunks.put(replica, Chunk.of(read.bytes(), read.startOffset(), Math.min(range.to(), read.endOffset())));
            }
        }
        long next = Math.min(
                range.to(),
                chunks.values().stream().mapToLong(Chunk::limit).min().orElse(range.to()));
        long first = chunks.keySet().stream()
                .mapToLong(replica -> replica.batches().startOffset())
                .max()
                .orElse(range.from());
        long bytes = replicas.isEmpty() ? source.batches().remaining() : 0;
        int compactedBatches = 0;
        SortedMap<Integer, NavigableMap<Long, Long>> lacking = new TreeMap<>();
        for (Map.Entry<Replica, Chunk> each : chunks.entrySet()) {
            int broker = each.getKey().broker();
            BatchComparison.Result result = BatchComparison.compare(
                    source, each.getValue(), each.getKey().batches().startOffset(), next, compacted);
            bytes = Math.max(bytes, result.bytes());
            // After a failover, the destination's own records replace mirrored ones.
            if (cluster.image()
                    .topic(range.topicId())
                    .filter(TopicImage::mirrored)
                    .isPresent()) {
                lacking.put(broker, result.lacking());
            }
            compactedBatches = Math.max(compactedBatches, result.compactedBatches());
            result.difference()
                    .ifPresent(difference ->
                            findings.add(new ReplicaFinding(broker, true, difference.offset(), difference.text())));
        }
        findings.sort(Comparator.comparingInt(ReplicaFinding::broker));
        return new VerifyMirrorRecordsResponse(
                (short) 0,
                null,
                Math.min(first, next),
                next,
                bytes,
                compactedBatches,
                0,
                replicas.size() - findings.size(),
                findings,
                sourceEnd,
                MissingRecords.after(missing, source.batches(), range.from(), next, lacking));
    }

    @Override
    public void close() {
        loop.close();
    }
}
