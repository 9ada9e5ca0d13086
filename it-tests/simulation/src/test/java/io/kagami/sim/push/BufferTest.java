package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;
import static io.kagami.sim.push.RelayWorld.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that only relays, and drops what the target has. */
class BufferTest {
    private static final int BUFFER_BYTES = 600_000;
    private static final int BATCH_BYTES = 10_000;

    private static void simulate(Consumer<RelayWorld> scenario) {
        RelayWorld.simulate(1, Map.of("mirror.buffer.bytes", Integer.toString(BUFFER_BYTES)), world -> {
            world.mirror.configs.put("fetch.response.max.bytes", "50000");
            scenario.accept(world);
        });
    }

    private static void fill(RelayWorld world) {
        for (int batch = 0; batch < 2 * BUFFER_BYTES / BATCH_BYTES; batch++) {
            world.source.logs(TOPIC).forEach(log -> log.appendLarge(BATCH_BYTES));
        }
    }

    private static long bufferedBytes(RelayWorld world) {
        return world.simulated.nodes().get(0).partitions().all().stream()
                .filter(partition -> partition.topic().equals(TOPIC))
                .mapToLong(partition -> partition.view().sizeInBytes())
                .sum();
    }

    @Test
    void aLargerTopicMovesWithItsStartEndAndLaggingGroups() {
        simulate(world -> {
            fill(world);
            world.source.groups.commit(GROUP, TOPIC, 0, 2, -1);
            world.startMirrors();
            world.mirror.run(10_000);
            assertThat(world.mirror.log(TOPIC, 0).end()).isLessThan(world.log(0).end);

            ok(world.to.push(TOPIC));
            world.awaitRelayed();
            ok(world.from.drain(TOPIC, COMMAND_MS));
            ok(world.to.handOver(TOPIC, COMMAND_MS));

            assertThat(bufferedBytes(world)).isLessThan(BUFFER_BYTES / 4);
            assertThat(RelayWorld.ends(world.next)).isEqualTo(RelayWorld.ends(world.source));
            assertThat(world.next.logs(TOPIC)).allMatch(log -> log.start == 0);
            assertThat(world.offsetOnNext()).isEqualTo(2);
            assertThat(world.to.describe().pushes().get(0).desiredState()).isEqualTo(PushState.HANDED_OVER.name());
            assertThat(world.to.receipts()).hasSize(1);
        });
    }

    @Test
    void aFullBufferIsNoStallOfTheSource() {
        simulate(world -> {
            fill(world);
            world.startMirrors();
            world.mirror.run(60_000);

            assertThat(world.mirror.log(TOPIC, 0).end()).isLessThan(world.log(0).end);
            assertThat(world.from.describe().topics().get(0).partitions())
                    .allMatch(partition -> partition.notes() == null
                            || partition.notes().stream().noneMatch(note -> note.is(StatusCode.STALL_NOT_FETCHING)));
        });
    }

    @Test
    void theRelayContinuesAfterADrainAndAPowerFailure() {
        simulate(world -> {
            world.relay();
            ok(world.from.drain(TOPIC, COMMAND_MS));
            assertThat(refusal(world.from.stop(TOPIC))).containsExactly(StatusCode.NOT_ON_BUFFER);

            fill(world);
            world.poll(() -> world.next.log(TOPIC, 0).end > 40);
            world.mirror.crash(true);

            world.awaitRelayed();
        });
    }

    @Test
    void aTombstoneThatMayHaveExpiredIsReportedAlthoughTheLogIsEmpty() {
        simulate(world -> {
            world.source.configs.put(TOPIC, Map.of("cleanup.policy", "compact", "delete.retention.ms", "60000"));
            fill(world);
            world.relay();
            world.mirror.run(10_000);
            // A small remainder would stay in the buffer, so the last batch must be worth a drop by itself.
            world.log(0).appendLarge(BUFFER_BYTES / 2);
            world.mirror.run(10_000);
            assertThat(world.mirror.log(TOPIC, 0).start()).isEqualTo(world.log(0).end);
            world.mirror.await("the shutdown", world.simulated.nodes().get(0).stop()::isDone);
            world.mirror.run(120_000);
            world.source.holes = 0.9;
            world.write();
            world.simulated.nodes().get(0).start();

            world.awaitRelayed();

            assertThat(world.from.describe().topics().get(0).partitions().get(0).notes())
                    .contains(StatusCode.COMPACTION_GAP.of());
        });
    }

    @Test
    void aDeletedTargetTopicFailsAgainAfterARecover() {
        simulate(world -> {
            world.relay();
            world.next.delete(TOPIC);
            world.write();
            world.poll(() -> hasFailed(world));

            world.to.recover(TOPIC);
            world.mirror.run(3 * PushProgress.FENCE_MS);

            assertThat(hasFailed(world)).isTrue();
        });
    }

    @Test
    void aLongerTargetLogFailsThePush() {
        simulate(world -> {
            world.relay();
            world.next.log(TOPIC, 0).appendLarge(10);

            world.mirror.run(3 * PushProgress.FENCE_MS);

            assertThat(hasFailed(world)).isTrue();
        });
    }

    private static boolean hasFailed(RelayWorld world) {
        return world.pushed().get(0).state().equals(PushState.FAILED.name());
    }

    @Test
    void aCleanRestartContinuesWithoutWaitingForEarlierWrites() {
        simulate(world -> {
            world.relay();
            world.mirror.await("the shutdown", world.simulated.nodes().get(0).stop()::isDone);
            world.write();
            long stoppedAtMs = world.mirror.nowMs();
            world.simulated.nodes().get(0).start();

            world.awaitRelayed();

            assertThat(world.mirror.nowMs() - stoppedAtMs).isLessThan(PushProgress.FENCE_MS / 2);
        });
    }

    @Test
    void aTransactionThatExceedsTheBufferIsFetchedToItsEnd() {
        simulate(world -> {
            world.relay();
            world.log(0).appendTransactional(901);
            fill(world);
            world.log(0).endTransaction(901, true);

            world.awaitRelayed();
        });
    }

    @Test
    void droppedRecordsNeverBecomeHolesOfANewTopic() {
        simulate(world -> {
            fill(world);
            world.relay();
            ok(world.to.push(TOPIC, Permit.OFF));
            world.next.delete(TOPIC);

            assertThat(refusal(world.to.push(TOPIC))).isNotEmpty();
            assertThat(world.next.topics).isEmpty();

            ok(world.from.recover(TOPIC, Permit.RECOPY));
            world.poll(() -> world.mirror.log(TOPIC, 0).start() == 0
                    && world.mirror.log(TOPIC, 1).start() == 0);
            world.mirror.run(5_000);
            ok(world.to.push(TOPIC));
            world.awaitRelayed();
        });
    }

    /** A copy of the move's directory has finished it. */
    @ParameterizedTest
    @ValueSource(strings = {"99999999", "-1"})
    void theEndOfAPushChangesNoConfigOfATopicThatHasBeenHandedOverWithoutIt(String retentionMs) {
        simulate(world -> {
            Map<String, String> finished = Map.of("retention.ms", retentionMs);
            world.source.configs.put(TOPIC, finished);
            world.next.create(TOPIC, RelayWorld.PARTITIONS);
            world.next.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "5000000")));
            world.relay();
            world.next.configs.put(TOPIC, new TreeMap<>(finished));

            ok(world.to.push(TOPIC, Permit.OFF));

            assertThat(world.next.configs.get(TOPIC)).isEqualTo(finished);
        });
    }

    @Test
    void theEndOfARunningPushRestoresTheTargetsConfigs() {
        simulate(world -> {
            Map<String, String> original = Map.of("retention.ms", "5000000");
            world.next.create(TOPIC, RelayWorld.PARTITIONS);
            world.next.configs.put(TOPIC, new TreeMap<>(original));
            world.relay();

            ok(world.to.push(TOPIC, Permit.OFF));

            assertThat(world.next.configs.get(TOPIC)).isEqualTo(original);
        });
    }

    @Test
    void aRestartIsNoRetryWhileTheSourceIsSlowerThanTheTarget() {
        simulate(world -> {
            world.relay();
            world.mirror.await("the shutdown", world.simulated.nodes().get(0).stop()::isDone);
            world.write();
            world.source.longLink(300, 1e8, 1e8);
            world.mirror.restartAll();

            Set<StatusCode> notes = new HashSet<>();
            assertThat(world.poll(() -> {
                        world.pushed().forEach(row -> notes.addAll(RelayWorld.codes(row.notes())));
                        return RelayWorld.ends(world.next).equals(RelayWorld.ends(world.source));
                    }))
                    .isTrue();

            assertThat(notes).containsExactly(StatusCode.PUSH_AWAITS_MIRROR);
        });
    }
}
