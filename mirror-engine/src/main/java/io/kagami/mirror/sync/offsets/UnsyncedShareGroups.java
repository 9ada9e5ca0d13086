package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.SyncedOffsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The share groups that consume a partition on the source, but have no offset for it because it is not mirroring, as during a pause. After a failover
 * such a group would start at the log end, so it is stored for the receipt. Used on the mirror's loop only.
 */
final class UnsyncedShareGroups {
    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Set<SyncedOffsets.Key> rows = new HashSet<>();

    /** The offsets that were absent when the current round read their groups. */
    private final Map<SyncedOffsets.Key, PartitionName> inRound = new HashMap<>();

    UnsyncedShareGroups(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
    }

    void load(List<SyncedOffsets.Key> stored) {
        stored.stream().filter(SyncedOffsets.Key::isUnsyncedShare).forEach(rows::add);
    }

    /** @param partitions all that the group consumes on the source */
    void onRead(String group, Set<PartitionName> partitions) {
        for (PartitionName at : partitions) {
            mirror.cluster()
                    .topic(at.topic())
                    // The receipt of a topic that is stopping may not be written yet.
                    .filter(topic -> topic.role().isWrittenByMirror() && at.partition() < topic.partitions())
                    .map(topic -> new SyncedOffsets.Key(group, topic.topicId(), at.partition()))
                    .filter(synced::isAbsent)
                    .ifPresent(offset -> inRound.put(offset, at));
        }
    }

    /**
     * Stores what a round of all groups has found. {@code done} also runs after a failure.
     *
     * @param complete whether the round disproves what an earlier one found
     * @param notMirroring the mirror's partitions that the round could not sync
     */
    void endRound(boolean complete, Predicate<PartitionName> notMirroring, Consumer<Throwable> failed, Runnable done) {
        Map<SyncedOffsets.Key, Long> found = new HashMap<>();
        inRound.forEach((offset, at) -> {
            if (synced.isAbsent(offset) && (notMirroring.test(at) || rows.contains(offset.unsyncedShare()))) {
                found.put(offset.unsyncedShare(), 0L);
            }
        });
        inRound.clear();
        List<SyncedOffsets.Key> obsolete =
                rows.stream().filter(row -> complete && !found.containsKey(row)).toList();
        rows.addAll(found.keySet());
        Runnable removed = () -> {
            obsolete.stream().filter(row -> !synced.isStored(row)).forEach(rows::remove);
            done.run();
        };
        synced.put(found, failed, () -> synced.remove(obsolete, failed, removed));
    }

    /** Whether another coordinator would name all these groups too. */
    boolean isStored() {
        return rows.stream().allMatch(synced::isStored);
    }

    Set<String> of(Collection<String> topics) {
        if (rows.isEmpty()) {
            return Set.of();
        }
        Set<Uuid> ids = new HashSet<>();
        topics.forEach(name -> mirror.cluster().topic(name).ifPresent(topic -> ids.add(topic.topicId())));
        return rows.stream()
                .filter(row -> ids.contains(row.topicId()))
                .map(SyncedOffsets.Key::group)
                .collect(Collectors.toSet());
    }
}
