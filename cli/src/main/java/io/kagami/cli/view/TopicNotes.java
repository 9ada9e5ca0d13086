package io.kagami.cli.view;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Notes on topics, each printed once with the topics that share it. */
public final class TopicNotes {
    private static final int NAMES_MAX = 5;
    private static final int NOTES_MAX = 20;

    private final Map<String, List<String>> topicsByNote = new LinkedHashMap<>();

    public void add(String topic, String note) {
        topicsByNote.computeIfAbsent(note, key -> new ArrayList<>()).add(topic);
    }

    /** Adds the texts of each result. Topics that share a text also share the command in it. */
    public void addAll(
            List<TopicResult> results,
            BiFunction<TopicResult, CommandContext, Stream<String>> texts,
            CommandContext context) {
        Map<String, List<String>> sharing = new HashMap<>();
        results.forEach(result -> texts.apply(result, CommandContext.NONE)
                .forEach(text ->
                        sharing.computeIfAbsent(text, key -> new ArrayList<>()).add(result.topic())));
        for (TopicResult result : results) {
            List<String> plain = texts.apply(result, CommandContext.NONE).toList();
            for (int i = 0; i < plain.size(); i++) {
                add(
                        result.topic(),
                        texts.apply(result, context.withTopics(sharing.get(plain.get(i))))
                                .toList()
                                .get(i));
            }
        }
    }

    public boolean isTruncated() {
        return topicsByNote.size() > NOTES_MAX;
    }

    /** The most common note comes first, and then the exceptions, the rarest first. */
    public List<String> lines(String prefix) {
        List<Map.Entry<String, List<String>>> notes = new ArrayList<>(topicsByNote.entrySet());
        notes.sort(Comparator.comparingInt(note -> note.getValue().size()));
        if (!notes.isEmpty() && notes.get(notes.size() - 1).getValue().size() > 1) {
            Collections.rotate(notes, 1);
        }
        List<String> lines = new ArrayList<>();
        notes.stream()
                .limit(NOTES_MAX)
                .forEach(note -> lines.add(
                        prefix + Printable.text(names(note.getValue())) + ": " + Printable.text(note.getKey())));
        if (isTruncated()) {
            lines.add("  and " + (notes.size() - NOTES_MAX) + " more; --json lists all");
        }
        return lines;
    }

    /** The first few names, and the number of the others. */
    public static String names(List<String> names) {
        return names.size() <= NAMES_MAX
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, NAMES_MAX)) + " and " + (names.size() - NAMES_MAX) + " more";
    }
}
