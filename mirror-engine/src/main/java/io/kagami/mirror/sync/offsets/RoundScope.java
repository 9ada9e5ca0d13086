package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.LogStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * The partitions that one round syncs, as they were at its start. Those that are added later wait for the next round.
 *
 * @param logs of the partitions whose status was requested
 * @param known by group, the partitions for which it had an offset on the source
 */
record RoundScope(
        long startedAtMs,
        Map<String, Uuid> topics,
        Set<PartitionName> partitions,
        Map<PartitionName, Position> logs,
        Map<String, List<PartitionName>> known) {
    /** @param unused the topics that have no status, because no group had an offset for them */
    static RoundScope of(long nowMs, List<LogStatus> statuses, List<LocalTopic> unused, SyncedGroups synced) {
        RoundScope scope = new RoundScope(nowMs, new HashMap<>(), new HashSet<>(), new HashMap<>(), new HashMap<>());
        for (LocalTopic topic : unused) {
            scope.topics.put(topic.name(), topic.topicId());
            for (int partition = 0; partition < topic.partitions(); partition++) {
                scope.partitions.add(new PartitionName(topic.name(), partition));
            }
        }
        for (LogStatus status : statuses) {
            if (status.mirroring()) {
                PartitionName at = status.id().at();
                scope.topics.put(at.topic(), status.id().topicId());
                scope.partitions.add(at);
                status.log().ifPresent(log -> scope.logs.put(at, log));
            }
        }
        // All groups share one object for each partition.
        Map<PartitionName, PartitionName> shared = new HashMap<>();
        scope.partitions.forEach(at -> shared.put(at, at));
        scope.topics.forEach((topic, id) -> synced.forEach(id, (key, last) -> {
            PartitionName at = shared.get(new PartitionName(topic, key.partition()));
            if (last.state() != SyncedOffset.State.GONE && at != null) {
                scope.known
                        .computeIfAbsent(key.group(), group -> new ArrayList<>())
                        .add(at);
            }
        }));
        return scope;
    }

    SyncedOffsets.Key key(String group, PartitionName at) {
        return new SyncedOffsets.Key(group, topics.get(at.topic()), at.partition());
    }

    List<PartitionName> knownOf(String group) {
        return known.getOrDefault(group, List.of());
    }
}
