package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.DRY_RUN;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.ROLL_BACK;
import static io.kagami.protocol.move.MoveRequest.Option.STATUS;
import static io.kagami.protocol.move.MoveRequest.Option.TWO_WAY;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.offset;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** The rollback of an application that has created a topic on the new cluster. */
class NewTopicRollbackTest {
    private static final String TOPIC = "orders";
    private static final String CHANGELOG = "orders-totals-changelog";
    private static final List<String> BOTH = List.of(TOPIC, CHANGELOG);

    private static void moved(MoveWorld world) {
        world.create(TOPIC, 1);
        finished(world.run(List.of("all"), YES, FINISH));
    }

    private static SourceLog create(MoveWorld world, String topic) {
        world.next.create(topic, 1);
        world.next.configs.put(topic, new TreeMap<>(Map.of("retention.ms", "800000000")));
        world.next.produce(world.next.log(topic, 0), 3);
        world.audit.moved.add(topic);
        return world.next.log(topic, 0);
    }

    private static Outcome rollBackWithout(MoveWorld world, String excluded) {
        return world.start(new Selection(List.of(TOPIC), List.of(excluded)), MoveWorld.TIMEOUT_MS, ROLL_BACK)
                .await()
                .orElseThrow();
    }

    @Test
    void itReturnsWithItsApplicationAndMovesAgain() {
        simulate(world -> {
            moved(world);
            world.follow();
            create(world, CHANGELOG).appendCompacted(20, 0, 0);
            world.next.produce(world.next.log(CHANGELOG, 0));
            create(world, "other-team");
            world.next.groups.commit(TOPIC, CHANGELOG, 0, 2, -1);

            assertThat(errors(world.rollBack(List.of("all")))).containsExactly("APPLICATION_SPLIT");
            assertThat(finished(world.rollBack(List.of("all", "orders-.*"))).topics())
                    .isEqualTo(BOTH);
            assertThat(world.old.topics).doesNotContainKey("other-team");
            assertThat(offset(world.old, TOPIC, CHANGELOG, 0)).isEqualTo(2);

            world.simulated.sleep(15_000);
            Outcome status = world.run(STATUS);
            assertThat(status.errors()).isEmpty();
            assertThat(status.status().topics())
                    .extracting(MoveStatus.Topic::topic, MoveStatus.Topic::stage)
                    .containsExactly(tuple(TOPIC, Stage.ROLLED_BACK), tuple(CHANGELOG, Stage.ROLLED_BACK));

            world.old.produce(world.old.log(CHANGELOG, 0));
            assertThat(world.run(List.of("all", CHANGELOG), DRY_RUN).errors()).isEmpty();
            assertThat(finished(world.run(FINISH)).topics()).isEqualTo(BOTH);
        });
    }

    @Test
    void oneThatIsCreatedWhileTheRollbackWaitsIsNotLeftBehind() {
        simulate(world -> {
            moved(world);
            world.next.groups.active.add(TOPIC);
            MoveWorld.Command rollback =
                    world.start(new Selection(List.of(TOPIC), List.of()), MoveWorld.TIMEOUT_MS, ROLL_BACK);
            world.simulated.await(60_000, () -> rollback.caughtUp, () -> "The rollback does not wait");

            create(world, CHANGELOG);
            world.next.groups.active.remove(TOPIC);

            assertThat(errors(rollback.await().orElseThrow())).containsExactly("APPLICATION_SPLIT");
            assertThat(finished(world.rollBack(BOTH, TWO_WAY)).topics()).isEqualTo(BOTH);
        });
    }

    @Test
    void aTopicOfTheSameNameOnTheOldClusterNeitherStandsInNorIsWrittenTo() {
        simulate(world -> {
            moved(world);
            create(world, CHANGELOG);
            world.old.create(CHANGELOG, 1);
            world.old.produce(world.old.log(CHANGELOG, 0));
            long end = world.old.log(CHANGELOG, 0).end;

            assertThat(errors(world.rollBack(List.of("orders.*")))).containsExactly("APPLICATION_SPLIT");
            assertThat(errors(world.rollBack(BOTH))).containsExactly("TARGET_TOPIC_USED");
            assertThat(finished(rollBackWithout(world, CHANGELOG)).topics()).containsExactly(TOPIC);
            assertThat(world.old.log(CHANGELOG, 0).end).isEqualTo(end);
        });
    }

    @Test
    void aTransactionalOneMayBeAnOutputIfTheNewClusterHidesItsCommits() {
        simulate(world -> {
            moved(world);
            create(world, "enriched");
            TransactionalId producer = world.nextTransactions.register("worker-7", 900, 0, 1);
            producer.begin();
            producer.send(
                    new TopicPartition("enriched", 0),
                    world.next.log("enriched", 0),
                    new SimpleRecord(world.next.env.wallMs(), new byte[1]));
            producer.sendOffsets(TOPIC, Map.of(new TopicPartition(TOPIC, 0), 2L));
            world.simulated.sleep(5_000);
            producer.end(true);
            producer.awaitCompletion();
            assertThat(errors(world.rollBack(List.of(TOPIC)))).containsExactly("APPLICATION_SPLIT");

            world.next.hidden.put(Transactions.OFFSETS, Errors.TOPIC_AUTHORIZATION_FAILED);
            assertThat(errors(world.rollBack(List.of(TOPIC)))).containsExactly("SOURCE_DENIES");
            finished(world.rollBack(List.of(TOPIC, "enriched")));
        });
    }

    @Test
    void anAbandonedCopyBeginsAgainOnceItIsDeleted() {
        simulate(world -> {
            moved(world);
            create(world, CHANGELOG);
            world.next.groups.active.add(TOPIC);
            assertThat(errors(world.start(new Selection(BOTH, List.of()), 20_000, ROLL_BACK)
                            .await()
                            .orElseThrow()))
                    .containsExactly("SOURCE_IN_USE");
            assertThat(world.run(STATUS).status().topics())
                    .as("no process follows the copy back, so its lag is unknown")
                    .extracting(MoveStatus.Topic::stage, MoveStatus.Topic::lag)
                    .containsOnly(tuple(Stage.TWO_WAY, -1L));
            assertThat(world.run(BOTH, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);
            assertThat(world.run(STATUS).status().topics())
                    .extracting(MoveStatus.Topic::stage)
                    .containsExactly(Stage.FINISHED, Stage.ABANDONED);
            world.next.groups.active.remove(TOPIC);

            assertThat(errors(world.rollBack(BOTH))).containsExactly("TARGET_TOPIC_USED");
            world.old.delete(CHANGELOG);
            assertThat(finished(world.rollBack(BOTH)).topics()).isEqualTo(BOTH);
        });
    }
}
