package io.kagami.mirror.runtime;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** The metadata as one node sees it. A change completes when the node has applied it. */
final class NodeMetadata implements LocalCluster {
    private final SimNode node;
    private final SimBroker broker;

    NodeMetadata(SimNode node) {
        this.node = node;
        this.broker = node.world.broker;
    }

    /** Unlike a call to a store, a change is not repeated. */
    private <T> CompletionStage<T> change(Supplier<CompletionStage<T>> change) {
        List<CompletionStage<T>> submitted = new ArrayList<>();
        return node.callStoreAsync(() -> {
            if (submitted.isEmpty()) {
                submitted.add(change.get());
            }
            CompletableFuture<T> applied = new CompletableFuture<>();
            submitted
                    .get(0)
                    .whenComplete((value, failure) ->
                            node.whenApplied(node.world.controller.image().index(), () -> {
                                if (failure == null) {
                                    applied.complete(value);
                                } else {
                                    applied.completeExceptionally(failure);
                                }
                            }));
            return applied;
        });
    }

    @Override
    public Leadership leadership() {
        return node;
    }

    @Override
    public String clusterId() {
        return broker.clusterId();
    }

    @Override
    public String configDefault(String key) {
        return broker.configDefault(key);
    }

    @Override
    public Optional<LocalTopic> topic(String name) {
        return Optional.ofNullable(node.image().topics().get(name));
    }

    @Override
    public Collection<LocalTopic> topicsOf(String mirror) {
        return node.image().topics().values();
    }

    @Override
    public Map<String, String> configs(String topic) {
        return broker.configs(topic);
    }

    @Override
    public CompletionStage<LocalTopic> createMirrorTopic(
            String mirror,
            String topic,
            Uuid sourceTopicId,
            Map<Integer, Integer> leaderEpoch,
            Map<String, String> configs) {
        return change(() -> broker.createMirrorTopic(mirror, topic, sourceTopicId, leaderEpoch, configs));
    }

    @Override
    public CompletionStage<LocalTopic> adoptMirrorTopic(
            String mirror, String topic, Uuid sourceTopicId, Set<Permit> permits) {
        return change(() -> broker.adoptMirrorTopic(mirror, topic, sourceTopicId, permits));
    }

    @Override
    public CompletionStage<Void> learnSourceIds(String mirror, Map<String, Uuid> byTopic) {
        return change(() -> broker.learnSourceIds(mirror, byTopic));
    }

    @Override
    public CompletionStage<LocalTopic> growMirrorTopic(String mirror, String topic, int partitions, int leaderEpoch) {
        return change(() -> broker.growMirrorTopic(mirror, topic, partitions, leaderEpoch));
    }

    @Override
    public CompletionStage<Void> setDesired(
            String mirror, Collection<String> topics, Desired desired, Set<Permit> permits) {
        return change(() -> broker.setDesired(mirror, topics, desired, permits));
    }

    @Override
    public CompletionStage<Void> alterConfigs(String topic, Map<String, String> changes) {
        return change(() -> broker.alterConfigs(topic, changes));
    }

    @Override
    public CompletionStage<Void> passProducerId(long producerId) {
        return change(() -> broker.passProducerId(producerId));
    }

    @Override
    public CompletionStage<Void> pinSource(String mirror, String sourceClusterId) {
        return change(() -> broker.pinSource(mirror, sourceClusterId));
    }

    @Override
    public LocalAcls acls() {
        return broker.acls();
    }
}
