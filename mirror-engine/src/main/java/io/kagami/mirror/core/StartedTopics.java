package io.kagami.mirror.core;

import io.kagami.protocol.PatternList;
import io.kagami.protocol.status.CommandText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The value of {@code topics.started}: the patterns of start commands, and after a {@code !} what is left out of them. They match the destination's
 * names, and the last entry that matches decides.
 */
public record StartedTopics(List<String> entries) {
    public static final String CONFIG = "topics.started";

    /** Kafka's config requests cannot carry a value of more than 32,767 bytes. */
    public static final int CHARACTERS_MAX = 20_000;

    private static final String NOT = "!";

    /** @param text null if the config is not set */
    public static StartedTopics parse(String text) {
        return new StartedTopics(Stream.ofNullable(text)
                .flatMap(list -> PatternList.split(list).stream())
                .filter(entry -> !entry.isEmpty())
                .toList());
    }

    /** Empty if it is too long to be stored. */
    public Optional<String> text() {
        return Optional.of(String.join(",", entries)).filter(text -> text.length() <= CHARACTERS_MAX);
    }

    public List<String> patterns() {
        return entries.stream().filter(entry -> !entry.startsWith(NOT)).toList();
    }

    public List<String> leftOut() {
        return entries.stream()
                .filter(entry -> entry.startsWith(NOT))
                .map(StartedTopics::regex)
                .toList();
    }

    public List<String> regexes() {
        return entries.stream().map(StartedTopics::regex).toList();
    }

    private static String regex(String entry) {
        return entry.startsWith(NOT) ? entry.substring(NOT.length()) : entry;
    }

    /** After a start with these patterns and its {@code --exclude}. */
    public StartedTopics withPatterns(List<String> patterns, List<String> exclude) {
        if (patterns.isEmpty()) {
            return this;
        }
        List<String> added = Stream.concat(
                        patterns.stream().map(StartedTopics::entry),
                        exclude.stream().map(pattern -> NOT + entry(pattern)))
                .distinct()
                .toList();
        Set<String> replaced = Set.copyOf(new StartedTopics(added).regexes());
        Stream<String> earlier = patterns.contains(TopicSelector.ALL)
                ? Stream.empty()
                : entries.stream().filter(entry -> !replaced.contains(regex(entry)));
        return new StartedTopics(Stream.concat(earlier, added.stream()).toList());
    }

    /** Keeps a pattern from being read as two entries, or as one that leaves topics out. */
    private static String entry(String pattern) {
        String single = String.join("\\,", PatternList.split(pattern));
        return single.startsWith(NOT) ? "(" + single + ")" : single;
    }

    /** After these topics were started, they are no longer left out by name. */
    public StartedTopics withNames(Collection<String> topics) {
        Set<String> ended = new HashSet<>();
        topics.forEach(topic -> ended.addAll(List.of(NOT + topic, NOT + CommandText.onlyMatching(topic))));
        return new StartedTopics(
                entries.stream().filter(entry -> !ended.contains(entry)).toList());
    }

    /** After the topic was failed over and deleted, so that it does not come back as a read-only copy. */
    public StartedTopics without(String topic) {
        if (patterns().isEmpty()) {
            return this;
        }
        List<String> all = new ArrayList<>(withNames(List.of(topic)).entries);
        all.add(NOT + CommandText.onlyMatching(topic));
        return new StartedTopics(List.copyOf(all));
    }

    /** @throws IllegalArgumentException as {@link TopicSelector#of} */
    public Predicate<String> compile() {
        List<TopicSelector> selectors = regexes().stream()
                .map(regex -> TopicSelector.of(List.of(regex), List.of()))
                .toList();
        return topic -> {
            for (int i = selectors.size() - 1; i >= 0; i--) {
                if (selectors.get(i).includes(topic)) {
                    return !entries.get(i).startsWith(NOT);
                }
            }
            return false;
        };
    }
}
