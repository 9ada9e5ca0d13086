package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirror topics that begin at the latest offset or at a timestamp. The source's record at offset N has the timestamp 1000 + N, in batches of three. */
class LateStartTest extends PartitionScenarios {
    private static final String POSITION = "topics.start.position";
    private static final long SETTLE_MS = 3000;

    LateStartTest() {
        settings.put("log.retention.ms", "-1");
    }

    /** The source has the offsets 0 to 29. */
    private void prepare(String position) {
        world.configs.put(POSITION, position);
        source = create("t0");
    }

    private SourceLog create(String topic) {
        return append(world.source.create(topic, 1).partitions.get(0), 10);
    }

    private static SourceLog append(SourceLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            log.appendAt(1000 + log.end, 1001 + log.end, 1002 + log.end);
        }
        return log;
    }

    private void begin(String position) {
        prepare(position);
        world.startMirror();
        world.awaitPhase("t0", Phase.MIRRORING);
        world.run(SETTLE_MS);
    }

    /** Returns when the topic exists and the source has not yet received a request for its partition. */
    private void beginUntilCreated(String position) {
        prepare(position);
        world.source.links().forEach(link -> link.delay(50, 0));
        world.startMirror();
        world.await("the topic", () -> world.topic("t0") != null);
    }

    private void awaitCopy(String topic, int partition, long start, long end) {
        world.await(topic + "-" + partition + " at [" + start + ", " + end + ")", 30_000, () -> {
            ReplicaLog log = world.state(topic, partition) == null ? null : world.log(topic, partition);
            return log != null
                    && log.start() == start
                    && log.end() == end
                    && world.state(topic, partition).phase() == Phase.MIRRORING;
        });
    }

    /** Waits for that range, and checks that the log keeps it. */
    private void assertCopy(long start, long end) {
        awaitCopy("t0", 0, start, end);
        world.run(SETTLE_MS);
        assertThat(List.of(copy().start(), copy().end())).containsExactly(start, end);
    }

    private Receipt stop() {
        ok(world.operator.stop("t0", Permit.FORCE));
        poll("the receipt", () -> !world.operator.receipts().isEmpty());
        List<Receipt> receipts = world.operator.receipts();
        assertThat(receipts).hasSize(1);
        return receipts.get(0);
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
        simulate(() -> {
            prepare(position);
            source.firstUnstable = firstUnstable;
            world.startMirror();
            awaitCopy("t0", 0, start, 30);
            append(source, 2);
            awaitCopy("t0", 0, start, 36);
            assertThat(stop().partitions().get(0).leftOut()).isEqualTo(LeftOut.of(0, start));
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void describeAndReceiptNeedNeitherTheSourceNorTheProcessThatStarted() {
        simulate(() -> {
            prepare("1014");
            world.source.configs.put("t0", Map.of("cleanup.policy", "compact,delete"));
            source.trim(3);
            world.startMirror();
            awaitCopy("t0", 0, 12, 30);
            source.trim(21);
            assertCopy(21, 30);
            world.source.stopAll();
            world.crash(false);
            world.run(SETTLE_MS);
            assertThat(status().leftOut()).isEqualTo(new MirrorLeftOut("1970-01-01T00:00:01.014Z", 3, 12, true));
            Receipt receipt = stop();
            assertThat(receipt.partitions())
                    .extracting(PartitionReceipt::leftOut)
                    .containsExactly(new LeftOut(3, 12));
            assertThat(receipt.differences().get(0)).contains("leaves out 9 offsets in 1 partition", "compacted");
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void aStartSaysWhatItLeavesOutAndNeverGuesses() {
        simulate(() -> {
            prepare("latest");
            world.configs.remove("topics.include");
            world.startMirror();
            world.source.refused = Errors.OFFSET_NOT_AVAILABLE;
            MirrorResponse refused = world.operator.start("t0");
            assertThat(errorOf(refused)).isNotZero();
            assertThat(message(refused)).contains("latest cannot be resolved: partition 0");
            world.source.refused = Errors.NONE;
            assertThat(message(world.operator.start("t0", Permit.DRY_RUN)))
                    .contains("would be created", "leaves out 30 offsets");
            assertThat(world.topic("t0")).isNull();
            assertThat(message(ok(world.operator.start("t0")))).contains("leaves out 30 offsets in 1 partition");
            assertCopy(30, 30);
        });
    }

    @Test
    void anEmptyLogKeepsItsStartAcrossAConfigChangeAndAStop() {
        simulate(() -> {
            beginUntilCreated("latest");
            assertThat(StartOffsets.of(world.topic("t0").configs()).leftOut(0)).isEqualTo(new LeftOut(0, 30));
            for (String position : List.of("1012", "latest")) {
                assertCopy(30, 30);
                ok(world.operator.alter(POSITION, position));
            }
            stop();
            append(source, 2);
            ok(world.operator.start("t0"));
            assertCopy(30, 36);
            assertThat(status().leftOut()).isEqualTo(new MirrorLeftOut("latest", 0, 30, false));
        });
    }

    @Test
    void aTopicThatExistsIgnoresThePosition() {
        simulate(() -> {
            SourceLog empty = world.source.create("t1", 1).partitions.get(0);
            begin("earliest");
            ok(world.operator.stop("t1", Permit.FORCE));
            ok(world.operator.alter(POSITION, "latest"));
            append(empty, 2);
            ok(world.operator.start("t1"));
            awaitCopy("t1", 0, 0, 6);
            assertCopy(0, 30);
        });
    }

    @Test
    void whatAppearsOnTheSourceLaterIsCopiedWhole() {
        simulate(() -> {
            begin("latest");
            world.source.addPartition("t0", world.source.topics.get("t0"));
            append(world.source.log("t0", 1), 10);
            create("t1");
            create("u0");
            awaitCopy("t0", 1, 0, 30);
            awaitCopy("t1", 0, 0, 30);
            create("t2");
            world.crash(false);
            awaitCopy("t2", 0, 0, 30);
            ok(world.operator.alter("topics.include", "[tu].*"));
            awaitCopy("u0", 0, 30, 30);
            assertCopy(30, 30);
        });
    }

    @Test
    void recordsThatTheSourceDeletesAboveTheStartAreARetentionGap() {
        simulate(() -> {
            beginUntilCreated("1012");
            source.trim(18);
            assertCopy(18, 30);
            assertThat(world.ledger())
                    .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(Kind.RETENTION_GAP, 12L, 17L));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "1012"})
    void aRecopyCopiesWhatWasLeftOut(String position) {
        simulate(() -> {
            begin(position);
            ok(world.operator.recover("t0", Permit.RECOPY));
            assertCopy(0, 30);
            source.trim(6);
            world.crash(false);
            assertCopy(6, 30);
            assertThat(status().leftOut()).isNull();
            assertThat(world.topic("t0").configs()).doesNotContainKey(StartOffsets.CONFIG);
        });
    }

    @Test
    void aDrainMovesAGroupBelowTheStartToItAndReportsThat() {
        simulate(() -> {
            begin("1012");
            world.source.groups.commit("old", "t0", 0, 6, source.epoch);
            world.source.groups.commit("recent", "t0", 0, 27, source.epoch);
            assertThat(message(ok(world.operator.drain("t0", 30_000))))
                    .contains(
                            "lag 0", "leaves out 12 offsets", "before the start position: old (t0-0 at 12, source 6)");
            assertThat(world.committed("old", "t0", 0)).isEqualTo(12);
            assertThat(world.committed("recent", "t0", 0)).isEqualTo(27);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {12, 30})
    void aFailbackKeepsWhatTheSourceHadLeftOut(long sourceStart) {
        simulate(() -> {
            begin("earliest");
            stop();
            world.source.configs.put("t0", Map.of(StartOffsets.CONFIG, "latest;0-" + sourceStart));
            source.trim(sourceStart);
            append(source, 2);
            ok(world.operator.start("t0"));
            assertCopy(0, 36);
            assertThat(status().leftOut()).isNull();
            source.trim(33);
            assertCopy(33, 36);
        });
    }

    @ParameterizedTest
    @CsvSource({"latest, 30", "1014, 12"})
    void crashesDoNotMoveTheStart(String position, long start) {
        simulate(() -> {
            prepare(position);
            world.startMirror();
            world.run(world.random.nextInt(100));
            world.crash();
            world.await("the topic", () -> world.topic("t0") != null);
            for (int crash = 0; crash < 5; crash++) {
                append(source, 1);
                world.run(world.random.nextInt(40 << crash));
                world.crash();
            }
            assertCopy(start, 45);
            assertThat(status().leftOut().endOffset()).isEqualTo(start);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void leaderAndCoordinatorChangesDoNotMoveTheStart() {
        simulate(1, 3, () -> {
            long start = world.random.nextBoolean() ? 30 : 12;
            beginUntilCreated(start == 30 ? "latest" : "1014");
            append(source, 1);
            world.run(world.random.nextInt(300));
            world.failOver("t0", 0);
            for (Node node : world.world.nodes()) {
                world.restartAll();
                append(source, 1);
                world.run(world.random.nextInt(300));
                node.stop().join();
            }
            world.restartAll();
            assertCopy(start, 42);
            world.await(
                    "the followers",
                    () -> world.world.nodes().stream()
                            .map(node -> world.auditor.log(node.id(), world.topic("t0"), 0))
                            .allMatch(log -> log != null && log.start() == start && log.end() == 42));
            assertThat(stop().partitions().get(0).leftOut()).isEqualTo(new LeftOut(0, start));
            assertThat(world.ledger()).isEmpty();
        });
    }
}
