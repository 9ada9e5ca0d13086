package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults that must not hold up the cut, or a failover to it, for ever. */
class CutStallsTest {
    private static final int PARTITIONS = 3;

    private static void mirror(MirrorWorld world) {
        new Target(world.source);
        world.source.create("idle", 1);
        world.source.create("paid", PARTITIONS);
        new Transactions(world.source).register("bank", 7_000, 0, 2).initialize();
        world.configs.put("topics.include", "idle,paid");
        world.configs.put("failover.consistent", "true");
        world.startMirror();
        world.run(10_000);
    }

    private static long writable(MirrorWorld world) {
        return IntStream.range(0, PARTITIONS)
                .filter(partition -> world.writable("paid", partition))
                .count();
    }

    @Test
    void aForcedFailoverEndsTheWaitForAnOfflinePartition() {
        simulate(1, 3, Map.of("default.replication.factor", "1"), world -> {
            mirror(world);
            world.world.nodes().forEach(node -> node.data().slow(100));
            world.operator.async(() -> world.operator.stop("all", Permit.CONSISTENT));
            world.await("the stop", () -> world.topic("paid").role().isStopping());
            world.kill(world.leader("paid", 0), false);
            world.world.nodes().forEach(node -> node.data().slow(0));
            world.run(30_000);
            assertThat(writable(world)).isZero();

            world.operator.async(() -> world.operator.stop("all", Permit.FORCE));
            world.await("the other partitions", () -> writable(world) == PARTITIONS - 1);

            world.restartAll();
            world.await("the last partition", () -> writable(world) == PARTITIONS);
            world.run(10_000);
            assertThat(world.operator.receipts())
                    .hasSize(2)
                    .allMatch(receipt -> receipt.cut() == null && receipt.cutMissed());
        });
    }

    @Test
    @Tag("full")
    void theReceiptOfAMissedCutWarnsOfChangelogs() {
        simulate(1, 3, Map.of("default.replication.factor", "1"), world -> {
            world.source.create("app-store-changelog", 1);
            world.source.groups.commit("app", "idle", 0, 0, -1);
            mirror(world);
            ok(world.operator.alter("topics.include", "idle,paid,app-store-changelog"));
            world.run(70_000);
            ok(world.operator.pause("app-store-changelog"));
            world.source.log("app-store-changelog", 0).appendBatch(1, 8);
            world.run(5_000);
            world.world.nodes().forEach(node -> node.data().slow(100));
            world.operator.async(() -> world.operator.stop("all", Permit.CONSISTENT));
            world.await("the stop", () -> world.topic("paid").role().isStopping());
            world.kill(world.leader("paid", 0), false);
            world.world.nodes().forEach(node -> node.data().slow(0));
            world.run(30_000);
            world.operator.async(() -> world.operator.stop("all", Permit.FORCE));
            world.await("the other partitions", () -> writable(world) == PARTITIONS - 1);
            world.restartAll();
            world.await("the receipt", () -> world.auditor.stores().hasReceipt(world.topic("idle")));

            Receipt receipt =
                    world.auditor.stores().receipt(world.topic("idle")).orElseThrow();
            assertThat(receipt.cutMissed()).isTrue();
            assertThat(receipt.differences()).anyMatch(text -> text.contains("app-store-changelog"));
        });
    }

    @Test
    void aTopicThatSeemedGoneReturnsToTheCut() {
        simulate(world -> {
            mirror(world);
            world.source.hidden.put("idle", Errors.UNKNOWN_TOPIC_OR_PARTITION);
            ok(world.operator.alter("groups.exclude", "none"));
            world.run(1_500);
            world.source.hidden.clear();
            world.run(45_000);

            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertThat(world.operator.receipts()).hasSize(2).allMatch(receipt -> receipt.cut() != null);
        });
    }

    @Test
    void compactionWaitsForTheFirstCutButNotForEver() {
        Map<String, String> settings =
                Map.of("log.cleaner.backoff.ms", "1000", "log.retention.check.interval.ms", "1000");
        simulate(1, 1, settings, world -> {
            new Target(world.source);
            world.source.create("state", 1);
            world.source.configs.put(
                    "state",
                    new HashMap<>(Map.of(
                            "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "segment.ms", "1500")));
            world.source.create("lagging", 1);
            world.source.log("lagging", 0).appendBatch(1, 8);
            world.source.log("lagging", 0).delayMs = Integer.MAX_VALUE;
            new Transactions(world.source).register("bank", 7_000, 0, 2).initialize();
            world.configs.put("failover.consistent", "true");
            world.configs.put("failover.consistent.stall.ms", "30000");
            world.configs.put("topics.include", "state,lagging");
            world.startMirror();
            world.run(3_000);

            overwrite(world, 20);
            world.await("the last record", 3_000, () -> world.log("state", 0).end() == 20);
            assertThat(world.operator.describe().health().cut().isProven()).isFalse();
            assertThat(records(world)).isEqualTo(20);

            overwrite(world, 30);
            assertThat(records(world)).isLessThan(30);
        });
    }

    private static void overwrite(MirrorWorld world, int seconds) {
        for (int second = 0; second < seconds; second++) {
            world.source.log("state", 0).put(new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[1]));
            world.run(1_000);
        }
    }

    private static int records(MirrorWorld world) {
        return world.log("state", 0).reread().batches().values().stream()
                .mapToInt(batch -> batch.header().countOrNull())
                .sum();
    }
}
