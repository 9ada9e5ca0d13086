package io.kagami.broker.group.core.offsets;

import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.mirror.core.PartitionName;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Offsets that open transactions have committed: they count from the transaction's commit on, never when it is aborted (KIP-98). */
public final class OpenCommits {
    /**
     * @param offset where it is in the log of the shard
     * @param record null when a newer one has been written: the transaction changes nothing then, but clients wait for its end, as in Kafka
     */
    public record Waiting(long offset, GroupRecord record) {}

    private final Map<Long, Map<GroupRecord, Waiting>> byProducer = new HashMap<>();
    private long bytes;

    public void add(long producerId, GroupRecord record, long offset) {
        bytes += growth(producerId, record);
        byProducer
                .computeIfAbsent(producerId, id -> new LinkedHashMap<>())
                .put(keyOf(record), new Waiting(offset, record));
    }

    /** See {@link Footprint}. */
    public long bytes() {
        return bytes;
    }

    /** What {@link #add} would add to {@link #bytes}. */
    long growth(long producerId, GroupRecord record) {
        GroupRecord key = keyOf(record);
        Waiting before = byProducer.getOrDefault(producerId, Map.of()).get(key);
        return Footprint.open(record) - (before == null ? 0 : bytesOf(key, before));
    }

    private static long bytesOf(GroupRecord key, Waiting waiting) {
        return Footprint.open(waiting.record() == null ? key : waiting.record());
    }

    /** What counts now, in the order of the log. */
    public List<Waiting> end(long producerId, boolean commit) {
        Map<GroupRecord, Waiting> ended = byProducer.remove(producerId);
        if (ended != null) {
            ended.forEach((key, waiting) -> bytes -= bytesOf(key, waiting));
        }
        return ended == null || !commit
                ? List.of()
                : ended.values().stream().filter(each -> each.record() != null).toList();
    }

    /** The newer record of a key wins, also when the older one's transaction ends later. After a tombstone there is nothing to wait for. */
    public void supersede(GroupRecord record, long offset) {
        if (byProducer.isEmpty()) {
            return;
        }
        GroupRecord key = keyOf(record);
        for (Map<GroupRecord, Waiting> each : byProducer.values()) {
            Waiting older = each.get(key);
            if (older != null && older.offset() < offset) {
                bytes -= bytesOf(key, older);
                if (record.equals(key)) {
                    each.remove(key);
                } else {
                    each.put(key, new Waiting(older.offset(), null));
                    bytes += Footprint.open(key);
                }
            }
        }
    }

    boolean has(String groupId, String topic, int partition) {
        GroupRecord key = new GroupRecord.Offset(groupId, topic, partition, null);
        return byProducer.values().stream().anyMatch(each -> each.containsKey(key));
    }

    /** The producers whose transactions have an offset of the group for one of the partitions. */
    Set<Long> producersOf(String groupId, Set<PartitionName> partitions) {
        return byProducer.entrySet().stream()
                .filter(each -> each.getValue().keySet().stream()
                        .anyMatch(key -> key instanceof GroupRecord.Offset offset
                                && offset.groupId().equals(groupId)
                                && partitions.contains(new PartitionName(offset.topic(), offset.partition()))))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    public boolean of(String groupId) {
        return byProducer.values().stream()
                .anyMatch(each ->
                        each.keySet().stream().anyMatch(key -> key.groupId().equals(groupId)));
    }

    /** Records that make those commits count no more whose tombstones match. */
    List<GroupRecord> tombstones(Predicate<GroupRecord> which) {
        return byProducer.values().stream()
                .flatMap(each -> each.keySet().stream())
                .filter(which)
                .distinct()
                .toList();
    }

    private static GroupRecord keyOf(GroupRecord record) {
        return record instanceof GroupRecord.Offset offset
                ? new GroupRecord.Offset(offset.groupId(), offset.topic(), offset.partition(), null)
                : new GroupRecord.Metadata(record.groupId(), null);
    }
}
