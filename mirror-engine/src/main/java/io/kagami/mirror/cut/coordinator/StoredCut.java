package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.cut.coordinator.CutRows.Header;
import io.kagami.mirror.cut.coordinator.CutRows.TopicCut;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.coordinator.core.NeededInput;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mirror's durable cut. Each change writes the rows that differ, and is atomic except for the offsets of groups without transactions.
 * Reads and writes run one at a time, and a failed write is followed by a load, so the getters never show anything that a successor would not find.
 * Used on the mirror's loop only.
 */
final class StoredCut {
    private static final Logger LOG = LoggerFactory.getLogger(StoredCut.class);
    /** How often the time of a cut is stored while nothing else changes. */
    private static final long IDLE_MS = 10_000;

    /** The lag of plain offsets is rounded up, so that its jitter causes no write. */
    private static final long LAG_STEP_MS = 200;

    private final MirrorContext mirror;
    private final Flow flow;
    private final Flow.Gate turns;
    /** Without the header. */
    private final Map<String, ByteBuffer> rows = FailoverStore.newRows();

    private final NeededInput input = new NeededInput();

    private boolean loaded;
    private boolean anyStored;
    private Header header;
    private Map<String, TopicCut> topics = Map.of();
    private Map<String, TopicStanding> standings = Map.of();
    private CutScope scope = CutRows.scope(null);
    private Set<Long> producers = Set.of();
    private long checksum;
    /** On the monotonic clock. It can be later than the header's time. */
    private long atMs;

    StoredCut(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = mirror.flow();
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
        rows.clear();
        checksum = 0;
        stored.forEach(this::put);
        anyStored = !stored.isEmpty();
        header = stored.containsKey(CutRows.HEADER) ? CutRows.header(stored.get(CutRows.HEADER)) : null;
        if (anyStored && (header == null || header.checksum() != checksum)) {
            LOG.atWarn().addKeyValue("mirror", mirror.name()).log("The stored cut is incomplete and is not used");
            header = null;
        }
        decode();
        atMs = header == null
                ? 0
                : mirror.executor().elapsedMs() - Math.abs(mirror.executor().nowMs() - header.atMs());
        input.onStored(header == null ? List.of() : transactionalGroups(), true, atMs);
        loaded = true;
    }

    private void decode() {
        Map<String, ByteBuffer> valid = header == null ? Map.of() : rows;
        topics = CutRows.topics(valid);
        standings = CutRows.standings(valid);
        scope = CutRows.scope(valid.get(CutRows.SCOPE));
        producers = CutRows.producers(valid.get(CutRows.PRODUCERS));
    }

    private void put(String name, ByteBuffer value) {
        if (!name.equals(CutRows.HEADER)) {
            ByteBuffer earlier = value == null ? rows.remove(name) : rows.put(name, value);
            checksum += checksum(name, value) - checksum(name, earlier);
        }
    }

    private static long checksum(String name, ByteBuffer value) {
        return value == null ? 0 : CutRows.checksum(name, value);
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

    /** By name, those that are neither new nor outside. */
    Map<String, TopicCut> topics() {
        return topics;
    }

    /** Empty if the partition's topic is outside the cut. */
    Optional<PartitionCut> partition(MirrorPartition id) {
        TopicCut topic = topics.get(id.topic());
        if (topic == null) {
            return mirror.cluster()
                    .topic(id.topic())
                    .filter(local -> local.topicId().equals(id.topicId()) && isNew(local))
                    .map(local -> PartitionCut.EMPTY);
        }
        return topic.topicId().equals(id.topicId()) ? Optional.of(topic.partition(id.partition())) : Optional.empty();
    }

    /** Whether the cut lacks the topic, and no kept commit has written or consumed it. */
    boolean isNew(LocalTopic topic) {
        return !topics.containsKey(topic.name())
                && !standings.containsKey(topic.name())
                && scope.newTopics().contains(topic);
    }

    /** False for a cut from before format version 9. */
    boolean hasStandings() {
        return rows.containsKey(CutRows.SCOPE);
    }

    TopicStanding standing(LocalTopic topic) {
        TopicCut cut = topics.get(topic.name());
        boolean inside = cut != null && cut.topicId().equals(topic.topicId());
        if (inside && cut.partitions().size() >= topic.partitions()) {
            return standings.getOrDefault(topic.name(), TopicStanding.PLAIN);
        }
        return new TopicStanding(inside || isNew(topic) ? Place.BEHIND : Place.OUTSIDE, isTransactional(topic.name()));
    }

    /** Whether a transaction was seen to write or consume the topic. A cut from before format version 9 does not say. */
    boolean isTransactional(String topic) {
        return standings.getOrDefault(topic, TopicStanding.PLAIN).transactional();
    }

    /** See {@link CutScope#missed}. */
    List<String> missedTopics() {
        return scope.missed();
    }

    /** See {@link CutScope#undiscovered}. */
    List<String> undiscoveredTopics() {
        return scope.undiscovered();
    }

    /** The producers whose commits have all had offsets, as far as that is known. */
    Set<Long> producersWithOffsets() {
        return producers;
    }

    /** Empty without a cut, and before format version 9. */
    Optional<Bookmark> bookmark() {
        return header().map(any -> rows.get(CutRows.BOOKMARK)).map(CutRows::bookmark);
    }

    /** A copy. */
    GroupRows groups() {
        return GroupRows.of(CutRows.groups(rows));
    }

    /** Unlike {@link #groups}, it copies nothing, so the cut must not change meanwhile. */
    Iterator<GroupOffsets> groupRows() {
        return CutRows.groups(rows).iterator();
    }

    boolean hasRow(GroupTopic key) {
        return rows.containsKey(CutRows.groupRow(new GroupOffsets(key.group(), key.topic(), false, Map.of())));
    }

    int rowCount() {
        return rows.size();
    }

    /** A copy. */
    GroupRows transactionalGroups() {
        return GroupRows.of(CutRows.groups(rows, (name, row) -> !CutRows.isPlainGroup(name, row)));
    }

    /** See {@link NeededInput}. The offsets have moved within this time before the cut. */
    Map<PartitionName, Long> neededInput(long withinMs) {
        return input.lowest(atMs - Math.min(withinMs, Long.MAX_VALUE / 2));
    }

    /** See {@link NeededInput#additions}. */
    long inputAdditions() {
        return input.additions();
    }

    /** Requires a cut. */
    long ageMs() {
        return mirror.executor().elapsedMs() - atMs;
    }

    /**
     * Completes with whether the cut is stored, also if it was unchanged and needed no write. One without any topic is not.
     *
     * @param whole whether it has all offsets, rather than the changes to the stored cut
     * @param allowed is asked just before the write
     */
    CompletableFuture<Boolean> replace(
            ProvenCut cut, CutScope of, String groupFilter, boolean whole, BooleanSupplier allowed) {
        return inTurn(() -> {
            if (!allowed.getAsBoolean() || (header == null && !whole)) {
                return CompletableFuture.completedFuture(false);
            }
            Map<String, ByteBuffer> changes = whole ? deletions() : FailoverStore.newRows();
            Map<String, TopicStanding> places = new HashMap<>(cut.standings());
            Map<String, TopicCut> next = new LinkedHashMap<>();
            for (CutScope.Topic topic : of.topics()) {
                TopicStanding standing = places.getOrDefault(topic.name(), TopicStanding.PLAIN);
                if (standing.place() != Place.OUTSIDE) {
                    next.put(
                            topic.name(),
                            new TopicCut(
                                    topic.topicId(),
                                    topic.forwardingIndex(),
                                    cut.topics().get(topic.name())));
                }
            }
            if (next.isEmpty()) {
                return CompletableFuture.completedFuture(false);
            }
            compare(whole ? Map.of() : topics, next, CutRows::topicRow, CutRows::bytes, changes);
            cut.offsets().forEach(group -> changes.put(CutRows.groupRow(group), CutRows.bytes(group)));
            compare(whole ? Map.of() : standings, places, CutRows::standingRow, CutRows::bytes, changes);
            if (whole || !of.equals(scope)) {
                changes.put(CutRows.SCOPE, CutRows.bytes(of));
            }
            if (whole || !cut.producersWithOffsets().equals(producers)) {
                changes.put(CutRows.PRODUCERS, CutRows.bytes(cut.producersWithOffsets()));
            }
            if (cut.bookmark() != null) {
                changes.put(CutRows.BOOKMARK, CutRows.bytes(cut.bookmark()));
            }
            changes.entrySet().removeIf(change -> Objects.equals(change.getValue(), rows.get(change.getKey())));
            long wallMs = mirror.executor().nowMs() - (mirror.executor().elapsedMs() - cut.atMs());
            Header stamped = new Header(
                    wallMs,
                    cut.counted(),
                    groupFilter,
                    0,
                    false,
                    "",
                    "",
                    (cut.plainLagMs() + LAG_STEP_MS - 1) / LAG_STEP_MS * LAG_STEP_MS);
            boolean idle = !whole
                    && changes.keySet().stream().allMatch(CutRows.BOOKMARK::equals)
                    && cut.plainLagMs() <= header.plainLagMs()
                    && header.counted() == cut.counted()
                    && Math.abs(wallMs - header.atMs()) < IDLE_MS;
            return (idle ? CompletableFuture.completedFuture(null) : write(stamped, changes)).thenApply(done -> {
                topics = next;
                standings = places;
                scope = of;
                producers = cut.producersWithOffsets();
                atMs = cut.atMs();
                input.onStored(cut.offsets(), whole, atMs);
                return true;
            });
        });
    }

    /** Adds the rows of the topics that differ. */
    private static <T> void compare(
            Map<String, T> before,
            Map<String, T> after,
            UnaryOperator<String> row,
            Function<T, ByteBuffer> encoder,
            Map<String, ByteBuffer> changes) {
        before.keySet().stream()
                .filter(topic -> !after.containsKey(topic))
                .forEach(topic -> changes.put(row.apply(topic), null));
        after.forEach((topic, value) -> {
            if (!value.equals(before.get(topic))) {
                changes.put(row.apply(topic), encoder.apply(value));
            }
        });
    }

    private long checksumAfter(Map<String, ByteBuffer> changes) {
        return checksum
                + changes.entrySet().stream()
                        .mapToLong(change -> checksum(change.getKey(), change.getValue())
                                - checksum(change.getKey(), rows.get(change.getKey())))
                        .sum();
    }

    private Map<String, ByteBuffer> deletions() {
        Map<String, ByteBuffer> changes = FailoverStore.newRows();
        rows.keySet().forEach(name -> changes.put(name, null));
        return changes;
    }

    /** Completes with whether no cut is stored any more. See {@link #replace}. */
    CompletableFuture<Boolean> delete(BooleanSupplier allowed) {
        return inTurn(() -> !anyStored || !allowed.getAsBoolean()
                ? CompletableFuture.completedFuture(!anyStored)
                : write(null, deletions()).thenApply(done -> {
                    decode();
                    return true;
                }));
    }

    /** Completes with whether the topic is outside the cut. A cut that cannot say so, or has no other topic, is deleted. See {@link #replace}. */
    CompletableFuture<Boolean> remove(String topic, BooleanSupplier allowed) {
        return inTurn(() -> {
            if (header == null || !allowed.getAsBoolean()) {
                return CompletableFuture.completedFuture(header == null);
            }
            boolean stays = hasStandings() && !topics.keySet().equals(Set.of(topic));
            Map<String, ByteBuffer> changes = stays ? removal(topic) : deletions();
            return write(stays ? header : null, changes).thenApply(done -> {
                decode();
                return true;
            });
        });
    }

    private Map<String, ByteBuffer> removal(String topic) {
        Map<String, ByteBuffer> changes = FailoverStore.newRows();
        changes.put(CutRows.topicRow(topic), null);
        changes.put(
                CutRows.standingRow(topic), CutRows.bytes(new TopicStanding(Place.OUTSIDE, isTransactional(topic))));
        CutRows.groups(rows)
                .filter(group -> group.topic().equals(topic))
                .forEach(group -> changes.put(CutRows.groupRow(group), null));
        if (isTransactional(topic)) {
            // A failover of the others must name it even if it stays stopped.
            List<String> missed = Stream.concat(scope.missed().stream(), Stream.of(topic))
                    .distinct()
                    .toList();
            changes.put(
                    CutRows.SCOPE,
                    CutRows.bytes(new CutScope(scope.topics(), scope.newTopics(), missed, scope.undiscovered())));
        }
        return changes;
    }

    /** It does nothing without a cut. */
    CompletableFuture<Void> update(UnaryOperator<Header> change) {
        return inTurn(() -> header == null || change.apply(header).equals(header)
                ? CompletableFuture.completedFuture(null)
                : write(change.apply(header), new TreeMap<>()));
    }

    /**
     * A crash between two writes leaves no cut if there was none before, or is to be none afterwards. Otherwise it leaves the new cut, in which some
     * groups without transactions have their earlier offsets and so repeat more work.
     *
     * @param next null to delete the cut; its checksum is ignored
     */
    private CompletableFuture<Void> write(Header next, Map<String, ByteBuffer> changes) {
        boolean replaces = header != null && next != null;
        List<Map<String, ByteBuffer>> writes = CutWrites.divide(
                changes,
                name -> !replaces
                        || (CutRows.isPlainGroup(name, changes.get(name))
                                && CutRows.isPlainGroup(name, rows.get(name))));
        Header meanwhile = replaces ? next.withOffsetsOf(header) : null;
        CompletableFuture<Void> written = CompletableFuture.completedFuture(null);
        for (int i = 0; i < writes.size(); i++) {
            Map<String, ByteBuffer> part = writes.get(i);
            Header then = i == writes.size() - 1 ? next : meanwhile;
            written = written.thenCompose(done -> writeAtomically(then, part));
        }
        return written;
    }

    private CompletableFuture<Void> writeAtomically(Header unsealed, Map<String, ByteBuffer> changes) {
        Header next = unsealed == null ? null : unsealed.withChecksum(checksumAfter(changes));
        changes.put(CutRows.HEADER, next == null ? null : CutRows.bytes(next));
        return flow.on(mirror.failovers().write(mirror.name(), Table.CUT, changes))
                .whenComplete((done, failure) -> {
                    loaded = failure == null;
                    if (loaded) {
                        changes.forEach(this::put);
                        header = next;
                        anyStored = next != null || !rows.isEmpty();
                    }
                });
    }
}
