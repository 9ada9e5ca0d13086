package io.kagami.cli.verify;

import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** The result of a verification, as text and as JSON. */
public final class VerifyReport {
    private static final int NAMED_MAX = 5;

    private final VerifyScope scope;
    private final List<PartitionProgress> partitions;
    private final List<MirrorFinding> findings = new ArrayList<>();
    private final long elapsedMs;

    VerifyReport(VerifyScope scope, List<PartitionProgress> partitions, List<MirrorFinding> others, long elapsedMs) {
        this.scope = scope;
        this.partitions = partitions;
        this.elapsedMs = elapsedMs;
        partitions.forEach(partition -> partition.findings().forEach(found -> findings.add(finding(partition, found))));
        findings.addAll(others);

        if (scope.hasOffsets()
                && isEqual()
                && partitions.stream().allMatch(partition -> partition.comparedOffsets() == 0)) {
            findings.add(FindingKind.NO_MATCH.of(
                    Severity.UNKNOWN,
                    StatusCode.NOTHING_SELECTED.of("reason", "no mirrored record lies in the selected offsets")));
        }
        for (int number : new TreeSet<>(scope.partitions())) {
            if (partitions.stream().noneMatch(partition -> partition.range().partition() == number)) {
                findings.add(FindingKind.NO_MATCH.of(
                        Severity.UNKNOWN, StatusCode.NO_SUCH_PARTITION.of("partition", number)));
            }
        }
        note(FindingKind.LAG, PartitionProgress::unmirroredOffsets, StatusCode.OFFSETS_NOT_MIRRORED);
        note(FindingKind.LOG_START, PartitionProgress::offsetsBeforeStart, StatusCode.OFFSETS_BELOW_START);
        note(FindingKind.LOG_START, PartitionProgress::deletedOffsets, StatusCode.OFFSETS_DELETED);
        note(FindingKind.COMPACTION, PartitionProgress::undecidedRecords, StatusCode.RECORDS_UNDECIDED);
        note(FindingKind.COMPACTION, PartitionProgress::compactedBatches, StatusCode.BATCHES_COMPACTED);
    }

    private static MirrorFinding finding(PartitionProgress partition, ReplicaFinding found) {
        Notice notice = (found.differs() ? StatusCode.RECORDS_DIFFER : StatusCode.RECORDS_NOT_COMPARED)
                .of("partition", partition.range().partition(), "offset", found.offset(), "reason", found.text())
                .with("broker", Json.known(found.broker()));
        Severity severity = found.differs() ? Severity.ERROR : Severity.UNKNOWN;
        return FindingKind.RECORDS.of(severity, partition.range().topic(), notice);
    }

    private void note(FindingKind kind, ToLongFunction<PartitionProgress> count, StatusCode code) {
        List<String> names = partitions.stream()
                .filter(partition -> count.applyAsLong(partition) > 0)
                .map(PartitionProgress::name)
                .toList();
        if (!names.isEmpty()) {
            String named = String.join(", ", names.subList(0, Math.min(NAMED_MAX, names.size())))
                    + (names.size() > NAMED_MAX ? " and " + (names.size() - NAMED_MAX) + " more" : "");
            Notice notice =
                    code.of("count", partitions.stream().mapToLong(count).sum());
            findings.add(kind.of(Severity.WARNING, notice.with(Notice.SUBJECTS, named)));
        }
    }

    public List<MirrorFinding> findings() {
        return List.copyOf(findings);
    }

    private List<MirrorFinding> findings(Severity severity) {
        return findings.stream()
                .filter(finding -> finding.severity() == severity)
                .toList();
    }

    /** Whether nothing differs, and nothing failed to be compared. */
    public boolean isEqual() {
        return findings.stream().allMatch(finding -> finding.severity() == Severity.WARNING);
    }

    private long bytes() {
        return partitions.stream().mapToLong(PartitionProgress::bytes).sum();
    }

    /** The records of each topic. */
    public Table table() {
        Table table = new Table("TOPIC", "PARTITIONS", "OFFSETS", "BYTES", "IDENTICAL");
        partitions.stream()
                .collect(Collectors.groupingBy(
                        partition -> partition.range().topic(), TreeMap::new, Collectors.toList()))
                .forEach((topic, ofTopic) -> table.row(
                        topic,
                        ofTopic.size(),
                        Numbers.count(ofTopic.stream()
                                .mapToLong(PartitionProgress::comparedOffsets)
                                .sum()),
                        Numbers.count(ofTopic.stream()
                                .mapToLong(PartitionProgress::bytes)
                                .sum()),
                        verdict(ofTopic)));
        return table;
    }

    private String verdict(List<PartitionProgress> ofTopic) {
        List<ReplicaFinding> found = ofTopic.stream()
                .flatMap(partition -> partition.findings().stream())
                .toList();
        String topic = ofTopic.get(0).range().topic();
        if (findings(Severity.ERROR).stream()
                .anyMatch(finding -> finding.is(FindingKind.RECORDS) && topic.equals(finding.topic()))) {
            return "NO";
        }
        if (!found.isEmpty()) {
            return Numbers.UNKNOWN;
        }
        if (ofTopic.stream().allMatch(partition -> partition.comparedOffsets() == 0)) {
            return "not compared";
        }
        return ofTopic.get(0).isPushed() ? "records" : "yes";
    }

    public String summary() {
        String compared = Numbers.bytes(bytes()) + " in " + Numbers.of(partitions.size(), "partition") + " compared in "
                + Numbers.seconds(elapsedMs) + ".";
        int differences = findings(Severity.ERROR).size();
        if (differences > 0) {
            return Numbers.of(differences, "difference") + " found. " + compared;
        }
        long unmirrored = partitions.stream()
                .mapToLong(PartitionProgress::unmirroredOffsets)
                .sum();
        return (isEqual() ? "No differences. " : "The verification is incomplete. ")
                + compared
                + (partitions.stream().allMatch(partition -> partition.comparedOffsets() == 0)
                        ? " No records were compared."
                        : "")
                + (unmirrored == 0
                        ? ""
                        : " The destination lacks the last " + Numbers.count(unmirrored) + " source offsets.")
                + pushSummary();
    }

    private String pushSummary() {
        if (partitions.stream().noneMatch(PartitionProgress::isPushed)) {
            return "";
        }
        long unpushed = partitions.stream()
                .mapToLong(PartitionProgress::unpushedOffsets)
                .sum();
        return " For pushed topics, this covers the leaders' visible records, not batch bytes or followers."
                + (unpushed == 0 ? "" : " The target lacks the last " + Numbers.count(unpushed) + " offsets.");
    }

    public VerifyJson json() {
        return new VerifyJson(
                scope.mirror(),
                isEqual(),
                bytes(),
                elapsedMs,
                partitions.stream().map(VerifyReport::json).toList(),
                FindingLines.json(findings));
    }

    public record VerifyJson(
            String mirror,
            boolean ok,
            long bytes,
            long elapsedMs,
            List<PartitionJson> partitions,
            List<FindingLines.FindingJson> findings) {}

    private static PartitionJson json(PartitionProgress partition) {
        return new PartitionJson(
                partition.range().topic(),
                partition.range().partition(),
                partition.comparedOffsets(),
                partition.bytes(),
                partition.unmirroredOffsets(),
                partition.isPushed(),
                partition.isPushed() ? partition.unpushedOffsets() : null,
                partition.findings().isEmpty(),
                partition.findings().stream()
                        .filter(ReplicaFinding::differs)
                        .map(VerifyReport::json)
                        .toList());
    }

    record PartitionJson(
            String topic,
            int partition,
            long offsets,
            long bytes,
            long unmirroredOffsets,
            @IfSet boolean pushed,
            @IfSet Long unpushedOffsets,
            boolean complete,
            List<DifferenceJson> differences) {}

    private static DifferenceJson json(ReplicaFinding difference) {
        return new DifferenceJson(Json.known(difference.broker()), difference.offset(), difference.text());
    }

    record DifferenceJson(Long broker, long offset, String reason) {}
}
