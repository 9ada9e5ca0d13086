package io.kagami.broker.mirror.ports;

import io.kagami.broker.config.GroupConfigs;
import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.StoredGroupConfigs;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroupConfigs;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Gives the mirror engine access to the group configs in the metadata log. */
public record GroupConfigsPort(Cluster cluster, GroupConfigs configs) implements LocalGroupConfigs {
    @Override
    public Map<String, String> defaults() {
        return configs.defaults();
    }

    @Override
    public Stored get(String group) {
        StoredGroupConfigs stored = StoredGroupConfigs.of(cluster.image(), group);
        return new Stored(stored.mirror(), stored.synced(), normalized(configs.overrides(stored)));
    }

    /** As a source prints them. */
    private static Map<String, String> normalized(Map<String, String> values) {
        Map<String, String> printed = new TreeMap<>();
        values.forEach((name, value) -> GroupKey.find(name).ifPresent(key -> printed.put(name, key.normalized(value))));
        return printed;
    }

    @Override
    public Set<String> groupsSyncedBy(String mirror) {
        ClusterImage image = cluster.image();
        return image.groupConfigs().keySet().stream()
                .filter(group ->
                        mirror.equals(StoredGroupConfigs.of(image, group).mirror()))
                .collect(Collectors.toSet());
    }

    @Override
    public CompletionStage<?> store(String mirror, String group, Map<String, String> synced) {
        StoredGroupConfigs stored = StoredGroupConfigs.of(cluster.image(), group);
        Refusal refusal = GroupConfigs.malformed(synced);
        if (refusal == null) {
            refusal = configs.problem(configs.overrides(new StoredGroupConfigs(stored.own(), synced, mirror)));
        }
        return refusal == null
                ? cluster.propose(new GroupConfigChanged(group, stored.changesOfSync(mirror, synced)))
                : CompletableFuture.failedFuture(new Refused(Errors.INVALID_CONFIG.code(), refusal.message()));
    }
}
