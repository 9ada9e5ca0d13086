package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** Gives a recreated topic the group offsets that Kafka has dropped with its predecessor. It can be repeated. Used on the mirror's loop only. */
final class DroppedOffsets {
    private final PushPeers peers;
    private final String topic;
    private final Recreation saved;
    private final Set<String> lowered = new TreeSet<>();
    private final Set<String> lost = new TreeSet<>();

    DroppedOffsets(PushPeers peers, String topic, Recreation saved) {
        this.peers = peers;
        this.topic = topic;
        this.saved = saved;
    }

    /** Names the groups that would get their offsets back, and those that would not. */
    static CompletableFuture<List<Notice>> preview(
            PushPeers peers, Map<GroupPartition, SavedOffset> offsets, Readers readers) {
        if (!TargetMemory.fits(offsets, SavedOffset::metadata)) {
            throw new Halt(StatusCode.PUSH_TOO_MANY_OFFSETS.of("offsets", offsets.size()));
        }
        Set<String> restored = GroupPartition.groups(offsets.keySet());
        return peers.deniedGroups(restored).thenApply(denied -> {
            Set<String> dropped = new TreeSet<>(readers.active());
            dropped.retainAll(restored);
            dropped.addAll(denied);
            dropped.addAll(readers.hidden());
            restored.removeAll(dropped);
            return Stream.concat(
                            PushResults.naming(StatusCode.PUSH_RESTORES_OFFSETS, restored),
                            PushResults.naming(StatusCode.PUSH_DROPS_OFFSETS, dropped))
                    .toList();
        });
    }

    /** Completes with the offsets that are not as before. */
    CompletableFuture<List<Notice>> restore() {
        Map<String, Map<PartitionName, GroupPosition>> byGroup = new TreeMap<>();
        saved.offsets()
                .forEach((key, offset) -> byGroup.computeIfAbsent(key.group(), any -> new HashMap<>())
                        .put(
                                new PartitionName(topic, key.partition()),
                                GroupPosition.fromStored(offset.offset(), -1, offset.metadata())));
        return peers.flow()
                .each(byGroup.keySet(), PushPeers.GROUPS_AT_ONCE, group -> restore(group, byGroup.get(group)))
                .thenApply(all -> Stream.concat(
                                PushResults.naming(StatusCode.PUSH_LOWERED_OFFSETS, lowered),
                                PushResults.naming(StatusCode.PUSH_OFFSETS_NOT_RESTORED, lost))
                        .toList());
    }

    private CompletableFuture<Void> restore(String group, Map<PartitionName, GroupPosition> before) {
        Map<PartitionName, GroupPosition> wanted = new HashMap<>(before);
        // A higher offset would skip the other records that this cluster has there.
        wanted.replaceAll((at, old) -> {
            long common = saved.commonOffsets().get(at.partition());
            return (old.offset() > common ? old.withoutMetadata() : old).below(common, -1);
        });
        return peers.groups()
                .offsets(group, before.values().stream().anyMatch(GroupPosition::isShare), before.keySet())
                .thenCompose(current -> {
                    before.forEach((at, old) -> {
                        long offset = current.getOrDefault(at, old.offset());
                        if (offset != old.offset() && offset != wanted.get(at).offset()) {
                            lost.add(describe(group, at, wanted.remove(at)));
                        }
                    });
                    return wanted.isEmpty()
                            ? completedFuture(null)
                            : peers.groups().commit(group, wanted);
                })
                .thenRun(() -> wanted.forEach((at, offset) -> {
                    if (offset.offset() != before.get(at).offset()) {
                        lowered.add(describe(group, at, offset));
                    }
                }))
                .exceptionally(failure -> {
                    if (!TargetGroups.isRefusal(Causes.of(failure))) {
                        throw new CompletionException(Causes.of(failure));
                    }
                    wanted.forEach((at, offset) -> lost.add(describe(group, at, offset)));
                    return null;
                });
    }

    private static String describe(String group, PartitionName at, GroupPosition offset) {
        return group + " (" + offset.offset() + " in partition " + at.partition() + ")";
    }
}
