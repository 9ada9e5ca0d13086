package io.kagami.cli.view;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The notices of a push or handover, one per line. Each code has its own limit, so that thousands of backlogs cannot hide one deletion. */
public final class PlanLines {
    private static final int LINES_PER_CODE = 5;

    /** Codes whose values add up over topics. */
    private static final Set<StatusCode> COSTS =
            Set.of(StatusCode.PUSH_BACKLOG, StatusCode.PUSH_ADVANCES, StatusCode.PUSH_HOLES, StatusCode.PUSH_SALVAGED);

    private PlanLines() {}

    public static List<String> of(List<TopicResult> topics, String prefix) {
        Map<String, Map<Notice, List<String>>> byCode = new LinkedHashMap<>();
        for (TopicResult topic : topics) {
            for (Notice notice : topic.causes()) {
                byCode.computeIfAbsent(notice.code(), code -> new LinkedHashMap<>())
                        .computeIfAbsent(notice, same -> new ArrayList<>())
                        .add(topic.topic());
            }
        }
        return byCode.values().stream()
                .flatMap(notices -> lines(notices, prefix).stream())
                .toList();
    }

    /** The notices with the most offsets come first. */
    private static List<String> lines(Map<Notice, List<String>> topics, String prefix) {
        List<Notice> notices = topics.keySet().stream()
                .sorted(Comparator.comparingLong(
                        notice -> -number(notice.values().get("offsets"))))
                .toList();
        List<String> lines = new ArrayList<>();
        notices.stream()
                .limit(LINES_PER_CODE)
                .forEach(notice -> lines.add(prefix + line(topics.get(notice), notice.text())));
        if (notices.size() > LINES_PER_CODE) {
            List<Notice> rest = notices.subList(LINES_PER_CODE, notices.size());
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
            total = total.with(
                    key,
                    Numbers.plain(MirrorProgress.sum(notices.stream()
                            .map(notice -> number(notice.values().get(key))
                                    * topics.get(notice).size())
                            .toList())));
        }
        return Optional.of(total);
    }

    /** -1 if the value is missing or not a whole number. */
    private static long number(String value) {
        return value != null && value.matches("\\d{1,18}") ? Long.parseLong(value) : -1;
    }
}
