package io.kagami.mirror.sync.offsets;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What one round of the group sync could not do, by topic. */
public final class GroupProblems {
    private static final int SHOWN_MAX = 5;

    private final Set<String> general = new LinkedHashSet<>();
    private final Map<String, Set<String>> failed = new TreeMap<>();
    private final Map<String, Set<String>> postponed = new TreeMap<>();

    /** An error that may concern any topic. */
    void failed(String text) {
        add(general, text);
    }

    void failed(String topic, String text) {
        add(failed.computeIfAbsent(topic, key -> new LinkedHashSet<>()), text);
    }

    /** Work that is left for a later round. It is not an error, but a drain waits for it. */
    public void postponed(String topic, String text) {
        add(postponed.computeIfAbsent(topic, key -> new LinkedHashSet<>()), text);
    }

    private static void add(Set<String> texts, String text) {
        texts.add(texts.size() < SHOWN_MAX || texts.contains(text) ? text : "further problems are not shown");
    }

    boolean hasFailed(String topic) {
        return !general.isEmpty() || failed.containsKey(topic);
    }

    boolean hasAny(String topic) {
        return hasFailed(topic) || postponed.containsKey(topic);
    }

    public List<String> of(Collection<String> topics) {
        return Stream.concat(failures(topics).stream(), postponed(topics).stream())
                .toList();
    }

    public List<String> failures(Collection<String> topics) {
        return collect(general, failed, topics);
    }

    public List<String> postponed(Collection<String> topics) {
        return collect(Set.of(), postponed, topics);
    }

    private static List<String> collect(
            Set<String> first, Map<String, Set<String>> byTopic, Collection<String> topics) {
        Set<String> texts = new LinkedHashSet<>(first);
        topics.forEach(topic -> byTopic.getOrDefault(topic, Set.of()).forEach(text -> add(texts, text)));
        return List.copyOf(texts);
    }

    /** Null if nothing failed. */
    String error() {
        List<String> texts = failures(failed.keySet());
        return texts.isEmpty() ? null : String.join("; ", texts);
    }
}
