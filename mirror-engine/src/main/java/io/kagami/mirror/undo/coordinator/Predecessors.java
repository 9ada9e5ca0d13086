package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.Predecessor.Stage;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/** The stored {@link Predecessor}s of one mirror. The getters need a completed {@link #load}. Used on the mirror's loop only. */
public final class Predecessors {
    private final MirrorContext mirror;
    private final StoredRows<Predecessor> rows;

    public Predecessors(MirrorContext mirror) {
        this.mirror = mirror;
        this.rows = new StoredRows<>(mirror, Table.PREDECESSORS, PredecessorRows::bytes, PredecessorRows::read);
    }

    public CompletableFuture<Void> load() {
        return mirror.cluster().supports(Feature.FORMAT_11) ? rows.load() : completedFuture(null);
    }

    Collection<Predecessor> all() {
        return List.copyOf(rows.all().values());
    }

    public Optional<Predecessor> get(Uuid topicId) {
        return rows.get(topicId.toString());
    }

    /** Those that are no topic of this cluster now, the latest first. */
    public List<Predecessor> replaced() {
        return all().stream()
                .filter(this::isReplaced)
                .sorted(Comparator.comparingLong(Predecessor::index).reversed())
                .toList();
    }

    public boolean hasReplaced(String name) {
        return rows.all().values().stream().anyMatch(row -> row.name().equals(name) && isReplaced(row));
    }

    private boolean isReplaced(Predecessor row) {
        return mirror.cluster().topicWithId(row.topicId()).isEmpty();
    }

    List<Predecessor> replaced(String name) {
        return replaced().stream().filter(row -> row.name().equals(name)).toList();
    }

    /** Empty once the topic has been written to the source again, which gives it another ID there. */
    Optional<Predecessor> of(LocalTopic topic) {
        return get(topic.topicId()).filter(row -> row.sourceTopicId().equals(topic.sourceTopicId()));
    }

    /** Empty unless an undo has given the topic its name again. */
    Optional<Predecessor> reinstated(LocalTopic topic) {
        return of(topic).filter(row -> row.stage() == Stage.REINSTATED);
    }

    /** It need not be a topic now. */
    TopicCopy copyOf(Predecessor row) {
        LocalTopic topic = mirror.cluster()
                .topicWithId(row.topicId())
                .orElseGet(() -> new LocalTopic(
                        row.name(),
                        row.topicId(),
                        row.endOffsets().size(),
                        new TopicRole.Mirrored(
                                mirror.name(), false, TopicRole.Refill.NONE, TopicRole.Trigger.NONE, Set.of()),
                        row.sourceTopicId(),
                        row.index(),
                        -1,
                        0));
        Map<Integer, MirrorPartition> logs = new TreeMap<>();
        for (MirrorPartition id : mirror.partitionsOf(topic)) {
            mirror.saved().keptOf(id).stream()
                    .filter(range -> range.cause() == Cause.RECREATED)
                    .max(Comparator.comparingLong(KeptRange::toOffset))
                    .flatMap(mirror.saved()::logOf)
                    .ifPresent(log -> logs.put(id.partition(), log));
        }
        return new TopicCopy(topic, row.overrides(), logs, row.offsets().keySet());
    }

    CompletableFuture<Void> put(Predecessor row) {
        return rows.put(Map.of(row.topicId().toString(), row));
    }

    /** It leaves the ranges. */
    public CompletableFuture<Void> remove(Uuid topicId) {
        return load().thenCompose(
                        loaded -> rows.remove(get(topicId).isEmpty() ? List.of() : List.of(topicId.toString())));
    }
}
