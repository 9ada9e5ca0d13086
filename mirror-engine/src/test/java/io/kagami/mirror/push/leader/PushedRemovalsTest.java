package io.kagami.mirror.push.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.LocalPushes.SourceRange;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a push lets either cluster remove. This cluster's log has the offsets 12 to 19. */
class PushedRemovalsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final PushContext context =
            new PushContext(fixture.mirror, fixture.source, new FlightBudget(1 << 20, ByteRate.UNLIMITED), null);
    private TemporaryLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.fillTo(20);
        log.log().advanceStart(12);
    }

    @AfterEach
    void close() {
        log.close();
    }

    private void respondToDeletions(Errors error) {
        fixture.client.on(DeleteRecordsRequestData.class, request -> {
            // It only tries the right to delete.
            assertThat(request.topics().getFirst().partitions().getFirst().offset())
                    .isZero();
            var topic = new DeleteRecordsResponseData.DeleteRecordsTopicResult().setName("t");
            topic.partitions()
                    .add(new DeleteRecordsResponseData.DeleteRecordsPartitionResult().setErrorCode(error.code()));
            DeleteRecordsResponseData response = new DeleteRecordsResponseData();
            response.topics().add(topic);
            return response;
        });
    }

    private LeaderLog local(long sourceStart) {
        LeaderLog local = new LeaderLog(log.log().view(), 20, 20, 0, 20, new SourceRange(sourceStart, 20));
        fixture.pushes.put("log", any -> Optional.of(local));
        return local;
    }

    @ParameterizedTest
    @CsvSource({
        // Where the push has begun, whether earlier pushes had written that, and the source's log start offset.
        "false, 0, false, 11, 11",
        "false, 0, false, 13, 12",
        "false, 0, false, -1, 0",
        "false, 1, false, 11, 0",
        "false, 1, true,  11, 11",
        "true,  1, true,  11, 0",
        "true,  0, false, 11, 11"
    })
    void theTargetLosesOnlyPushedRecordsThatBothOtherClustersHaveDeleted(
            boolean buffer, long pushedFrom, boolean continued, long sourceStart, long expected) {
        if (buffer) {
            fixture.makeBuffer();
        }
        local(sourceStart);
        respondToDeletions(Errors.NONE);
        PushProgress progress = new PushProgress(new PushProgress.Origin(0, pushedFrom, 0), null, 20, 20, 1, 0, null)
                .with(new Traces(continued, false, false, false, 0));

        PushProgress next = fixture.result(
                new SourceDeletions(context, PARTITION).follow(new TargetLog(1, 0, 20, 20, 20, List.of()), progress));

        assertThat(next.origin().fillOffset()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"false, 0, 0", "true, 11, 12", "true, 12, 0", "true, -1, 0"})
    void theLogStartProvesAComparisonOnlyIfABufferHasRaisedIt(boolean buffer, long sourceStart, long compared) {
        if (buffer) {
            fixture.makeBuffer();
        }

        assertThat(new BufferDrops(fixture.mirror, PARTITION).droppedOffset(local(sourceStart)))
                .isEqualTo(compared);
    }

    @ParameterizedTest
    @CsvSource({
        // Whether the partition has stored that it has fillers, and where the write that seals it ends.
        "PUSHING,   false, ,   20",
        "MEASURING, false, ,   0",
        "MEASURING, true,  16, 0",
        "SEALING,   true,  16, 16",
        "SEALING,   true,  21, 20",
        "SEALING,   false, ,   0",
        "SWEEPING,  true,  16, 0"
    })
    void duringASweepOnlyTheSealIsWritten(Stage stage, boolean pending, Long sealedOffset, long limit) {
        Fillers fillers =
                new Fillers(pending, 0, sealedOffset == null ? null : new Fillers.Proof(null, 0, null, sealedOffset));
        Push.Target target = new Push.Target(TOPIC_ID, 7, 0, 0, new TargetConfigs(Map.of(), Set.of()), 1 << 20);
        Push push = new Push("m", 1, 1, stage, false, target, List.of(PushProgress.NEW.with(fillers)));
        PartitionSweep sweep = new PartitionSweep(
                context, PARTITION, new ProgressStore(context, PARTITION, 0, push), push, TargetLog.NEW, () -> true);
        assertThat(sweep.limit(local(-1))).isEqualTo(limit);

        if (stage == Stage.PUSHING) {
            sweep.begin(15);
            assertThat(sweep.limit(local(-1)))
                    .as("before the fillers are stored")
                    .isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"compact, 12, ", "compact, 11, PUSH_DENIED", "compact, 0, ", "delete, 11, "})
    void withoutTheRightToDeleteNoTombstoneForTheTargetsRecordsIsSkipped(
            String policy, long targetEnd, StatusCode refusal) {
        fixture.overrides.put("cleanup.policy", policy);
        local(12);
        respondToDeletions(Errors.TOPIC_AUTHORIZATION_FAILED);
        TargetLog target = new TargetLog(1, 0, targetEnd, targetEnd, targetEnd, List.of());

        assertThat(fixture.halt(new SourceDeletions(context, PARTITION).follow(target, PushProgress.NEW)))
                .isEqualTo(refusal);
    }
}
