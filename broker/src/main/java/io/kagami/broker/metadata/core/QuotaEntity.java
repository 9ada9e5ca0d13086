package io.kagami.broker.metadata.core;

import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * The clients that a quota applies to. Each part is a name, {@link #DEFAULT}, or null if the entity does not have that part.
 */
public record QuotaEntity(String user, String clientId) implements Comparable<QuotaEntity> {
    /** The default entity. Kafka does not allow quotas for an empty name. */
    public static final String DEFAULT = "";

    private static final Comparator<String> NAMES = Comparator.nullsFirst(Comparator.naturalOrder());

    /** The names by Kafka's entity type. */
    public Map<String, String> parts() {
        Map<String, String> parts = new TreeMap<>();
        parts.put(ClientQuotaEntity.USER, user);
        parts.put(ClientQuotaEntity.CLIENT_ID, clientId);
        parts.values().removeIf(Objects::isNull);
        return parts;
    }

    @Override
    public int compareTo(QuotaEntity other) {
        return Comparator.comparing(QuotaEntity::user, NAMES)
                .thenComparing(QuotaEntity::clientId, NAMES)
                .compare(this, other);
    }
}
