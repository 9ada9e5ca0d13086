package io.kagami.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.FindingLines;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VerifyReportTest {
    private static final VerifyScope ALL = VerifyScope.all("m");

    private static PartitionProgress partition(VerifyScope scope, long start, long end, long sourceEnd) {
        return new PartitionProgress(new VerifyRange("t", 0, start, end, 0, sourceEnd, 1000), scope, false);
    }

    private static VerifyMirrorRecordsResponse compared(
            long first, long next, int equalReplicas, ReplicaFinding... findings) {
        return new VerifyMirrorRecordsResponse(
                (short) 0, null, first, next, 10, 0, 0, equalReplicas, List.of(findings), next, List.of());
    }

    private static VerifyReport report(VerifyScope scope, PartitionProgress partition) {
        return new VerifyReport(scope, List.of(partition), List.of(), 0);
    }

    @Test
    void lagAndRetentionAreNamedButAreNoDifference() {
        PartitionProgress partition = partition(ALL, 10, 100, 130);
        partition.accept(compared(25, 100, 1));

        assertThat(partition.isDone()).isTrue();
        assertThat(partition.comparedOffsets()).isEqualTo(75);
        assertThat(report(ALL, partition).isEqual()).isTrue();
        assertThat(report(ALL, partition).findings())
                .extracting(MirrorFinding::notice)
                .containsExactly(
                        StatusCode.OFFSETS_NOT_MIRRORED.of("count", 30).with(Notice.SUBJECTS, "t-0"),
                        StatusCode.OFFSETS_BELOW_START.of("count", 10).with(Notice.SUBJECTS, "t-0"),
                        StatusCode.OFFSETS_DELETED.of("count", 15).with(Notice.SUBJECTS, "t-0"));
    }

    @Test
    void theOtherReplicasAreComparedAfterOneDiffers() {
        PartitionProgress partition = partition(ALL, 0, 100, 100);
        partition.accept(compared(0, 40, 2, new ReplicaFinding(3, true, 17, "corrupt")));

        assertThat(partition.isDone()).isFalse();
        assertThat(partition.request(1).skippedReplicas()).containsExactly(3);
        assertThat(partition.request(1).fromOffset()).isEqualTo(40);
        assertThat(report(ALL, partition).summary()).startsWith("1 difference found.");
    }

    @Test
    void recordsBeyondTheSourcesEndDiffer() {
        PartitionProgress partition = partition(ALL, 0, 100, 90);

        assertThat(partition.request(1).toOffset()).isEqualTo(90);
        assertThat(report(ALL, partition).findings()).singleElement().satisfies(finding -> {
            assertThat(finding.notice().code()).isEqualTo("RECORDS_DIFFER");
            assertThat(finding.notice().values())
                    .containsEntry("partition", "0")
                    .containsEntry("offset", "90")
                    .doesNotContainKey("broker");
        });
    }

    @Test
    void whatCouldNotBeComparedIsNotEqual() {
        PartitionProgress failed = partition(ALL, 0, 100, 100);
        failed.giveUp("no leader");
        VerifyScope outside = new VerifyScope("m", List.of(), List.of(), Set.of(), 500, 600, 0, false);

        assertThat(report(ALL, failed).summary()).startsWith("The verification is incomplete.");
        assertThat(report(outside, partition(outside, 0, 100, 100)).isEqual()).isFalse();
    }

    @Test
    void aPartitionThatDoesNotExistIsNamed() {
        VerifyScope scope = new VerifyScope("m", List.of(), List.of(), Set.of(0, 7), 0, Long.MAX_VALUE, 0, false);

        assertThat(report(scope, partition(scope, 0, 0, 0)).findings())
                .singleElement()
                .satisfies(finding ->
                        assertThat(finding.notice()).isEqualTo(StatusCode.NO_SUCH_PARTITION.of("partition", 7)));
    }

    @Test
    void aMissingRecordDiffersOnlyWhenTheSourceHasBeenReadToItsEnd() {
        List<MissingRecord> missing = List.of(new MissingRecord(2, 17, 1));
        PartitionProgress partition = partition(ALL, 0, 100, 100);
        partition.accept(
                new VerifyMirrorRecordsResponse((short) 0, null, 0, 100, 10, 1, 0, 3, List.of(), 120, missing));

        assertThat(partition.isDone()).isFalse();
        assertThat(partition.findings()).isEmpty();
        assertThat(partition.request(1).keysOnly()).isTrue();

        partition.accept(
                new VerifyMirrorRecordsResponse((short) 0, null, 100, 125, 10, 0, 0, 0, List.of(), 125, missing));

        assertThat(partition.isDone()).isTrue();
        assertThat(partition.comparedOffsets()).isEqualTo(100);
        assertThat(partition.findings()).extracting(ReplicaFinding::offset).containsExactly(17L);
    }

    @Test
    void theLeaderJudgesItsSuspectsAndMayDoSoBeyondTheRange() {
        List<MissingRecord> suspects = List.of(new MissingRecord(~2, 17, 1));
        PartitionProgress partition = partition(ALL, 0, 100, 100);
        partition.accept(
                new VerifyMirrorRecordsResponse((short) 0, null, 0, 100, 10, 1, 0, 3, List.of(), 120, suspects));

        assertThat(partition.isDone()).isFalse();
        assertThat(partition.request(1).missing()).isEqualTo(suspects);

        partition.accept(compared(100, 120, 0, new ReplicaFinding(2, true, 17, "deleted")));

        assertThat(partition.isDone()).isTrue();
        assertThat(partition.findings()).extracting(ReplicaFinding::broker).containsExactly(2);
    }

    @Test
    void aCompactionGapCannotBeVerifiedUntilTheLogIsCopiedAgain() {
        LedgerFindings ledger = new LedgerFindings();
        ledger.add("t", 0, "COMPACTION_GAP", 20);
        ledger.add("t", 0, "FAILBACK_CUT", 50);
        assertThat(ledger.findings())
                .extracting(MirrorFinding::severity)
                .containsExactly(Severity.UNKNOWN, Severity.WARNING);

        ledger.add("t", 0, "FAILBACK_CUT", 0);
        assertThat(ledger.findings()).extracting(MirrorFinding::severity).containsExactly(Severity.WARNING);
    }

    @Test
    void aTopicWithoutComparedOffsetsIsNotCalledIdentical() {
        VerifyReport report = report(ALL, partition(ALL, 0, 0, 30));
        assertThat(report.table().lines().get(1)).endsWith("not compared");
        assertThat(report.summary()).contains("No records were compared.");
    }

    @Test
    void theLagOfAPushIsNoDifferenceAndItsBatchesAreNotCalledIdentical() {
        PartitionProgress partition = new PartitionProgress(new VerifyRange("t", 0, 0, 100, 0, 90, 1000), ALL, true);
        partition.accept(compared(0, 90, 1));

        assertThat(partition.isDone()).isTrue();
        assertThat(partition.unpushedOffsets()).isEqualTo(10);
        assertThat(report(ALL, partition).isEqual()).isTrue();
        assertThat(report(ALL, partition).table().lines().get(1)).endsWith("records");
    }

    @Test
    void theCommandForTheLedgerNamesTheMirrorAndKeepsTheConnection() {
        LedgerFindings ledger = new LedgerFindings();
        ledger.add("t", 0, "RETENTION_GAP", 5);
        VerifyScope scope = new VerifyScope("m", List.of(), List.of(), Set.of(), 0, Long.MAX_VALUE, 0, false);
        VerifyReport report = new VerifyReport(scope, List.of(), ledger.findings(), 0);

        CommandContext context = new CommandContext("m", List.of(), List.of("--bootstrap-server", "dr:9093"));
        assertThat(FindingLines.section("Notes", report.findings(), Severity.WARNING, context))
                .anyMatch(line -> line.endsWith("Run `kagami ledger --mirror m --bootstrap-server dr:9093`"));
    }
}
