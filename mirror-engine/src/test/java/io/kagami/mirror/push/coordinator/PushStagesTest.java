package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The stages of a push, and the commands that a new coordinator resumes. */
class PushStagesTest {
    private static final Uuid OTHER_ID = new Uuid(0, 9);

    private final PushFixture fixture = new PushFixture();

    private void run(Stage stage, long ms) {
        fixture.stage = stage;
        fixture.stages.onMetadata();
        fixture.node.loop.run(ms);
    }

    private boolean hasPushConfigs() {
        return fixture.configs.has("compression.type", "producer");
    }

    @Test
    void theWritesBeginASecondAfterEveryBrokerHasTheConfigs() {
        run(Stage.PREPARING, 999);
        assertThat(hasPushConfigs()).isTrue();
        assertThat(fixture.changes).isEmpty();

        fixture.outdatedBroker = 2;
        fixture.node.loop.run(5_000);
        assertThat(fixture.changes).isEmpty();
        assertThat(fixture.stages.hasProblem("t")).isTrue();

        fixture.outdatedBroker = -1;
        fixture.node.loop.run(3_000);
        assertThat(fixture.changes).containsExactly(Stage.PUSHING);
        assertThat(fixture.stages.hasProblem("t")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"cleanup.policy, compact, PREPARING", "compression.type, zstd, PUSHING"})
    void aForeignOverrideStaysAndHoldsThePushIfItAltersRecords(String key, String value, Stage expected) {
        fixture.configs = fixture.configs.with(Map.of(key, value), fixture.original);
        run(Stage.PREPARING, 3_000);

        assertThat(fixture.stage).isEqualTo(expected);
        assertThat(fixture.configs.override(key)).isEqualTo(value);
    }

    @ParameterizedTest
    @CsvSource({"false, PREPARING", "true, PUSHING"})
    void anotherTopicGetsNoConfigsAndOneBrokerProvesNoDeletion(boolean onAllBrokers, Stage expected) {
        fixture.topicIds.replaceAll((broker, id) -> broker == 1 || onAllBrokers ? OTHER_ID : id);
        run(Stage.PREPARING, 3_000);

        assertThat(fixture.stage).isEqualTo(expected);
        assertThat(hasPushConfigs()).isFalse();
    }

    @Test
    void aDeposedCoordinatorChangesNoConfig() {
        fixture.node.catchUp = new CompletableFuture<>();
        run(Stage.PREPARING, 3_000);
        fixture.stage = Stage.PUSHING;
        fixture.index++;
        fixture.node.catchUp.complete(null);
        fixture.node.loop.run(3_000);

        assertThat(hasPushConfigs()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 29000, true", "0, 32000, false", "-1, 2000, false"})
    void theConfigsReturnOnlyAfterTheLastWrite(int owner, long afterMs, boolean kept) {
        run(Stage.PREPARING, 2_000);
        fixture.progress = fixture.progress.ownedBy(1, owner);
        run(Stage.ENDING, afterMs);

        assertThat(hasPushConfigs()).isEqualTo(kept);
        assertThat(fixture.stage).isEqualTo(kept ? Stage.ENDING : Stage.OFF);
    }

    private Runnable claim(Kind kind, Flag... options) {
        return fixture.stages.claim(
                List.of("t"), TestOperations.begin(fixture.node.loop, PushFixture.request(kind, options)));
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSED", "RESTORING"})
    void aClosedTopicReopensWhenNoHandoverHasIt(Stage stage) {
        claim(Kind.HANDOVER, Permit.DRY_RUN);
        Runnable release = claim(Kind.HANDOVER);
        run(stage, 3_000);
        assertThat(fixture.changes).isEmpty();

        release.run();
        fixture.node.loop.run(3_000);
        assertThat(fixture.changes).containsExactly(Stage.PREPARING, Stage.PUSHING);
    }

    @ParameterizedTest
    @CsvSource({"HANDOVER, HANDOVER_RUNNING", "PUSH, PUSH_STARTING"})
    void aTopicBelongsToOneCommand(Kind first, String refusal) {
        claim(first);

        assertThat(fixture.failure(() -> completedFuture(claim(Kind.PUSH)))).isEqualTo(refusal);
    }

    @Test
    void aHandoverSetsNoConfigsWhileThoseOfThePushAreBeingSet() {
        run(Stage.PREPARING, 500);

        assertThat(fixture.failure(() -> fixture.stages.restoreForHandover(fixture.topic())))
                .isEqualTo("CONCURRENT_TRANSACTIONS");
    }

    /** The stages that the command has stored, and its first cause. */
    private String resume(long ageMs, long storedAtIndex, Flag... options) {
        Operation operation =
                TestOperations.resume(fixture.node.loop, PushFixture.request(Kind.PUSH, options), ageMs, storedAtIndex);
        new PushCommand(fixture.peers, fixture.stages, operation, null).run();
        fixture.node.loop.run(3_000);
        assertThat(operation.hasEnded()).isTrue();
        return Stream.concat(
                        fixture.changes.stream().map(Stage::name),
                        TestOperations.results(operation).getFirst().causes().stream()
                                .map(Notice::code)
                                .limit(1))
                .collect(joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        // The command has a timeout of a minute, and the push has begun at the index 5.
        "180000, 5, , ENDING OFF",
        "180001, 5, , OPERATION_EXPIRED",
        "0, 4, , SUPERSEDED",
        "0, 5, DRY_RUN, ''",
        "0, 5, FORCE, OFF PUSH_CONFIGS_KEPT"
    })
    void aResumedCommandEndsNoPushLateAndNoLaterPush(long ageMs, long index, Permit option, String expected) {
        Flag[] options =
                Stream.concat(Stream.of(Permit.OFF), Stream.ofNullable(option)).toArray(Flag[]::new);

        assertThat(resume(ageMs, index, options)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"180001, 7, OPERATION_EXPIRED", "0, 6, SUPERSEDED", "180000, 7, EXCLUDED_BY_RULE"})
    void aResumedCommandBeginsNoPushLateOrAfterItsEnd(long ageMs, long index, String expected) {
        fixture.stage = Stage.OFF;
        fixture.node.setRole(MirrorFixture.stopped());
        fixture.node.configure("topics.exclude", "t");
        fixture.node.ledger.put("refreshCount", any -> completedFuture(null));
        fixture.node.ledger.put("losses", any -> List.of());

        assertThat(resume(ageMs, index, Permit.DRY_RUN)).isEqualTo(expected);
    }
}
