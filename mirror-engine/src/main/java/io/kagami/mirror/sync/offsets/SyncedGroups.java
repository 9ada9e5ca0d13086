package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.group.SyncedOffset;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.LongNames;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** The stored source offsets of a mirror's groups, indexed by topic, and their ages. Used on the mirror's loop only. */
public final class SyncedGroups {
    private static final int OFFSETS_PER_WRITE = 2000;

    /** Each stored offset repeats its group ID. */
    private static final int GROUP_BYTES_PER_WRITE = 1 << 20;

    private static final long NEVER = Long.MIN_VALUE;

    private final MirrorContext mirror;
    /** When each offset was last in sync. The times do not survive a restart. */
    private final Map<Uuid, Map<SyncedOffsets.Key, Long>> topics = new HashMap<>();

    public SyncedGroups(MirrorContext mirror) {
        this.mirror = mirror;
    }

    void load(List<SyncedOffsets.Key> stored) {
        stored.stream().filter(SyncedOffsets.Key::isOffset).forEach(key -> index(key)
                .putIfAbsent(key, NEVER));
    }

    private Map<SyncedOffsets.Key, Long> index(SyncedOffsets.Key key) {
        return topics.computeIfAbsent(key.topicId(), id -> new HashMap<>());
    }

    /** Drops the topics that have left the mirror. */
    void retain(Set<Uuid> topicIds) {
        topics.keySet().retainAll(topicIds);
    }

    /** Null if nothing is stored. */
    public SyncedOffset get(SyncedOffsets.Key key) {
        OptionalLong stored = mirror.synced().last(mirror.name(), key);
        return stored.isEmpty() ? null : SyncedOffset.decode(stored.getAsLong());
    }

    /** Whether the source had no such offset when it was last read. */
    public boolean isAbsent(SyncedOffsets.Key key) {
        SyncedOffset last = get(key);
        return last == null || last.state() == SyncedOffset.State.GONE;
    }

    public boolean has(Uuid topicId) {
        return topics.containsKey(topicId);
    }

    public void forEach(Uuid topicId, BiConsumer<SyncedOffsets.Key, SyncedOffset> action) {
        for (SyncedOffsets.Key key : topics.getOrDefault(topicId, Map.of()).keySet()) {
            SyncedOffset stored = get(key);
            if (stored != null) {
                action.accept(key, stored);
            }
        }
    }

    /** Writes the values that differ from the stored ones. {@code done} also runs after a failure. */
    public void store(Map<SyncedOffsets.Key, SyncedOffset> values, Consumer<Throwable> failed, Runnable done) {
        values.keySet().forEach(key -> index(key).putIfAbsent(key, NEVER));
        Map<SyncedOffsets.Key, Long> encoded = new HashMap<>();
        values.forEach((key, value) -> encoded.put(key, value.encode()));
        put(encoded, failed, done);
    }

    /** As {@link #store}, for rows of any kind. */
    public void put(Map<SyncedOffsets.Key, Long> values, Consumer<Throwable> failed, Runnable done) {
        List<SyncedOffsets.Key> changed = values.keySet().stream()
                .filter(key -> !mirror.synced().last(mirror.name(), key).equals(OptionalLong.of(values.get(key))))
                .toList();
        write(
                changed,
                keys -> mirror.synced()
                        .put(mirror.name(), keys.stream().collect(Collectors.toMap(key -> key, values::get))),
                failed,
                done);
    }

    /** Deletes rows of any kind. {@code done} also runs after a failure. */
    public void remove(Collection<SyncedOffsets.Key> rows, Consumer<Throwable> failed, Runnable done) {
        write(
                rows.stream().filter(this::isStored).toList(),
                keys -> mirror.synced().remove(mirror.name(), keys),
                failed,
                () -> {
                    rows.stream()
                            .filter(key -> has(key.topicId()) && !isStored(key))
                            .forEach(key -> index(key).remove(key));
                    done.run();
                });
    }

    boolean isStored(SyncedOffsets.Key key) {
        return mirror.synced().last(mirror.name(), key).isPresent();
    }

    private void write(
            List<SyncedOffsets.Key> rows,
            Function<List<SyncedOffsets.Key>, CompletionStage<Void>> call,
            Consumer<Throwable> failed,
            Runnable done) {
        Windows.run(
                Windows.split(rows, OFFSETS_PER_WRITE, GROUP_BYTES_PER_WRITE, key -> LongNames.bytes(key.group())),
                1,
                (keys, next) -> mirror.onLoop(call.apply(keys), written -> next.run(), failure -> {
                    failed.accept(failure);
                    next.run();
                }),
                done);
    }

    /** The destination has the offset that was requested from the source at that time. */
    void confirm(SyncedOffsets.Key key, long requestedAtMs) {
        index(key).put(key, requestedAtMs);
    }

    /** Time since the offset was last in sync, or -1 if that is not known. */
    public long ageMs(SyncedOffsets.Key key) {
        long atMs = topics.getOrDefault(key.topicId(), Map.of()).getOrDefault(key, NEVER);
        return atMs == NEVER ? -1 : mirror.executor().elapsedMs() - atMs;
    }

    /** The groups that had an offset for any of the topics when the source was last read. */
    public Set<String> groupsOf(Collection<String> names) {
        Set<String> groups = new HashSet<>();
        forEachPresent(names, key -> groups.add(key.group()));
        return groups;
    }

    /** The offsets of these topics that the source had when it was last read. */
    public void forEachPresent(Collection<String> names, Consumer<SyncedOffsets.Key> action) {
        names.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .forEach(topic -> forEach(topic.topicId(), (key, last) -> {
                    if (last.state() != SyncedOffset.State.GONE) {
                        action.accept(key);
                    }
                }));
    }
}
