package io.kagami.mirror;

import io.kagami.mirror.ports.MirrorPartition;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

/** What the two mirrors of a buffer tell each other: the one that fills its logs, and the one that pushes and drops their records. Thread-safe. */
public final class RelayBuffer {
    private record Key(Uuid topicId, int partition) {
        Key(MirrorPartition id) {
            this(id.topicId(), id.partition());
        }
    }

    private final Set<Key> waiting = ConcurrentHashMap.newKeySet();
    private final Map<Key, Long> needed = new ConcurrentHashMap<>();
    private volatile long droppedFromBytes;

    /** Whether the partition is not fetched until records are dropped. */
    public boolean isWaiting(MirrorPartition id) {
        return !waiting.isEmpty() && waiting.contains(new Key(id));
    }

    /** Returns whether that is a change. */
    public boolean setWaiting(MirrorPartition id, boolean waits) {
        return waits ? waiting.add(new Key(id)) : waiting.remove(new Key(id));
    }

    /** Each drop costs a segment, so a smaller log is left as it is unless it waits. */
    public void dropFrom(long logBytes) {
        droppedFromBytes = logBytes;
    }

    public boolean wantsDrop(MirrorPartition id, long logBytes) {
        return logBytes >= droppedFromBytes || isWaiting(id);
    }

    /** The log has lost records that the target has, and the push cannot continue before it reaches this offset again. */
    public void need(MirrorPartition id, long endOffset) {
        needed.put(new Key(id), endOffset);
    }

    /** Whether a log with this end offset must be fetched even if the buffer is full. */
    public boolean isNeeded(MirrorPartition id, long endOffset) {
        return needed.computeIfPresent(new Key(id), (key, wanted) -> wanted > endOffset ? wanted : null) != null;
    }

    public void forget(MirrorPartition id) {
        waiting.remove(new Key(id));
        needed.remove(new Key(id));
    }
}
