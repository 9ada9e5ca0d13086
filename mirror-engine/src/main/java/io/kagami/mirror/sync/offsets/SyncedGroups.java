package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.client.admin.Batches;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** A mirror's stored {@link GroupFact}s, with the offsets indexed by topic, and their ages. Used on the mirror's loop only. */
public final class SyncedGroups {
    private static final int OFFSETS_PER_WRITE = 2000;

    /** Each stored offset repeats its group ID. */
    private static final int GROUP_BYTES_PER_WRITE = 1 << 20;

    private static final long NEVER = -1;

    private final MirrorContext mirror;
    private final long createdAtMs;
    /** When each offset was last in sync, counted from {@link #createdAtMs}. The times do not survive a restart. */
    private final OffsetMap<SyncedOffsets.Key, Uuid, Long> index = SyncedOffsets.Key.newMap(Codec.NUMBER);

    /** The keys of the facts that {@link #notes} finds. */
    private final OffsetMap<SyncedOffsets.Key, Uuid, Boolean> noted = SyncedOffsets.Key.newMap(Codec.MEMBER);

    public SyncedGroups(MirrorContext mirror) {
        this.mirror = mirror;
        this.createdAtMs = mirror.executor().elapsedMs();
    }

    /** For a fact that is stored, or is about to be. */
    void register(GroupFact fact) {
        if (fact instanceof GroupFact.Offset) {
            index.putIfAbsent(fact.key(), NEVER);
        } else if (fact instanceof GroupFact.DeadLetters || fact instanceof GroupFact.ShareRepeats) {
            noted.put(fact.key(), true);
        }
    }

    /** Drops the topics that have left the mirror. */
    void retain(Set<Uuid> topicIds) {
        index.removeTopics(id -> !topicIds.contains(id));
        noted.removeTopics(id -> !topicIds.contains(id));
    }

    /** Also those whose offsets are gone from the source, or are about to be stored. */
    List<String> groups() {
        return index.groups();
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
        return index.hasTopic(topicId);
    }

    public void forEach(Uuid topicId, BiConsumer<SyncedOffsets.Key, SyncedOffset> action) {
        offsets(Set.of(topicId)).forEach(offset -> action.accept(offset.key(), offset.value()));
    }

    /** Each is read when the stream reaches it. */
    public Stream<GroupFact.Offset> offsets(Set<Uuid> topicIds) {
        return index.ofTopics(topicIds)
                .map(entry -> new GroupFact.Offset(entry.getKey(), get(entry.getKey())))
                .filter(offset -> offset.value() != null);
    }

    /** Some of them may be about to be stored. */
    public Stream<SyncedOffsets.Key> keys(Uuid topicId) {
        return index.ofTopic(topicId).map(Map.Entry::getKey);
    }

    /** The dead-letter queues or the repeats of the groups that had an offset for these topics when the source was last read. It visits no other group. */
    public <T extends GroupFact> Stream<T> notes(Collection<String> names, Class<T> type) {
        return noted.isEmpty()
                ? Stream.empty()
                : idsOf(names)
                        .flatMap(noted::ofTopic)
                        .map(Map.Entry::getKey)
                        .filter(this::hasPresentOffset)
                        .flatMap(key -> find(key, type).stream());
    }

    private boolean hasPresentOffset(SyncedOffsets.Key row) {
        return index.row(row.topicId(), row.group()).keySet().stream()
                .anyMatch(partition -> !isAbsent(new SyncedOffsets.Key(row.group(), row.topicId(), partition)));
    }

    /** Empty unless a fact of this type is stored under the key. */
    <T extends GroupFact> Optional<T> find(SyncedOffsets.Key key, Class<T> type) {
        OptionalLong stored = mirror.synced().last(mirror.name(), key);
        return stored.isEmpty()
                ? Optional.empty()
                : GroupFact.decode(key, stored.getAsLong())
                        .filter(type::isInstance)
                        .map(type::cast);
    }

    /** Scans the whole store. */
    <T extends GroupFact> Stream<T> all(Class<T> type) {
        return mirror.synced().groupKeys(mirror.name()).flatMap(key -> find(key, type).stream());
    }

    public boolean isStored(GroupFact fact) {
        return mirror.synced().last(mirror.name(), fact.key()).equals(OptionalLong.of(fact.encode()));
    }

    long shareRepeats(String group, Uuid topicId) {
        return find(GroupFact.ShareRepeats.none(group, topicId).key(), GroupFact.ShareRepeats.class)
                .map(GroupFact.ShareRepeats::records)
                .orElse(0L);
    }

    /** As {@link #put}, for offsets. */
    public CompletableFuture<Void> store(Map<SyncedOffsets.Key, SyncedOffset> offsets) {
        return put(offsets.entrySet().stream().map(offset -> new GroupFact.Offset(offset.getKey(), offset.getValue())));
    }

    /** Writes the facts that differ from the stored ones. After a failure, some of them may be stored. */
    public CompletableFuture<Void> put(Collection<? extends GroupFact> facts) {
        return put(facts.stream());
    }

    private CompletableFuture<Void> put(Stream<? extends GroupFact> facts) {
        Map<SyncedOffsets.Key, Long> changed = SyncedOffsets.Key.newMap(Codec.NUMBER);
        facts.forEach(fact -> {
            register(fact);
            if (!isStored(fact)) {
                changed.put(fact.key(), fact.encode());
            }
        });
        return write(
                List.copyOf(changed.keySet()),
                keys -> mirror.synced()
                        .put(mirror.name(), keys.stream().collect(Collectors.toMap(key -> key, changed::get))));
    }

    public CompletableFuture<Void> remove(Collection<SyncedOffsets.Key> rows) {
        return write(
                        rows.stream().filter(this::exists).toList(),
                        keys -> mirror.synced().remove(mirror.name(), keys))
                .whenComplete((removed, failure) -> rows.stream()
                        .filter(key -> !exists(key))
                        .forEach(key -> {
                            index.remove(key);
                            noted.remove(key);
                        }));
    }

    private boolean exists(SyncedOffsets.Key key) {
        return mirror.synced().last(mirror.name(), key).isPresent();
    }

    private CompletableFuture<Void> write(
            List<SyncedOffsets.Key> rows, Function<List<SyncedOffsets.Key>, CompletionStage<Void>> call) {
        return mirror.flow()
                .each(
                        Batches.split(
                                rows, OFFSETS_PER_WRITE, GROUP_BYTES_PER_WRITE, key -> LongNames.bytes(key.group())),
                        1,
                        call)
                .thenApply(written -> null);
    }

    /** The destination has the offset that was requested from the source at that time. */
    void confirm(SyncedOffsets.Key key, long requestedAtMs) {
        index.put(key, requestedAtMs - createdAtMs);
    }

    /** Time since the offset was last in sync, or -1 if that is not known. */
    public long ageMs(SyncedOffsets.Key key) {
        long atMs = index.getOrDefault(key, NEVER);
        return atMs == NEVER ? -1 : mirror.executor().elapsedMs() - createdAtMs - atMs;
    }

    /** The groups that had an offset for any of the topics when the source was last read. */
    public Set<String> groupsOf(Collection<String> names) {
        return groupsOf(keysOf(names));
    }

    /** Those of {@link #groupsOf(Collection)} that pass the filter. If it is for several topics and no group passes, no offset is visited. */
    public Set<String> groupsOf(Collection<String> names, Predicate<String> filter) {
        Set<String> wanted = (names.size() == 1 ? groupsOf(names) : groups())
                .stream().filter(filter).collect(Collectors.toCollection(HashSet::new));
        return names.size() == 1 || wanted.isEmpty()
                ? wanted
                : groupsOf(keysOf(names).filter(key -> wanted.contains(key.group())));
    }

    private Set<String> groupsOf(Stream<SyncedOffsets.Key> keys) {
        Set<String> groups = new HashSet<>();
        keys.filter(key -> !groups.contains(key.group()) && !isAbsent(key)).forEach(key -> groups.add(key.group()));
        return groups;
    }

    /** Whether {@link #groupsOf(Collection)} has any. */
    public boolean hasGroups(Collection<String> names) {
        return idsOf(names).anyMatch(id -> keys(id).anyMatch(key -> !isAbsent(key)));
    }

    /** The offsets of these topics that the source had when it was last read. */
    public void forEachPresent(Collection<String> names, Consumer<SyncedOffsets.Key> action) {
        keysOf(names).filter(key -> !isAbsent(key)).forEach(action);
    }

    private Stream<SyncedOffsets.Key> keysOf(Collection<String> names) {
        return idsOf(names).flatMap(this::keys);
    }

    private Stream<Uuid> idsOf(Collection<String> names) {
        return names.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .map(LocalTopic::topicId);
    }
}
