package io.kagami.cli.view;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The findings of an {@link Answer}. Each is printed once with its subjects, and however many there are of one kind, every other kind is shown. */
public final class Findings {
    private static final int SHOWN_PER_KIND = 10;
    private static final int SHORTENED_LINES = 3;

    /** The subjects by kind and text. */
    private final Map<String, Map<String, Set<String>>> kinds = new LinkedHashMap<>();

    /** @param subject a topic or partition; null for the whole mirror */
    public void add(String kind, String subject, String text) {
        Set<String> subjects = kinds.computeIfAbsent(kind, key -> new LinkedHashMap<>())
                .computeIfAbsent(text, key -> new LinkedHashSet<>());
        if (subject != null) {
            subjects.add(subject);
        }
    }

    public void add(String subject, Notice notice) {
        add(notice.code(), subject, notice.text());
    }

    /** Exceeds the rows only if the first findings of all kinds do. */
    List<String> lines(Screen screen, int rows) {
        List<List<List<String>>> wrapped = kinds.values().stream()
                .map(texts -> texts.entrySet().stream()
                        .limit(SHOWN_PER_KIND)
                        .map(finding -> wrap(screen, finding.getKey(), finding.getValue()))
                        .toList())
                .toList();
        for (int perKind = SHOWN_PER_KIND; perKind > 0; perKind--) {
            List<String> lines = select(wrapped, perKind, Integer.MAX_VALUE);
            if (Answer.height(screen, lines) <= rows) {
                return lines;
            }
        }
        return select(wrapped, 1, SHORTENED_LINES);
    }

    private List<String> select(List<List<List<String>>> wrapped, int perKind, int linesEach) {
        List<List<String>> shown =
                wrapped.stream().flatMap(kind -> kind.stream().limit(perKind)).toList();
        List<String> lines = new ArrayList<>();
        shown.forEach(finding -> lines.addAll(finding.subList(0, Math.min(linesEach, finding.size()))));
        int omitted = kinds.values().stream().mapToInt(Map::size).sum() - shown.size();
        if (omitted > 0) {
            lines.add("... and " + Numbers.count(omitted) + " more like these; see --verbose or --json");
        } else if (shown.stream().anyMatch(finding -> finding.size() > linesEach)) {
            lines.add("... long findings are shortened; see --verbose or --json");
        }
        return lines;
    }

    private static List<String> wrap(Screen screen, String text, Set<String> subjects) {
        String names = subjects.isEmpty() ? "" : TopicNotes.names(List.copyOf(subjects)) + ": ";
        return Answer.hanging(screen, "- ", Printable.text(names + text));
    }
}
