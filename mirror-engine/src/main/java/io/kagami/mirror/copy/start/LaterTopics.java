package io.kagami.mirror.copy.start;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Stores which topics a start goes on selecting when the source gets them later. Used on the mirror's loop only. */
public record LaterTopics(MirrorContext mirror) {
    private static final int EXCLUDE_CHARACTERS_MAX = 2_000;

    /**
     * Present if the mirror runs, and neither a start nor its config says whether it gets later topics.
     *
     * @param sourceTopics empty if the source has not listed them
     */
    public Optional<Notice> undecided(Set<String> sourceTopics) {
        Map<MirrorKey, List<String>> filters = mirror.config().filters();
        return isStorable()
                        && !filters.containsKey(MirrorKey.TOPICS_INCLUDE)
                        && !filters.containsKey(MirrorKey.TOPICS_STARTED)
                        && mirrored().findAny().isPresent()
                ? Optional.of(advice(sourceTopics))
                : Optional.empty();
    }

    /** The topics that the mirror lacks may have been left out on purpose, so the advised start excludes them. Without their list, it has no command. */
    private Notice advice(Set<String> sourceTopics) {
        String exclude = sourceTopics.stream()
                .filter(name -> mirror.config().exclude().excludedBy(name) == null)
                .filter(name -> mirror.cluster()
                        .topic(name)
                        .filter(local -> mirror.name().equals(local.mirror()))
                        .isEmpty())
                .sorted()
                .map(CommandText::onlyMatching)
                .collect(Collectors.joining(","));
        Notice notice = StatusCode.LATER_TOPICS_UNDECIDED.of("pattern", TopicSelector.ALL);
        return sourceTopics.isEmpty() || exclude.length() > EXCLUDE_CHARACTERS_MAX
                ? notice.with("pattern", null)
                : notice.with("others", exclude.isEmpty() ? null : exclude);
    }

    private boolean isStorable() {
        return mirror.policy().copy().watchesOtherTopics() && mirror.cluster().supports(Feature.FORMAT_11);
    }

    private Stream<String> mirrored() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name);
    }

    /** A start that has refused all its topics changes nothing. */
    CompletableFuture<Void> onStarted(TopicRequest request, List<TopicResult> results) {
        Set<String> started = results.stream()
                .filter(result -> result.errorCode() == 0)
                .map(TopicResult::topic)
                .collect(Collectors.toSet());
        if (!isStorable() || request.permits().contains(Permit.DRY_RUN) || (started.isEmpty() && !results.isEmpty())) {
            return completedFuture(null);
        }
        List<String> patterns = patterns(request.topics(), results);
        // One more name for a mirror of an earlier release says nothing about how its other topics were selected.
        boolean decides = !patterns.isEmpty()
                || (mirror.config().discovery() == null && mirrored().allMatch(started::contains));
        return mirror.flow().on(mirror.cluster().configs().updateMirror(mirror.name(), StartedTopics.CONFIG, stored -> {
            if (stored == null && !decides) {
                return null;
            }
            return StartedTopics.parse(stored)
                    .withNames(started)
                    .withPatterns(patterns, request.exclude())
                    .text()
                    .orElseThrow(LaterTopics::tooLong);
        }));
    }

    /** Leaves out names, also escaped ones, patterns that have matched nothing, and what {@code topics.include} has already. */
    private List<String> patterns(List<String> words, List<TopicResult> results) {
        List<String> included = mirror.config().filters().getOrDefault(MirrorKey.TOPICS_INCLUDE, List.of());
        if (included.contains(TopicSelector.ALL) || included.contains(".*")) {
            return List.of();
        }
        Set<String> reported = results.stream()
                .flatMap(result -> Stream.of(result.topic(), CommandText.onlyMatching(result.topic())))
                .collect(Collectors.toSet());
        return words.stream()
                .filter(word -> word.equals(TopicSelector.ALL)
                        || !(TopicSelector.plainName(word) || reported.contains(word) || included.contains(word)))
                .toList();
    }

    private static Refused tooLong() {
        return new Refused(
                Errors.INVALID_REQUEST.code(),
                "The topics were started, but later ones will not be, because " + StartedTopics.CONFIG
                        + " would exceed " + StartedTopics.CHARACTERS_MAX
                        + " characters. Repeat the start with fewer patterns, or shorten that config.");
    }
}
