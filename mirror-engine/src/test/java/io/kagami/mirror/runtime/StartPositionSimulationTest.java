package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.LeftOut;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.PartitionReceipt;
import io.kagami.mirror.core.StartOffsets;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.MirrorPeer.Command;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirror topics that begin at the latest offset or at a timestamp. The source's record at offset N has the timestamp 1000 + N, in batches of three. */
class StartPositionSimulationTest {
    private static final String POSITION = "topics.start.position";
    private static final long SETTLE_MS = 15_000;

    private SimWorld world;
    private SimSourceLog source;

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("seeds", 10L));
    }

    /** The source has the offsets 0 to 29. */
    private void prepare(SimWorld fresh, String position) {
        world = fresh;
        world.configs.put(POSITION, position);
        source = create("t0");
    }

    private SimSourceLog create(String topic) {
        return produce(world.source.create(topic, 1).partitions.get(0), 10);
    }

    private static SimSourceLog produce(SimSourceLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            log.appendAt(1000 + log.end, 1001 + log.end, 1002 + log.end);
        }
        return log;
    }

    private void begin(String position) {
        prepare(new SimWorld(1), position);
        world.startMirror();
        world.run(SETTLE_MS);
    }

    /** Returns in the millisecond in which the topic is created, before its log has moved. */
    private void beginUntilCreated(String position) {
        prepare(new SimWorld(1), position);
        world.startMirror();
        runUntil(() -> world.broker.topics.containsKey("t0"));
        assertThat(copy("t0", 0).end).isZero();
    }

    private void runUntil(BooleanSupplier condition) {
        for (int ms = 0; ms < 60_000 && !condition.getAsBoolean(); ms++) {
            world.run(1);
        }
        assertThat(condition.getAsBoolean()).isTrue();
    }

    private void configure(String key, String value) {
        world.configs.put(key, value);
        world.executor.post(() -> world.mirror.configure(MirrorConfig.parse(world.configs), () -> world.client));
        world.run(SETTLE_MS);
    }

    private MirrorPartition id(String topic, int partition) {
        return new MirrorPartition("m", topic, world.source.topics.get(topic).id, partition);
    }

    private SimLog copy(String topic, int partition) {
        return world.broker.logs.get(id(topic, partition));
    }

    private void assertCopy(String topic, int partition, long start, long end) {
        SimLog log = copy(topic, partition);
        assertThat(List.of(log.start, log.end))
                .as(() -> world.diagnose(id(topic, partition)))
                .containsExactly(start, end);
        assertThat(world.broker.states.get(id(topic, partition)).phase()).isEqualTo(Phase.MIRRORING);
    }

    private MirrorLeftOut described() {
        return leftOut(world.describe(true));
    }

    private static MirrorLeftOut leftOut(MirrorDescription mirror) {
        return mirror.topics().get(0).partitions().get(0).leftOut();
    }

    private TopicResult start(String topic, Permit... permits) {
        CompletableFuture<List<TopicResult>> results = world.start(Set.of(permits), topic);
        world.run(SETTLE_MS);
        return results.join().get(0);
    }

    private Receipt stop() {
        world.command(Desired.STOPPED, "t0");
        world.run(SETTLE_MS);
        return receipt();
    }

    private Receipt receipt() {
        assertThat(world.ledger.receipts).hasSize(1);
        return world.ledger.receipts.values().iterator().next();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "latest, latest, 99, 30",
        "latest with an open transaction, latest, 21, 21",
        "the first record of a batch, 1012, 99, 12",
        "inside a batch, 1014, 99, 12",
        "before the first record, 5, 99, 0",
        "after the last record, 1030, 99, 30",
        "inside an open transaction, 1025, 21, 21"
    })
    void theCopyBeginsAtThePosition(String name, String position, long firstUnstable, long start) {
        prepare(new SimWorld(1), position);
        source.firstUnstable = firstUnstable;
        world.startMirror();
        world.run(SETTLE_MS);
        produce(source, 2);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, start, 36);
        assertThat(world.ledger.entries).isEmpty();
        assertThat(stop().partitions().get(0).leftOut()).isEqualTo(LeftOut.of(0, start));
    }

    @Test
    void describeAndReceiptNeedNeitherTheSourceNorTheProcessThatStarted() {
        prepare(new SimWorld(1), "1014");
        world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
        source.trim(3);
        world.startMirror();
        world.run(SETTLE_MS);
        source.trim(21);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, 21, 30);
        world.source.down.addAll(world.source.nodes.keySet());
        world.crash(false);
        world.run(SETTLE_MS);
        assertThat(described()).isEqualTo(new MirrorLeftOut("1970-01-01T00:00:01.014Z", 3, 12, true));
        Receipt receipt = stop();
        assertThat(receipt.partitions()).extracting(PartitionReceipt::leftOut).containsExactly(new LeftOut(3, 12));
        assertThat(receipt.differences().get(0)).contains("leaves out 9 offsets in 1 partition", "compacted");
        assertThat(world.ledger.entries).isEmpty();
    }

    @Test
    void aStartSaysWhatItLeavesOutAndNeverGuesses() {
        prepare(new SimWorld(1), "latest");
        world.configs.remove("topics.include");
        world.startMirror();
        world.source.refused = Errors.OFFSET_NOT_AVAILABLE;
        TopicResult refused = start("t0");
        assertThat(refused.errorCode()).isNotZero();
        assertThat(refused.errorMessage()).contains("latest cannot be resolved: partition 0");
        world.source.refused = Errors.NONE;
        assertThat(start("t0", Permit.DRY_RUN).errorMessage()).contains("would be created", "leaves out 30 offsets");
        assertThat(world.broker.topics).isEmpty();
        assertThat(start("t0").errorMessage()).contains("leaves out 30 offsets in 1 partition");
        assertCopy("t0", 0, 30, 30);
    }

    @Test
    void anEmptyLogKeepsItsStartAcrossAConfigChangeAndAStop() {
        beginUntilCreated("latest");
        assertThat(StartOffsets.of(world.broker.configs("t0")).leftOut(0)).isEqualTo(new LeftOut(0, 30));
        world.run(SETTLE_MS);
        configure(POSITION, "1012");
        configure(POSITION, "latest");
        stop();
        produce(source, 2);
        assertThat(start("t0").errorCode()).isZero();
        assertCopy("t0", 0, 30, 36);
        assertThat(described()).isEqualTo(new MirrorLeftOut("latest", 0, 30, false));
    }

    @Test
    void aTopicThatExistsIgnoresThePosition() {
        prepare(new SimWorld(1), "earliest");
        source = world.source.create("t1", 1).partitions.get(0);
        world.startMirror();
        world.run(SETTLE_MS);
        world.command(Desired.STOPPED, "t1");
        configure(POSITION, "latest");
        produce(source, 2);
        assertThat(start("t1").errorCode()).isZero();
        assertCopy("t0", 0, 0, 30);
        assertCopy("t1", 0, 0, 6);
    }

    @Test
    void whatAppearsOnTheSourceLaterIsCopiedWhole() {
        begin("latest");
        world.source.addPartition("t0", world.source.topics.get("t0"));
        produce(world.source.topics.get("t0").partitions.get(1), 10);
        create("t1");
        create("u0");
        world.run(SETTLE_MS);
        create("t2");
        world.crash(false);
        world.run(SETTLE_MS);
        configure("topics.include", "[tu].*");
        assertCopy("t0", 0, 30, 30);
        assertCopy("t0", 1, 0, 30);
        assertCopy("t1", 0, 0, 30);
        assertCopy("t2", 0, 0, 30);
        assertCopy("u0", 0, 30, 30);
    }

    @Test
    void recordsThatTheSourceDeletesAboveTheStartAreARetentionGap() {
        beginUntilCreated("1012");
        source.trim(18);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, 18, 30);
        assertThat(world.ledger.entries.values())
                .singleElement()
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(Kind.RETENTION_GAP, 12L, 17L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "1012"})
    void aRecopyCopiesWhatWasLeftOut(String position) {
        begin(position);
        world.recover("t0", Permit.RECOPY);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, 0, 30);
        source.trim(6);
        world.crash(false);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, 6, 30);
        assertThat(described()).isNull();
        assertThat(world.broker.configs("t0")).doesNotContainKey(StartOffsets.CONFIG);
    }

    @Test
    void aDrainMovesAGroupBelowTheStartToItAndReportsThat() {
        begin("1012");
        world.source.groups.commit("old", "t0", 0, 6, source.epoch);
        world.source.groups.commit("recent", "t0", 0, 27, source.epoch);
        MirrorResponse drained =
                world.stop(new StopRequest(List.of("t0"), List.of(), Set.of(Permit.DRAIN), 30_000), () -> {});
        assertThat(drained.topics()).singleElement().satisfies(result -> {
            assertThat(result.errorCode()).as(result.errorMessage()).isZero();
            assertThat(result.errorMessage())
                    .contains(
                            "lag 0", "leaves out 12 offsets", "before the start position: old (t0-0 at 12, source 6)");
        });
        assertThat(world.groups.groups.get("old").get(new At("t0", 0)).offset()).isEqualTo(12);
        assertThat(world.groups.groups.get("recent").get(new At("t0", 0)).offset())
                .isEqualTo(27);
    }

    @ParameterizedTest
    @ValueSource(longs = {12, 30})
    void aFailbackKeepsWhatTheSourceHadLeftOut(long sourceStart) {
        begin("earliest");
        stop();
        world.source.configs.put("t0", Map.of(StartOffsets.CONFIG, "latest;0-" + sourceStart));
        source.trim(sourceStart);
        produce(source, 2);
        assertThat(start("t0").errorCode()).isZero();
        assertCopy("t0", 0, 0, 36);
        assertThat(described()).isNull();
        source.trim(33);
        world.run(SETTLE_MS);
        assertCopy("t0", 0, 33, 36);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void crashesDoNotMoveTheStart(long seed) {
        prepare(new SimWorld(seed), seed % 2 == 0 ? "latest" : "1014");
        world.startMirror();
        world.run(world.sim.latency(100));
        world.crash();
        runUntil(() -> world.broker.topics.containsKey("t0"));
        for (int crash = 0; crash < 8; crash++) {
            produce(source, 1);
            world.run(world.sim.latency(150));
            world.crash();
        }
        world.run(60_000);
        long start = seed % 2 == 0 ? 30 : 12;
        assertCopy("t0", 0, start, 54);
        assertThat(described().endOffset()).isEqualTo(start);
        assertThat(world.ledger.entries).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void leaderAndCoordinatorChangesDoNotMoveTheStart(long seed) {
        ClusterWorld cluster = new ClusterWorld(seed);
        prepare(cluster, seed % 2 == 0 ? "latest" : "1014");
        cluster.startMirror();
        runUntil(() -> world.broker.topics.containsKey("t0"));
        for (int change = 0; change < 8; change++) {
            produce(source, 1);
            world.run(world.sim.latency(150));
            int node = SimController.NODES.get(world.sim.random.nextInt(3));
            if (change % 4 == 1 && !cluster.isSilent(node)) {
                cluster.crashNode(node, 4000);
            } else if (change % 4 == 3) {
                cluster.controller.moveCoordinator();
            } else {
                cluster.controller.moveLeader(id("t0", 0));
            }
        }
        world.run(60_000);
        long start = seed % 2 == 0 ? 30 : 12;
        assertCopy("t0", 0, start, 54);
        assertThat(copy("t0", 0).followers)
                .isNotEmpty()
                .allMatch(replica -> replica.start == start && replica.end == 54);
        cluster.send(Command.STOP, new StopRequest(List.of("t0"), List.of(), Set.of(), 15_000));
        world.run(SETTLE_MS);
        assertThat(receipt().partitions().get(0).leftOut()).isEqualTo(new LeftOut(0, start));
        assertThat(world.ledger.entries).isEmpty();
    }
}
