package io.kagami.cli.ledger;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.ListedEntry;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The screens of {@code ledger}, without the next command.
 *
 * @param mirror null for all
 */
record LedgerSummary(Screen screen, String mirror) {
    static List<ListedEntry> unacknowledged(List<ListedEntry> entries) {
        return entries.stream().filter(entry -> !entry.isAcknowledged()).toList();
    }

    /** Shows the entries that are not acknowledged, or all if there are none. The newest of each kind come first. */
    Answer listing(List<ListedEntry> entries, boolean filtered) {
        Answer answer = new Answer(screen);
        String ledger = "The loss ledger" + scope() + " has ";
        String selection = filtered ? " for these topics." : ".";
        if (entries.isEmpty()) {
            return answer.verdict(ledger + "no entries" + selection)
                    .fact("Not included", "the lag at a failover, which is in its receipt");
        }
        List<ListedEntry> open = unacknowledged(entries);
        List<ListedEntry> shown = open.isEmpty() ? entries : open;
        answer.verdict(ledger + count(shown.size(), open.isEmpty() ? "acknowledged " : "unacknowledged ") + selection);
        addTotals(answer, shown);
        if (shown.size() < entries.size()) {
            answer.fact("Not shown", count(entries.size() - shown.size(), "acknowledged ") + "; see --verbose");
        }
        for (int i = shown.size() - 1; i >= 0; i--) {
            ListedEntry entry = shown.get(i);
            answer.findings()
                    .add(
                            entry.kind(),
                            LedgerView.place(entry) + LedgerView.offsets(entry),
                            entry.value().action()
                                    + LedgerView.salvaged(entry)
                                            .map(". "::concat)
                                            .orElse(""));
        }
        return answer;
    }

    /** @param changed the entries that the command has acknowledged */
    Answer acknowledgement(List<ListedEntry> changed) {
        Answer answer = new Answer(screen);
        if (changed.isEmpty()) {
            return answer.verdict("No selected entry" + scope() + " was left to acknowledge.");
        }
        answer.verdict("Acknowledged " + count(changed.size(), "") + scope() + ".");
        addTotals(answer, changed);
        return answer.fact("From now on", "they stay in the ledger, but cause no warnings");
    }

    private String scope() {
        return mirror == null ? "" : " of mirror " + mirror;
    }

    private static void addTotals(Answer answer, List<ListedEntry> entries) {
        Map<String, Long> kinds = entries.stream()
                .collect(Collectors.groupingBy(entry -> entry.kind(), TreeMap::new, Collectors.counting()));
        answer.fact(
                "Kinds",
                kinds.entrySet().stream()
                        .map(kind -> Numbers.count(kind.getValue()) + " " + kind.getKey())
                        .collect(Collectors.joining(", ")));
        List<String> topics = entries.stream()
                .map(entry -> entry.value().topic())
                .filter(topic -> !topic.isEmpty())
                .distinct()
                .toList();
        if (!topics.isEmpty()) {
            answer.fact("Topics", TopicNotes.names(topics));
        }
        LongSummaryStatistics times =
                entries.stream().mapToLong(entry -> entry.value().timeMs()).summaryStatistics();
        String first = LedgerRows.time(times.getMin());
        String last = LedgerRows.time(times.getMax());
        answer.fact("Recorded", first.equals(last) ? first : first + " to " + last);
        long saved = entries.stream()
                .filter(entry -> LedgerView.salvaged(entry).isPresent())
                .count();
        if (saved > 0) {
            answer.fact("Kept", "the records of " + count((int) saved, ""));
        }
    }

    static String count(int entries, String adjective) {
        return Numbers.count(entries) + " " + adjective + (entries == 1 ? "entry" : "entries");
    }
}
