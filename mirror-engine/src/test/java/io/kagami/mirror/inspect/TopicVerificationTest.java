package io.kagami.mirror.inspect;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log of t-0 has the offsets 2 to 9, of which the last is not committed. The source's has 1 to 11. */
class TopicVerificationTest {
    private static final Position LOG = new Position(2, 10, 9, 0, 1, 800);

    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> synced = new ArrayList<>();
    private final List<StopReport> stops = new ArrayList<>();
    private CopyBack copyBack;

    @BeforeEach
    void mirror() {
        fixture.client.endOffsets.put(0, 12L);
        report(Phase.MIRRORING, null, LOG);
        fixture.leader.put("stopReports", any -> completedFuture(stops));
        fixture.pushes.put(
                "retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.ofNullable(copyBack)));
    }

    private void report(Phase phase, Origin origin, Position log) {
        fixture.report(Statuses.at(0, Statuses.state(phase, origin, null), log, 1));
    }

    private CompletableFuture<VerifyMirrorTopicsResponse> start(String word) {
        return new TopicVerification(
                        fixture.mirror,
                        fixture.source,
                        fixture.leaders,
                        topics -> {
                            synced.addAll(topics);
                            return completedFuture(List.of());
                        },
                        TopicSelection.of(fixture.mirror, List.of(word), List.of()))
                .run();
    }

    /** The ranges to compare and the findings, such as "2-9 ERROR PARTITION_COUNT". */
    private String outcome(CompletableFuture<VerifyMirrorTopicsResponse> verification) {
        VerifyMirrorTopicsResponse response = fixture.result(verification, 1_000);
        return Stream.concat(
                        response.ranges().stream().map(range -> range.startOffset() + "-" + range.endOffset()),
                        response.findings().stream()
                                .map(found ->
                                        found.severity() + " " + found.notice().code()))
                .collect(joining(" "));
    }

    private String outcome() {
        return outcome(start("t"));
    }

    private void stopAt(long endOffset) {
        fixture.setRole(MirrorFixture.stopped());
        stops.add(new StopReport(
                PARTITION, new LastPosition(2, "m", 0, endOffset, 0), null, null, StopReport.Before.UNKNOWN));
    }

    @Test
    void theCommittedRecordsAreComparedAndSoIsWhatIsSynced() {
        assertThat(fixture.result(start("t"), 1_000).ranges())
                .containsExactly(new VerifyRange("t", 0, 2, 9, 1, 12, 800));
        assertThat(synced).containsExactly("t");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 2-9", "2, 1, 2-9 ERROR PARTITION_COUNT", "1, 2, 2-9 ERROR PARTITION_COUNT UNKNOWN STATE_UNKNOWN"
    })
    void aPartitionThatOnlyOneClusterHasIsAnError(int onSource, int onDestination, String expected) {
        fixture.addTopic("t", onDestination);
        fixture.client.putTopic("t", TOPIC_ID, onSource, Errors.NONE);
        assertThat(outcome()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, , 2-9",
        "PAUSED, FETCH, 2-9",
        "FAILED, ALIGNMENT, 2-9",
        "LOG_ALIGNMENT, START, UNKNOWN ALIGNMENT_PENDING",
        "PAUSED, ALIGNMENT, UNKNOWN ALIGNMENT_PENDING",
        "STOPPED, , UNKNOWN ALIGNMENT_PENDING"
    })
    void aLogThatAwaitsItsAlignmentIsNotCompared(Phase phase, Origin origin, String expected) {
        report(phase, origin, LOG);
        assertThat(outcome()).isEqualTo(expected);
    }

    @Test
    void whatCannotBeReadOrIsNotSelectedNeverPasses() {
        assertThat(outcome(start("absent"))).isEqualTo("UNKNOWN TOPIC_REFUSED");
        fixture.client.endOffsets.clear();
        assertThat(outcome()).isEqualTo("UNKNOWN NOT_CHECKED");
        report(Phase.MIRRORING, null, null);
        assertThat(outcome()).isEqualTo("UNKNOWN LOG_OFFLINE");
        fixture.client.putTopic("t", TOPIC_ID, 1, Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(outcome()).isEqualTo("UNKNOWN NOT_CHECKED");
        fixture.client.topics.clear();
        assertThat(outcome()).isEqualTo("UNKNOWN NOT_CHECKED");
        fixture.topics.clear();
        assertThat(outcome(start(TopicSelector.ALL))).isEqualTo("UNKNOWN NOTHING_SELECTED");
    }

    @ParameterizedTest
    @CsvSource({"7, 2-7", "10, 2-9", "1, 1-1"})
    void aStoppedTopicIsComparedUpToItsStopWhateverTheSourceHasAddedSince(long mirroredEnd, String range) {
        stopAt(mirroredEnd);
        fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        assertThat(outcome()).isEqualTo(range + " WARNING FAILED_OVER");
        assertThat(synced).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"2, 6, 2-6 WARNING RESTORED_NOT_COMPARED", "2, 7, 2-7", "1, 6, 2-7"})
    void theRecordsThatAStopHasRestoredAreLeftOut(long stopId, long keptOffset, String expected) {
        stopAt(7);
        copyBack = new CopyBack(1, new CopyBack.Original(0, keptOffset, 7, false, 0), null, List.of(), stopId, 7);
        assertThat(outcome()).isEqualTo(expected + " WARNING FAILED_OVER");
    }

    @Test
    void aStopDuringTheVerificationLeavesTheEndUnknown() {
        CompletableFuture<VerifyMirrorTopicsResponse> verification = start("t");
        stopAt(7);
        assertThat(outcome(verification)).isEqualTo("UNKNOWN STOP_OFFSET_UNKNOWN WARNING FAILED_OVER");
    }

    @ParameterizedTest
    @CsvSource({
        "'compact,delete', 801, 1, 0, 2-9 ERROR RECORDS_DIFFER",
        "'compact,delete', 800, 1, 0, 2-9",
        "'compact,delete', 801, 2, 0, 2-9",
        "'compact,delete', 801, 1, 2, 2-9",
        "'compact,delete', 801, -1, 0, 2-9 UNKNOWN RECORDS_NOT_COMPARED",
        "delete, 801, 1, 0, 2-9",
        "compact, 801, 1, 0, 2-9"
    })
    void keysThatOnlyTheDestinationHasDeletedAreAnError(
            String policy, String retentionBytes, long firstOnSource, long leftOut, String expected) {
        fixture.overrides.putAll(Map.of(
                "cleanup.policy",
                policy,
                "retention.bytes",
                retentionBytes,
                StartOffsets.CONFIG,
                "latest;0-" + leftOut));
        fixture.client.startOffsets.put(0, firstOnSource);
        assertThat(outcome()).isEqualTo(expected);
    }
}
