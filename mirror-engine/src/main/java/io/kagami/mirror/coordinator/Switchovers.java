package io.kagami.mirror.coordinator;

import io.kagami.mirror.Flow;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Stages;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.operation.Operation;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.ForwardStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last step of a drain with forwarded topics, during which their writes wait. It reopens every closed topic that no drain owns. Used on the mirror's loop only. */
final class Switchovers {
    private static final Logger LOG = LoggerFactory.getLogger(Switchovers.class);

    private static final long PROOF_MS = 5_000;

    /** From the proof until the stop must be stored. The metadata refuses it for a topic that was reopened. */
    private static final long STOP_MS = 15_000;

    private static final long POLL_MS = 10;
    private static final long REOPEN_MS = 250;

    private final MirrorContext mirror;
    private final int term;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final ForwardReports reports;
    private final Flow flow;
    private final Supplier<List<TopicDelta>> deltas;
    private final Map<String, LocalTopic> closed = new TreeMap<>();

    /** By topic: whether the attempt that has closed it still needs that. */
    private final Map<String, BooleanSupplier> owners = new HashMap<>();

    private boolean watching;

    Switchovers(
            MirrorContext mirror, int term, SourceCluster source, PartitionLeaders leaders, ForwardReports reports) {
        this.mirror = mirror;
        this.term = term;
        this.source = source;
        this.leaders = leaders;
        this.reports = reports;
        this.flow = new Flow(mirror.executor());
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
    }

    ForwardReports reports() {
        return reports;
    }

    void onMetadata() {
        for (TopicDelta delta : deltas.get()) {
            LocalTopic topic = delta.after();
            closed.compute(
                    delta.name(),
                    (name, before) -> topic != null && topic.role().holdsWrites() ? topic : null);
        }
        owners.values().removeIf(owner -> !owner.getAsBoolean());
        if (!watching && !closed.isEmpty()) {
            watching = true;
            reopen().thenCompose(attempted -> flow.delay(REOPEN_MS)).thenRun(() -> {
                watching = false;
                onMetadata();
            });
        }
    }

    private CompletableFuture<Void> reopen() {
        List<LocalTopic> orphans = closed.values().stream()
                .filter(topic -> !owners.containsKey(topic.name()))
                .toList();
        return flow.on(mirror.cluster().setForwarding(mirror.name(), term, orphans, Stage.CLOSED, Stage.OPEN))
                .handle((stored, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("reason", Texts.reason(failure))
                                .log("Cannot reopen forwarding; retrying");
                    }
                    return null;
                });
    }

    /**
     * Closes forwarding, and completes with the proven end offsets. It fails with the reason, after it has reopened forwarding.
     *
     * @param idleEnds of those of the topics that are not forwarded, which must not change meanwhile
     */
    CompletableFuture<Map<MirrorPartition, Long>> attempt(
            Operation operation, List<LocalTopic> topics, Map<MirrorPartition, Long> idleEnds) {
        List<LocalTopic> forwarded =
                topics.stream().filter(LocalTopic::isForwarded).toList();
        List<String> names = forwarded.stream().map(LocalTopic::name).toList();
        onMetadata();
        if (names.stream().anyMatch(owners::containsKey)) {
            return CompletableFuture.failedFuture(unproven("another drain is switching the topic"));
        }
        long proofMs = PROOF_MS + leaders.allowanceMs();
        long untilMs = mirror.executor().elapsedMs() + proofMs + STOP_MS;
        CompletableFuture<Map<MirrorPartition, Long>> proof = new CompletableFuture<>();
        names.forEach(name -> owners.put(
                name,
                () -> !proof.isCompletedExceptionally()
                        && !operation.hasEnded()
                        && mirror.executor().elapsedMs() < untilMs));
        mirror.executor()
                .after(
                        proofMs,
                        () -> proof.completeExceptionally(
                                unproven("the end offsets were not confirmed within " + proofMs / 1000 + " s")));
        Stages.forward(
                flow.on(mirror.cluster().setForwarding(mirror.name(), term, forwarded, Stage.OPEN, Stage.CLOSED))
                        .thenCompose(stored -> leaders.forwardStatuses(names))
                        .thenCompose(first -> flow.iterate(
                                first,
                                statuses ->
                                        proof.isDone() || statuses.stream().allMatch(status -> status.inFlight() == 0),
                                busy -> flow.delay(leaders.pollMs(POLL_MS))
                                        .thenCompose(later -> leaders.forwardStatuses(names))))
                        .thenCompose(statuses -> prove(topics, names, statuses, idleEnds)),
                proof);
        return proof.exceptionallyCompose(failure -> {
            onMetadata();
            return reopen().thenCompose(attempted -> CompletableFuture.failedFuture(failure));
        });
    }

    /** Every forwarded write has been copied back, so any other record on the source is a direct one. */
    private CompletableFuture<Map<MirrorPartition, Long>> prove(
            List<LocalTopic> topics,
            List<String> forwarded,
            List<ForwardStatus> statuses,
            Map<MirrorPartition, Long> idleEnds) {
        Map<MirrorPartition, Long> expected = new HashMap<>(idleEnds);
        statuses.forEach(status -> expected.put(status.id(), status.mirroredEnd()));
        return Stages.<Map<SourceKey, EndOffsets.End>>of(
                        ends -> EndOffsets.read(source, SourceKey.of(topics), ends::complete))
                .thenCombine(
                        Stages.<Map<String, String>>of(tails -> leaders.compareTails(forwarded, tails::complete)),
                        (ends, differences) -> {
                            onMetadata();
                            statuses.forEach(this::requireQuiet);
                            topics.forEach(topic -> mirror.partitionsOf(topic).forEach(id -> {
                                EndOffsets.End end = ends.get(SourceKey.of(topic, id.partition()));
                                require(end.error() == null, id, end.error());
                                require(
                                        end.offset() == expected.getOrDefault(id, -1L),
                                        id,
                                        "the source has records that were not forwarded");
                            }));
                            if (!differences.isEmpty()) {
                                throw unproven(Texts.named(
                                        differences.keySet(), topic -> topic + " " + differences.get(topic)));
                            }
                            return expected;
                        });
    }

    private void requireQuiet(ForwardStatus status) {
        LocalTopic topic = closed.get(status.id().topic());
        require(status.problem() == null, status.id(), status.problem());
        require(
                topic != null && topic.forwardingIndex() == status.index(),
                status.id(),
                "another command has changed the topic");
        require(!status.fenced(), status.id(), "a write without a response may still reach the source");
        require(
                status.writers().directAgoMs() >= Drain.STILL_MS,
                status.id(),
                "a producer has written to the source directly");
    }

    private static void require(boolean condition, MirrorPartition id, String otherwise) {
        if (!condition) {
            throw unproven(id.topic() + "-" + id.partition() + ": " + otherwise);
        }
    }

    private static Refused unproven(String reason) {
        return new Refused(Errors.REQUEST_TIMED_OUT.code(), reason);
    }
}
