package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Platform;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The partitions whose reads have failed lately. Thread-safe. */
final class ReadFailures {
    private static final Logger LOG = LoggerFactory.getLogger(ReadFailures.class);

    /** Readers retry, so a failure that does not recur for this long affects nobody. */
    private static final long CURRENT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A read of a lost object fails at once, and so recurs sooner. */
    private static final long LOSS_NANOS = TimeUnit.SECONDS.toNanos(10);

    record Failure(PartitionId partition, Object key, Throwable cause, long atNanos) {
        private boolean isLoss() {
            return cause instanceof BucketException bucket && bucket.isLoss();
        }
    }

    private final Map<PartitionId, Failure> last = new TreeMap<>();
    private long count;
    private long quietUntilNanos;

    synchronized void onFailure(PartitionId partition, Object key, Throwable cause) {
        long now = Platform.nanoTime();
        count++;
        last.put(partition, new Failure(partition, key, cause, now));
        if (now >= quietUntilNanos) {
            quietUntilNanos = now + CURRENT_NANOS;
            LOG.warn(
                    "Offloaded records of {} partitions cannot be read: {}",
                    current().size(),
                    Texts.reason(cause));
        }
    }

    /** An outage ends with any read, but a loss only with the one that it has failed. */
    synchronized void onSuccess(PartitionId partition, Object key) {
        last.computeIfPresent(
                partition, (any, failure) -> failure.isLoss() && !failure.key.equals(key) ? failure : null);
    }

    synchronized List<Failure> current() {
        last.values()
                .removeIf(failure ->
                        Platform.nanoTime() - failure.atNanos >= (failure.isLoss() ? LOSS_NANOS : CURRENT_NANOS));
        return List.copyOf(last.values());
    }

    synchronized long count() {
        return count;
    }
}
