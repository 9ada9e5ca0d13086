package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Shows that a cluster without points, such as a frozen one, still needs its {@linkplain Points#inheritedPinName pin}. The heartbeat is an object
 * beside that pin, because a recovery's keys may write nowhere else. All times are the store's.
 */
public record Heartbeats(ObjectStore store) {
    private static final String HEARTBEAT = "heartbeat";
    private static final String CLOCK = "clock";

    public void send(String cluster) throws BucketException {
        touch(cluster, HEARTBEAT);
    }

    /** Empty if the cluster has never sent one. */
    public OptionalLong lastMs(String cluster) throws BucketException {
        return modifiedMs(cluster, HEARTBEAT);
    }

    /** Reads the store's clock from a new object, because this machine's may be wrong. Returns 0 if the cluster has collected that object. */
    public long nowMs(String cluster) throws BucketException {
        touch(cluster, CLOCK);
        long nowMs = modifiedMs(cluster, CLOCK).orElse(0);
        store.delete(List.of(Points.inheritedPinDirectory(cluster) + CLOCK));
        return nowMs;
    }

    private void touch(String cluster, String name) throws BucketException {
        store.put(Points.inheritedPinDirectory(cluster) + name, List.of(ByteBuffer.allocate(1)));
    }

    private OptionalLong modifiedMs(String cluster, String name) throws BucketException {
        String directory = Points.inheritedPinDirectory(cluster);
        AtomicReference<OptionalLong> found = new AtomicReference<>(OptionalLong.empty());
        store.list(directory, "", entry -> {
            if (entry.key().equals(directory + name)) {
                found.set(OptionalLong.of(entry.modifiedMs()));
            }
            return true;
        });
        return found.get();
    }
}
