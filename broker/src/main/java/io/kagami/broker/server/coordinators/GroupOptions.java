package io.kagami.broker.server.coordinators;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.network.api.HostPort;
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

    public GroupOptions {
        if (expiryMs < 1) {
            throw new IllegalArgumentException(
                    "offsets.retention.check.interval.ms must be at least 1, not " + expiryMs);
        }
    }
}
