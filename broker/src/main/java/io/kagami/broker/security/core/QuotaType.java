package io.kagami.broker.security.core;

import io.kagami.broker.metadata.core.QuotaEntity;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The kinds of client quota, and how the one for a client is chosen. */
public enum QuotaType {
    PRODUCE("producer_byte_rate", 1, 1),
    FETCH("consumer_byte_rate", 1, 1),
    /** One percent of a thread is 10,000,000 nanoseconds per second. */
    REQUEST("request_percentage", 10_000_000, 1),
    /** Partitions that are created or deleted. */
    MUTATION("controller_mutation_rate", 1, 10),
    /** The only kind for an address. */
    CONNECTION("connection_creation_rate", 1, 10);

    /** A rate in bytes, nanoseconds, partitions or connections per second. Clients with equal limits share it. */
    public record Limit(QuotaType type, QuotaEntity sharedBy, double perSecond) {}

    private final String key;
    private final int scale;
    private final int burstSeconds;

    QuotaType(String key, int scale, int burstSeconds) {
        this.key = key;
        this.scale = scale;
        this.burstSeconds = burstSeconds;
    }

    /** How much of its quota a client can save up. */
    public int burstSeconds() {
        return burstSeconds;
    }

    public boolean appliesTo(QuotaEntity entity) {
        return (this == CONNECTION) == (entity.ip() != null);
    }

    public String key() {
        return key;
    }

    public static Optional<QuotaType> fromKey(String key) {
        return Stream.of(values()).filter(type -> type.key.equals(key)).findFirst();
    }

    public boolean accepts(double value) {
        return value > 0
                && value <= (double) Long.MAX_VALUE
                && (this == REQUEST || this == MUTATION || value == Math.rint(value));
    }

    /** Applies Kafka's precedence: the user matters more than the client ID, and a name more than a default. */
    public Optional<Limit> limit(Map<QuotaEntity, Map<String, String>> quotas, String user, String clientId) {
        for (String userPart : Arrays.asList(user, QuotaEntity.DEFAULT, null)) {
            for (String clientPart : Arrays.asList(clientId, QuotaEntity.DEFAULT, null)) {
                Map<String, String> values = quotas.get(new QuotaEntity(userPart, clientPart));
                if (values != null && values.containsKey(key)) {
                    QuotaEntity sharedBy =
                            new QuotaEntity(userPart == null ? null : user, clientPart == null ? null : clientId);
                    return Optional.of(new Limit(this, sharedBy, Double.parseDouble(values.get(key)) * scale));
                }
            }
        }
        return Optional.empty();
    }
}
