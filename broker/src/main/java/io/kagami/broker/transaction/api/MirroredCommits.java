package io.kagami.broker.transaction.api;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.core.LastTransaction;
import io.kagami.log.core.LastTransaction.Result;
import io.kagami.log.core.ProducerTable;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides a repeated commit of a transaction that ran on a mirror's source, as Flink sends it when it resumes. No coordinator knows the
 * transaction's partitions, and a failover can have aborted it in any one, so the leaders of all mirrored and stopped partitions are asked.
 * If their markers cannot rule out a later transaction in the same epoch, so is the source. Thread-safe; nothing blocks.
 */
public final class MirroredCommits {
    private static final Logger LOG = LoggerFactory.getLogger(MirroredCommits.class);
    private static final long TIMEOUT_MS = 5_000;

    /** What a partition shows of a transaction. Each constant overrules those before it. */
    public enum Evidence {
        NONE,
        /** A source that has failed over shows nothing, but it may have had the transaction. No leader reports this. */
        MAYBE_LOST,
        /** It was drained, but the producer can have begun another transaction in this epoch on the source since. */
        COMMITTED_AT_DRAIN,
        COMMITTED,
        /** The source has committed it, but a lagging partition can lack its records. */
        COMMITTED_BEFORE_FAILOVER,
        /** The request can mean a later transaction that was not mirrored, or an abort may have been evicted. */
        UNPROVEN,
        /** The source, which alone can tell, has not responded. No leader reports this. */
        UNCONFIRMED,
        /** The producer has used a later epoch, so the source would fence the request. */
        SUPERSEDED,
        UNKNOWN,
        NOT_COMMITTED
    }

    /** What a coordinator asks of partition leaders. */
    public interface MirroredCommitCalls {
        CompletionStage<Evidence> examine(long producerId, int epoch, Map<String, List<Integer>> topics);
    }

    /** Reaches the source of a mirror. */
    public interface Sources {
        CompletionStage<SourceCommit> checkCommit(String mirror, String transactionalId, long producerId, int epoch);
    }

    private final int self;
    private final Partitions partitions;
    private final NodeCalls calls;
    private final InstantSource clock;
    private volatile Sources sources = (mirror, transactionalId, producerId, epoch) ->
            CompletableFuture.failedFuture(new IllegalStateException("the mirrors have not started"));

    public MirroredCommits(int self, Partitions partitions, NodeCalls calls, InstantSource clock) {
        this.self = self;
        this.partitions = partitions;
        this.calls = calls;
        this.clock = clock;
        calls.serve(MirroredCommitCalls.class, key -> this::examine);
    }

    /** Until this is called, a client retries the commits that depend on a source. */
    public void askSourcesWith(Sources started) {
        sources = started;
    }

    /** The error for the EndTxn response. An aborted transaction does not get INVALID_TXN_STATE, after which Flink would continue without its records. */
    CompletionStage<Errors> confirm(String transactionalId, long producerId, short epoch) {
        ClusterImage image = partitions.image();
        List<CompletableFuture<Evidence>> bySource = image.topics().values().stream()
                .collect(Collectors.groupingBy(topic -> sourceOf(image, topic), TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(topics -> examineSource(topics, producerId, epoch)
                        .thenCompose(found -> found == Evidence.COMMITTED_AT_DRAIN
                                ? askSource(topics, transactionalId, producerId, epoch)
                                : CompletableFuture.completedFuture(found)))
                .toList();
        return Tasks.all(bySource).thenApply(all -> switch (judge(all)) {
            case COMMITTED -> Errors.NONE;
            case COMMITTED_BEFORE_FAILOVER -> {
                LOG.warn(
                        "Acknowledged a commit that producer {} had made on a mirror's source in epoch {}. Partitions that lagged at the failover can lack its records; see the receipt",
                        producerId,
                        epoch);
                yield Errors.NONE;
            }
            case UNPROVEN -> {
                LOG.warn(
                        "Refused a commit of producer {} in epoch {}, which the mirrored markers cannot prove after a failover from any source, or an eviction."
                                + " Restart the producer, or resume Flink with a new sink uid",
                        producerId,
                        epoch);
                yield Errors.INVALID_PRODUCER_ID_MAPPING;
            }
            case COMMITTED_AT_DRAIN, UNCONFIRMED -> {
                LOG.warn(
                        "Refused a commit of producer {} in epoch {}, because the source cannot be asked whether it is a repeat or a later transaction."
                                + " Restart the producer. Resume Flink while the mirror reaches its source, or with a new sink uid",
                        producerId,
                        epoch);
                yield Errors.INVALID_PRODUCER_ID_MAPPING;
            }
            case SUPERSEDED -> Errors.PRODUCER_FENCED;
            case UNKNOWN -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case NONE, MAYBE_LOST, NOT_COMMITTED -> Errors.INVALID_PRODUCER_ID_MAPPING;
        });
    }

    /** Empty if the topic's mirror has been deleted. */
    private static String sourceOf(ClusterImage image, TopicImage topic) {
        return Optional.ofNullable(topic.mirror())
                .map(image.mirrors()::get)
                .map(MirrorSpec::sourceClusterId)
                .orElse("");
    }

    /** Each source counts its producer IDs from 0, so the commit in one proves nothing about a transaction that another may have lost. */
    private static Evidence judge(List<Evidence> bySource) {
        Evidence strongest = strongest(bySource);
        boolean committed = strongest == Evidence.COMMITTED || strongest == Evidence.COMMITTED_BEFORE_FAILOVER;
        return committed && bySource.contains(Evidence.MAYBE_LOST) ? Evidence.UNPROVEN : strongest;
    }

    private static Evidence strongest(List<Evidence> all) {
        return all.isEmpty() ? Evidence.NONE : Collections.max(all);
    }

    private CompletableFuture<Evidence> examineSource(List<TopicImage> topics, long producerId, short epoch) {
        List<CompletableFuture<Evidence>> responses = new ArrayList<>();
        byLeader(topics).forEach((leader, led) -> responses.add(request(leader, producerId, epoch, led)));
        if (topics.stream().anyMatch(this::hasFailedOverRecently)) {
            responses.add(CompletableFuture.completedFuture(Evidence.MAYBE_LOST));
        }
        return Tasks.all(responses).thenApply(MirroredCommits::strongest);
    }

    /** A deleted mirror leaves no way to its source. */
    private CompletableFuture<Evidence> askSource(
            List<TopicImage> topics, String transactionalId, long producerId, short epoch) {
        List<CompletableFuture<Evidence>> responses = topics.stream()
                .filter(topic -> topic.mirror() != null && topic.role().wasDrained())
                .map(TopicImage::mirror)
                .distinct()
                .map(mirror -> sources.checkCommit(mirror, transactionalId, producerId, epoch)
                        .thenApply(MirroredCommits::evidenceOf)
                        .exceptionally(failure -> {
                            LOG.debug("Mirror {} has not checked a commit; the client retries", mirror, failure);
                            return Evidence.UNKNOWN;
                        })
                        .toCompletableFuture())
                .toList();
        return responses.isEmpty()
                ? CompletableFuture.completedFuture(Evidence.UNCONFIRMED)
                : Tasks.all(responses).thenApply(MirroredCommits::strongest);
    }

    private static Evidence evidenceOf(SourceCommit found) {
        return switch (found) {
            case COMMITTED -> Evidence.COMMITTED;
            case FENCED -> Evidence.SUPERSEDED;
            case UNKNOWN -> Evidence.UNCONFIRMED;
            case NOT_COMMITTED -> Evidence.NOT_COMMITTED;
        };
    }

    private boolean hasFailedOverRecently(TopicImage topic) {
        long sinceMs = clock.millis() - ProducerTable.ENDED_EXPIRY_MS;
        return !topic.mirrored()
                && !topic.role().wasDrained()
                && topic.partitionImages().stream()
                        .anyMatch(partition -> partition.mirroring().releasedAtMs() > sinceMs);
    }

    private Map<Integer, Map<String, List<Integer>>> byLeader(List<TopicImage> topics) {
        Map<Integer, Map<String, List<Integer>>> leaders = new TreeMap<>();
        for (TopicImage topic : topics) {
            for (int number = 0; number < topic.partitions(); number++) {
                PartitionImage partition = topic.partition(number);
                if (partition.mirroring().readOnly() || partition.mirroring().releasedAtMs() >= 0) {
                    leaders.computeIfAbsent(partition.ledBy(self) ? self : partition.leader(), id -> new TreeMap<>())
                            .computeIfAbsent(topic.name(), name -> new ArrayList<>())
                            .add(number);
                }
            }
        }
        return leaders;
    }

    private CompletableFuture<Evidence> request(
            int leader, long producerId, short epoch, Map<String, List<Integer>> topics) {
        if (leader == PartitionImage.NO_LEADER) {
            return CompletableFuture.completedFuture(Evidence.UNKNOWN);
        }
        return calls.on(leader, MirroredCommitCalls.class, "", TIMEOUT_MS)
                .examine(producerId, epoch, topics)
                .exceptionally(failure -> {
                    LOG.debug(
                            "Node {} has not reported the transaction of producer {}; the client retries",
                            leader,
                            producerId,
                            failure);
                    return Evidence.UNKNOWN;
                })
                .toCompletableFuture();
    }

    private CompletionStage<Evidence> examine(long producerId, int epoch, Map<String, List<Integer>> topics) {
        return CompletableFuture.completedFuture(topics.entrySet().stream()
                .flatMap(topic -> topic.getValue().stream().map(number -> partitions.get(topic.getKey(), number)))
                .map(led -> led.map(partition -> evidence(partition, producerId, epoch))
                        .orElse(Evidence.UNKNOWN))
                .max(Comparator.naturalOrder())
                .orElse(Evidence.NONE));
    }

    /** A log that is still mirrored can be truncated, so it proves no commit. */
    private Evidence evidence(Partition partition, long producerId, int epoch) {
        boolean stopped = partition.mode() == Partition.Mode.WRITABLE;
        LastTransaction last = partition.mirroredTransaction(producerId).orElse(null);
        if (last == null) {
            return Evidence.UNKNOWN;
        }
        if (last.equals(LastTransaction.EVICTED)) {
            return Evidence.UNPROVEN;
        }
        if (!last.exists() || last.epoch() < epoch) {
            return Evidence.NONE;
        }
        if (last.epoch() == epoch && !last.committed()) {
            return Evidence.NOT_COMMITTED;
        }
        return !stopped
                ? Evidence.NONE
                : last.epoch() == epoch ? evidenceOfCommit(partition, last) : Evidence.SUPERSEDED;
    }

    /** Only an epoch bump proves that the producer has begun no other transaction in this epoch. A drain proves it until the drain. */
    private Evidence evidenceOfCommit(Partition partition, LastTransaction last) {
        ClusterImage image = partitions.image();
        TopicImage topic = image.topics().get(partition.topic());
        boolean bumped = last.result() == Result.COMMITTED_WITH_BUMP;
        if (topic != null && topic.role().wasDrained()) {
            return bumped ? Evidence.COMMITTED : Evidence.COMMITTED_AT_DRAIN;
        }
        return bumped ? Evidence.COMMITTED_BEFORE_FAILOVER : Evidence.UNPROVEN;
    }
}
