package io.kagami.cli.view;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Prints the findings of a plan, a check or a verification. */
public final class FindingLines {
    private static final int SHOWN_MAX = 50;

    private FindingLines() {}

    /** A blank line, the heading and the findings of one severity; empty if there are none. */
    public static List<String> section(
            String heading, List<MirrorFinding> findings, Severity severity, CommandContext context) {
        List<MirrorFinding> chosen = findings.stream()
                .filter(finding -> finding.severity() == severity)
                .toList();
        if (chosen.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>(List.of("", heading + ":"));
        chosen.stream().limit(SHOWN_MAX).forEach(finding -> lines.add("  " + line(finding, context)));
        if (chosen.size() > SHOWN_MAX) {
            lines.add("  and " + (chosen.size() - SHOWN_MAX) + " more; --json lists all");
        }
        return lines;
    }

    public static String line(MirrorFinding finding) {
        return line(finding, CommandContext.NONE);
    }

    private static String line(MirrorFinding finding, CommandContext context) {
        return Printable.text(finding.kind() + ": " + (finding.topic() == null ? "" : "topic " + finding.topic() + ": ")
                + context.withTopic(finding.topic())
                        .complete(
                                finding.text(),
                                Stream.ofNullable(finding.notice()).toList()));
    }

    public static List<Map<String, Object>> json(List<MirrorFinding> findings) {
        return findings.stream().map(FindingLines::json).toList();
    }

    private static Map<String, Object> json(MirrorFinding finding) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("severity", finding.severity().name());
        map.put("kind", finding.kind());
        map.put("topic", finding.topic());
        map.put("text", finding.text());
        if (finding.notice() != null) {
            map.putAll(NoticeJson.of(finding.notice()));
        }
        return map;
    }
}
