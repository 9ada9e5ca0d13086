package io.kagami.broker.transaction;

import io.kagami.broker.transaction.core.Txn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Detects a marker that arrives while the transaction coordinator is asked about a producer's first write to a partition (KIP-890). The
 * coordinator's response is then out of date, and the write would open a transaction that nobody ends. Thread-safe.
 */
final class VerificationGuards {
    private static final int PRODUCERS_MAX = 10_000;

    private record Key(TopicPartition at, long producerId) {}

    /** The lists are immutable. */
    private final ConcurrentMap<Key, List<Guard>> open = new ConcurrentHashMap<>();

    /** The coordinator epoch of each recent producer's markers, oldest producer first. Guarded by this. */
    private final Map<Long, Integer> coordinatorEpochs = new LinkedHashMap<>();

    /** Covers one verification. */
    final class Guard {
        private final Key key;

        private Guard(Key key) {
            this.key = key;
        }

        /** Whether no marker has arrived since the guard was opened. Conclusive only on the partition's loop. */
        boolean valid() {
            return open.getOrDefault(key, List.of()).contains(this);
        }

        void release() {
            open.computeIfPresent(key, (same, guards) -> {
                List<Guard> others = new ArrayList<>(guards);
                others.remove(this);
                return others.isEmpty() ? null : others;
            });
        }
    }

    /** To be called before the coordinator is asked. */
    Guard open(TopicPartition at, long producerId) {
        Guard guard = new Guard(new Key(at, producerId));
        open.merge(guard.key, List.of(guard), (earlier, added) -> {
            List<Guard> all = new ArrayList<>(earlier);
            all.addAll(added);
            return all;
        });
        return guard;
    }

    /** To be called on the partition's loop, before the marker is appended. */
    void onMarker(TopicPartition at, Marker marker) {
        if (marker.version() < Txn.EPOCH_BUMPS) {
            remember(marker);
        }
        open.remove(new Key(at, marker.producerId()));
    }

    private synchronized void remember(Marker marker) {
        Integer earlier = coordinatorEpochs.remove(marker.producerId());
        coordinatorEpochs.put(marker.producerId(), Math.max(marker.coordinatorEpoch(), earlier == null ? -1 : earlier));
        if (coordinatorEpochs.size() > PRODUCERS_MAX) {
            coordinatorEpochs.remove(coordinatorEpochs.keySet().iterator().next());
        }
    }

    /**
     * Whether a successor of that coordinator has ended a transaction of the producer. The deposed one would still confirm the transaction, and
     * before transaction version 2 the producer epoch does not reveal a late write.
     */
    synchronized boolean hasSuccessor(long producerId, int coordinatorEpoch) {
        return coordinatorEpochs.getOrDefault(producerId, -1) > coordinatorEpoch;
    }
}
