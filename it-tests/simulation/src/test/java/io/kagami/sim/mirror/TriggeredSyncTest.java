package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A mirror that follows the source's commits syncs those groups about once a second. Complete syncs are a minute apart. */
class TriggeredSyncTest {
    private static final long FRESH_MS = 2_000;

    private MirrorWorld world;
    private Transactions transactions;

    private void simulate(Runnable scenario) {
        MirrorWorld.simulate(started -> {
            world = started;
            world.source.holes = 0;
            var unused = new Target(world.source);
            transactions = new Transactions(world.source);
            world.configs.putAll(Map.of(
                    "failover.mode", "covered", "failover.consistent", "true", "groups.sync.interval.ms", "60000"));
            world.source.create("t0", 1);
            world.source.create("t1", 1);
            IntStream.range(0, 30).forEach(i -> world.source.log("t0", 0).appendBatch(1, 10));
            commit("plain", 1);
            world.startMirror();
            world.run(12_000);
            scenario.run();
        });
    }

    private void commit(String group, long offset) {
        world.source.groups.commit(group, "t0", 0, offset, -1);
    }

    private long offsetSoon(String group) {
        world.run(FRESH_MS);
        return world.committed(group, "t0", 0);
    }

    private long ageMs() {
        return world.operator.describe().health().offsetsAgeMs();
    }

    @Test
    void plainAndTransactionalCommitsArriveWithinSeconds() {
        simulate(() -> {
            commit("plain", 5);
            assertThat(offsetSoon("plain")).isEqualTo(5);
            int connections = world.source.openConnections();

            TransactionalId producer = transactions.register("tx", 70_000, -1, 2);
            producer.initialize();
            producer.begin();
            producer.sendOffsets("exact", Map.of(new TopicPartition("t0", 0), 9L));
            world.run(2 * FRESH_MS);
            assertThat(offsetSoon("exact")).isEqualTo(-1);
            producer.end(true);
            assertThat(offsetSoon("exact")).isEqualTo(9);
            assertThat(world.source.openConnections()).isEqualTo(connections);

            world.run(FRESH_MS);
            int requests = world.source.groups.requests;
            world.run(10_000);
            assertThat(world.source.groups.requests).isEqualTo(requests);
            assertThat(ageMs()).isBetween(0L, FRESH_MS);
        });
    }

    @Test
    void aFailedRoundStopsTheAgeUntilACompleteOneSucceeds() {
        simulate(() -> {
            world.source.groups.movedTo.put("plain", -1);
            commit("plain", 5);
            world.run(10_000);
            assertThat(ageMs()).isGreaterThanOrEqualTo(10_000);
            world.source.groups.movedTo.clear();
            world.run(6_000);
            assertThat(offsetSoon("plain")).isEqualTo(5);
            assertThat(ageMs()).isBetween(0L, FRESH_MS);
        });
    }

    @Test
    void aGroupThatTheSourceHidesDoesNotStopTheAge() {
        simulate(() -> {
            world.source.groups.denied.add("secret");
            commit("secret", 5);
            assertThat(offsetSoon("secret")).isEqualTo(-1);
            world.run(FRESH_MS);
            assertThat(ageMs()).isBetween(0L, FRESH_MS);
        });
    }

    @Test
    void withoutTheTailThePolledSyncGoesOn() {
        simulate(() -> {
            ok(world.operator.alter("failover.consistent", "false"));
            world.run(10_000);
            commit("plain", 5);
            assertThat(offsetSoon("plain")).isEqualTo(1);
            assertThat(ageMs()).isGreaterThan(2 * FRESH_MS);
            world.run(60_000);
            assertThat(offsetSoon("plain")).isEqualTo(5);
        });
    }

    @Test
    void aConsistentFailoverSetsAGroupBackToBeforeAPausedPartitionFellBehind() {
        simulate(() -> {
            commit("plain", 2);
            assertThat(offsetSoon("plain")).isEqualTo(2);
            ok(world.operator.pause("t1"));
            world.source.log("t1", 0).appendBatch(1, 10);
            commit("plain", 5);
            assertThat(offsetSoon("plain")).isEqualTo(5);
            assertThat(ok(world.operator.stop("all", Permit.CONSISTENT, Permit.DRY_RUN))
                            .notices())
                    .extracting(Notice::code)
                    .doesNotContain(StatusCode.PARTITIONS_NOT_COVERED.name());

            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertThat(world.committed("plain", "t0", 0)).isEqualTo(2);
        });
    }
}
