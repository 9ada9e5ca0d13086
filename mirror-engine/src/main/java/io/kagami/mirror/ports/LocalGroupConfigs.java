package io.kagami.mirror.ports;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The configs of this cluster's groups. A value that a client has set takes precedence over a synced one. Any thread, nothing blocks. */
public interface LocalGroupConfigs {
    /**
     * @param mirror the mirror that stored {@code synced}, or null
     * @param synced the overrides that the source had at the last sync
     * @param overrides the overrides in effect
     */
    record Stored(String mirror, Map<String, String> synced, Map<String, String> overrides) {}

    /** The broker's value for each group config that it supports. */
    Map<String, String> defaults();

    Stored get(String group);

    Set<String> groupsSyncedBy(String mirror);

    /** Replaces the group's synced values. Fails if its members could not run with them. */
    CompletionStage<?> store(String mirror, String group, Map<String, String> synced);
}
