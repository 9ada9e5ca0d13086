package io.kagami.broker.core.cluster;

import java.util.Comparator;

/**
 * The clients that a quota applies to. Each part is a name, {@link #DEFAULT}, or null if the entity does not have that part.
 */
public record QuotaEntity(String user, String clientId) implements Comparable<QuotaEntity> {
    /** The default entity. Kafka does not allow quotas for an empty name. */
    public static final String DEFAULT = "";

    private static final Comparator<String> NAMES = Comparator.nullsFirst(Comparator.naturalOrder());

    @Override
    public int compareTo(QuotaEntity other) {
        return Comparator.comparing(QuotaEntity::user, NAMES)
                .thenComparing(QuotaEntity::clientId, NAMES)
                .compare(this, other);
    }
}
