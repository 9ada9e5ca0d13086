package io.kagami.cli.ledger;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.GapFacts;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.LossTable;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Ledger;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.FailoverLoss;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The failover receipts of a mirror for a terminal: the total loss, the largest losses, and each difference once. */
public final class ReceiptSummary {
    private record Note(String kind, String topic, String text, Consequence consequence) {}

    private final Map<String, FailoverLoss> losses = new LinkedHashMap<>();
    private final List<Note> notes = new ArrayList<>();
    private final LongSummaryStatistics times = new LongSummaryStatistics();
    private final List<Long> agesMs = new ArrayList<>();
    /** The key {@code cut} of the receipts that have it, by topic. */
    private final Map<String, Map<?, ?>> cuts = new LinkedHashMap<>();

    private boolean cutMissed;
    private final List<Map<?, ?>> truncations = new ArrayList<>();
    private final List<Map<?, ?>> gaps = new ArrayList<>();

    /** @param receipts by topic; not empty */
    public ReceiptSummary(Map<String, Map<String, Object>> receipts) {
        receipts.forEach((topic, receipt) -> {
            List<Map<?, ?>> partitions = LedgerRows.objects(receipt.get("partitions"));
            losses.put(
                    topic,
                    LossFacts.total(
                            partitions.stream().map(each -> loss(receipt, each)).toList()));
            partitions.stream()
                    .filter(each -> each.get("remark") != null)
                    .map(each -> each.get("remark").toString())
                    .distinct()
                    .forEach(remark -> notes.add(new Note("remark", topic, remark, Consequence.LOSES)));
            for (Map<?, ?> partition : partitions) {
                if (partition.get("offsetGap") instanceof Map<?, ?> gap) {
                    gaps.add(gap);
                }
                if (partition.get("truncated") instanceof Map<?, ?> truncated) {
                    truncations.add(truncated);
                }
            }
            times.accept(number(receipt, "stoppedAtMs"));
            cutMissed |= Boolean.TRUE.equals(receipt.get("cutMissed"));
            if (receipt.get("cut") instanceof Map<?, ?> cut) {
                cuts.put(topic, cut);
            } else if (receipt.get("offsetsAgeMs") instanceof Long ageMs) {
                agesMs.add(ageMs);
            }
            if (receipt.get("differences") instanceof List<?> differences) {
                addDifferences(topic, differences, LedgerRows.objects(receipt.get("differenceCodes")));
            }
        });
    }

    /** @param codes empty in a receipt of an earlier release */
    private void addDifferences(String topic, List<?> texts, List<Map<?, ?>> codes) {
        for (int i = 0; i < texts.size(); i++) {
            Map<?, ?> code =
                    i < codes.size() ? codes.get(i) : Map.of("code", "difference", "consequence", Consequence.DIFFERS);
            notes.add(new Note(
                    String.valueOf(code.get("code")),
                    topic,
                    "differs from the source: " + texts.get(i),
                    Consequence.named(String.valueOf(code.get("consequence")))));
        }
    }

    /** Reads the last receipt of each selected topic. */
    public static Map<String, Map<String, Object>> latest(Wire wire, String mirror, Predicate<String> topics) {
        Map<String, Map<String, Object>> last = new TreeMap<>();
        new Ledger(wire).receipts(mirror, topics, receipt -> last.put(String.valueOf(receipt.get("topic")), receipt));
        return last;
    }

    Answer answer(Screen screen) {
        Answer answer = new Answer(screen)
                .verdict(Numbers.of(losses.size(), "topic") + " failed over " + (isDrained() ? "in a drain " : "")
                        + (cuts.size() == losses.size() ? "consistently " : "") + when() + ".");
        if (cutMissed) {
            answer.verdict(CutFacts.MISSED);
        }
        LossFacts.addLoss(answer, losses);
        addDetails(answer);
        return answer;
    }

    /** Adds all but the loss. */
    public void addDetails(Answer answer) {
        CutFacts.addTruncated(answer, truncations);
        if (!cuts.isEmpty()) {
            CutFacts.addReached(
                    answer,
                    cuts.values().stream()
                            .mapToLong(cut -> number(cut, "ageMs"))
                            .max()
                            .orElseThrow(),
                    cuts.values().stream().anyMatch(cut -> Boolean.TRUE.equals(cut.get("counted"))),
                    cuts.size() == losses.size() ? "" : " only by " + TopicNotes.names(List.copyOf(cuts.keySet())));
        }
        if (isDrained() && !agesMs.isEmpty()) {
            answer.fact("Group offsets", "synced by the drain");
        } else {
            LossFacts.addOffsets(answer, agesMs.stream());
        }
        GapFacts.addResult(answer, gaps);
        notes.stream().sorted(Comparator.comparing(Note::consequence)).forEach(note -> answer.findings()
                .add(note.kind(), note.topic(), note.text()));
    }

    private boolean isDrained() {
        return losses.values().stream().allMatch(FailoverLoss::drained);
    }

    private String when() {
        String first = LedgerRows.time(times.getMin());
        String last = LedgerRows.time(times.getMax());
        return (first.equals(last) ? "at " : "between " + first + " and ") + last;
    }

    /** The verbose form, with a table of the largest losses. */
    List<String> lines(Screen screen) {
        List<String> lines = new ArrayList<>();
        lines.add("Failed over " + when() + ".");
        lines.addAll(LossTable.lines(screen, losses));
        LongSummaryStatistics ages = agesMs.stream().mapToLong(Long::longValue).summaryStatistics();
        if (ages.getCount() > 0) {
            lines.add(
                    ages.getMin() < 0
                            ? "The age of some group offsets is unknown."
                            : "Group offsets were up to " + Numbers.seconds(ages.getMax()) + " old.");
        }
        TopicNotes byText = new TopicNotes();
        cuts.forEach((topic, cut) -> byText.add(topic, LedgerRows.cut(cut)));
        notes.forEach(note -> byText.add(note.topic(), note.text()));
        byText.lines("  ").forEach(note -> lines.addAll(screen.fit(note)));
        return lines;
    }

    private static FailoverLoss loss(Map<?, ?> receipt, Map<?, ?> partition) {
        return FailoverLoss.ofReceipt(
                number(receipt, "stoppedAtMs"),
                Boolean.TRUE.equals(receipt.get("drained")),
                number(partition, "recordsBehind"),
                Boolean.TRUE.equals(partition.get("sourceSilent")),
                number(partition, "sourceEndAgeMs"),
                number(partition, "msBehind"),
                LedgerRows.objects(partition.get("aborted")).size());
    }

    private static long number(Map<?, ?> object, String key) {
        return object.get(key) instanceof Long value ? value : -1;
    }
}
