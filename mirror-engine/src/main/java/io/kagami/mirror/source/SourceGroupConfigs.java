package io.kagami.mirror.source;

import io.kagami.mirror.loop.Flow;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.Result;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** One read of the configs of source groups, which needs DESCRIBE_CONFIGS on each. Used on the mirror's loop only. */
public final class SourceGroupConfigs {
    private static final Limits<String> LIMITS = Limits.names(500, 1 << 18).inFlight(8, 1);

    private static final String DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";

    private final List<String> keys;
    private final Found found =
            new Found(new TreeMap<>(), new TreeMap<>(), new TreeSet<>(), new TreeMap<>(), new TreeSet<>());

    /**
     * Each requested group is in one of {@code overrides}, {@code denied} and {@code failures}.
     *
     * @param defaults the values that groups inherit from the source's brokers
     * @param deadLettering the groups that have a dead-letter queue
     */
    public record Found(
            Map<String, Map<String, String>> overrides,
            Map<String, String> defaults,
            Set<String> denied,
            Map<String, String> failures,
            Set<String> deadLettering) {}

    private SourceGroupConfigs(Set<String> keys) {
        this.keys = Stream.concat(keys.stream(), Stream.of(DEAD_LETTER_TOPIC)).toList();
    }

    /** The future never fails. */
    public static CompletableFuture<Found> read(
            SourceCluster source, Flow flow, List<String> groups, Set<String> keys) {
        SourceGroupConfigs read = new SourceGroupConfigs(keys);
        return flow.on(source.driver()
                        .toAnyBroker(
                                groups,
                                new Job<>(
                                        LIMITS,
                                        batch -> batch.send(
                                                ConfigCalls.describe(ConfigCalls.GROUP, batch.keys(), read.keys)),
                                        results -> results.forEach(
                                                (group, result) -> read.onResult(group, result, source.side())))))
                .thenApply(done -> read.found);
    }

    private void onResult(String group, Result<List<ConfigEntry>> result, String side) {
        switch (result.error()) {
            case NONE -> onConfigs(group, result.value());
            case GROUP_AUTHORIZATION_FAILED -> found.denied().add(group);
            default ->
                found.failures()
                        .put(group, (result.failure() == null ? "the " + side + " returned " : "") + result.reason());
        }
    }

    private void onConfigs(String group, List<ConfigEntry> configs) {
        Map<String, String> overrides = new TreeMap<>();
        for (ConfigEntry config : configs) {
            if (config.name().equals(DEAD_LETTER_TOPIC)) {
                if (config.value() != null && !config.value().isBlank()) {
                    found.deadLettering().add(group);
                }
            } else if (keys.contains(config.name()) && config.value() != null) {
                Map<String, String> values =
                        config.source() == ConfigEntry.GROUP_OVERRIDE ? overrides : found.defaults();
                values.put(config.name(), config.value().trim());
            }
        }
        found.overrides().put(group, overrides);
    }
}
