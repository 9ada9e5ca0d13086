package io.kagami.mirror.move;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Offset;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;

/** Gives the target the offsets and configs of one group that moves by itself. */
record GroupCopy(MoveContext move, String name, boolean share) {
    /** @param offsets the source's, or lower ones where the group has read records that the target lacks */
    void set(GroupPlace place, Map<TopicPartition, Long> offsets) {
        copyConfigs();
        Groups groups = new Groups(move.target().wire());
        if (!share) {
            require(groups.commit(name, withMetadata(offsets)));
            return;
        }
        require(groups.commit(name, true, withUnstarted(offsets, place.target())));
        Map<TopicPartition, Long> advanced = new ShareAcknowledgements(move, name)
                .copy(offsets.keySet().stream()
                        .filter(partition ->
                                offsets.get(partition).equals(place.source().get(partition)))
                        .collect(Collectors.toSet()));
        if (!advanced.isEmpty()) {
            require(groups.commit(name, true, advanced));
        }
    }

    private void require(Map<TopicPartition, Result<Void>> commits) {
        Wire wire = move.target().wire();
        commits.forEach((partition, result) ->
                wire.value(result, "Cannot set the offset of group " + Printable.of(name) + " in " + partition));
    }

    /** Kafka would start a share group at the end of a partition for which it has no offset. */
    private Map<TopicPartition, Long> withUnstarted(
            Map<TopicPartition, Long> started, Map<TopicPartition, Long> found) {
        Map<TopicPartition, Long> offsets = new HashMap<>(started);
        Set<String> topics =
                offsets.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
        Offsets.leaders(move.target().existing(topics)).keySet().stream()
                .filter(partition -> !found.containsKey(partition))
                .forEach(partition -> offsets.putIfAbsent(partition, 0L));
        return offsets;
    }

    /** Kafka Streams keeps its stream time there. The leader epochs of the source mean nothing on the target. */
    private Map<TopicPartition, Offset> withMetadata(Map<TopicPartition, Long> offsets) {
        Map<TopicPartition, Offset> onSource = new Groups(move.source().wire()).commits(name);
        Map<TopicPartition, Offset> rows = new HashMap<>();
        offsets.forEach((partition, offset) -> rows.put(
                partition,
                new Offset(
                        offset,
                        -1,
                        onSource.containsKey(partition)
                                ? onSource.get(partition).metadata()
                                : "")));
        return rows;
    }

    /** An override on the target stays. A group runs without its configs, so a failure is only reported. */
    private void copyConfigs() {
        Map<String, String> missing = overrides(describe(move.source()));
        if (missing.isEmpty()) {
            return;
        }
        Side target = move.target();
        List<ConfigEntry> described = describe(target);
        Map<String, String> onTarget = overrides(described);
        missing.entrySet().removeAll(onTarget.entrySet());
        Map<String, String> settable = new TreeMap<>(missing);
        settable.keySet().removeAll(onTarget.keySet());
        Set<String> keys = described.stream().map(ConfigEntry::name).collect(Collectors.toSet());
        for (Map<String, String> values : ConfigCalls.apart(settable, keys)) {
            if (hasGroupConfigs(target)
                    && target.wire()
                            .call(
                                    target.anyBroker(),
                                    ConfigCalls.alter(ConfigCalls.GROUP, name, values, List.of(), false))
                            .ok()) {
                missing.keySet().removeAll(values.keySet());
            }
        }
        if (!missing.isEmpty()) {
            move.warn(List.of(Findings.of(
                    null,
                    StatusCode.HANDOVER_GROUP_CONFIGS.of(
                            "groups", Printable.of(name) + " (" + Printable.text(missing.toString()) + ")"))));
        }
    }

    /** None if the principal may not describe them, which is optional. */
    private List<ConfigEntry> describe(Side side) {
        if (!hasGroupConfigs(side)) {
            return List.of();
        }
        Result<List<ConfigEntry>> configs = side.wire()
                .call(side.anyBroker(), ConfigCalls.describe(ConfigCalls.GROUP, List.of(name), null))
                .get(name);
        return configs.ok() ? configs.value() : List.of();
    }

    private static Map<String, String> overrides(List<ConfigEntry> configs) {
        Map<String, String> overrides = new TreeMap<>();
        configs.stream()
                .filter(config -> config.source() == ConfigEntry.GROUP_OVERRIDE && config.value() != null)
                .forEach(config -> overrides.put(config.name(), config.value()));
        return overrides;
    }

    /** They came with Kafka 4.0. An earlier broker logs an error for each request for them. */
    private static boolean hasGroupConfigs(Side side) {
        return side.wire()
                        .version(side.anyBroker(), ApiKeys.CONSUMER_GROUP_HEARTBEAT.id)
                        .orElse(0)
                >= 1;
    }
}
