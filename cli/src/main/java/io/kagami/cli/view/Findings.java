package io.kagami.cli.view;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The findings of an {@link Answer}. Each is printed once with its subjects, and is whole or omitted. Many of one kind hide no other kind. */
public final class Findings {
    private static final int SHOWN_PER_KIND = 10;

    /** @param notice null unless the text suggests a command, which is completed once all topics are known */
    private record Finding(String label, String text, Notice notice) {
        static Finding of(String label, String text, Notice notice) {
            return new Finding(label, text, notice != null && notice.hasCommand() ? notice : null);
        }
    }

    /** @param topic null if the subject is neither a topic nor a partition */
    private record Subject(String name, String topic) {}

    /** The subjects by kind and finding. */
    private final Map<String, Map<Finding, Set<Subject>>> kinds = new LinkedHashMap<>();

    private final Map<String, String> summaries = new LinkedHashMap<>();
    private final Set<String> minor = new LinkedHashSet<>();

    private Set<String> all = Set.of();
    private String mirror;

    /** Sets the topics that the verdict has named, so that a finding about all of them need not list them again. */
    public void concern(List<String> topics) {
        all = Set.copyOf(topics);
    }

    /** Sets the mirror of the suggested commands, which is otherwise that of the running command. */
    public void setMirror(String name) {
        mirror = name;
    }

    /** @param subject a topic or partition; null for the whole mirror */
    public void add(String kind, String subject, String text) {
        put(kind, Finding.of("", text, null), subject, null);
    }

    /** @param topic null for the whole mirror */
    public void add(String topic, Notice notice) {
        addAbout(topic, topic, notice);
    }

    /** @param label precedes the text */
    public void add(String kind, String label, MirrorFinding found) {
        put(kind, Finding.of(label, found.text(), found.notice()), found.topic(), found.topic());
    }

    /**
     * @param subject such as a partition or a sync
     * @param topic the one that a suggested command selects, or null
     */
    public void addAbout(String subject, String topic, Notice notice) {
        put(notice.code(), Finding.of("", notice.text(), notice), subject, topic);
    }

    public void addWarning(Notice notice) {
        put(notice.code(), Finding.of("Warning: ", notice.text(), notice), null, null);
    }

    /** Puts a kind first. Unless all findings fit, the summary replaces those of that kind, and is never omitted. */
    public void setUrgent(String kind, String summary) {
        summaries.put(kind, summary);
    }

    /** Puts a kind last. It gives up its rows to the urgent ones. */
    public void setMinor(String kind) {
        minor.add(kind);
    }

    private void put(String kind, Finding finding, String subject, String topic) {
        Set<Subject> subjects = kinds.computeIfAbsent(kind, key -> new LinkedHashMap<>())
                .computeIfAbsent(finding, key -> new LinkedHashSet<>());
        if (subject != null) {
            subjects.add(new Subject(subject, topic));
        }
    }

    /** Drops the findings that the other has too, with the same subjects. */
    public void removeAll(Findings shown) {
        shown.kinds.forEach((kind, texts) -> kinds.computeIfPresent(kind, (key, own) -> {
            own.entrySet().removeAll(texts.entrySet());
            return own.isEmpty() ? null : own;
        }));
    }

    /** Exceeds the rows only if the summaries do, or else the first finding. */
    List<String> lines(Screen screen, int rows) {
        List<String> others = kinds.keySet().stream()
                .filter(kind -> !summaries.containsKey(kind))
                .sorted(Comparator.comparing(minor::contains))
                .toList();
        if (summaries.isEmpty()) {
            return fit(screen, wrapKinds(screen, others.stream()), count(others), rows);
        }
        List<String> whole = select(
                wrapKinds(screen, Stream.concat(summaries.keySet().stream(), others.stream())),
                count(kinds.keySet()),
                SHOWN_PER_KIND);
        if (Answer.height(screen, whole) <= rows) {
            return whole;
        }
        List<String> lines = new ArrayList<>();
        summaries.values().forEach(text -> lines.addAll(Answer.hanging(screen, "- ", Printable.text(text))));
        lines.addAll(fit(
                screen,
                wrapKinds(screen, others.stream().filter(kind -> !minor.contains(kind))),
                count(others),
                rows - Answer.height(screen, lines)));
        return lines;
    }

    private int count(Collection<String> selected) {
        return selected.stream().mapToInt(kind -> kinds.get(kind).size()).sum();
    }

    private List<List<List<String>>> wrapKinds(Screen screen, Stream<String> selected) {
        return selected.map(kind -> kinds.getOrDefault(kind, Map.of()).entrySet().stream()
                        .limit(SHOWN_PER_KIND)
                        .map(finding -> wrap(screen, finding.getKey(), finding.getValue()))
                        .toList())
                .toList();
    }

    /** @param total includes the findings that are already left out */
    private List<String> fit(Screen screen, List<List<List<String>>> wrapped, int total, int rows) {
        int perKind = SHOWN_PER_KIND;
        int kindsShown = wrapped.size();
        int kindsMin = summaries.isEmpty() ? 1 : 0;
        List<String> lines = select(wrapped, total, perKind);
        while (Answer.height(screen, lines) > rows && (perKind > 1 || kindsShown > kindsMin)) {
            if (perKind > 1) {
                perKind--;
            } else {
                kindsShown--;
            }
            lines = select(wrapped.subList(0, kindsShown), total, perKind);
        }
        return lines;
    }

    private static List<String> select(List<List<List<String>>> wrapped, int total, int perKind) {
        List<List<String>> shown =
                wrapped.stream().flatMap(kind -> kind.stream().limit(perKind)).toList();
        List<String> lines = new ArrayList<>();
        shown.forEach(lines::addAll);
        if (total > shown.size()) {
            lines.add("... and " + Numbers.of(total - shown.size(), "more finding") + "; see --verbose or --json");
        }
        return lines;
    }

    private List<String> wrap(Screen screen, Finding finding, Set<Subject> subjects) {
        List<String> distinct = subjects.stream().map(Subject::name).distinct().toList();
        boolean each = distinct.size() > 1 && all.equals(Set.copyOf(distinct));
        String names = distinct.isEmpty() ? "" : (each ? "each topic" : TopicNotes.names(distinct)) + ": ";
        CommandContext context = screen.context()
                .get()
                .withTopics(subjects.stream()
                        .map(Subject::topic)
                        .filter(Objects::nonNull)
                        .toList());
        String text = finding.notice() == null
                ? finding.text()
                : finding.notice().text(mirror == null ? context : context.withMirror(mirror));
        return Answer.hanging(screen, "- ", Printable.text(names + finding.label() + text));
    }
}
