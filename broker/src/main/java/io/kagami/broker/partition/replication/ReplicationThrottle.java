package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Replica;
import io.kagami.mirror.core.ByteRate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Kafka's replication throttle of one direction. It limits the replicas that a topic lists, and only while the follower is outside the ISR. Thread-safe. */
public final class ReplicationThrottle {
    public static final ReplicationThrottle NONE = new ReplicationThrottle("", -1, () -> null, () -> 0);

    private record Listed(boolean all, Set<String> ownPartitions) {}

    private final String replicasKey;
    private final int self;
    private final Supplier<ClusterImage> image;
    private final LongSupplier nowMs;
    private final ByteRate rate = new ByteRate(ByteRate.UNLIMITED);
    /** By the value of the topic config, for as long as an image has it. */
    private final Map<String, Listed> parsed = new WeakHashMap<>();

    private volatile boolean limited;

    /** @param replicasKey the topic config that lists the throttled replicas */
    public ReplicationThrottle(String replicasKey, int self, Supplier<ClusterImage> image, LongSupplier nowMs) {
        this.replicasKey = replicasKey;
        this.self = self;
        this.image = image;
        this.nowMs = nowMs;
    }

    public synchronized void bytesPerSecond(long limit) {
        rate.change(Math.max(1, limit));
        limited = limit != ByteRate.UNLIMITED;
    }

    public boolean applies(Replica replica, int follower) {
        if (!limited || replica.role().image().isr().contains(follower)) {
            return false;
        }
        TopicImage topic = image.get().topics().get(replica.topic());
        Listed listed = parse(topic == null ? "" : topic.configs().getOrDefault(replicasKey, ""));
        return listed.all() || listed.ownPartitions().contains(Integer.toString(replica.partition()));
    }

    private synchronized Listed parse(String replicas) {
        return parsed.computeIfAbsent(replicas, text -> {
            String own = ":" + self;
            List<String> entries =
                    Arrays.stream(text.split(",")).map(String::trim).toList();
            return new Listed(
                    entries.contains("*"),
                    entries.stream()
                            .filter(entry -> entry.endsWith(own))
                            .map(entry -> entry.substring(0, entry.length() - own.length()))
                            .collect(Collectors.toSet()));
        });
    }

    /** How long throttled replicas must wait before they transfer more; 0 if they need not. */
    public synchronized long delayMs() {
        return rate.delayMs(nowMs.getAsLong());
    }

    public synchronized void spend(int bytes) {
        rate.spend(bytes, nowMs.getAsLong());
    }
}
