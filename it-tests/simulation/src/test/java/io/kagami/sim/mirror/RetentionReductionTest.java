package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** One node's file deletes nothing that the cluster keeps, and a reduction is reported before it applies. */
class RetentionReductionTest extends PartitionScenarios {
    private static final String HISTORY = "bucket.history.ms";
    private static final String RETENTION = "log.retention.ms";

    private SimBucket bucket;

    private void withBackup(int nodes, Runnable scenario) {
        World.run(1, started -> {
            started.scheduler().hooks().lower(Threshold.NOTICE_SECONDS, 40);
            bucket = new SimBucket(started);
            world = new MirrorWorld(started, nodes, SimBucket.settings(1_000, 400_000));
            mirror(1);
            scenario.run();
        });
    }

    /** @param value null removes the key */
    private void restart(Node node, String key, String value) {
        world.kill(node, false);
        node.settings().compute(key, (same, old) -> value);
        world.restartAll();
    }

    private List<String> reducedKeys() {
        return world.operator.check("all").findings().stream()
                .map(MirrorFinding::notice)
                .filter(notice -> notice.is(StatusCode.RETENTION_REDUCED))
                .map(notice -> notice.values().get("key"))
                .toList();
    }

    @Test
    void aCoordinatorWithAShorterHistoryKeepsThePointsOfTheCluster() {
        withBackup(3, () -> {
            PointKey early = bucket.awaitPoint();
            Node shorter = world.world.node(3);
            restart(shorter, HISTORY, "3000");
            world.run(110_000);
            assertThat(reducedKeys()).containsExactly(HISTORY);

            for (int id = 1; id <= 2 && coordinator() != shorter.id(); id++) {
                world.restartAll();
                world.kill(world.world.node(id), false);
                world.run(20_000);
            }
            assertThat(coordinator()).isEqualTo(shorter.id());
            assertThat(bucket.points()).contains(early);
        });
    }

    private int coordinator() {
        return world.world.image().bucket().progress().coordinator();
    }

    @Test
    void aShorterHistoryIsReportedBeforeItApplies() {
        withBackup(1, () -> {
            PointKey early = bucket.awaitPoint();
            restart(world.world.node(1), HISTORY, "3000");
            world.run(30_000);
            assertThat(reducedKeys()).containsExactly(HISTORY);
            assertThat(bucket.points()).contains(early);

            world.await("the expiry", 90_000, () -> !bucket.points().contains(early));
            assertThat(reducedKeys()).isEmpty();
        });
    }

    @Test
    void aShorterRetentionAppliesWhenTheLastBrokerHasIt() {
        settings.putAll(Map.of(RETENTION, "-1", "log.retention.check.interval.ms", "1000"));
        simulate(1, 3, () -> {
            mirror(1);
            world.applications.admin.createTopic("local", 1, 3, Map.of());
            world.run(1_000);
            for (Node node : world.world.nodes()) {
                assertThat(retentionsMs()).containsOnly(-1L);
                restart(node, RETENTION, "5000");
                world.run(3_000);
            }
            assertThat(retentionsMs()).containsOnly(5_000L);
        });
    }

    @Test
    void aMirrorTopicKeepsItsRetentionIfTheDefaultIsShortenedInAnOutage() {
        settings.putAll(Map.of(RETENTION, "3600000", "log.retention.check.interval.ms", "1000"));
        simulate(() -> {
            world.source.defaults.put("retention.ms", "3600000");
            mirror(3);
            world.source.stopAll();
            restart(world.world.node(1), RETENTION, "1000");
            world.run(5_000);
            assertThat(reducedKeys()).isEmpty();

            Operator.ok(world.operator.stop("t0", Permit.FORCE));
            world.run(10_000);
            assertThat(world.topic("t0").configs()).containsEntry("retention.ms", "3600000");
            assertThat(copy().start()).isZero();
        });
    }

    @Test
    void theEarlierDefaultOfAnExcludedKeyIsNotTheTopicsOwnRetention() {
        settings.put(RETENTION, "-1");
        simulate(() -> {
            world.source.defaults.put("retention.ms", "-1");
            world.configs.put("topic.properties.exclude", "retention.*");
            mirror(3);
            restart(world.world.node(1), RETENTION, "3600000");
            world.run(5_000);
            assertThat(world.topic("t0").configs())
                    .containsEntry("retention.ms", "-1")
                    .containsEntry(RetentionRules.SUBSTITUTES, "retention.ms");
        });
    }

    @Test
    void aFileThatHasLostItsRetentionKeepsTheEarlierOne() {
        settings.putAll(Map.of(RETENTION, "-1", "offsets.retention.minutes", "99999"));
        simulate(() -> {
            mirror(1);
            world.applications.admin.createTopic("local", 1, 1, Map.of());
            Node node = world.world.node(1);
            node.settings().remove("offsets.retention.minutes");
            restart(node, RETENTION, null);

            assertThat(retentionsMs()).containsOnly(-1L);
            assertThat(reducedKeys()).containsExactlyInAnyOrder(RETENTION, "offsets.retention.minutes");
        });
    }

    private List<Long> retentionsMs() {
        return world.world.nodes().stream()
                .map(node -> BrokerAccess.logOptions(
                                node.partitions().replica("local", 0).orElseThrow())
                        .retention()
                        .ms())
                .toList();
    }
}
