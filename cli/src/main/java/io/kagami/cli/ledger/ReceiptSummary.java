package io.kagami.cli.ledger;

import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.Findings;
import io.kagami.cli.view.GapFacts;
import io.kagami.cli.view.LossFacts;
import io.kagami.cli.view.LossTable;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.OffsetFacts;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The failover receipts of a mirror for a terminal: the total loss, the largest losses, and each difference once. */
public final class ReceiptSummary {
    private static final String REMARK = "remark";

    /** A failover of very many topics has several stop IDs, whose topics become writable together. */
    private static final long SAME_FAILOVER_MS = 1_000;

    /** Stands for the stop ID of every drain. */
    private static final long DRAINS = Long.MIN_VALUE;

    private record Note(String kind, String topic, String text, Consequence consequence) {
        boolean saysWithoutCut() {
            return kind.equals(StatusCode.CUT_NOT_USED.name());
        }

        String sentence() {
            return kind.equals(REMARK) ? text : "differs from the source: " + text;
        }
    }

    private final Map<String, FailoverLoss> losses = new LinkedHashMap<>();
    private final List<Note> notes = new ArrayList<>();
    private final List<Notice> warnings = new ArrayList<>();
    private final LongSummaryStatistics times = new LongSummaryStatistics();
    private final List<OffsetFacts.Topic> offsets = new ArrayList<>();
    /** By topic. */
    private final Map<String, Receipt.Cut> cuts = new LinkedHashMap<>();

    private boolean cutMissed;
    private final List<Receipt.Truncated> truncations = new ArrayList<>();
    private final List<Receipt.Gap> gaps = new ArrayList<>();

    /** @param receipts by topic; not empty */
    public ReceiptSummary(Map<String, Receipt> receipts) {
        receipts.forEach((topic, receipt) -> {
            List<PartitionReceipt> partitions = receipt.partitions();
            losses.put(
                    topic,
                    LossFacts.total(
                            partitions.stream().map(each -> loss(receipt, each)).toList()));
            partitions.stream()
                    .map(PartitionReceipt::remark)
                    .filter(Objects::nonNull)
                    .distinct()
                    .forEach(remark -> notes.add(new Note(REMARK, topic, remark, Consequence.LOSES)));
            partitions.stream()
                    .map(PartitionReceipt::offsetGap)
                    .filter(Objects::nonNull)
                    .forEach(gaps::add);
            partitions.stream()
                    .map(PartitionReceipt::truncated)
                    .filter(Objects::nonNull)
                    .forEach(truncations::add);
            times.accept(receipt.stoppedAtMs());
            cutMissed |= receipt.cutMissed();
            if (receipt.cut() != null) {
                cuts.put(topic, receipt.cut());
                offsets.add(new OffsetFacts.Topic(receipt.cut().ageMs(), false, true));
            } else if (receipt.offsetsAgeMs() != null) {
                offsets.add(new OffsetFacts.Topic(receipt.offsetsAgeMs(), !receipt.hasGroups(), false));
            }
            addDifferences(topic, receipt);
            registryWarning(receipt).ifPresent(warnings::add);
        });
    }

    /** A receipt of an earlier release has no codes, so any of its differences may be the one by which groups skip work. */
    private void addDifferences(String topic, Receipt receipt) {
        List<Receipt.Difference> codes = receipt.differenceCodes();
        Consequence assumed =
                receipt.cutMissed() || !receipt.maySkip().isEmpty() ? Consequence.SKIPS : Consequence.DIFFERS;
        for (int i = 0; i < receipt.differences().size(); i++) {
            Receipt.Difference code = i < codes.size() ? codes.get(i) : new Receipt.Difference(assumed.name(), assumed);
            notes.add(new Note(code.code(), topic, receipt.differences().get(i), code.consequence()));
        }
    }

    /** A receipt stores no command, because that needs the reader's connection options. */
    static Optional<Notice> registryWarning(Receipt receipt) {
        return receipt.differenceCodes().stream()
                .filter(code -> code.code().equals(StatusCode.REGISTRY_NOT_READY.name()))
                .findFirst()
                .map(code -> RegistryTopics.notReady(
                        receipt.topic(), !code.consequence().isSevere()));
    }

    /** Reads the last receipt of each selected topic. */
    public static Map<String, Receipt> latest(Ledger ledger, String mirror, Predicate<String> topics) {
        Map<String, Receipt> last = new TreeMap<>();
        ledger.receipts(mirror, topics, receipt -> last.put(receipt.topic(), receipt));
        return last;
    }

    /** One summary for each failover, the latest first. All drains share one, because a drain can stop each topic at a time of its own. */
    static List<ReceiptSummary> byFailover(Map<String, Receipt> receipts) {
        Map<Long, Map<String, Receipt>> byStop = new TreeMap<>();
        receipts.forEach((topic, receipt) -> byStop.computeIfAbsent(
                        receipt.drained() ? DRAINS : receipt.stopId(), id -> new TreeMap<>())
                .put(topic, receipt));
        List<Map<String, Receipt>> failovers = new ArrayList<>();
        long endMs = Long.MIN_VALUE;
        for (var stop : byStop.entrySet()) {
            LongSummaryStatistics stopped = stop.getValue().values().stream()
                    .mapToLong(receipt -> receipt.stoppedAtMs())
                    .summaryStatistics();
            if (stopped.getMin() > endMs) {
                failovers.add(new TreeMap<>());
            }
            failovers.get(failovers.size() - 1).putAll(stop.getValue());
            endMs = stop.getKey() == DRAINS ? Long.MIN_VALUE : stopped.getMax() + SAME_FAILOVER_MS;
        }
        return failovers.stream()
                .map(ReceiptSummary::new)
                .sorted(Comparator.comparingLong(summary -> -summary.times.getMax()))
                .toList();
    }

    /** Names the topics and the loss of failovers that the screen does not count. */
    static void addEarlier(Answer answer, List<ReceiptSummary> earlier) {
        Map<String, FailoverLoss> lost = new TreeMap<>();
        earlier.forEach(summary -> lost.putAll(summary.losses));
        if (!lost.isEmpty()) {
            answer.fact(
                    "Stopped before",
                    TopicNotes.names(List.copyOf(lost.keySet()))
                            + "; not counted above, but shown with --verbose or --topics; records lost then: "
                            + LossFacts.records(LossFacts.total(lost.values())));
        }
    }

    Answer answer(Screen screen) {
        Answer answer = new Answer(screen);
        if (countWithoutCut() > 0) {
            answer.verdict(CutFacts.NOT_USED);
        }
        answer.verdict(Numbers.of(losses.size(), "topic") + " failed over " + (isDrained() ? "in a drain " : "")
                + (cuts.size() == losses.size() ? "consistently " : "") + when() + ".");
        if (cutMissed) {
            answer.verdict(CutFacts.MISSED);
        }
        LossFacts.addLoss(answer, losses);
        addDetails(answer);
        return answer;
    }

    private long countWithoutCut() {
        return notes.stream().filter(Note::saysWithoutCut).count();
    }

    /** Adds all but the loss of the stopped topics. */
    public void addDetails(Answer answer) {
        if (notes.stream().anyMatch(note -> note.kind().equals(StatusCode.SOURCE_TOPIC_NOT_MIRRORED.name()))) {
            answer.fact("Also lost", "all records of the selected topics that were not mirrored");
        }
        CutFacts.addTruncated(answer, truncations);
        if (!cuts.isEmpty()) {
            CutFacts.addReached(
                    answer,
                    cuts.values().stream().mapToLong(cut -> cut.ageMs()).max().orElseThrow(),
                    cuts.size() == losses.size() ? "" : " only by " + TopicNotes.names(List.copyOf(cuts.keySet())));
        }
        if (isDrained() && !offsets.isEmpty()) {
            answer.fact("Group offsets", "synced by the drain");
        } else {
            OffsetFacts.add(answer, offsets);
        }
        CutFacts.addAssumption(answer, cuts.values().stream().anyMatch(cut -> cut.counted()));
        GapFacts.addResult(answer, gaps);
        Findings findings = answer.findings();
        warnings.forEach(findings::addWarning);
        // The verdict says it for all topics.
        boolean allWithoutCut = countWithoutCut() == losses.size();
        notes.stream()
                .filter(note -> !(allWithoutCut && note.saysWithoutCut()))
                .filter(note -> !note.kind().equals(StatusCode.REGISTRY_NOT_READY.name()))
                .filter(note -> !findings.hasWarning(note.kind(), note.text()))
                .sorted(Comparator.comparing(Note::consequence))
                .forEach(note -> {
                    findings.add(note.kind(), note.topic(), note.sentence());
                    findings.setConsequence(note.kind(), note.consequence());
                });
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
        LongSummaryStatistics ages = OffsetFacts.agesOutsideCut(offsets);
        if (ages.getCount() > 0) {
            lines.add(
                    ages.getMin() < 0
                            ? "The age of some group offsets is unknown."
                            : "Group offsets were up to " + Numbers.seconds(ages.getMax()) + " old.");
        }
        TopicNotes byText = new TopicNotes();
        cuts.forEach((topic, cut) -> byText.add(topic, LedgerRows.cut(cut)));
        notes.forEach(note -> byText.add(note.topic(), note.sentence()));
        byText.lines("  ").forEach(note -> lines.addAll(screen.fit(note)));
        return lines;
    }

    private static FailoverLoss loss(Receipt receipt, PartitionReceipt partition) {
        return FailoverLoss.ofReceipt(
                receipt.stoppedAtMs(),
                receipt.drained(),
                partition.recordsBehind(),
                partition.truncatedOffsets(),
                partition.sourceSilent(),
                partition.sourceEndAgeMs(),
                partition.msBehind(),
                partition.aborted().size());
    }
}
