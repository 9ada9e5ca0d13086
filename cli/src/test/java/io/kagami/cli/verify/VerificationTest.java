package io.kagami.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Described;
import io.kagami.cli.FakeCluster;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Both clusters have the offsets 0 to 9 of t-0. */
class VerificationTest {
    private static final short OK = 0;

    private final ShellRun shell = new ShellRun();
    private final Map<PrivateApi, Body> answers = shell.cluster.answers;

    @BeforeEach
    void respond() {
        shell.cluster.serve(FakeCluster.topic("t", Uuid.ONE_UUID, false));
        answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        OK, null, null, List.of(Described.connected("m", List.of())), List.of(), List.of()));
        answers.put(PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse(OK, null, List.of(), -1, List.of()));
        find();
        compare();
    }

    private void find(MirrorFinding... findings) {
        answers.put(
                PrivateApi.VERIFY_MIRROR_TOPICS,
                new VerifyMirrorTopicsResponse(
                        OK, null, List.of(new VerifyRange("t", 0, 0, 10, 0, 10, 100)), List.of(findings)));
    }

    private void compare(ReplicaFinding... findings) {
        answers.put(
                PrivateApi.VERIFY_MIRROR_RECORDS,
                new VerifyMirrorRecordsResponse(OK, null, 0, 10, 100, 0, 0, 1, List.of(findings), 10, List.of()));
    }

    private int verify() {
        return shell.run("mirrors", "verify", "m");
    }

    @ParameterizedTest
    @CsvSource({"WARNING, 0", "UNKNOWN, 1", "ERROR, 1"})
    void aFindingOfTheCoordinatorFailsItUnlessItIsAWarning(Severity severity, int exitCode) {
        find(FindingKind.PARTITIONS.of(severity, "t", StatusCode.PARTITION_COUNT.of("source", 2, "destination", 1)));
        assertThat(verify()).as(shell.err()).isEqualTo(exitCode);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void soDoesOneReplicaThatDiffersOrCannotBeRead(boolean differs) {
        compare(new ReplicaFinding(2, differs, 3, "corrupt"));
        assertThat(verify()).isOne();
    }

    @Test
    void soDoesALedgerThatCannotBeRead() {
        answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse(
                        Errors.CLUSTER_AUTHORIZATION_FAILED.code(), null, List.of(), -1, List.of()));
        assertThat(verify()).isOne();
    }

    @Test
    void soDoesATopicWhoseLeaderIsHidden() {
        shell.cluster.serve(new ClusterMetadata.Topic(
                "t", Uuid.ZERO_UUID, false, Errors.TOPIC_AUTHORIZATION_FAILED.code(), List.of()));
        assertThat(verify()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 0"})
    void aRecordedGapCountsOnlyForTheTopicWithItsId(long topicId, int exitCode) {
        String entry = """
                {"mirror":"m","topic":"t","topicId":"%s","partition":0,"kind":"COMPACTION_GAP","firstOffset":3,"lastOffset":3}""".formatted(new Uuid(0, topicId));
        answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse(
                        OK, null, List.of(entry), -1, List.of(new LedgerEntryState(Uuid.ONE_UUID, -1))));
        assertThat(verify()).as(shell.err()).isEqualTo(exitCode);
    }
}
