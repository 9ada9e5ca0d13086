package io.kagami.cli.view;

import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.CommandContext;
import java.util.ArrayList;
import java.util.List;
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
        return List.copyOf(lines);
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

    public static List<FindingJson> json(List<MirrorFinding> findings) {
        return findings.stream().map(FindingLines::json).toList();
    }

    private static FindingJson json(MirrorFinding finding) {
        return new FindingJson(
                finding.severity().name(),
                finding.kind(),
                finding.topic(),
                finding.text(),
                NoticeJson.of(finding.notice()));
    }

    public record FindingJson(
            String severity,
            String kind,
            String topic,
            String text,
            @Inline NoticeJson notice) {}
}
