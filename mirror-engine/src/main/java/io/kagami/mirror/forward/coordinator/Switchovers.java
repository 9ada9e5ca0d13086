package io.kagami.mirror.forward.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.Operation;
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
public final class Switchovers {
    private static final Logger LOG = LoggerFactory.getLogger(Switchovers.class);

    /** From the proof until the stop must be stored. The metadata refuses it for a topic that was reopened. */
    private static final long STOP_MS = 15_000;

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

    public Switchovers(
            MirrorContext mirror, int term, SourceCluster source, PartitionLeaders leaders, ForwardReports reports) {
        this.mirror = mirror;
        this.term = term;
        this.source = source;
        this.leaders = leaders;
        this.reports = reports;
        this.flow = mirror.flow();
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
    }

    public ForwardReports reports() {
        return reports;
    }

    public void onMetadata() {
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

    /** One drain's hold on the writes of its forwarded topics. Each step fails with the reason for which the switch must be abandoned. */
    public final class Attempt {
        private final Operation operation;
        private final List<LocalTopic> topics;
        private final List<LocalTopic> forwarded;
        private final List<String> names;
        private final Map<MirrorPartition, Long> idleEnds;
        private List<ForwardStatus> statuses = List.of();
        private boolean abandoned;

        /** @param idleEnds of those of the topics that are not forwarded, which must not change meanwhile */
        public Attempt(Operation operation, List<LocalTopic> topics, Map<MirrorPartition, Long> idleEnds) {
            this.operation = operation;
            this.topics = topics;
            this.forwarded = topics.stream().filter(LocalTopic::isForwarded).toList();
            this.names = forwarded.stream().map(LocalTopic::name).toList();
            this.idleEnds = idleEnds;
        }

        /** Holds the writes, and completes as {@link #isQuiet}. */
        public CompletableFuture<Boolean> close(long proofDeadlineMs) {
            onMetadata();
            if (names.stream().anyMatch(owners::containsKey)) {
                throw unproven("another drain is switching the topic");
            }
            names.forEach(name -> owners.put(
                    name,
                    () -> !abandoned
                            && !operation.hasEnded()
                            && mirror.executor().elapsedMs() < proofDeadlineMs + STOP_MS));
            return flow.on(mirror.cluster().setForwarding(mirror.name(), term, forwarded, Stage.OPEN, Stage.CLOSED))
                    .thenCompose(stored -> isQuiet());
        }

        /** Whether the leaders have acknowledged all forwarded writes. */
        public CompletableFuture<Boolean> isQuiet() {
            return leaders.forwardStatuses(names).thenApply(reported -> {
                statuses = reported;
                return reported.stream().allMatch(status -> status.inFlight() == 0);
            });
        }

        /** Completes with the end offsets. Every forwarded write has been copied back, so any other record on the source is a direct one. */
        public CompletableFuture<Map<MirrorPartition, Long>> prove() {
            Map<MirrorPartition, Long> expected = new HashMap<>(idleEnds);
            statuses.forEach(status -> expected.put(status.id(), status.mirroredEnd()));
            return EndOffsets.read(source, SourceKey.of(topics))
                    .thenCombine(leaders.compareTails(names), (ends, differences) -> {
                        onMetadata();
                        statuses.forEach(Switchovers.this::requireQuiet);
                        topics.forEach(topic -> requireEnds(topic, ends, expected));
                        if (!differences.isEmpty()) {
                            throw unproven(
                                    Texts.named(differences.keySet(), topic -> topic + " " + differences.get(topic)));
                        }
                        return expected;
                    });
        }

        /** Forwards the writes again. It never fails, because a topic that stays closed is reopened later. */
        public CompletableFuture<Void> abandon() {
            abandoned = true;
            onMetadata();
            return reopen();
        }
    }

    private void requireEnds(
            LocalTopic topic, Map<SourceKey, EndOffsets.End> ends, Map<MirrorPartition, Long> expected) {
        for (MirrorPartition id : mirror.partitionsOf(topic)) {
            EndOffsets.End end = ends.get(SourceKey.of(topic, id.partition()));
            require(end.error() == null, id, end.error());
            require(
                    end.offset() == expected.getOrDefault(id, -1L),
                    id,
                    "the source has records that were not forwarded");
        }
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
