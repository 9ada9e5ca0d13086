package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.failover.tail.TailAppender;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.coordinator.Pushes;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** What the undos of one coordinator share. Used on the mirror's loop only. */
record UndoContext(
        MirrorContext mirror,
        SourceCluster source,
        PartitionLeaders leaders,
        Syncs syncs,
        Pushes pushes,
        UndoTarget target,
        TailAppender appender,
        StoredRows<UndoPlan> plans,
        StoredUnits units,
        Predecessors predecessors,
        TopicReplacements replacements,
        Function<OperationRequest, CompletionStage<MirrorOperation>> submit) {
    /** How long a step is repeated. It covers an election on either cluster. */
    private static final long RETRY_MS = 20_000;

    static final int TOPICS_AT_ONCE = 16;

    /** For an undo that has these credentials of its own, or none. */
    UndoContext with(Map<String, String> credentials) {
        return new UndoContext(
                mirror,
                source,
                leaders,
                syncs,
                pushes,
                target.with(credentials),
                appender,
                plans,
                units,
                predecessors,
                replacements,
                submit);
    }

    Flow flow() {
        return mirror.flow();
    }

    <T> CompletableFuture<T> retry(Supplier<? extends CompletionStage<T>> step) {
        return flow().retry(RETRY_MS, step);
    }

    LocalCluster.LocalTopic topic(String name) {
        return mirror.cluster().topic(name).orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of()));
    }

    TopicCopy copy(String name) {
        return mirror.copyOf(topic(name));
    }

    /** By topic name. It includes those of the topics' predecessors. */
    CompletableFuture<Map<String, Set<Long>>> transactionalProducers(List<String> names) {
        Map<MirrorPartition, String> logs = new LinkedHashMap<>();
        for (String name : names) {
            Stream.concat(
                            mirror.cluster().topic(name).map(mirror::copyOf).stream(),
                            predecessors.replaced(name).stream().map(predecessors::copyOf))
                    .flatMap(copy -> new TreeMap<>(copy.logs()).values().stream())
                    .forEach(log -> logs.put(log, name));
        }
        return retry(() -> leaders.transactionalProducersIn(List.copyOf(logs.keySet())))
                .thenApply(byLog -> {
                    Map<String, Set<Long>> byName = new TreeMap<>();
                    logs.forEach((log, name) -> byName.computeIfAbsent(name, any -> new TreeSet<>())
                            .addAll(byLog.getOrDefault(log.topic(), Set.of())));
                    return byName;
                });
    }

    /** Fails unless every leader has reported its log. */
    CompletableFuture<List<PartitionStatus>> statuses(LocalCluster.LocalTopic topic) {
        return leaders.statuses(List.of(topic.name())).thenApply(snapshot -> {
            List<PartitionStatus> statuses = snapshot.of(topic.name());
            if (statuses.size() < topic.partitions()
                    || statuses.stream().anyMatch(status -> status.log().isEmpty())) {
                throw new LocalCluster.Refused(
                        Errors.LEADER_NOT_AVAILABLE.code(),
                        "a partition of " + topic.name() + " has no leader on this cluster, or its log is offline");
            }
            return statuses;
        });
    }

    /** Empty if the topic has no plan. */
    Optional<UndoPlan.Position> position(String name) {
        return plans.get(name)
                .map(plan -> mirror.cluster()
                        .topic(name)
                        .filter(topic -> mirror.name().equals(topic.mirror()))
                        .map(topic -> plan.position(topic.topicId(), topic.desiredIndex(), topic.role()))
                        .orElse(UndoPlan.Position.SUPERSEDED));
    }

    /** Whether an undo has stopped the topic, and has not handed it over yet. */
    boolean isUnderWay(String name) {
        return position(name)
                .filter(
                        Set.of(UndoPlan.Position.STOPPING, UndoPlan.Position.STOPPED, UndoPlan.Position.PUSHED)
                                ::contains)
                .isPresent();
    }

    /** Where the keys of the source's topic go, if it was recreated. Fails with a {@link Halt} if one has no place. */
    CompletableFuture<KeyPlacement> place(TopicCopy copy, UndoTarget.State source, boolean dryRun) {
        return appender.place(
                copy,
                source.topic().id(),
                source.logs().stream()
                        .map(log -> new SavedTarget.Range(
                                log.startOffset(), dryRun ? log.lastStableOffset() : log.endOffset()))
                        .toList(),
                dryRun);
    }

    /** The unacknowledged deletions of the topics' records. */
    CompletableFuture<List<LedgerEntry>> deletions(Collection<Uuid> topicIds) {
        return retry(() -> mirror.ledger()
                .unacknowledged(entry -> entry.kind() == LedgerEntry.Kind.UNREAD_DELETED
                        && entry.mirror().equals(mirror.name())
                        && topicIds.contains(entry.topicId())));
    }
}
