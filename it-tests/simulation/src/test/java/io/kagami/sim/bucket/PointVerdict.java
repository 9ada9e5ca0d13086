package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.sim.bucket.Timeline.State;
import io.kagami.sim.mirror.ReplicaLog.Stored;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Violation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Checks that a point has what its cluster had between the start of its round and its stated time. */
final class PointVerdict {
    private final PointAudit.Opened point;
    private final Consumer<BucketFact> facts;
    private final long begunMs;
    private final long untilMs;

    PointVerdict(PointAudit.Opened point, boolean wrongClocks, Consumer<BucketFact> facts) {
        this.point = point;
        this.facts = facts;
        this.begunMs = point.begunMs();
        this.untilMs = wrongClocks ? point.storedMs() : point.key().timeMs() - Machine.EPOCH_MS;
    }

    /** What a recovery must bring back of the metadata. */
    static List<?> settingsOf(ClusterImage image) {
        Map<String, List<?>> topics = new TreeMap<>();
        image.topics().values().stream()
                .filter(topic -> !OwnTopics.contains(topic.name()))
                .forEach(topic -> topics.put(
                        topic.name(), List.of(topic.id(), topic.partitions(), topic.configs(), topic.mirrored())));
        return List.of(
                topics,
                image.mirrors().keySet(),
                image.groupConfigs(),
                image.security().acls().stream().collect(Collectors.toSet()));
    }

    void check() {
        require(
                point.key().complete() == point.point().behind().isEmpty(),
                () -> "names " + point.point().behind());
        List<?> settings = settingsOf(point.image());
        require(
                point.cluster()
                        .images(point.key().round(), untilMs)
                        .map(PointVerdict::settingsOf)
                        .anyMatch(settings::equals),
                () -> "has the metadata " + settings);
        // Group offsets and cuts refer to records, so the other logs must be at least as new as the internal ones.
        long internalMs = point.logs().keySet().stream()
                .filter(id -> isInternal(id) && !isBehind(id))
                .mapToLong(this::committedAfterMs)
                .reduce(begunMs, Math::max);
        point.logs()
                .forEach(
                        (id, log) -> check(id, log, isBehind(id) ? 0 : begunMs, isInternal(id) ? begunMs : internalMs));
    }

    private boolean isInternal(PartitionId id) {
        return OwnTopics.contains(point.topic(id).name());
    }

    private boolean isBehind(PartitionId id) {
        return point.point().behind().containsKey(id);
    }

    private List<State> states(PartitionId id, long fromMs) {
        return point.cluster()
                .states(point.topic(id), id.partition(), fromMs, isBehind(id) ? point.storedMs() : untilMs);
    }

    private long committedAfterMs(PartitionId id) {
        return states(id, begunMs).stream()
                .filter(state -> state.highWatermark() >= point.logs().get(id).end())
                .mapToLong(State::afterMs)
                .findFirst()
                .orElse(begunMs);
    }

    /** A log that is behind may be any earlier one. */
    private void check(PartitionId id, Contents log, long fromMs, long endFromMs) {
        List<State> states = states(id, fromMs);
        Supplier<String> found = () -> point.topic(id).name() + "-" + id.partition() + " " + log + ", but the log was "
                + states + "; " + point.point().head(id);
        if (!isBehind(id)) {
            require(
                    states.stream().anyMatch(state -> state.start() >= log.start()),
                    () -> "begins too late: " + found.get());
            require(
                    states.stream().anyMatch(state -> state.start() <= log.start()),
                    () -> "revives deleted records: " + found.get());
            require(
                    states(id, endFromMs).stream().anyMatch(state -> state.highWatermark() <= log.end()),
                    () -> "lacks records from before " + endFromMs + " ms: " + found.get());
        }
        require(
                log.start() == log.end()
                        || states.stream()
                                .anyMatch(state -> state.highWatermark() >= log.end() && matches(id, log, state)),
                () -> "has other records: " + found.get());
    }

    private boolean matches(PartitionId id, Contents log, State state) {
        Contents had = new Contents(
                log.start(),
                log.end(),
                state.batches().subMap(log.start(), false, log.end(), true).values().stream()
                        .map(Stored::header)
                        .toList());
        if (had.equals(log)) {
            return true;
        }
        boolean compacted = Contents.isCompacted(point.topic(id)) && had.rows().equals(log.rows());
        if (compacted) {
            facts.accept(BucketFact.COMPACTED_COPY);
        }
        return compacted;
    }

    private void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.BUCKET_POINT, () -> point + " " + otherwise.get());
    }
}
