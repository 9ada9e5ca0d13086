package io.kagami.sim.bucket;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.World;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster with a backup loses logs. The writable topic has records in chunks and in packs, and t0 is mirrored. */
class LostLogsTest {
    private static final String OWN = "own";
    private static final int RECORDS = 20;

    private final Map<String, String> settings = new TreeMap<>(SimBucket.settings(1_000, 3_600_000));
    private World world;
    private SimBucket bucket;
    private MirrorWorld mirror;
    private PointKey before;

    private void simulate(int nodes, Runnable scenario) {
        World.run(Long.getLong("seed", 1), started -> {
            world = started;
            world.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, 1_024);
            bucket = new SimBucket(world);
            mirror = new MirrorWorld(world, nodes, settings);
            mirror.source.holes = 0;
            mirror.source.create("t0", 1).partitions.get(0).appendBatch(10, 8);
            mirror.startMirror();
            mirror.awaitEqual();
            mirror.applications.admin.createTopic(OWN, 1, Math.min(nodes, 2), Map.of());
            produce(RECORDS - 1);
            bucket.awaitPoint();
            produce(1);
            mirror.applications.commit("billing", OWN, 0, 6);
            before = bucket.awaitPoint();
            assertThat(head().chunkedEnd()).isBetween(1L, RECORDS - 1L);
            scenario.run();
        });
    }

    private void produce(int records) {
        for (int i = 0; i < records; i++) {
            mirror.applications.produce(OWN, 0);
        }
    }

    private BucketHead head() {
        return world.image().bucket().head(new PartitionId(mirror.topic(OWN).id(), 0));
    }

    private static int count(Applications clients, String topic) {
        return clients.countCommitted(new TopicPartition(topic, 0));
    }

    private void loseLogs(Node node, Predicate<String> names) {
        mirror.kill(node, true);
        NodeFiles.below(node, Node.DATA).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .map(Path::getParent)
                .filter(directory -> names.test(directory.getFileName().toString()))
                .distinct()
                .forEach(Decay::remove);
    }

    private void loseOwnLog() {
        loseLogs(world.node(1), (OWN + "-0")::equals);
    }

    private void awaitLeaderWaiting() {
        mirror.await("the finding", () -> world.node(1).partitions().findings().stream()
                .anyMatch(found -> found.notice().is(StatusCode.LEADER_AWAITS_BUCKET)));
    }

    private Recovered newNode() {
        world.nodes().forEach(Node::kill);
        return new Recovered(world, "copy", settings);
    }

    private static void assertRecovers(Recovered copy, String... options) {
        assertThat(copy.run("recover", options)).matches(run -> run.exitCode() == 0);
        copy.start();
        assertThat(count(copy.applications, OWN)).isEqualTo(RECORDS);
        assertThat(copy.applications.committed("billing", OWN, 0)).isEqualTo(6);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theBucketRefillsAllLogs(int nodes) {
        simulate(nodes, () -> {
            mirror.source.stopAll();
            world.nodes().forEach(node -> mirror.kill(node, true));
            world.nodes().forEach(node -> loseLogs(node, name -> true));
            mirror.restartAll();
            assertThat(count(mirror.applications, OWN)).isEqualTo(RECORDS);
            assertThat(mirror.applications.committed("billing", OWN, 0)).isEqualTo(6);
            ok(mirror.operator.stop("t0"));
            assertThat(count(mirror.applications, "t0")).isEqualTo(10);

            bucket.awaitPoint();
            assertThat(head().refillDue()).isFalse();
            Recovered copy = newNode();
            assertThat(copy.run("list", "--json").out().replaceAll("\\s", "")).contains("\"lacking\":[]");
            assertRecovers(copy);
        });
    }

    @Test
    void aRefillOutlastsAnOutageAndACrash() {
        simulate(1, () -> {
            mirror.applications.begin("ended-later", OWN, 0);
            bucket.awaitPoint();
            loseOwnLog();
            bucket.faults = call -> SimBucket.Result.OUTAGE;
            mirror.restartAll();
            world.sleep(40_000);
            awaitLeaderWaiting();
            assertThat(count(mirror.applications, "t0")).isEqualTo(10);

            Node node = world.node(1);
            bucket.faults = call ->
                    node.partitions().replica(OWN, 0).orElseThrow().view().endOffset() > 0
                            ? SimBucket.Result.OUTAGE
                            : SimBucket.Result.SUCCESS;
            world.sleep(5_000);
            assertThat(node.partitions().replica(OWN, 0).orElseThrow().view().endOffset())
                    .isBetween(1L, RECORDS - 1L);
            node.kill();
            bucket.faults = call -> SimBucket.Result.SUCCESS;
            mirror.restartAll();
            // The open transaction and its abort marker take two offsets.
            assertThat(mirror.applications.produce(OWN, 0)).isEqualTo(RECORDS + 2);
            assertThat(count(mirror.applications, OWN)).isEqualTo(RECORDS + 1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aLaggingReplicaTakesTheRestUnlessTheBucketKeepsFailing(boolean failing) {
        simulate(3, () -> {
            Node leader = mirror.leader(OWN, 0);
            Node lagging = world.node(mirror.topic(OWN).partition(0).replicas().stream()
                    .filter(id -> id != leader.id())
                    .findAny()
                    .orElseThrow());
            lagging.stop().join();
            produce(5);
            mirror.await("the upload", () -> head().endOffset() == RECORDS + 5);
            loseLogs(leader, (OWN + "-0")::equals);
            bucket.faults = call -> failing ? SimBucket.Result.OUTAGE : SimBucket.Result.SUCCESS;
            mirror.restartAll();
            mirror.await("the leader", () -> lagging.partitions().get(OWN, 0).isPresent());
            assertThat(mirror.applications.produce(OWN, 0)).isEqualTo(failing ? RECORDS : RECORDS + 5);
        });
    }

    /** The object returns only for the recovery, as from a versioned bucket. */
    @ParameterizedTest
    @ValueSource(ints = {0, RECORDS + 1})
    void aRecoveryRefusesThePointAfterALoss(int writtenSince) {
        simulate(1, () -> {
            String chunk = head().chunks().recent().get(0).object().key().path();
            loseOwnLog();
            SimBucket.Stored stored = bucket.objects.remove(chunk);
            mirror.restartAll();
            assertThat(count(mirror.applications, OWN)).isZero();
            produce(writtenSince);
            bucket.awaitPoint();
            Recovered copy = newNode();
            bucket.objects.put(chunk, stored);

            assertThat(copy.run("list", "--json").out().replaceAll("\\s", ""))
                    .contains(before.path(), "\"lacking\":[\"own-0\"]");
            Operator.CliResult refused = copy.run("recover");
            assertThat(refused.exitCode()).isEqualTo(1);
            assertThat(refused.err()).contains("--at " + before.path());
            for (String consent : List.of("--accept-loss", "--topics=t0")) {
                assertThat(copy.run("recover", "--dry-run", consent).exitCode()).isZero();
            }
            assertRecovers(copy, "--at", before.path());
        });
    }

    @Test
    void aNodeThatHasLostAllDirectoriesNamesItsBackup() {
        World.run(1, started -> {
            world = started;
            bucket = new SimBucket(world);
            Node first = world.startOtherCluster("fixed", Node.PORT, settings);
            Applications clients = new Applications(world, List.of(first.address(Node.PORT)));
            clients.admin.createTopic(OWN, 1, 1, Map.of());
            world.sleep(5_000);
            String old = first.cluster().image().bucket().prefix();
            first.kill();
            Node second = world.newOtherCluster("replacement", Node.PORT, settings);
            second.settings().put("cluster.id", "fixed");
            second.start();
            world.sleep(5_000);
            assertThat(second.cluster().image().bucket().target().reasons())
                    .singleElement()
                    .matches(reason -> reason.is(StatusCode.BACKUP_OF_LOST_CLUSTER)
                            && reason.values().get("prefix").equals(old));
            String emptied = second.cluster().image().bucket().prefix();
            second.kill();

            Recovered copy = new Recovered(world, "copy", settings);
            assertThat(copy.run("list", "--json").out().replaceAll("\\s", ""))
                    .containsOnlyOnce("\"lacksDataOf\":\"" + old + "\"")
                    .containsOnlyOnce("\"lacksDataOf\":null");
            assertThat(copy.run("recover").exitCode()).isEqualTo(1);
            assertThat(copy.run("recover", "--cluster", emptied).exitCode()).isEqualTo(1);
            assertThat(copy.run("recover", "--cluster", old).exitCode()).isZero();
        });
    }
}
