package io.kagami.broker.metadata.core;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * One entry of {@link ClusterImage#groupConfigs}. Synced values have their own keys, so that a sync never overwrites or deletes what a client has set.
 *
 * @param mirror the mirror that stored {@code synced}, or null
 */
public record StoredGroupConfigs(Map<String, String> own, Map<String, String> synced, String mirror) {
    static final String MIRROR = "mirror.name";
    private static final String SYNCED = "mirror.synced.";
    private static final StoredGroupConfigs NONE = new StoredGroupConfigs(Map.of(), Map.of(), null);

    public static StoredGroupConfigs of(ClusterImage image, String group) {
        Map<String, String> stored = image.groupConfigs().get(group);
        if (stored == null) {
            return NONE;
        }
        Map<String, String> own = new TreeMap<>();
        Map<String, String> synced = new TreeMap<>();
        stored.forEach((key, value) -> {
            if (key.startsWith(SYNCED)) {
                synced.put(key.substring(SYNCED.length()), value);
            } else if (!key.equals(MIRROR)) {
                own.put(key, value);
            }
        });
        return new StoredGroupConfigs(own, synced, stored.get(MIRROR));
    }

    /** Synced values can be outside the broker's bounds. */
    public Map<String, String> overrides() {
        if (synced.isEmpty()) {
            return own;
        }
        Map<String, String> overrides = new TreeMap<>(synced);
        overrides.putAll(own);
        return overrides;
    }

    /** The changes to store for a sync. */
    public Map<String, String> changesOfSync(String owner, Map<String, String> values) {
        Map<String, String> changes = new HashMap<>();
        synced.keySet().forEach(key -> changes.put(SYNCED + key, null));
        values.forEach((key, value) -> changes.put(SYNCED + key, value));
        changes.put(MIRROR, values.isEmpty() ? null : owner);
        return changes;
    }

    /** The changes to store for a client's request. A deletion removes the synced value too. */
    public Map<String, String> changesOfClient(Map<String, String> requested) {
        Map<String, String> changes = new HashMap<>(requested);
        changes.keySet().removeIf(key -> key.equals(MIRROR) || key.startsWith(SYNCED));
        Map<String, String> kept = new HashMap<>(synced);
        if (kept.keySet().removeIf(key -> requested.containsKey(key) && requested.get(key) == null)) {
            changes.putAll(changesOfSync(mirror, kept));
        }
        return changes;
    }
}
