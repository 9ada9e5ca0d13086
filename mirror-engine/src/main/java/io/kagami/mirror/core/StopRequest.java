package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The arguments of a stop, and the checks that need only topic names.
 *
 * @param topics names, patterns or {@code all}
 * @param timeoutMs how long a drain waits
 */
public record StopRequest(List<String> topics, List<String> exclude, Set<Flag> permits, long timeoutMs) {
    /** Whether it can cover topics that it does not name. */
    public boolean hasPatterns() {
        return !patterns().isEmpty();
    }

    private List<String> patterns() {
        return topics.stream()
                .filter(word -> word.equals(TopicSelector.ALL) || !TopicSelector.plainName(word))
                .toList();
    }

    /** The names that its patterns cover, in order. */
    public List<String> covered(Collection<String> names) {
        return names.stream()
                .filter(TopicSelector.of(patterns(), exclude)::matches)
                .sorted()
                .toList();
    }

    /**
     * An error for an exclude that excludes nothing, but would as a glob.
     *
     * @param candidates the topics that the request selects without its excludes
     */
    public Optional<String> globError(Collection<String> candidates) {
        for (String pattern : exclude) {
            if (pattern.matches("[\\w.*?-]+")
                    && candidates.stream().noneMatch(TopicSelector.of(List.of(pattern), List.of())::includes)) {
                String regex = pattern.replace(".", "[.]").replace("?", ".").replace("*", ".*");
                Optional<String> spared = candidates.stream()
                        .filter(TopicSelector.of(List.of(regex), List.of())::includes)
                        .sorted()
                        .findFirst();
                if (spared.isPresent()) {
                    return Optional.of("--exclude " + pattern + " is a regular expression and excludes nothing, so "
                            + spared.get() + " would be included; did you mean " + regex + "? Nothing was changed");
                }
            }
        }
        return Optional.empty();
    }

    /** Warnings about patterns that look like globs, and excludes without a match. */
    public List<String> warnings(Collection<String> candidates) {
        return Stream.concat(
                        patterns().stream().map(pattern -> PatternAdvice.warning("--topics", pattern, false, "topic")),
                        exclude.stream()
                                .map(pattern -> PatternAdvice.warning(
                                        "--exclude",
                                        pattern,
                                        candidates.stream()
                                                .noneMatch(TopicSelector.of(List.of(pattern), List.of())::includes),
                                        "selected topic")))
                .flatMap(Optional::stream)
                .map(Notice::text)
                .toList();
    }
}
