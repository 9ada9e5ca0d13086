package io.kagami.broker.config;

import java.util.Optional;
import org.apache.kafka.common.replica.RackAwareReplicaSelector;

/** The values of {@code replica.selector.class}. The class is only a name: Kagami loads no selector. */
public final class ReplicaSelectorConfig {
    private static final String RACK_AWARE = RackAwareReplicaSelector.class.getName();

    private ReplicaSelectorConfig() {}

    public static boolean isRackAware(StaticConfig config) {
        return RACK_AWARE.equals(BrokerKey.REPLICA_SELECTOR.valueIn(config));
    }

    /** The rest of a sentence that begins with the key. */
    static Optional<String> warning(BrokerKey key, String value) {
        return key != BrokerKey.REPLICA_SELECTOR || value.isEmpty() || value.equals(RACK_AWARE)
                ? Optional.empty()
                : Optional.of("is ignored, because Kagami runs no plug-ins, so consumers fetch from the leader. Use "
                        + RACK_AWARE);
    }
}
