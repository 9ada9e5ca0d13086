package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.push.PushWorld.GROUP;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An undo by the single commands: a failover, a push and a handover. */
class UndoTest {
    private static final long SYNCS_MS = 15_000;

    /** Returns the group's offset, which is far below the records that the plan of any push compares. */
    private static long mirror(PushWorld world) {
        world.source.holes = 0;
        world.mirrorTopic();
        long offset = world.log(0).end;
        // Compaction removes a record without a key.
        world.log(0).appendLarge(10);
        world.source.produce(world.log(0), 150);
        world.commitOnTarget(GROUP, offset);
        world.mirror.awaitEqual();
        world.mirror.await("the synced offset", () -> world.mirror.committed(GROUP, TOPIC, 0) == offset);
        world.mirror.run(SYNCS_MS);
        return offset;
    }

    private static void undo(PushWorld world, StatusCode planned, long offset) {
        world.mirror.run(SYNCS_MS);
        ok(world.operator.stop(TOPIC));
        assertThat(List.of(
                        world.operator.push(TOPIC, Permit.RECREATE, Permit.DRY_RUN),
                        world.operator.push(TOPIC, Permit.RECREATE)))
                .allSatisfy(response -> assertThat(codes(ok(response))).contains(planned));
        assertThat(world.awaitPushed()).isEmpty();
        ok(world.operator.handOver(TOPIC, HANDOVER_MS));

        world.requireIdentical(0, world.log(0).end);
        world.requireConfigsRestored();
        assertThat(world.log(0).start).isLessThanOrEqualTo(offset);
        assertThat(world.offsetOnTarget(GROUP)).isEqualTo(offset);
    }

    private static void deleteOnSource(PushWorld world) {
        world.source.topics.remove(TOPIC);
        world.source.groups.committed.clear();
    }

    private static void shortenRetention(PushWorld world) {
        world.source.configs.get(TOPIC).put("retention.ms", "1000");
        world.source.logs(TOPIC).forEach(log -> log.trim(log.end));
        world.mirror.await(
                "the hold", () -> world.mirror.topic(TOPIC).configs().containsKey(RetentionRules.START_HELD));
    }

    @Test
    void theRestoreOfADeletedTopicNamesTheCause() {
        simulate(world -> {
            mirror(world);
            ok(world.operator.stop(TOPIC));
            deleteOnSource(world);

            assertThat(PushWorld.refusal(world.operator.restore(TOPIC))).containsExactly(StatusCode.RESTORE_OF_DELETED);
        });
    }

    @Test
    void aDeletedTopicReturns() {
        simulate(world -> {
            long offset = mirror(world);
            deleteOnSource(world);
            undo(world, StatusCode.PUSH_CREATES, offset);
        });
    }

    @Test
    void aRepeatedPushNamesTheSalvageOfAnEarlierCoordinator() {
        simulate(world -> {
            mirror(world);
            deleteOnSource(world);
            world.mirror.run(SYNCS_MS);
            ok(world.operator.stop(TOPIC));
            world.source.create(TOPIC, PARTITIONS);
            world.log(0).appendBatch(3, 10);
            world.mirror.run(SYNCS_MS);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            world.mirror.crash(false);
            world.mirror.run(SYNCS_MS);

            assertThat(ok(world.operator.push(TOPIC, Permit.RECREATE)).notices())
                    .filteredOn(notice -> notice.is(StatusCode.PUSH_SALVAGED_EARLIER))
                    .extracting(notice -> notice.values().get("files"))
                    .containsExactly("1");
        });
    }

    @Test
    @Tag("full")
    void aRecreatedTopicIsReplacedAndAGroupAtTheLogStartKeepsItsOffset() {
        simulate(world -> {
            long offset = mirror(world);
            world.log(0).trim(offset);
            world.mirror.awaitEqual();
            deleteOnSource(world);
            world.mirror.run(SYNCS_MS);
            ok(world.operator.stop(TOPIC));
            world.source.create(TOPIC, PARTITIONS);
            world.log(0).appendBatch(3, 10);
            world.commitOnTarget(GROUP, 2);

            undo(world, StatusCode.PUSH_RECREATES, offset);
            assertThat(world.salvaged(0)).containsOnlyKeys(0L, 1L, 2L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void recordsThatAWrongRetentionDeletedReturn(boolean reverted) {
        simulate(world -> {
            long offset = mirror(world);
            shortenRetention(world);
            if (reverted) {
                world.source.configs.get(TOPIC).clear();
            }
            undo(world, StatusCode.PUSH_RECREATES, offset);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, true"})
    @Tag("full")
    void recordsThatAWrongPolicyCompactedReturn(int nodes, boolean revertedUnseen) {
        simulate(nodes, world -> {
            long offset = mirror(world);
            if (!revertedUnseen) {
                world.source.configs.get(TOPIC).put("cleanup.policy", "compact");
                world.mirror.run(SYNCS_MS);
            }
            assertThat(world.log(0).history.remove(offset)).isNotNull();
            world.source.configs.get(TOPIC).remove("cleanup.policy");
            if (revertedUnseen) {
                assertThat(world.operator
                                .cli("mirrors", "verify", "m", "--topics", TOPIC)
                                .exitCode())
                        .isEqualTo(1);
                assertThat(world.mirror.ledger()).anyMatch(entry -> entry.isFinding() && entry.firstOffset() == offset);
            }
            undo(world, StatusCode.PUSH_RECREATES, offset);
        });
    }

    @Test
    void aHandoverDoesNotReviveThePolicyThatTheSourceHasReplaced() {
        simulate(world -> {
            long offset = mirror(world);
            world.source.configs.get(TOPIC).put("cleanup.policy", "compact");
            world.log(0).history.remove(offset);
            world.mirror.run(SYNCS_MS);
            ok(world.operator.stop(TOPIC));
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.awaitPushed()).isEmpty();

            assertThat(PushWorld.refusal(world.operator.handOver(TOPIC, HANDOVER_MS)))
                    .contains(StatusCode.HANDOVER_SHORTENS_RETENTION);

            world.mirror.setTopicConfig(TOPIC, RetentionRules.COMPACTION_HELD, "false");
            assertThat(PushWorld.refusal(world.operator.handOver(TOPIC, HANDOVER_MS)))
                    .contains(StatusCode.POLICY_SUSPENDED);

            world.mirror.setTopicConfig(TOPIC, "cleanup.policy", "compact");
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
            assertThat(world.source.configs.get(TOPIC)).containsEntry("cleanup.policy", "compact");
        });
    }

    @Test
    void recordsAboveARetentionGapAreSalvaged() {
        simulate(world -> {
            long offset = mirror(world);
            shortenRetention(world);
            world.log(0).appendBatch(5, 10);
            long gapEnd = world.log(0).end;
            world.log(0).trim(gapEnd);
            world.log(0).appendBatch(2, 10);

            undo(world, StatusCode.PUSH_RECREATES, offset);
            assertThat(world.salvaged(0)).containsOnlyKeys(gapEnd, gapEnd + 1);
        });
    }

    @Test
    void aPlainPushDoesNotContinueATargetThatHasCompactedHeldRecords() {
        simulate(world -> {
            long offset = mirror(world);
            world.source.configs.get(TOPIC).put("cleanup.policy", "compact");
            world.log(0).history.remove(offset);
            world.mirror.run(SYNCS_MS);
            ok(world.operator.stop(TOPIC));

            assertThat(codes(world.operator.push(TOPIC))).startsWith(StatusCode.PUSH_DIFFERS);
        });
    }

    @Test
    void anIntactTopicIsNotRecreated() {
        simulate(world -> {
            long offset = mirror(world);
            Uuid id = world.source.topics.get(TOPIC).id;
            undo(world, StatusCode.PUSH_BACKLOG, offset);
            assertThat(world.source.topics.get(TOPIC).id).isEqualTo(id);
        });
    }

    @Test
    void aPatternDoesNotRecopyATopicWithHeldRecords() {
        simulate(world -> {
            mirror(world);
            shortenRetention(world);

            assertThat(codes(world.operator.recover("all", Permit.RECOPY)))
                    .containsExactly(StatusCode.RECOVER_LEAVES_OUT);
            world.mirror.run(SYNCS_MS);
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
            assertThat(codes(world.operator.recover(TOPIC, Permit.RECOPY)))
                    .doesNotContain(StatusCode.RECOVER_LEAVES_OUT);
        });
    }
}
