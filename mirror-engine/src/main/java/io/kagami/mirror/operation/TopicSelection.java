package io.kagami.mirror.operation;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * The topics of a mirror that a command's names and patterns select.
 *
 * @param refused the results of names and patterns that select nothing
 * @param pushed empty unless it was requested
 */
public record TopicSelection(List<LocalTopic> topics, List<TopicResult> refused, List<PushedTopic> pushed) {
    public List<String> names() {
        return topics.stream().map(LocalTopic::name).toList();
    }

    /** See {@link TopicSelector#isNamed}. */
    public static boolean isNamed(List<String> words, String topic) {
        return TopicSelector.isNamed(words, topic);
    }

    public static TopicSelection of(MirrorContext mirror, List<String> words, List<String> exclude) {
        return among(mirror, words, exclude, List.of());
    }

    /** Also selects the topics that the mirror pushes, and leaves them out of {@link #topics}. */
    public static TopicSelection withPushes(MirrorContext mirror, List<String> words, List<String> exclude) {
        List<PushedTopic> pushes = mirror.pushes().of(mirror.name());
        TopicSelection all = among(mirror, words, exclude, pushes);
        if (pushes.isEmpty()) {
            return all;
        }
        Set<String> names = new HashSet<>(all.names());
        List<PushedTopic> pushed =
                pushes.stream().filter(topic -> names.contains(topic.name())).toList();
        pushed.forEach(topic -> names.remove(topic.name()));
        return new TopicSelection(
                all.topics.stream()
                        .filter(topic -> names.contains(topic.name()))
                        .toList(),
                all.refused,
                pushed);
    }

    /** Leaves out the topics that are not mirrored. The command's refusal of one is reported if it is named, and not if a pattern matches it. */
    public TopicSelection mirrored(MirrorContext mirror, Command command, List<String> words) {
        List<TopicResult> results = new ArrayList<>(refused);
        topics.stream()
                .filter(topic -> !topic.role().isMirrored() && words.contains(topic.name()))
                .forEach(topic -> results.add(TopicResults.refused(
                        topic.name(), mirror.decide(topic, command).cause())));
        return new TopicSelection(
                topics.stream().filter(topic -> topic.role().isMirrored()).toList(), results, pushed);
    }

    /** Leaves out the topics of these refusals, and reports them. */
    public TopicSelection without(List<TopicResult> refusals) {
        Set<String> names = refusals.stream().map(TopicResult::topic).collect(Collectors.toSet());
        return new TopicSelection(
                topics.stream().filter(topic -> !names.contains(topic.name())).toList(),
                Stream.concat(refused.stream(), refusals.stream()).toList(),
                pushed);
    }

    /** For a command that truncates: leaves out the topics with held records, unless they are named. */
    public TopicSelection withoutHeld(MirrorContext mirror, List<String> words) {
        List<LocalTopic> kept = new ArrayList<>();
        List<TopicResult> results = new ArrayList<>(refused);
        for (LocalTopic topic : topics) {
            if (HeldRecords.marked(mirror.destinationConfigs(
                                    mirror.cluster().configs().overrides(topic.name())))
                            .any()
                    && !isNamed(words, topic.name())) {
                results.add(TopicResults.invalidState(topic.name(), StatusCode.RECOVER_LEAVES_OUT.of()));
            } else {
                kept.add(topic);
            }
        }
        return new TopicSelection(kept, results, pushed);
    }

    /** The stopped topics that a drill may have left behind. One has been migrated instead if {@code topics.exclude} matches it or the source mirrors it back. */
    public List<LocalTopic> leftStopped(MirrorContext mirror, SourceCluster source) {
        return topics.stream()
                .filter(topic -> topic.role().isStopped()
                        && mirror.config().exclude().excludedBy(topic.name()) == null
                        && !source.mirrors().isOwnCopy(topic.name()))
                .toList();
    }

    private static TopicSelection among(
            MirrorContext mirror, List<String> words, List<String> exclude, List<PushedTopic> pushes) {
        Map<String, LocalTopic> destination = new HashMap<>();
        pushes.forEach(pushed ->
                mirror.cluster().topic(pushed.name()).ifPresent(topic -> destination.put(topic.name(), topic)));
        mirror.cluster().topicsOf(mirror.name()).forEach(topic -> destination.put(topic.name(), topic));
        Map<String, LocalTopic> selected = new HashMap<>();
        List<TopicResult> refused = new ArrayList<>();
        TopicSelector taken = selector(List.of(), exclude);
        List<LocalTopic> candidates = destination.values().stream()
                .filter(topic -> taken.excludedBy(topic.name()) == null)
                .toList();
        for (String word : words) {
            boolean name = !word.equals(TopicSelector.ALL) && TopicSelector.plainName(word);
            if (name && destination.containsKey(word)) {
                selected.put(word, destination.get(word));
            } else if (name) {
                refused.add(withoutPrefix(mirror, word).orElseGet(() -> notInMirror(mirror, word)));
            } else {
                TopicSelector pattern = selector(List.of(word), List.of());
                List<LocalTopic> matching = candidates.stream()
                        .filter(topic -> pattern.matches(topic.name()))
                        .toList();
                matching.forEach(topic -> selected.put(topic.name(), topic));
                if (matching.isEmpty() && !word.equals(TopicSelector.ALL)) {
                    refused.add(new TopicResult(
                            word,
                            Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                            "no topic of mirror " + mirror.name() + " matches" + prefixHint(mirror)));
                }
            }
        }

        List<LocalTopic> topics = selected.values().stream()
                .filter(topic -> taken.excludedBy(topic.name()) == null)
                .sorted(Comparator.comparing(LocalTopic::name))
                .toList();
        return new TopicSelection(topics, refused, List.of());
    }

    private static TopicResult notInMirror(MirrorContext mirror, String topic) {
        return mirror.cluster().topic(topic).isPresent()
                ? TopicResults.refused(topic, StatusCode.TOPIC_NOT_IN_MIRROR.of("mirror", mirror.name()))
                : new TopicResult(
                        topic,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        "the topic does not exist on the destination; check its name, or start mirroring it first");
    }

    /** The refusal of a name that can only be the source's. */
    public static Optional<TopicResult> withoutPrefix(MirrorContext mirror, String name) {
        TopicPrefix prefix = mirror.config().prefix();
        return prefix.toSource(name).isPresent()
                ? Optional.empty()
                : Optional.of(TopicResult.of(
                        name,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        StatusCode.PREFIX_MISSING.of("prefix", prefix.text())));
    }

    /** Continues a sentence about a pattern that matches nothing. */
    public static String prefixHint(MirrorContext mirror) {
        TopicPrefix prefix = mirror.config().prefix();
        return prefix.isEmpty() ? "" : "; a command matches the names with the prefix " + prefix.text();
    }

    /** @throws Refused if a pattern is invalid */
    public static TopicSelector selector(List<String> include, List<String> exclude) {
        try {
            return TopicSelector.of(include, exclude);
        } catch (IllegalArgumentException e) {
            throw new Refused(Errors.INVALID_REQUEST.code(), e.getMessage());
        }
    }
}
