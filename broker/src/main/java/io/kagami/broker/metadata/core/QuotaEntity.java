package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Feature;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * The clients that a quota applies to. Each part is a name, {@link #DEFAULT}, or null if the entity does not have that part.
 *
 * @param ip an entity that has it has no other part; stored from format version 11
 */
public record QuotaEntity(String user, String clientId, String ip) implements Comparable<QuotaEntity> {
    /** The default entity. Kafka does not allow quotas for an empty name. */
    public static final String DEFAULT = "";

    private static final Comparator<String> NAMES = Comparator.nullsFirst(Comparator.naturalOrder());

    public QuotaEntity(String user, String clientId) {
        this(user, clientId, null);
    }

    /** The inverse of {@link #parts}. Empty unless they are a user, a client ID, both, or an address alone. */
    public static Optional<QuotaEntity> of(Map<String, String> parts) {
        return Optional.of(new QuotaEntity(
                        parts.get(ClientQuotaEntity.USER),
                        parts.get(ClientQuotaEntity.CLIENT_ID),
                        parts.get(ClientQuotaEntity.IP)))
                .filter(entity -> !parts.isEmpty() && entity.parts().equals(parts))
                .filter(entity -> entity.ip == null || parts.size() == 1);
    }

    /** Whether every node can read a record with this entity. */
    public boolean isSupported(Brokers brokers) {
        return ip == null || brokers.supports(Feature.FORMAT_11);
    }

    void write(ByteWriter out) {
        out.string(user).string(clientId);
        if (ip != null) {
            out.string(ip);
        }
    }

    static QuotaEntity read(ByteReader in) {
        String user = in.string();
        String clientId = in.string();
        return new QuotaEntity(user, clientId, user == null && clientId == null ? in.string() : null);
    }

    /** The names by Kafka's entity type. */
    public Map<String, String> parts() {
        Map<String, String> parts = new TreeMap<>();
        parts.put(ClientQuotaEntity.USER, user);
        parts.put(ClientQuotaEntity.CLIENT_ID, clientId);
        parts.put(ClientQuotaEntity.IP, ip);
        parts.values().removeIf(Objects::isNull);
        return parts;
    }

    @Override
    public int compareTo(QuotaEntity other) {
        return Comparator.comparing(QuotaEntity::user, NAMES)
                .thenComparing(QuotaEntity::clientId, NAMES)
                .thenComparing(QuotaEntity::ip, NAMES)
                .compare(this, other);
    }
}
