package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.cut.CutRows.Header;
import io.kagami.mirror.coordinator.cut.CutRows.TopicCut;
import io.kagami.mirror.coordinator.cut.core.ProvenCut;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongBiFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mirror's durable cut. Each change is one atomic write of the rows that differ. Reads and writes run one at a time, and a failed write is followed
 * by a load, so the getters never show anything that a successor would not find. Used on the mirror's loop only.
 */
final class StoredCut {
    private static final Logger LOG = LoggerFactory.getLogger(StoredCut.class);
    /** A write can also have the names of all earlier rows. */
    private static final int BYTES_MAX = FailoverStore.WRITE_BYTES_MAX / 2;
    /** How often the time of a cut is stored while nothing else changes. */
    private static final long IDLE_MS = 10_000;

    private final MirrorContext mirror;
    private final Flow flow;
    private final Flow.Gate turns;
    /** Without the header. */
    private final Map<String, ByteBuffer> rows = new TreeMap<>();

    private boolean loaded;
    private boolean anyStored;
    private Header header;
    private Map<String, TopicCut> topics = Map.of();
    private long checksum;
    private long bytes;
    /** On the monotonic clock. It can be later than the header's time. */
    private long atMs;

    StoredCut(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = new Flow(mirror.executor());
        this.turns = new Flow.Gate(flow, 1);
    }

    private <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> work) {
        return turns.run(() -> load().thenCompose(done -> work.get()));
    }

    /** Completes when the getters show the outcome of all earlier writes. */
    CompletableFuture<Void> settle() {
        return inTurn(() -> CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> load() {
        return loaded
                ? CompletableFuture.completedFuture(null)
                : flow.on(mirror.failovers().load(mirror.name(), Table.CUT)).thenAccept(this::onLoaded);
    }

    private void onLoaded(Map<String, ByteBuffer> stored) {
        List.copyOf(rows.keySet()).forEach(name -> put(name, null));
        stored.forEach(this::put);
        anyStored = !stored.isEmpty();
        header = stored.containsKey(CutRows.HEADER) ? CutRows.header(stored.get(CutRows.HEADER)) : null;
        if (anyStored && (header == null || header.checksum() != checksum)) {
            LOG.atWarn().addKeyValue("mirror", mirror.name()).log("The stored cut is incomplete and is not used");
            header = null;
        }
        topics = header == null ? Map.of() : CutRows.topics(rows);
        atMs = header == null
                ? 0
                : mirror.executor().elapsedMs() - Math.abs(mirror.executor().nowMs() - header.atMs());
        loaded = true;
    }

    private void put(String name, ByteBuffer value) {
        if (!name.equals(CutRows.HEADER)) {
            checksum += checksum(name, value) - checksum(name, rows.get(name));
            bytes += bytes(name, value) - bytes(name, rows.get(name));
            rows.compute(name, (any, earlier) -> value);
        }
    }

    private static long checksum(String name, ByteBuffer value) {
        return value == null ? 0 : CutRows.checksum(name, value);
    }

    private static long bytes(String name, ByteBuffer value) {
        return value == null ? 0 : LongNames.bytes(name) + value.remaining();
    }

    boolean isLoaded() {
        return loaded;
    }

    /** Whether there is nothing to delete. */
    boolean isEmpty() {
        return loaded && !anyStored;
    }

    /** Empty if there is no cut. */
    Optional<Header> header() {
        return Optional.ofNullable(header);
    }

    /** By name. */
    Map<String, TopicCut> topics() {
        return topics;
    }

    /** Empty unless the cut covers the partition's topic. */
    Optional<PartitionCut> partition(MirrorPartition id) {
        return Optional.ofNullable(topics.get(id.topic()))
                .filter(topic -> topic.topicId().equals(id.topicId()))
                .map(topic -> topic.partition(id.partition()));
    }

    List<GroupOffsets> groups() {
        return CutRows.groups(rows);
    }

    /** Requires a cut. */
    long ageMs() {
        return mirror.executor().elapsedMs() - atMs;
    }

    /**
     * Completes with whether the cut is stored.
     *
     * @param whole whether it has all offsets, rather than the changes to the stored cut
     * @param allowed is asked just before the write
     */
    CompletableFuture<Boolean> replace(
            ProvenCut cut, CutScope scope, String groupFilter, boolean whole, BooleanSupplier allowed) {
        return inTurn(() -> {
            if (!allowed.getAsBoolean() || (header == null && !whole)) {
                return CompletableFuture.completedFuture(false);
            }
            Map<String, ByteBuffer> changes = whole ? deletions() : new TreeMap<>();
            Map<String, TopicCut> next = new TreeMap<>();
            for (CutScope.Topic topic : scope.topics()) {
                TopicCut part = new TopicCut(
                        topic.topicId(), topic.forwardingIndex(), cut.topics().get(topic.name()));
                next.put(topic.name(), part);
                if (whole || !part.equals(topics.get(topic.name()))) {
                    changes.put(CutRows.topicRow(topic.name()), CutRows.bytes(part));
                }
            }
            cut.offsets().forEach(group -> changes.put(CutRows.groupRow(group), CutRows.bytes(group)));
            changes.entrySet().removeIf(change -> Objects.equals(change.getValue(), rows.get(change.getKey())));
            if (bytes + growth(changes, StoredCut::bytes) > BYTES_MAX) {
                throw new Halt(StatusCode.CUT_TOO_LARGE.of());
            }
            long wallMs = mirror.executor().nowMs() - (mirror.executor().elapsedMs() - cut.atMs());
            Header stamped = new Header(
                    wallMs, cut.counted(), groupFilter, checksum + growth(changes, StoredCut::checksum), false, "", "");
            boolean idle = !whole
                    && changes.isEmpty()
                    && header.counted() == cut.counted()
                    && Math.abs(wallMs - header.atMs()) < IDLE_MS;
            return (idle ? CompletableFuture.completedFuture(null) : write(stamped, changes)).thenApply(done -> {
                topics = next;
                atMs = cut.atMs();
                return true;
            });
        });
    }

    private long growth(Map<String, ByteBuffer> changes, ToLongBiFunction<String, ByteBuffer> measure) {
        return changes.entrySet().stream()
                .mapToLong(change -> measure.applyAsLong(change.getKey(), change.getValue())
                        - measure.applyAsLong(change.getKey(), rows.get(change.getKey())))
                .sum();
    }

    private Map<String, ByteBuffer> deletions() {
        Map<String, ByteBuffer> changes = new TreeMap<>();
        rows.keySet().forEach(name -> changes.put(name, null));
        return changes;
    }

    /** Completes with whether no cut is stored any more. See {@link #replace}. */
    CompletableFuture<Boolean> delete(BooleanSupplier allowed) {
        return inTurn(() -> !anyStored || !allowed.getAsBoolean()
                ? CompletableFuture.completedFuture(!anyStored)
                : write(null, deletions()).thenApply(done -> {
                    topics = Map.of();
                    return true;
                }));
    }

    /** It does nothing without a cut. */
    CompletableFuture<Void> update(UnaryOperator<Header> change) {
        return inTurn(() -> header == null || change.apply(header).equals(header)
                ? CompletableFuture.completedFuture(null)
                : write(change.apply(header), new TreeMap<>()));
    }

    private CompletableFuture<Void> write(Header next, Map<String, ByteBuffer> changes) {
        changes.put(CutRows.HEADER, next == null ? null : CutRows.bytes(next));
        return flow.on(mirror.failovers().write(mirror.name(), Table.CUT, changes))
                .whenComplete((done, failure) -> {
                    loaded = failure == null;
                    if (loaded) {
                        changes.forEach(this::put);
                        header = next;
                        anyStored = next != null;
                    }
                });
    }
}
