package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.protocol.status.MirrorOperation;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The last checks before and after the decision of a handover. */
class HandoverEndTest {
    private final PushFixture fixture = new PushFixture();

    @ParameterizedTest
    @CsvSource({
        // Whether it is decided, the target's end offset, and what the leader has pushed. The comparison has ended at
        // 120.
        "false, 120, 120, ",
        "false, 121, 120, PUSH_DIFFERS",
        "false, 121, 121, ",
        "false, 122, 121, PUSH_DIFFERS",
        "false, 121, 122, PUSH_DIFFERS",
        "false, 119, 119, PUSH_DIFFERS",
        "true,  121, 120, ",
        "true,  119, 119, PUSH_DIFFERS"
    })
    void onlyThePushMayHaveWrittenSinceTheComparison(boolean decided, long end, long pushed, String failure) {
        fixture.node.client.endOffsets.put(0, end);
        fixture.report(0, pushed, 0, false);

        assertThat(checkEnds(decided)).isEqualTo(failure);
    }

    private String checkEnds(boolean decided) {
        return fixture.failure(() -> new HandoverEnd(fixture.peers, fixture.topic()).checkEnds(decided));
    }

    @Test
    void theTargetMayGetPartitionsOnlyAfterTheDecision() {
        fixture.node.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        fixture.node.client.startOffsets.put(1, 0L);
        fixture.node.client.endOffsets.put(1, 0L);

        assertThat(checkEnds(false)).isEqualTo("PUSH_MORE_PARTITIONS");
        assertThat(checkEnds(true)).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        // Whether the topic is still mirrored, its lag, and the target's end offset.
        "true,  0,  120, HANDED_OVER",
        "true,  1,  120, PREPARING",
        "true,  -1, 120, PREPARING",
        "false, 1,  120, HANDED_OVER",
        "false, 0,  121, PREPARING"
    })
    void aLateRecordOnEitherSidePreventsTheDecision(boolean buffer, long lag, long end, Stage next) {
        if (buffer) {
            fixture.node.makeBuffer();
        }
        fixture.stage = Stage.RESTORING;
        fixture.report(0, 120, lag, false);
        fixture.node.client.endOffsets.put(0, end);
        Operation operation =
                TestOperations.begin(fixture.node.loop, PushFixture.request(MirrorOperation.Kind.HANDOVER));
        fixture.stages.claim(List.of("t"), operation);
        HandoverRun run = new HandoverRun(
                fixture.peers,
                fixture.stages,
                operation,
                List.of(fixture.topic()),
                List.of(),
                new HandoverGroups(fixture.peers, List.of("t")),
                topic -> true);

        fixture.node.result(run.start(Optional.empty()), 5_000);

        assertThat(fixture.changes).containsExactly(next);
    }

    @ParameterizedTest
    @CsvSource({
        "120, false, false, true",
        "119, false, false, false",
        "120, true, false, false",
        "120, false, true, false"
    })
    void theLogsAreTruncatedOnlyWhileTheTargetCanReturnTheirRecords(
            long end, boolean recreated, boolean frozen, boolean truncates) {
        List<String> calls = new ArrayList<>();
        fixture.stage = Stage.HANDED_OVER;
        fixture.node.client.endOffsets.put(0, end);
        fixture.topicIds.replaceAll((broker, id) -> recreated ? new Uuid(0, 9) : id);
        fixture.node.mirror.settings().setFrozenAt(frozen ? Instant.EPOCH : null);
        fixture.node.ledger.put("add", any -> Stages.after(() -> calls.add("receipt")));
        fixture.leader.put("prepareStandby", any -> completedFuture(new LocalPushes.KeptPrefix(100, 0)));
        fixture.node.pushes.put(
                "finish",
                any -> Stages.after(() -> {
                    calls.add("truncation");
                    fixture.stage = Stage.OFF;
                }));

        fixture.stages.onMetadata();
        fixture.node.loop.run(900);

        assertThat(calls).isEqualTo(truncates ? List.of("receipt", "truncation") : List.of("receipt"));
        assertThat(fixture.stages.isKept("t")).isEqualTo(frozen);
    }
}
