package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalGroupConfigs;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.source.SourceGroupConfigs;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Gives the target the group configs that are set only on this cluster. An override on the target stays. A group runs without its configs, so what is
 * not copied is reported and refuses nothing. Used on the mirror's loop only.
 */
final class HandoverGroupConfigs {
    private static final int GROUPS_AT_ONCE = 16;

    private final PushPeers peers;

    /** By group, this cluster's values that the target lacks. */
    private final Map<String, Map<String, String>> missing = new HashMap<>();

    HandoverGroupConfigs(PushPeers peers) {
        this.peers = peers;
    }

    /**
     * It never fails.
     *
     * @param writes while it is false, the target only validates the changes
     */
    CompletableFuture<?> copy(Map<String, Standing> groups, BooleanSupplier writes) {
        LocalGroupConfigs local = peers.mirror().cluster().groupConfigs();
        Map<String, Map<String, String>> own = new TreeMap<>();
        groups.forEach((group, standing) -> own.put(group, toCarry(local.get(group), standing)));
        own.values().removeIf(Map::isEmpty);
        if (own.isEmpty() || !peers.client().cluster().hasGroupConfigs()) {
            missing.clear();
            missing.putAll(own);
            return completedFuture(null);
        }
        return SourceGroupConfigs.read(
                        peers.client().cluster(),
                        peers.flow(),
                        List.copyOf(own.keySet()),
                        local.defaults().keySet())
                .thenCompose(found -> peers.flow()
                        .each(own.keySet(), GROUPS_AT_ONCE, group -> copy(group, own.get(group), found, writes)));
    }

    /** Values that were synced from a source of none of the group's topics are those of another group with the same ID. */
    private Map<String, String> toCarry(LocalGroupConfigs.Stored stored, Standing standing) {
        LocalCluster cluster = peers.mirror().cluster();
        String syncedFrom =
                stored.mirror() == null ? null : cluster.sourceClusterIds().get(stored.mirror());
        Map<String, String> values = new TreeMap<>(stored.overrides());
        if (syncedFrom != null
                && standing.offsets().keySet().stream()
                        .flatMap(at -> cluster.topic(at.topic()).stream())
                        .allMatch(topic -> new TopicOrigins(cluster, syncedFrom).isOtherSource(topic.mirror()))) {
            values.entrySet().removeAll(stored.synced().entrySet());
        }
        return values;
    }

    private CompletableFuture<?> copy(
            String group, Map<String, String> own, SourceGroupConfigs.Found found, BooleanSupplier writes) {
        Map<String, String> different = new TreeMap<>(own);
        missing.put(group, different);
        Map<String, String> overrides = found.overrides().get(group);
        if (overrides == null) {
            return completedFuture(null);
        }
        different
                .entrySet()
                .removeIf(each -> each.getValue()
                        .equals(overrides.getOrDefault(
                                each.getKey(), found.defaults().get(each.getKey()))));
        Map<String, String> settable = new TreeMap<>(different);
        settable.keySet().removeAll(overrides.keySet());
        return peers.flow()
                .each(
                        ConfigCalls.apart(settable, found.defaults().keySet()),
                        1,
                        values -> peers.groups()
                                .setConfigs(group, values, !writes.getAsBoolean())
                                .thenAccept(result -> {
                                    if (result.ok()) {
                                        different.keySet().removeAll(values.keySet());
                                    }
                                }));
    }

    Stream<Notice> notices(Set<String> groups) {
        List<String> named = new ArrayList<>();
        groups.forEach(group -> missing.getOrDefault(group, Map.of())
                .forEach(
                        (key, value) -> named.add(Printable.of(group) + " (" + key + "=" + Printable.of(value) + ")")));
        return named.isEmpty()
                ? Stream.empty()
                : Stream.of(StatusCode.HANDOVER_GROUP_CONFIGS.of("groups", Texts.named(named, text -> text)));
    }
}
