package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.OffsetHistory;
import io.kagami.mirror.sync.core.StopChoice;
import io.kagami.mirror.sync.core.SyncRound;
import io.kagami.mirror.sync.core.SyncRounds;
import io.kagami.protocol.LongNames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The kept sync rounds, the group offsets in them, and the choices of failovers. The rows need no atomicity, because a lost write of an offset leaves an
 * older value, which every later round covers too. Used on the mirror's loop only.
 */
public final class CoveredStore {
    private static final Logger LOG = LoggerFactory.getLogger(CoveredStore.class);
    private static final int BYTES_PER_WRITE = 1 << 20;
    private static final int ROWS_PER_WRITE = 10_000;

    /** Beyond these numbers of characters, offsets are kept without their metadata. */
    private static final int METADATA_MAX = 8 << 20;

    private static final int ROW_METADATA_MAX = 1 << 20;

    /** @param value null deletes the row */
    private record Write(String name, Supplier<ByteBuffer> value, Runnable failed) {}

    private final MirrorContext mirror;
    private final Flow flow;
    private final Flow.Shared turns;
    private final OffsetMap<SyncedOffsets.Key, Uuid, OffsetHistory> histories =
            SyncedOffsets.Key.newMap(OffsetHistory.PACKED);
    private final Map<Uuid, StopChoice> choices = new HashMap<>();
    /** By topic and partition, where the last padded retention gap ends. */
    private final Map<Uuid, Map<Integer, Long>> paddingEnds = new HashMap<>();

    private final Set<Uuid> changedPaddings = new LinkedHashSet<>();
    /** By the key of partition 0. */
    private Map<SyncedOffsets.Key, Boolean> changedRows = SyncedOffsets.Key.newMap(Codec.MEMBER);

    private final Set<Uuid> changedChoices = new LinkedHashSet<>();
    /** A null value is a round whose write has failed. */
    private final Map<Long, SyncRound> storedRounds = new TreeMap<>();

    private SyncRounds rounds = new SyncRounds(List.of());
    private long lastId;
    private long metadata;
    private boolean failing;

    public CoveredStore(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.turns = new Flow.Shared(flow);
    }

    public void load(Map<String, ByteBuffer> rows) {
        rows.forEach((name, value) -> {
            String[] parts = name.split("/", 3);
            if (name.startsWith(CoveredRows.ROUND)) {
                long id = Long.parseLong(parts[1]);
                storedRounds.put(id, CoveredRows.round(id, value));
                lastId = Math.max(lastId, id);
            } else if (name.startsWith(CoveredRows.CHOICE)) {
                StopChoice choice = CoveredRows.choice(value);
                choices.put(Uuid.fromString(parts[1]), choice);
                lastId = Math.max(lastId, choice.round());
            } else if (name.startsWith(CoveredRows.PADDING)) {
                paddingEnds.put(Uuid.fromString(parts[1]), CoveredRows.paddingEnds(value));
            } else if (name.startsWith(CoveredRows.GROUP)) {
                Map<Integer, OffsetHistory> partitions = CoveredRows.histories(value);
                Uuid topicId = Uuid.fromString(parts[1]);
                partitions.forEach(
                        (partition, history) -> set(new SyncedOffsets.Key(parts[2], topicId, partition), history));
                partitions
                        .values()
                        .forEach(history ->
                                history.entries().forEach(entry -> lastId = Math.max(lastId, entry.round())));
            }
        });
        rounds = new SyncRounds(storedRounds.values());
    }

    /** @param history null removes it */
    private void set(SyncedOffsets.Key key, OffsetHistory history) {
        metadata += metadata(history) - metadata(history == null ? histories.remove(key) : histories.put(key, history));
    }

    private static long metadata(OffsetHistory history) {
        return history == null
                ? 0
                : history.entries().stream()
                        .mapToLong(entry -> entry.value().metadata().length())
                        .sum();
    }

    private void onChanged(SyncedOffsets.Key key) {
        changedRows.put(new SyncedOffsets.Key(key.group(), key.topicId(), 0), true);
    }

    /** The next {@link #flush} stores their changes. */
    SyncRounds rounds() {
        return rounds;
    }

    Optional<OffsetHistory> history(SyncedOffsets.Key key) {
        return Optional.ofNullable(histories.get(key));
    }

    /** Begins a round with the offsets that have changed. */
    void addRound(
            OffsetMap<SyncedOffsets.Key, Uuid, GroupPosition> offsets, long readAtMs, Map<Uuid, Long> syncedAtMs) {
        long id = ++lastId;
        List<Long> ids = rounds.all().stream().map(SyncRound::id).toList();
        offsets.forEachRow((row, values) -> {
            NavigableSet<Long> kept = new TreeSet<>(ids);
            choice(row.topicId()).ifPresent(choice -> kept.add(choice.round()));
            add(row, values, id, kept);
        });
        rounds.add(id, readAtMs, syncedAtMs);
    }

    private void add(SyncedOffsets.Key row, Map<Integer, GroupPosition> values, long id, NavigableSet<Long> kept) {
        Map<Integer, OffsetHistory> partitions = histories.row(row.topicId(), row.group());
        long before =
                partitions.values().stream().mapToLong(CoveredStore::metadata).sum();
        long added = values.values().stream()
                .mapToLong(value -> value.metadata().length())
                .sum();
        boolean fits = before + added <= ROW_METADATA_MAX && metadata + added <= METADATA_MAX;
        values.forEach((partition, read) -> {
            GroupPosition value = fits ? read : read.withoutMetadata();
            OffsetHistory history = partitions.get(partition);
            set(
                    new SyncedOffsets.Key(row.group(), row.topicId(), partition),
                    history == null ? OffsetHistory.of(id, value) : history.with(id, value, kept));
        });
        onChanged(row);
    }

    /**
     * The offsets of the newest round that lets no group skip work if some logs return to these end offsets, by group and partition.
     *
     * @param ends by topic and partition; empty if transactions may be open there, so that only a covered round counts
     */
    public Map<String, Map<Integer, GroupPosition>> offsetsWithin(Uuid topicId, Map<Uuid, List<Long>> ends) {
        long round = rounds.all().stream()
                .filter(each -> each.covered() || (!ends.isEmpty() && each.isWithin(ends)))
                .mapToLong(SyncRound::id)
                .max()
                .orElse(0);
        Map<String, Map<Integer, GroupPosition>> offsets = new TreeMap<>();
        histories
                .ofTopic(topicId)
                .forEach(each -> offsets.computeIfAbsent(each.getKey().group(), any -> new TreeMap<>())
                        .put(each.getKey().partition(), each.getValue().nearest(round)));
        return offsets;
    }

    boolean hasOffsets(Uuid topicId) {
        return histories.hasTopic(topicId);
    }

    boolean hasOffsets(Uuid topicId, long round) {
        return histories
                .ofTopic(topicId)
                .anyMatch(each -> each.getValue().at(round).isPresent());
    }

    /** Makes the offset the value of all rounds. */
    void fix(SyncedOffsets.Key key, GroupPosition offset) {
        set(key, OffsetHistory.of(0, offset));
        onChanged(key);
    }

    /** Later rounds then have the topic's offsets of this one. */
    void dropOffsetsAfter(Uuid topicId, long round) {
        List<SyncedOffsets.Key> later = histories
                .ofTopic(topicId)
                .filter(each -> !each.getValue().upTo(round).equals(each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        for (SyncedOffsets.Key key : later) {
            set(key, histories.get(key).upTo(round));
            onChanged(key);
        }
    }

    List<Uuid> topicIds() {
        return histories.topics();
    }

    /** Drops the other offsets of the topic, and all rounds with the last offset of the mirror. */
    void retainOffsets(Uuid topicId, Predicate<SyncedOffsets.Key> needed) {
        histories
                .ofTopic(topicId)
                .map(Map.Entry::getKey)
                .filter(needed.negate())
                .forEach(key -> {
                    set(key, null);
                    onChanged(key);
                });
        if (histories.isEmpty()) {
            rounds.clear();
        }
    }

    Optional<StopChoice> choice(Uuid topicId) {
        return Optional.ofNullable(choices.get(topicId));
    }

    void put(Uuid topicId, StopChoice choice) {
        if (!choice.equals(choices.put(topicId, choice))) {
            changedChoices.add(topicId);
        }
    }

    void retainChoices(BiPredicate<Uuid, StopChoice> needed) {
        choices.entrySet().removeIf(each -> {
            boolean obsolete = !needed.test(each.getKey(), each.getValue());
            if (obsolete) {
                changedChoices.add(each.getKey());
            }
            return obsolete;
        });
    }

    /** 0 if the partition has had no padding. */
    long paddingEnd(Uuid topicId, int partition) {
        return paddingEnds.getOrDefault(topicId, Map.of()).getOrDefault(partition, 0L);
    }

    void putPaddingEnd(Uuid topicId, int partition, long offset) {
        paddingEnds.computeIfAbsent(topicId, any -> new TreeMap<>()).put(partition, offset);
        changedPaddings.add(topicId);
    }

    void retainPaddings(Set<Uuid> topicIds) {
        paddingEnds.keySet().stream().filter(id -> !topicIds.contains(id)).forEach(changedPaddings::add);
        paddingEnds.keySet().retainAll(topicIds);
    }

    /** Writes what has changed. It also completes after a failure, which the next call makes up for. */
    CompletableFuture<Void> flush() {
        return turns.run(() -> {
            Iterator<Write> writes = Stream.concat(takeOffsetWrites(), takeOtherWrites().stream())
                    .iterator();
            return flow.iterate(writes, rest -> !rest.hasNext(), this::writeSome);
        });
    }

    /** As {@link #flush}, but it fails unless everything is stored. */
    CompletableFuture<Void> flushOrFail(String what) {
        return flush().thenRun(() -> {
            if (failing) {
                throw new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), "the coordinator cannot store " + what);
            }
        });
    }

    private Stream<Write> takeOffsetWrites() {
        Set<SyncedOffsets.Key> rows = changedRows.keySet();
        changedRows = SyncedOffsets.Key.newMap(Codec.MEMBER);
        return rows.stream()
                .map(row -> new Write(
                        CoveredRows.GROUP + row.topicId() + "/" + row.group(),
                        () -> {
                            Map<Integer, OffsetHistory> partitions = histories.row(row.topicId(), row.group());
                            return partitions.isEmpty() ? null : CoveredRows.bytes(partitions);
                        },
                        () -> onChanged(row)));
    }

    /** A round is written after its offsets, and before its predecessors are deleted. */
    private List<Write> takeOtherWrites() {
        List<Write> writes = new ArrayList<>();
        Set<Long> dropped = new TreeSet<>(storedRounds.keySet());
        for (SyncRound round : rounds.all()) {
            dropped.remove(round.id());
            if (!round.equals(storedRounds.put(round.id(), round))) {
                writes.add(roundWrite(round.id(), () -> CoveredRows.bytes(round)));
            }
        }
        dropped.forEach(id -> writes.add(roundWrite(id, () -> null)));
        storedRounds.keySet().removeAll(dropped);
        for (Uuid topicId : changedChoices) {
            writes.add(new Write(
                    CoveredRows.CHOICE + topicId,
                    () -> choice(topicId).map(CoveredRows::bytes).orElse(null),
                    () -> changedChoices.add(topicId)));
        }
        changedChoices.clear();
        for (Uuid topicId : changedPaddings) {
            writes.add(new Write(
                    CoveredRows.PADDING + topicId,
                    () -> paddingEnds.containsKey(topicId) ? CoveredRows.paddingBytes(paddingEnds.get(topicId)) : null,
                    () -> changedPaddings.add(topicId)));
        }
        changedPaddings.clear();
        return writes;
    }

    private Write roundWrite(long id, Supplier<ByteBuffer> value) {
        return new Write(CoveredRows.ROUND + id, value, () -> storedRounds.put(id, null));
    }

    private CompletableFuture<Iterator<Write>> writeSome(Iterator<Write> rest) {
        List<Write> some = new ArrayList<>();
        Map<String, ByteBuffer> rows = new LinkedHashMap<>();
        long bytes = 0;
        while (rest.hasNext() && bytes < BYTES_PER_WRITE && some.size() < ROWS_PER_WRITE) {
            Write write = rest.next();
            ByteBuffer value = write.value().get();
            some.add(write);
            rows.put(write.name(), value);
            bytes += LongNames.bytes(write.name()) + (value == null ? 0 : value.remaining());
        }
        return flow.on(mirror.failovers().write(mirror.name(), Table.COVERED, rows))
                .handle((written, failure) -> {
                    if (failure != null) {
                        some.forEach(write -> write.failed().run());
                        rest.forEachRemaining(write -> write.failed().run());
                    }
                    if (failure != null && !failing) {
                        LOG.atWarn()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("reason", Texts.reason(failure))
                                .log("Cannot store the covered group offsets; a new coordinator would use older ones");
                    }
                    failing = failure != null;
                    return rest;
                });
    }
}
