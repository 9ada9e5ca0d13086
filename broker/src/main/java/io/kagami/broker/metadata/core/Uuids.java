package io.kagami.broker.metadata.core;

import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** Converts between Kafka's ids, which the metadata uses, and Java's, which the logs and the Raft group use. */
public final class Uuids {
    private Uuids() {}

    public static UUID toJava(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    public static Uuid toKafka(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }
}
