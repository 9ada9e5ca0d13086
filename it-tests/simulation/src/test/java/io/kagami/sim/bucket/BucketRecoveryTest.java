package io.kagami.sim.bucket;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Incident;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.LogDirectories;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.client.Records;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What applications get from a recovered node. The group bank reads orders, and writes debits and credits in transactions. */
class BucketRecoveryTest {
    private static final List<String> TOPICS = List.of("orders", "debits", "credits", "logs");

    private final Map<String, String> settings = new TreeMap<>(SimBucket.settings(500, 3_600_000));
    private World world;
    private SimBucket bucket;
    private MirrorWorld mirror;
    private TransactionalId bank;
    private long consumed;
    private int copies;

    /** Whether all batches are in chunks, which a recovery leaves in the bucket. */
    private boolean lazily;

    private void simulate(int nodes, Runnable scenario) {
        World.run(Long.getLong("seed", 1), started -> {
            world = started;
            if (lazily) {
                world.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, 128);
                world.scheduler().hooks().lower(Threshold.SMALL_LOGS_BYTES, 1);
            }
            bucket = new SimBucket(world);
            mirror = new MirrorWorld(world, nodes, settings);
            mirror.source.holes = 0;
            new Target(mirror.source);
            Transactions transactions = new Transactions(mirror.source);
            transactions.withdrawals = 0;
            transactions.duplicates = 0;
            TOPICS.forEach(
                    topic -> mirror.source.create(topic, 1).partitions.get(0).appendBatch(10, 8));
            bank = transactions.register("bank", 7_000, -1, 2);
            bank.initialize();
            mirror.configs.putAll(Map.of("topics.include", String.join(",", TOPICS), "failover.consistent", "true"));
            mirror.source.groups.commit("audit", "logs", 0, 2, -1);
            mirror.startMirror();
            mirror.run(4_000);
            transact();
            scenario.run();
        });
    }

    private void transact() {
        bank.begin();
        for (String topic : List.of("debits", "credits")) {
            bank.send(
                    new TopicPartition(topic, 0),
                    mirror.source.log(topic, 0),
                    new SimpleRecord(mirror.source.env.wallMs(), null, new byte[1]));
        }
        bank.sendOffsets("bank", Map.of(new TopicPartition("orders", 0), ++consumed));
        bank.end(true);
        bank.awaitCompletion();
        mirror.run(4_000);
    }

    /** The source dies with a transaction whose credit was never copied. */
    private void tear() {
        mirror.source.log("credits", 0).delayMs = Integer.MAX_VALUE;
        transact();
        mirror.source.stopAll();
    }

    private PointKey lastPoint() {
        PointKey point = bucket.awaitPoint();
        world.nodes().forEach(Node::kill);
        return point;
    }

    private Recovered newNode() {
        return new Recovered(world, "copy" + copies++, settings);
    }

    private void failOver(Recovered copy, String topics, Permit... permits) {
        mirror.operator.via(copy.node, () -> ok(mirror.operator.stop(topics, permits)));
    }

    private static int count(Recovered copy, String topic) {
        return count(copy.applications, topic);
    }

    private static int count(Applications clients, String topic) {
        return clients.countCommitted(new TopicPartition(topic, 0));
    }

    private static TopicImage topic(Recovered copy, String name) {
        return copy.node.cluster().image().topics().get(name);
    }

    private void await(String what, BooleanSupplier condition) {
        world.await(Faults.RECOVERY_MS, condition, () -> "Still waiting for " + what);
    }

    @ParameterizedTest
    @CsvSource({"'orders,debits,credits',false", "'orders,debits',false", "'orders,debits,credits',true"})
    @Tag("full")
    void someTopicsFailOverToTheCutWithTheSuggestedCommand(String topics, boolean lazy) {
        lazily = lazy;
        simulate(1, () -> {
            tear();
            Recovered copy = newNode();
            Operator.CliResult result = copy.recover(lastPoint(), "--topics", topics);
            assertThat(result.exitCode()).as(result.err()).isZero();
            copy.start();
            assertThat(copy.node.cluster().image().bucket().hasOffloaded()).isEqualTo(lazy);
            String command = "mirrors failover m --topics all";
            assertThat(result.out()).contains(command + " --bootstrap-server " + copy.node.address(Node.PORT));
            mirror.operator.via(copy.node, () -> {
                assertThat(mirror.operator.cli(command.split(" "))).matches(run -> run.exitCode() == 0);
                assertThat(mirror.operator.receipts()).isNotEmpty().allMatch(receipt -> receipt.cut() != null);
            });
            assertThat(count(copy, "debits")).isEqualTo(11);
            assertThat(copy.applications.committed("bank", "orders", 0)).isEqualTo(1);
            assertThat(copy.applications.committed("audit", "logs", 0)).isEqualTo(-1);
        });
    }

    @Test
    void aGapBelowTheCutLeavesOnlyTheOrdinaryFailover() {
        simulate(1, () -> {
            mirror.source.log("logs", 0).appendBatch(5, 8);
            transact();
            PointKey point = lastPoint();
            PartitionId logs = new PartitionId(mirror.topic("logs").id(), 0);
            assertThatCode(() -> {
                        BucketReader reader = new BucketReader(bucket.view());
                        ChunkRef first = reader.layout(
                                        logs,
                                        new Points(bucket.view()).read(point).head(logs),
                                        0,
                                        1)
                                .runs()
                                .get(0);
                        String key = first.object().key().path();
                        ByteBuffer bytes =
                                SimBucket.concat(List.of(bucket.objects.get(key).bytes()));
                        bucket.objects.put(
                                key,
                                new SimBucket.Stored(
                                        bytes.put(
                                                reader.pieces(logs, first)
                                                        .get(0)
                                                        .extent()
                                                        .position(),
                                                (byte) 1),
                                        0));
                    })
                    .doesNotThrowAnyException();
            Recovered copy = newNode().open(point, "--accept-loss");
            mirror.operator.via(
                    copy.node,
                    () -> assertThat(TargetWorld.refusal(mirror.operator.stop("all", Permit.CONSISTENT)))
                            .contains(StatusCode.CUT_UNPROVEN));
            failOver(copy, "all");
            assertThat(count(copy, "logs")).isEqualTo(5);
        });
    }

    @Test
    void recordsThatAHandoverHasNotCopiedBackAreInThePoint() {
        simulate(1, () -> {
            failDuringCopyBack();
            Recovered copy = newNode().open(lastPoint());
            long handedOver =
                    topic(copy, "logs").partition(0).mirroring().copyBack().endOffset();
            mirror.operator.via(
                    copy.node,
                    () -> assertThat(ok(mirror.operator.stop("logs", Permit.FORCE))
                                    .topics()
                                    .get(0)
                                    .loss()
                                    .records())
                            .isZero());
            assertThat(count(copy, "logs")).isGreaterThan(10).isEqualTo(handedOver - 1);
        });
    }

    private void failDuringCopyBack() {
        ok(mirror.operator.drain("all", 60_000));
        mirror.applications.produce("logs", 0);
        ok(mirror.operator.push("logs"));

        mirror.source.log("logs", 0).delayMs = 200;
        var unused = mirror.operator.async(() -> mirror.operator.handOver("logs", 120_000));
        await(
                "the truncation",
                () -> mirror.topic("logs").partition(0).mirroring().copiesBack());
        mirror.source.stopAll();
    }

    /** The points of releases up to 0.10.0 have no kept ranges. */
    @Test
    void handedOverRecordsThatThePointLacksAreReportedAsLost() {
        simulate(1, () -> {
            failDuringCopyBack();
            Node node = mirror.leader("logs", 0);
            SavedRanges saved = BrokerAccess.savedRanges(node.broker());
            node.process()
                    .call(() -> saved.end(saved.kept().getFirst().id())
                            .toCompletableFuture()
                            .join());
            Recovered copy = newNode().open(lastPoint());
            CopyBack handedOver = topic(copy, "logs").partition(0).mirroring().copyBack();
            long lost = handedOver.endOffset() - 10;
            mirror.operator.via(copy.node, () -> {
                assertThat(TargetWorld.refusal(mirror.operator.stop("logs")))
                        .containsExactly(StatusCode.HANDOVER_NOT_IN_POINT);
                var preview = ok(mirror.operator.stop("logs", Permit.FORCE, Permit.DRY_RUN));
                StopForecast forecast =
                        StopForecast.of(preview.topics().get(0).causes().get(0)).orElseThrow();
                assertThat(forecast.findings()).containsOnlyKeys(StopForecast.DIFFERENCES);
                assertThat(forecast.loss().records()).isPositive().isEqualTo(lost);

                assertThat(ok(mirror.operator.stop("logs", Permit.FORCE))
                                .topics()
                                .get(0)
                                .loss()
                                .records())
                        .isEqualTo(lost);
                assertThat(mirror.operator.receipts())
                        .filteredOn(Receipt::forced)
                        .singleElement()
                        .satisfies(receipt -> {
                            assertThat(receipt.partitions().get(0).recordsBehind())
                                    .isEqualTo(lost);
                            assertThat(receipt.differenceCodes())
                                    .map(Receipt.Difference::code)
                                    .contains(StatusCode.HANDOVER_NOT_IN_POINT.name())
                                    .doesNotContain(StatusCode.HANDOVER_NOT_RESTORED.name());
                        });
            });
            assertThat(count(copy, "logs")).isEqualTo(10);
            assertThat(copy.node.cluster().image().incidents().all())
                    .flatMap(Incident::partitions)
                    .map(Incident.Affected::topic)
                    .containsExactly("logs");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aCrashLeavesNoHalfClusterAndARepeatFinishes(boolean lazy) {
        lazily = lazy;
        simulate(1, () -> {
            PointKey point = lastPoint();
            int crashes = 0;
            for (int changes = 0; ; changes += Integer.getInteger("stride", 19), crashes++) {
                Recovered copy = newNode();
                Machine machine = copy.node.machine();
                bucket.faults = armOnce(machine, changes);
                if (copy.recover(point).exitCode() == 0) {
                    break;
                }
                Path journal = machine.files().getPath(Node.METADATA, ClusterReader.RECOVERY_JOURNAL);
                if (Files.exists(journal) || !ClusterReader.isMetadata(journal.getParent())) {
                    assertThat(Files.exists(journal)
                                    || !LogDirectories.holdsLogs(machine.files().getPath(Node.DATA)))
                            .isTrue();
                    assertThat(copy.recover(point)).matches(run -> run.exitCode() == 0);
                }
                copy.start();
                assertThat(count(copy, "debits")).isEqualTo(11);
                assertThat(bucket.pins()).hasSize(lazy ? crashes + 1 : 0);
                copy.node.kill();
            }
            assertThat(crashes).isGreaterThan(4);
        });
    }

    /** The first request precedes the command's first change to a disk. */
    private static Function<SimBucket.Call, SimBucket.Result> armOnce(Machine machine, int changes) {
        AtomicBoolean armed = new AtomicBoolean();
        return call -> {
            if (!armed.getAndSet(true)) {
                machine.crashAt(changes, machine::losePower);
            }
            return SimBucket.Result.SUCCESS;
        };
    }

    @Test
    @Tag("full")
    void aPointRecordsAnAuthorizerThatHasNoAcl() {
        Map<String, String> closed = Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
        settings.putAll(closed);
        simulate(1, () -> {
            PointKey point = lastPoint();
            settings.keySet().removeAll(closed.keySet());
            assertThatThrownBy(() -> newNode().open(point)).isInstanceOf(AssertionError.class);

            settings.putAll(closed);
            assertThat(count(newNode().open(point), "orders")).isEqualTo(10);
        });
    }

    @Test
    @Tag("full")
    void oneNodeTakesWritesDespiteItsMinimumIsrAndGrowsToThreeReplicas() {
        settings.putAll(Map.of("min.insync.replicas", "2", "default.replication.factor", "3"));
        simulate(3, () -> {
            mirror.applications.admin.createTopic("own", 1, 3, Map.of("min.insync.replicas", "2"));
            mirror.applications.produce("own", 0);
            mirror.applications.begin("open", "own", 0);
            Recovered copy = newNode().open(lastPoint(), "--take-over", "--topics", "own,orders,debits,credits");
            copy.applications.end(copy.applications.begin("open", "own", 0), true);
            assertThat(count(copy, "own")).isEqualTo(2);
            await("the topic that was left out", () -> topic(copy, "logs") != null);

            List<Node> added = Stream.of(2, 3).map(id -> join(copy, id)).toList();
            Supplier<Stream<TopicImage>> topics = () -> copy.node.cluster().image().topics().values().stream();
            topics.get()
                    .forEach(topic -> IntStream.range(0, topic.partitions())
                            .forEach(number -> copy.applications.admin.reassign(
                                    new TopicPartition(topic.name(), number), List.of(1, 2, 3))));
            await(
                    "full ISRs",
                    () -> topics.get()
                            .flatMap(topic -> topic.partitionImages().stream())
                            .allMatch(partition -> partition.isr().size() == 3));

            copy.applications.produce("own", 0);
            copy.node.kill();
            world.sleep(20_000);

            mirror.source.log("orders", 0).appendBatch(5, 8);
            world.sleep(10_000);
            Applications clients = new Applications(world, List.of(added.get(0).address(Node.PORT)));
            clients.produce("own", 0);
            assertThat(Stream.of("own", "orders", "debits", "logs").map(topic -> count(clients, topic)))
                    .containsExactly(4, 15, 11, 10);
            assertThat(clients.committed("bank", "orders", 0)).isEqualTo(1);
            ClusterImage image = added.get(0).cluster().image();
            await(
                    "a point of the new cluster",
                    () -> bucket.points().stream().anyMatch(key -> key.complete() && key.round() > image.index()));
        });
    }

    private Node join(Recovered first, int id) {
        Node node = world.newOtherCluster("joined" + id, Node.PORT, settings);
        node.settings().keySet().removeAll(List.of("cluster.id", "controller.quorum.voters"));
        node.settings()
                .putAll(Map.of(
                        "node.id",
                        Integer.toString(id),
                        "controller.quorum.bootstrap.servers",
                        first.node.address(Node.CONTROLLER_PORT)));
        node.start();
        await("node " + id, node::ready);
        first.node
                .process()
                .call(() -> first.node
                        .cluster()
                        .addVoter(id, node.cluster().directoryId())
                        .toCompletableFuture()
                        .join());
        return node;
    }

    /** Each complete point that is stored during the command, with slow disks, becomes writable with the same records. */
    @ParameterizedTest
    @ValueSource(strings = {"failover", "drain", "restore", "handover", "forward"})
    @Tag("full")
    void aPointInTheMiddleOfACommandOpens(String command) {
        simulate(1, () -> {
            Operator operator = mirror.operator;
            switch (command) {
                case "failover" -> tear();
                case "restore", "handover" -> ok(operator.drain("all", 60_000));
                case "forward" -> ok(operator.forward("logs"));
                default -> assertThat(command).isEqualTo("drain");
            }
            PointKey first = bucket.awaitPoint();
            world.node(1).data().slow(command.equals("failover") ? 200 : 40);
            switch (command) {
                case "failover" -> ok(operator.stop("all", Permit.CONSISTENT));
                case "restore" -> ok(operator.restore("all"));
                case "handover" -> {
                    ok(operator.push("all"));
                    ok(operator.handOver("all", 120_000));
                }
                default -> ok(operator.drain("all", 120_000));
            }
            lastPoint();
            mirror.source.stopAll();
            List<PointKey> points = bucket.points().stream()
                    .filter(key -> key.complete() && key.round() >= first.round())
                    .toList();
            assertThat(points).hasSizeGreaterThan(2);
            for (int i = 0; i < points.size(); i += 1 + points.size() / Integer.getInteger("points", 6)) {
                assertBecomesWritable(
                        points.get(i), command.equals("failover") ? Permit.CONSISTENT : Permit.LATEST_OFFSETS);
            }
        });
    }

    private void assertBecomesWritable(PointKey point, Permit mode) {
        Recovered copy = newNode().open(point);
        List<String> mirrored =
                TOPICS.stream().filter(name -> topic(copy, name).mirrored()).toList();
        if (!mirrored.isEmpty()) {
            boolean refilling =
                    mirrored.stream().anyMatch(name -> topic(copy, name).role().refill() != TopicRole.Refill.NONE);
            failOver(copy, String.join(",", mirrored), refilling ? Permit.FORCE : mode);
        }
        await(
                "writable topics",
                () -> TOPICS.stream().allMatch(name -> topic(copy, name).role() instanceof TopicRole.Writable));
        TOPICS.forEach(name -> copy.applications.produce(name, 0));
        assertThat(TOPICS.stream().map(name -> count(copy, name))).containsExactly(11, 12, 12, 11);
        assertThat(copy.applications.committed("bank", "orders", 0)).isEqualTo(1);
        copy.node.kill();
    }

    @Test
    void aTopicKeepsTheRetentionOfTheOriginalsServerFile() {
        settings.put("log.retention.hours", "720");
        simulate(1, () -> {
            Applications clients = new Applications(world);
            clients.admin.createTopic("plain", 1, 1, Map.of());
            clients.admin.createTopic("brief", 1, 1, Map.of("retention.ms", "5000"));
            List.of("plain", "brief").forEach(topic -> clients.produce(topic, 0));
            PointKey point = lastPoint();
            settings.putAll(Map.of("log.retention.ms", "1000", "log.retention.check.interval.ms", "1000"));

            Recovered copy = newNode().open(point, "--take-over");
            world.sleep(60_000);

            assertThat(count(copy, "plain")).isEqualTo(1);
            assertThat(topic(copy, "plain").configs()).isEqualTo(Map.of("retention.ms", "2592000000"));
            assertThat(copy.applications.records.offset(
                            new TopicPartition("brief", 0), Records.EARLIEST, IsolationLevel.READ_UNCOMMITTED))
                    .isEqualTo(1);
        });
    }
}
