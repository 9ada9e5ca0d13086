package io.kagami.broker.api.coordinators;

import io.kagami.broker.api.HostPort;
import io.kagami.broker.coordinator.OffsetsTopic;
import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.GroupLimits;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What the group family is told by the configuration.
 *
 * @param limits times and bounds of the groups
 * @param consumers the same of those of the consumer protocol; asked anew when settings of brokers have changed
 * @param topic how {@code __consumer_offsets} is made
 * @param expiryMs offsets.retention.check.interval.ms
 * @param stateBytesMax coordinator.state.max.bytes
 * @param advertised by listener name, the host and port that its clients are sent to
 */
public record GroupOptions(
        GroupLimits limits,
        Supplier<ConsumerLimits> consumers,
        OffsetsTopic topic,
        long expiryMs,
        long stateBytesMax,
        Function<String, HostPort> advertised) {
    private static final int PARTITIONS = 50;
    private static final int SEGMENT_BYTES = 100 << 20;
    private static final long EXPIRY_MS = 600_000;

    public GroupOptions {
        if (expiryMs < 1) {
            throw new IllegalArgumentException(
                    "offsets.retention.check.interval.ms must be at least 1, not " + expiryMs);
        }
    }

    /** Kafka's defaults. */
    public static GroupOptions defaults(Function<String, HostPort> advertised) {
        return new GroupOptions(
                GroupLimits.DEFAULT,
                () -> ConsumerLimits.DEFAULT,
                new OffsetsTopic(PARTITIONS, SEGMENT_BYTES),
                EXPIRY_MS,
                0,
                advertised);
    }

    /** Every other time and bound as it is. */
    public GroupOptions with(GroupLimits other, int offsetsPartitions, long everyMs) {
        return new GroupOptions(
                other,
                consumers,
                new OffsetsTopic(offsetsPartitions, topic.segmentBytes(), topic.replicationFactor()),
                everyMs,
                stateBytesMax,
                advertised);
    }

    public GroupOptions withReplicationFactor(int replicas) {
        OffsetsTopic replicated = new OffsetsTopic(topic.partitions(), topic.segmentBytes(), replicas);
        return new GroupOptions(limits, consumers, replicated, expiryMs, stateBytesMax, advertised);
    }

    public GroupOptions withStateBytesMax(long bytes) {
        return new GroupOptions(limits, consumers, topic, expiryMs, bytes, advertised);
    }

    /** As the other. */
    public GroupOptions with(Supplier<ConsumerLimits> other) {
        return new GroupOptions(limits, other, topic, expiryMs, stateBytesMax, advertised);
    }
}
