package io.kagami.raft.consensus;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.util.ArrayRingbuffer;
import java.lang.reflect.Field;

/**
 * Keeps the start of MicroRaft's in-memory log from moving backwards.
 *
 * <p>After a snapshot, MicroRaft 0.9 sets the start a fixed number of entries below the snapshot, even if it no longer has them. That
 * happens whenever two snapshots are close. As the leader it would then read empty slots, or send entries that it has truncated. It
 * offers no way to prevent this, so the ring is reached by reflection.
 */
final class RingHead {
    private final ArrayRingbuffer<?> ring;
    private long highest;

    RingHead(RaftLog log) {
        try {
            Field field = RaftLog.class.getDeclaredField("log");
            field.setAccessible(true);
            ring = (ArrayRingbuffer<?>) field.get(log);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of MicroRaft is not supported", e);
        }
        highest = ring.headSequence();
    }

    /** Must be called after every snapshot, before MicroRaft reads its log again. */
    void correct() {
        highest = Math.max(highest, ring.headSequence());
        ring.setHeadSequence(highest);
    }
}
