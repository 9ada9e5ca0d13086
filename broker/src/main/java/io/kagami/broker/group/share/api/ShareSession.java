package io.kagami.broker.group.share.api;

import io.kagami.broker.group.share.LedShareGroup;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/** One member's share session on this broker: the partitions that it fetches. Thread-safe. */
final class ShareSession {
    private static final int BYTES = 1 << 10;
    private static final int PARTITION_BYTES = 160;

    record Key(String groupId, String memberId) {}

    private final Key key;
    private final Session connection;
    private final LedShareGroup group;
    private final CoordinatorMemory.Share memory;

    /** The value is whether a fetch has looked at it. */
    private final Map<PartitionId, Boolean> partitions = new LinkedHashMap<>();

    private int epoch = 1;
    private int turn;
    private volatile boolean closed;

    ShareSession(Key key, Session connection, LedShareGroup group, CoordinatorMemory.Share memory) {
        this.key = key;
        this.connection = connection;
        this.group = group;
        this.memory = memory;
    }

    Key key() {
        return key;
    }

    Session connection() {
        return connection;
    }

    LedShareGroup group() {
        return group;
    }

    /** False if this is not the next epoch. */
    synchronized boolean advance(int requested) {
        if (requested != epoch) {
            return false;
        }
        epoch = ShareRequestMetadata.nextEpoch(epoch);
        return true;
    }

    /** False, with nothing changed, if there is no heap for them. */
    synchronized boolean update(Collection<PartitionId> added, Collection<PartitionId> forgotten) {
        long growth = (partitions.isEmpty() ? ownBytes() : 0)
                + PARTITION_BYTES
                        * added.stream()
                                .filter(each -> !partitions.containsKey(each))
                                .count();
        if (closed || (growth > 0 && !memory.grants(growth, !partitions.isEmpty()))) {
            return false;
        }
        added.forEach(each -> partitions.putIfAbsent(each, false));
        forgotten.forEach(partitions::remove);
        memory.settle(ownBytes() + (long) PARTITION_BYTES * partitions.size(), 0);
        return true;
    }

    private long ownBytes() {
        return BYTES + 2L * key.groupId().length();
    }

    /** After each delivery, another partition comes first, so that none starves. Epochs would skip some for ever, because acknowledgements count too. */
    synchronized void onDelivery() {
        turn++;
    }

    synchronized List<PartitionId> partitions() {
        List<PartitionId> all = new ArrayList<>(partitions.keySet());
        Collections.rotate(all, -turn);
        return all;
    }

    /** True once for each time that the partition was added. */
    synchronized boolean isFirstUse(PartitionId partition) {
        return partitions.replace(partition, false, true);
    }

    boolean isClosed() {
        return closed;
    }

    synchronized void close() {
        closed = true;
        memory.settle(0, 0);
    }
}
