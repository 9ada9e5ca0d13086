package io.kagami.mirror.forward.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.status.ForwardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The forwarded topic ends at offset 10 on both clusters. */
class SwitchoversTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<TopicDelta> deltas = new ArrayList<>();
    private Function<Long, ForwardStatus> status = index -> status(index, null, false, Long.MAX_VALUE);
    private Map<String, String> differences = Map.of();
    private boolean hasQuorum = true;
    private Switchovers switchovers;

    @BeforeEach
    void start() {
        setStage(Stage.OPEN);
        fixture.client.endOffsets.put(0, 10L);
        fixture.cluster.put("topicDeltas", any -> (Supplier<List<TopicDelta>>) () -> {
            List<TopicDelta> taken = List.copyOf(deltas);
            deltas.clear();
            return taken;
        });
        fixture.cluster.put(
                "setForwarding",
                arguments -> hasQuorum
                        ? Stages.after(() -> ((List<?>) arguments[2]).forEach(topic -> setStage((Stage) arguments[4])))
                        : failedFuture(new IllegalStateException("no quorum")));
        fixture.leader.put("forwardStatuses", any -> completedFuture(List.of(status.apply(topic().forwardingIndex()))));
        fixture.leader.put("compareTails", any -> completedFuture(differences));
        switchovers = new Switchovers(fixture.mirror, 1, fixture.source, fixture.leaders, null);
    }

    private static ForwardStatus status(long index, String problem, boolean fenced, long directAgoMs) {
        return new ForwardStatus(
                PARTITION,
                index,
                problem,
                fenced,
                0,
                10,
                new ForwardStatus.Writers(0, 0, List.of(), List.of(), directAgoMs));
    }

    private LocalTopic topic() {
        return fixture.topics.get("t");
    }

    private void setStage(Stage stage) {
        deltas.add(new TopicDelta(topic(), fixture.setRole(new TopicRole.Forwarded(MIRRORED, stage == Stage.CLOSED))));
    }

    private Switchovers.Attempt attempt() {
        return switchovers.new Attempt(TestOperations.drain(fixture.loop, "t"), List.of(topic()), Map.of());
    }

    private Switchovers.Attempt closed() {
        Switchovers.Attempt attempt = attempt();
        assertThat(fixture.result(attempt.close(1_000))).isTrue();
        return attempt;
    }

    private void assertUnproven(Switchovers.Attempt attempt) {
        assertThat(fixture.error(attempt.prove())).isEqualTo(Errors.REQUEST_TIMED_OUT);
    }

    @Test
    void theProofNeedsEqualEndOffsetsAndEqualLastBatches() {
        Switchovers.Attempt attempt = closed();
        assertThat(fixture.result(attempt.prove())).isEqualTo(Map.of(PARTITION, 10L));
        fixture.client.endOffsets.put(0, 11L);
        assertUnproven(attempt);
        fixture.client.endOffsets.put(0, 10L);
        differences = Map.of("t", "the last batch differs");
        assertUnproven(attempt);
    }

    @ParameterizedTest
    @CsvSource({
        ", false, 5000, NONE",
        "no connection, false, 5000, REQUEST_TIMED_OUT",
        ", true, 5000, REQUEST_TIMED_OUT",
        ", false, 4999, REQUEST_TIMED_OUT"
    })
    void theProofNeedsALeaderThatKnowsOfNoOtherWrite(
            String problem, boolean fenced, long directAgoMs, Errors expected) {
        status = index -> status(index, problem, fenced, directAgoMs);
        assertThat(fixture.error(closed().prove())).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "CLOSED"})
    void anotherChangeOfTheForwardingVoidsTheProof(Stage stage) {
        Switchovers.Attempt attempt = closed();
        assertThat(fixture.error(attempt.prove())).isEqualTo(Errors.NONE);
        setStage(stage);
        assertUnproven(attempt);
    }

    @Test
    void aSecondDrainCanCloseTheTopicOnlyAfterTheFirstHasAbandonedIt() {
        Switchovers.Attempt first = closed();
        assertThatThrownBy(() -> attempt().close(1_000))
                .isInstanceOfSatisfying(
                        Refused.class,
                        refused -> assertThat(refused.errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code()));
        assertThat(fixture.run(first.abandon())).isCompleted();
        assertThat(topic().role().holdsWrites()).isFalse();
        assertThat(fixture.error(closed().prove())).isEqualTo(Errors.NONE);
    }

    @Test
    void aTopicIsReopenedIfItsStopIsNotStoredInTime() {
        assertThat(fixture.error(closed().prove())).isEqualTo(Errors.NONE);
        fixture.loop.run(15_999);
        assertThat(topic().role().holdsWrites()).isTrue();
        fixture.loop.run(1);
        assertThat(topic().role().holdsWrites()).isFalse();
    }

    @Test
    void aFailedReopeningIsRepeated() {
        Switchovers.Attempt attempt = closed();
        hasQuorum = false;
        assertThat(fixture.run(attempt.abandon(), 1_000)).isCompleted();
        assertThat(topic().role().holdsWrites()).isTrue();
        hasQuorum = true;
        fixture.loop.run(250);
        assertThat(topic().role().holdsWrites()).isFalse();
    }
}
