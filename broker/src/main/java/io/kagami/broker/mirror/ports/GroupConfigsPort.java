package io.kagami.broker.mirror.ports;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.config.GroupConfigs;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.core.cluster.StoredGroupConfigs;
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
    public Map<String, Integer> defaults() {
        return configs.defaults();
    }

    @Override
    public Stored get(String group) {
        StoredGroupConfigs stored = StoredGroupConfigs.of(cluster.image(), group);
        return new Stored(stored.mirror(), numbers(stored.synced()), numbers(configs.overrides(stored)));
    }

    private static Map<String, Integer> numbers(Map<String, String> values) {
        Map<String, Integer> numbers = new TreeMap<>();
        values.forEach((key, value) -> numbers.put(key, Integer.valueOf(value.trim())));
        return numbers;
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
    public CompletionStage<?> store(String mirror, String group, Map<String, Integer> synced) {
        if (!cluster.image().brokers().hasFormat8()) {
            return CompletableFuture.failedFuture(
                    new Refused(Errors.UNSUPPORTED_VERSION.code(), "not all nodes are upgraded yet"));
        }
        Map<String, String> values = new TreeMap<>();
        synced.forEach((key, value) -> values.put(key, value.toString()));
        StoredGroupConfigs stored = StoredGroupConfigs.of(cluster.image(), group);
        var refusal = configs.problem(configs.overrides(new StoredGroupConfigs(stored.own(), values, mirror)));
        return refusal == null
                ? cluster.propose(new GroupConfigChanged(group, stored.changesOfSync(mirror, values)))
                : CompletableFuture.failedFuture(new Refused(Errors.INVALID_CONFIG.code(), refusal.message()));
    }
}
