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
    private static final String ELLIPSIS = " ...";

    /** The subjects by kind and text. */
    private final Map<String, Map<String, Set<String>>> kinds = new LinkedHashMap<>();

    private Set<String> all = Set.of();

    /** Sets the topics that the verdict has named, so that a finding about all of them need not list them again. */
    public void concern(List<String> topics) {
        all = Set.copyOf(topics);
    }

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

    /** Drops the findings that the other has too, with the same subjects. */
    public void removeAll(Findings shown) {
        shown.kinds.forEach((kind, texts) -> kinds.computeIfPresent(kind, (key, own) -> {
            own.entrySet().removeAll(texts.entrySet());
            return own.isEmpty() ? null : own;
        }));
    }

    /** Exceeds the rows only if there are more kinds than rows. */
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
        for (int linesEach = SHORTENED_LINES; linesEach > 1; linesEach--) {
            List<String> lines = select(wrapped, 1, linesEach);
            if (Answer.height(screen, lines) <= rows) {
                return lines;
            }
        }
        return select(wrapped, 1, 1);
    }

    private List<String> select(List<List<List<String>>> wrapped, int perKind, int linesEach) {
        List<List<String>> shown =
                wrapped.stream().flatMap(kind -> kind.stream().limit(perKind)).toList();
        List<String> lines = new ArrayList<>();
        shown.forEach(finding -> lines.addAll(shorten(finding, linesEach)));
        int omitted = kinds.values().stream().mapToInt(Map::size).sum() - shown.size();
        if (omitted > 0) {
            lines.add("... and " + Numbers.count(omitted) + " more like these; see --verbose or --json");
        } else if (shown.stream().anyMatch(finding -> finding.size() > linesEach)) {
            lines.add("... long findings are shortened; see --verbose or --json");
        }
        return lines;
    }

    /** Words of the last line make room for an ellipsis. */
    private static List<String> shorten(List<String> finding, int linesMax) {
        if (finding.size() <= linesMax) {
            return finding;
        }
        List<String> lines = new ArrayList<>(finding.subList(0, linesMax));
        String last = lines.get(linesMax - 1);
        int end = last.lastIndexOf(' ', last.length() - ELLIPSIS.length());
        lines.set(linesMax - 1, last.substring(0, Math.max(end, 1)) + ELLIPSIS);
        return lines;
    }

    private List<String> wrap(Screen screen, String text, Set<String> subjects) {
        String names =
                subjects.size() > 1 && subjects.equals(all) ? "each topic" : TopicNotes.names(List.copyOf(subjects));
        return Answer.hanging(screen, "- ", Printable.text(subjects.isEmpty() ? text : names + ": " + text));
    }
}
