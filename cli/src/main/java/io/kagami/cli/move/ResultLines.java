package io.kagami.cli.move;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TerminalText;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SuggestedCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The receipts and the findings of a command, with the commands that they lead to.
 *
 * @param from in the command's direction
 * @param followed whether a process with {@code --follow} keeps the copy running
 */
record ResultLines(Screen screen, Path dir, String from, String to, boolean back, boolean twoWay, boolean followed) {
    private String moved() {
        return back ? "Rolled back " : "Moved ";
    }

    List<String> abandoned(List<String> topics) {
        String named = Numbers.of(topics.size(), "topic") + ": " + TopicNotes.names(topics);
        Answer answer = back
                ? new Answer(screen)
                        .verdict("Ended the copy back of " + named)
                        .fact("Old cluster", "has its own configs again, and gets no further record")
                : new Answer(screen)
                        .verdict("Abandoned the move of " + named)
                        .fact("Source", "is unchanged")
                        .fact(
                                "Target",
                                "keeps an incomplete copy, possibly with filler records, and any ACLs that were created."
                                        + " It can have the only copy of records that the source has lost or never had, so save those before you delete a topic");
        return answer.lines(0);
    }

    List<String> receipt(Outcome outcome) {
        List<String> lines = new ArrayList<>();
        if (!outcome.groups().isEmpty()) {
            lines.add("");
            Answer answer = new Answer(screen)
                    .verdict(moved() + Numbers.of(outcome.groups().size(), "group") + ": "
                            + Printable.list(outcome.groups(), Printable::of, MoveScreen.ROWS_MAX)
                            + ". Start the consumers on " + to + ".");
            if (!outcome.unfinished().isEmpty()) {
                answer.fact(
                        "Copy",
                        followed
                                ? "must keep running for the topics that are still written on " + from
                                : "is not running, so the topics that are still written on " + from
                                        + " get no new records until you run: " + command("--follow"));
            }
            lines.addAll(answer.lines(0));
        }
        if (!outcome.receipts().isEmpty()) {
            addTopics(outcome, lines);
        }
        return lines;
    }

    private void addTopics(Outcome outcome, List<String> lines) {
        List<Receipt> receipts = outcome.receipts();
        Table table = new Table("TOPIC", "PARTITIONS", "END-OFFSETS", "GROUPS");
        receipts.stream()
                .limit(screen.live() ? MoveScreen.ROWS_MAX : receipts.size())
                .forEach(receipt -> table.row(
                        receipt.topic(),
                        receipt.partitions().size(),
                        Numbers.count(receipt.partitions().stream()
                                .mapToLong(Receipt.PartitionReceipt::endOffset)
                                .sum()),
                        receipt.groups().stream()
                                .map(Receipt.GroupReceipt::group)
                                .distinct()
                                .count()));
        List<Finding> losses = outcome.warnings().stream()
                .filter(warning -> Stream.<Enum<?>>of(
                                StatusCode.RETENTION_GAP, StatusCode.COMPACTION_GAP, Finding.Code.SOURCE_CHANGED)
                        .anyMatch(warning::is))
                .filter(warning ->
                        receipts.stream().anyMatch(receipt -> receipt.topic().equals(warning.topic())))
                .toList();
        List<Finding> offsets = outcome.warnings().stream()
                .filter(warning -> warning.is(Finding.Code.OFFSETS_DIFFER))
                .toList();
        Answer answer = new Answer(screen)
                .verdict(moved() + Numbers.of(receipts.size(), "topic") + ". Start "
                        + (outcome.errors().isEmpty() && outcome.unfinished().isEmpty() ? "the" : "their")
                        + " applications on " + to + ".")
                .fact("Records", "compared, and equal at the same offsets" + except(losses))
                .fact(
                        "Groups",
                        "continue at the offsets that they had on " + (back ? from : "the source") + except(offsets))
                .fact(
                        "Receipt",
                        dir.resolve(back ? "rollback.json" : "receipt.json").toString());
        if (twoWay) {
            answer.fact(
                    "Copy back",
                    followed ? "begins now, to " + from : "is not running until you run: " + command("--follow"));
        }
        if (!outcome.staying().isEmpty()) {
            answer.fact(
                    "Staying",
                    "these groups have not moved, and must keep reading " + from + ": "
                            + Printable.list(outcome.staying(), Printable::of, 1_000));
        }
        if (!outcome.unfinished().isEmpty() && !back) {
            answer.fact("Not moved", TopicNotes.names(outcome.unfinished()));
        }
        lines.add("");
        lines.addAll(answer.lines(0));
        lines.add("");
        lines.addAll(MoveScreen.withRest(table, receipts.size()));
        List<String> warnings = findings(
                "Warning: ",
                Stream.of(
                                losses,
                                offsets,
                                outcome.warnings().stream()
                                        .filter(Finding::remains)
                                        .toList())
                        .flatMap(List::stream)
                        .toList());
        if (!warnings.isEmpty()) {
            lines.add("");
            lines.addAll(warnings);
        }
        if (!outcome.unfinished().isEmpty() && !followed && !back) {
            lines.addAll(List.of("", "To keep copying the others: " + command()));
        }
    }

    private static String except(List<Finding> warnings) {
        return warnings.isEmpty() ? "" : ", except as the warning below says";
    }

    /** Each text is printed once, with its topics and its command. */
    List<String> findings(String prefix, List<Finding> findings) {
        Map<Finding, List<String>> topics = new LinkedHashMap<>();
        for (Finding finding : findings) {
            List<String> names = topics.computeIfAbsent(
                    new Finding(finding.code(), null, finding.group(), finding.text(), finding.fix()),
                    same -> new ArrayList<>());
            if (finding.topic() != null && !names.contains(finding.topic())) {
                names.add(finding.topic());
            }
        }
        List<String> lines = new ArrayList<>();
        topics.forEach((finding, names) -> {
            String text = (names.isEmpty() ? "" : TopicNotes.names(names) + ": ") + finding.text();
            lines.addAll(screen.fit(prefix + text.replaceFirst("\\.$", "") + " (" + finding.code() + ")."));
            String words = names.stream().map(CommandText::onlyMatching).collect(Collectors.joining(","));
            switch (dir == null ? Finding.Fix.NONE : finding.fix()) {
                case START_OVER ->
                    lines.add("  To delete the target's copy and copy again: "
                            + command("--start-over", "--topics", words));
                case SAVE_AND_START_OVER ->
                    lines.add("  To copy again, save what only the target has, delete the topic there, and run: "
                            + command("--start-over", "--topics", words));
                case ABANDON -> lines.add("  To leave it out: " + command("--abandon", "--topics", words));
                case FORCE ->
                    lines.add(
                            "  To do so, repeat the command with " + (back ? "--roll-back" : "--finish") + " --force.");
                case FINISH_GROUP ->
                    lines.add("  To move the group: "
                            + command("--finish", "--groups", CommandText.group(finding.group())));
                case ROLL_BACK_GROUP ->
                    lines.add("  To move the group back: "
                            + command("--roll-back", "--groups", CommandText.group(finding.group())));
                case END_COPY_BACK ->
                    lines.add("  To end the copy back: " + command("--abandon", "--two-way", "--topics", words));
                case NONE -> {}
            }
        });
        return lines;
    }

    String command(String... options) {
        return TerminalText.escape(
                new SuggestedCommand(List.of("kagami", "move"), List.of(), List.of("--dir", dir.toString()))
                        .plusOptions(List.of(options))
                        .line());
    }
}
