package io.kagami.sim.lifecycle;

import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Invariant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Checks that Kagami changes on the source only what a command has asked for. */
final class SourceAudit {
    /** A group that only the source has. It has consumed nothing, so no recreate may lower its offset. */
    private static final String BYSTANDER = "bystander";

    private final LifecycleWorld world;
    private final History history;
    private final Map<String, Map<String, String>> configs = new TreeMap<>();
    private final Map<String, Set<Command>> ordered = new HashMap<>();

    /** The topics whose push has ended with {@code --force}, which accepts that the source keeps the push's configs and loses saved offsets. */
    private final Set<String> abandoned = new HashSet<>();

    SourceAudit(LifecycleWorld world, History history) {
        this.world = world;
        this.history = history;
        for (String topic : LifecycleWorld.TOPICS) {
            world.source.configs.get(topic).put("min.insync.replicas", "2");
            configs.put(topic, Map.copyOf(world.source.configs.get(topic)));
            world.source.groups.commit(BYSTANDER, topic, 0, 0, -1);
            ordered.put(topic, EnumSet.noneOf(Command.class));
        }
    }

    void onOrder(Order order) {
        if (!order.isDryRun() && order.mirror().equals(MirrorWorld.MIRROR)) {
            order.topics().stream().filter(ordered::containsKey).forEach(topic -> ordered.get(topic)
                    .add(order.command()));
            if (order.command() == Command.PUSH_OFF && order.options().contains("force")) {
                abandoned.addAll(order.topics());
            }
        }
    }

    /** Returns whether the request changes something. */
    boolean onRequest(ApiMessage request) {
        if (request instanceof DeleteTopicsRequestData delete) {
            world.source.topics.values().stream()
                    .filter(topic -> delete.topicNames().contains(topic.name)
                            || delete.topics().stream()
                                    .anyMatch(row -> topic.name.equals(row.name()) || topic.id.equals(row.topicId())))
                    .forEach(topic -> checkDeletion(topic.name));
        } else if (request instanceof IncrementalAlterConfigsRequestData alter && !alter.validateOnly()) {
            alter.resources()
                    .forEach(each -> requireOrdered(each.resourceName(), request, Command.PUSH, Command.RECREATE));
        } else if (request instanceof DeleteRecordsRequestData trim) {
            trim.topics().forEach(each -> requireOrdered(each.name(), request, Command.PUSH, Command.RECREATE));
        } else if (request instanceof OffsetCommitRequestData commit) {
            commit.topics()
                    .forEach(each ->
                            requireOrdered(each.name(), request, Command.PUSH, Command.RECREATE, Command.FORWARD));
        } else {
            return Target.appends(request) || request instanceof CreateTopicsRequestData;
        }
        return true;
    }

    private void requireOrdered(String topic, Object change, Command... causes) {
        world.require(
                !ordered.containsKey(topic) || !Collections.disjoint(ordered.get(topic), List.of(causes)),
                Invariant.UNHARMED_TARGET,
                () -> "No command has asked for this change of " + topic + ": " + change);
    }

    /** No copy is dropped before its replacement is complete. */
    private void checkDeletion(String topic) {
        requireOrdered(topic, "its deletion", Command.RECREATE);
        world.mirror.auditor.audit();
        for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
            Map<Long, String> kept = LifecycleWorld.names(
                    ReadCommitted.visible(world.mirror.log(topic, partition.partition()).batches().values().stream()
                            .map(ReplicaLog.Stored::header)
                            .toList()));
            Map<Long, String> dropped = world.visibleOnSource(partition);
            history.acknowledged(partition)
                    .filter(write ->
                            write.name.equals(dropped.get(write.offset)) && !write.name.equals(kept.get(write.offset)))
                    .forEach(write -> world.require(
                            history.isSalvaged(write),
                            Invariant.UNHARMED_TARGET,
                            () -> "The source's topic is deleted with the only copy of " + write + ": "
                                    + world.mirror.ledger()));
        }
        world.outcomes.accept(Outcome.RECREATED_TARGET);
    }

    /** For a topic at rest. */
    void check(String topic) {
        for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
            world.visibleOnSource(partition).values().stream()
                    .map(history::write)
                    .filter(write -> write == null || !write.direct)
                    .forEach(write -> requireOrdered(topic, write, Command.PUSH, Command.RECREATE, Command.FORWARD));
        }
        if (abandoned.contains(topic) || world.role(topic) == Role.PUSHED || !world.source.topics.containsKey(topic)) {
            return;
        }
        TopicPartition first = new TopicPartition(topic, 0);
        long offset = world.offsetOnSource(BYSTANDER, first);
        // A failover of an empty log moves the group across its offset gap, where it reads the same next record.
        boolean skipsNothing =
                offset >= 0 && world.visibleOnSource(first).headMap(offset).isEmpty();
        Map<String, String> expected = new TreeMap<>(world.source.defaults);
        expected.putAll(configs.get(topic));
        world.require(
                skipsNothing && expected.equals(world.target.configs(topic)),
                Invariant.UNHARMED_TARGET,
                () -> topic + " had " + configs.get(topic) + " on the source, and has "
                        + world.source.configs.get(topic) + " and the offset " + offset);
    }
}
