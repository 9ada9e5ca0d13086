package io.kagami.cli.view;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The notices of topics, one per line. Each code has its own limit, so that thousands of backlogs cannot hide one deletion. */
public final class PlanLines {
    private static final int LINES_PER_CODE = 5;

    /** Codes whose values add up over topics. */
    private static final Set<StatusCode> COSTS = Set.of(
            StatusCode.PUSH_BACKLOG,
            StatusCode.PUSH_ADVANCES,
            StatusCode.PUSH_FILLERS,
            StatusCode.PUSH_HOLES,
            StatusCode.PUSH_SALVAGED);

    private PlanLines() {}

    public static List<String> of(List<TopicResult> topics, String prefix, CommandContext context) {
        return byCode(topics).stream()
                .flatMap(notices -> lines(notices, prefix, context).stream())
                .toList();
    }

    /** Adds the causes of the topics. A cost that differs between them begins with its total. */
    public static void addTo(Findings findings, List<TopicResult> topics) {
        for (Map<Notice, List<String>> byNotice : byCode(topics)) {
            List<Notice> notices = largestFirst(byNotice);
            if (byNotice.values().stream().mapToInt(List::size).sum() > 1) {
                total(notices, byNotice).ifPresent(sum -> findings.add(sum.code(), null, "in total, " + sum.cause()));
            }
            for (Notice notice : notices) {
                byNotice.get(notice).forEach(topic -> findings.add(topic, notice));
            }
        }
    }

    private static Collection<Map<Notice, List<String>>> byCode(List<TopicResult> topics) {
        Map<String, Map<Notice, List<String>>> byCode = new LinkedHashMap<>();
        for (TopicResult topic : topics) {
            for (Notice notice : topic.causes()) {
                byCode.computeIfAbsent(notice.code(), code -> new LinkedHashMap<>())
                        .computeIfAbsent(notice, same -> new ArrayList<>())
                        .add(topic.topic());
            }
        }
        return byCode.values();
    }

    /** The notices with the most offsets come first. */
    private static List<Notice> largestFirst(Map<Notice, List<String>> topics) {
        return topics.keySet().stream()
                .sorted(Comparator.comparing(notice ->
                        number(notice, "offsets").orElse(BigDecimal.ZERO).negate()))
                .toList();
    }

    private static List<String> lines(Map<Notice, List<String>> topics, String prefix, CommandContext context) {
        List<Notice> notices = largestFirst(topics);
        // A summary of one notice would save no line.
        int shown = notices.size() == LINES_PER_CODE + 1 ? notices.size() : LINES_PER_CODE;
        List<String> lines = new ArrayList<>();
        notices.stream()
                .limit(shown)
                .forEach(notice -> lines.add(
                        prefix + line(topics.get(notice), notice.text(context.withTopics(topics.get(notice))))));
        if (notices.size() > shown) {
            List<Notice> rest = notices.subList(shown, notices.size());
            List<String> names = rest.stream()
                    .flatMap(notice -> topics.get(notice).stream())
                    .distinct()
                    .toList();
            lines.add(prefix
                    + line(
                            names,
                            total(rest, topics)
                                            .map(sum -> "in total, " + sum.cause())
                                            .orElse("the same with other values")
                                    + "; --json lists all"));
        }
        return lines;
    }

    private static String line(List<String> topics, String text) {
        return Printable.text(TopicNotes.names(topics)) + ": " + Printable.text(text);
    }

    private static Optional<Notice> total(List<Notice> notices, Map<Notice, List<String>> topics) {
        Notice total = notices.get(0);
        if (COSTS.stream().noneMatch(total::is)) {
            return Optional.empty();
        }
        for (String key : notices.get(0).values().keySet()) {
            List<BigDecimal> parts = notices.stream()
                    .flatMap(notice ->
                            number(notice, key)
                                    .map(BigDecimal.valueOf(topics.get(notice).size())::multiply)
                                    .stream())
                    .toList();
            total = total.with(
                    key,
                    parts.size() < notices.size()
                            ? Numbers.UNKNOWN
                            : parts.stream()
                                    .reduce(BigDecimal.ZERO, BigDecimal::add)
                                    .toPlainString());
        }
        return Optional.of(total);
    }

    private static Optional<BigDecimal> number(Notice notice, String key) {
        return Optional.ofNullable(notice.values().get(key))
                .filter(value -> value.matches("\\d+(\\.\\d+)?"))
                .map(BigDecimal::new);
    }
}
