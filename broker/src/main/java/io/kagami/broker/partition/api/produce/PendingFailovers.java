package io.kagami.broker.partition.api.produce;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partitions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Decides whether a client should retry a write to a mirror topic. A load balancer can move producers to this cluster
 * before the failover, and they would drop their records after a permanent error. Thread-safe.
 */
public final class PendingFailovers {
    private final Partitions partitions;
    private volatile Function<String, CompletionStage<Boolean>> sourceResponds =
            mirror -> CompletableFuture.completedFuture(false);

    public PendingFailovers(Partitions partitions) {
        this.partitions = partitions;
    }

    /** Until the mirrors have started and this is called, no source responds. The probe takes the name of a mirror. */
    public void probeSourcesWith(Function<String, CompletionStage<Boolean>> probe) {
        sourceResponds = probe;
    }

    /** Whether a topic that was found read-only is stopping, has stopped since, or has a source that does not respond. */
    public CompletionStage<Boolean> includes(String topic) {
        String mirror = mirrorOf(topic);
        return mirror == null
                ? CompletableFuture.completedFuture(true)
                : sourceResponds.apply(mirror).thenApply(responds -> !responds || mirrorOf(topic) == null);
    }

    /** Null unless the topic is mirrored. */
    private String mirrorOf(String name) {
        TopicImage topic = partitions.image().topics().get(name);
        return topic != null && topic.role().isMirrored() ? topic.mirror() : null;
    }
}
