package io.kagami.mirror.move;

import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Finds what a move cannot do if its target forbids transaction markers. The node judges what it has fetched; this reads the source instead. */
final class TargetMarkers {
    private final Side source;
    private final Side target;

    /** Null until it is needed. The target logs each denial, so a command that runs for weeks asks only once. */
    private Boolean forbidden;

    TargetMarkers(Side source, Side target) {
        this.source = source;
        this.target = target;
    }

    /** @param topic need not exist */
    private boolean areForbidden(String topic) {
        if (forbidden == null) {
            forbidden = !target.supports(ApiKeys.WRITE_TXN_MARKERS)
                    || !target.wire().call(target.anyBroker(), LogCalls.mayWriteMarkers(topic));
        }
        return forbidden;
    }

    /**
     * Samples miss a rare transaction, so a topic with a recent transactional producer is refused too.
     *
     * @param sampled by topic, why its samples have offsets that would become markers
     */
    List<Finding> refusals(List<String> topics, Map<String, MarkerNeed> sampled) {
        if (topics.isEmpty() || !areForbidden(topics.getFirst())) {
            return List.of();
        }
        Set<String> transactional = Applications.transactional(
                        new SourceProducers(source).describe(source.existing(topics)), Pauses.wallMs())
                .values()
                .stream()
                .flatMap(Set::stream)
                .collect(Collectors.toSet());
        return topics.stream()
                .filter(name -> transactional.contains(name) || sampled.containsKey(name))
                .map(name -> Findings.of(
                        name, sampled.getOrDefault(name, MarkerNeed.TRANSACTION).notice()))
                .toList();
    }

    /**
     * Those of the topics that no group may read on the target before their finish. The source's cleaner overtakes a copy that falls behind, and a reader
     * would get the fillers, so the copy could never continue.
     */
    List<String> unfitForReaders(Collection<String> topics) {
        List<String> names = List.copyOf(topics);
        if (names.isEmpty() || !areForbidden(names.getFirst())) {
            return List.of();
        }
        Wire wire = source.wire();
        var configs = wire.call(
                source.anyBroker(),
                ConfigCalls.describe(ConfigCalls.TOPIC, names, List.of(TopicConfig.CLEANUP_POLICY_CONFIG)));
        return names.stream()
                .filter(name -> configs.get(name).error() != Errors.UNKNOWN_TOPIC_OR_PARTITION
                        && ConfigEntry.values(wire.value(configs.get(name), "Cannot read the configs of " + name))
                                .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                                .contains(TopicConfig.CLEANUP_POLICY_COMPACT))
                .toList();
    }

    /** One for each topic that is {@link #unfitForReaders}. */
    List<Finding> readerRefusals(Collection<String> topics) {
        return unfitForReaders(topics).stream()
                .map(name -> new Finding(
                        StatusCode.PUSH_NEEDS_MARKERS.name(),
                        name,
                        "a group can read a compacted topic on the target before its finish only with transaction markers, which the target forbids."
                                + " Add the topic to --topics, or allow ALTER (before Kafka 3.8, CLUSTER_ACTION) on the target's cluster",
                        Fix.NONE))
                .toList();
    }
}
