package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Names the source topics that a stop selects, but that the mirror does not have. Used on the mirror's loop only. */
record OmittedTopics(MirrorContext mirror, SourceCluster source) {
    /** Those of the source topics whose records this cluster lacks, by the reason. */
    Map<String, List<String>> byReason(List<String> sourceTopics) {
        TopicOrigins origins = new TopicOrigins(mirror.cluster(), source.pinned());
        Map<String, List<String>> omitted = new LinkedHashMap<>();
        List<String> excluded = new ArrayList<>();
        for (String name : sourceTopics) {
            Optional<LocalTopic> local = mirror.cluster().topic(name);
            if (local.filter(topic -> origins.isCopyOf(topic, source.topicId(name)))
                            .isPresent()
                    || source.mirrors().isOwnCopy(name)) {
                continue;
            }
            if (mirror.config().exclude().excludedBy(name) != null) {
                excluded.add(name);
            } else {
                String reason = local.map(topic -> nameTaken(topic, origins)).orElse("it was not started");
                omitted.computeIfAbsent(reason, any -> new ArrayList<>()).add(name);
            }
        }
        if (!excluded.isEmpty()) {
            List<String> rules = excluded.stream()
                    .map(mirror.config().exclude()::excludedBy)
                    .distinct()
                    .toList();
            omitted.put("topics.exclude has " + Texts.some(rules), excluded);
        }
        return omitted;
    }

    private static String nameTaken(LocalTopic topic, TopicOrigins origins) {
        return topic.mirror() == null
                ? "it already exists on the destination and is not in this mirror"
                : "the destination's topic with this name was " + origins.describe(topic);
    }

    /** It only counts the names beyond {@link Texts#NAMES_MAX} others. */
    static Notice notice(String reason, List<String> names) {
        List<String> others = names.subList(1, names.size());
        return StatusCode.SOURCE_TOPIC_NOT_MIRRORED
                .of("name", names.get(0), "reason", reason)
                .with("others", others.isEmpty() ? null : Texts.named(others, name -> name));
    }

    /**
     * The differences for the receipt of each stopped topic: the missing topics that its command has selected too. An operation that has ended no longer
     * has its selection, so a late receipt names all of them.
     */
    Function<String, List<Notice>> forReceipts(List<String> missing) {
        if (missing.isEmpty()) {
            return topic -> List.of();
        }
        Map<TopicSelector, List<Notice>> byCommand = new LinkedHashMap<>();
        for (StoredOperation operation : mirror.cluster().operations().of(mirror.name())) {
            Kind kind = operation.status().kind();
            if (!operation.hasEnded() && (kind == Kind.STOP || kind == Kind.DRAIN)) {
                TopicRequest words = operation.request().selection();
                StopRequest request = new StopRequest(words.topics(), words.exclude(), Set.of(), 0);
                byCommand.put(TopicSelector.of(words.topics(), words.exclude()), notices(request.covered(missing)));
            }
        }
        List<Notice> all = notices(missing);
        return topic -> byCommand.entrySet().stream()
                .filter(command -> command.getKey().matches(topic))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(all);
    }

    private List<Notice> notices(List<String> sourceTopics) {
        return byReason(sourceTopics).entrySet().stream()
                .map(group -> notice(group.getKey(), group.getValue()))
                .toList();
    }
}
