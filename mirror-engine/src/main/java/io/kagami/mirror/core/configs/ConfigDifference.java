package io.kagami.mirror.core.configs;

import io.kagami.protocol.status.Notice;
import java.util.Collection;

/**
 * One way in which a topic's configs are not known to equal the source's.
 *
 * @param excluded whether {@code topic.properties.exclude} asks for it
 * @param refusedKey the config whose value this cluster has refused, or null
 */
public record ConfigDifference(Notice notice, boolean excluded, String refusedKey) {
    public static ConfigDifference of(Notice notice) {
        return new ConfigDifference(notice, false, null);
    }

    /** Whether the config is excluded, or belongs to a feature that a cluster with these topic configs does not have. */
    public boolean isExpected(Collection<String> knownKeys) {
        return excluded
                || (refusedKey != null && (refusedKey.equals(Offloading.ENABLE) || !knownKeys.contains(refusedKey)));
    }
}
