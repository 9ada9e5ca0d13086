package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.MIRROR;
import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The failover that {@code failover.mode} and {@code failover.offset.gap} store. */
class StoredFailoverTest {
    private static final String MODE = "failover.mode";
    private static final String GAP = "failover.offset.gap";
    private static final String COSTLY = StatusCode.CUT_DISCARDS_MUCH.name();

    /** Mirrors two topics that share transactions, and one without any. */
    private static TransactionalId mirror(MirrorWorld world, Map<String, String> configs) {
        new Target(world.source);
        List.of("debits", "credits", "clicks").forEach(topic -> world.source.create(topic, 1));
        TransactionalId bank = new Transactions(world.source).register("bank", 7_000, 0, 2);
        bank.initialize();
        world.configs.put("topics.include", "debits,credits,clicks");
        world.configs.putAll(configs);
        world.startMirror();
        world.run(5_000);
        transfer(world, bank, 0);
        world.run(10_000);
        return bank;
    }

    private static void send(MirrorWorld world, TransactionalId bank, String topic) {
        bank.send(
                new TopicPartition(topic, 0), world.source.log(topic, 0), new SimpleRecord(world.nowMs(), new byte[8]));
    }

    private static void transfer(MirrorWorld world, TransactionalId bank, long openMs) {
        bank.begin();
        send(world, bank, "debits");
        world.run(openMs);
        send(world, bank, "credits");
        bank.end(true);
        bank.awaitCompletion();
    }

    /** The cut cannot keep a transfer whose credit is not mirrored. */
    private static void holdCut(MirrorWorld world, TransactionalId bank, long openMs) {
        ok(world.operator.pause("credits"));
        world.run(3_000);
        transfer(world, bank, openMs);
    }

    private static List<String> errors(MirrorWorld world) {
        return world.operator.check("all").findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(finding -> finding.notice().code())
                .toList();
    }

    private static void assertReceipt(MirrorWorld world, String topic, boolean atCut, long gap) {
        Receipt receipt = Stops.receipt(world, topic);
        assertThat(receipt.cut() != null).as("%s", receipt).isEqualTo(atCut);
        assertThat(gapOf(world, receipt)).isEqualTo(gap);
    }

    private static long gapOf(MirrorWorld world, Receipt receipt) {
        Receipt.Gap skipped = receipt.partitions().get(0).offsetGap();
        return skipped == null ? 0 : skipped.endOffset() - world.source.log(receipt.topic(), 0).end;
    }

    private static void cli(MirrorWorld world, String arguments) {
        Operator.CliResult result = world.operator.cli(("mirrors " + arguments).split(" "));
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    @Test
    @Tag("full")
    void aPlainFailoverGetsTheStoredChoiceAndADrainDoesNot() {
        simulate(1, world -> {
            mirror(world, Map.of(MODE, "consistent", GAP, "500"));
            StoredFailover stored = new StoredFailover("consistent", "500");
            assertThat(errors(world)).isEmpty();
            assertThat(world.operator.check("all").failover()).isEqualTo(stored);
            assertThat(world.operator.describe().health().failover()).isEqualTo(stored);
            ok(world.operator.drain("clicks", 30_000));
            assertReceipt(world, "clicks", false, 0);
            world.run(10_000);

            world.source.stopAll();
            world.run(90_000);
            assertThat(StoredFailover.of(
                            ok(world.operator.stop("all", Permit.DRY_RUN)).notices()))
                    .isEqualTo(stored);
            cli(world, "failover m --topics all");
            assertReceipt(world, "debits", true, 500);
        });
    }

    @Test
    void flagsOverrideTheModeAndTheGapIndependently() {
        simulate(1, world -> {
            mirror(world, Map.of(MODE, "latest", GAP, "500"));
            assertThat(List.of(
                            world.operator.stop("all", Permit.COVERED_OFFSETS, Permit.CONSISTENT),
                            world.operator.stop("all", Permit.NO_OFFSET_GAP, Permit.OFFSET_GAP),
                            world.operator.stop("all", Mark.STORED_MODE)))
                    .allMatch(response -> errorOf(response) == Errors.INVALID_REQUEST.code());
            cli(world, "failover m --topics clicks --offset-gap none");
            assertReceipt(world, "clicks", false, 0);
            assertThat(world.topic("clicks").permits()).containsExactly(Permit.LATEST_OFFSETS);
            cli(world, "--stop --mirror m --topics debits --covered-offsets");
            assertReceipt(world, "debits", false, 500);
            assertThat(world.topic("debits").permits()).containsExactly(Permit.OFFSET_GAP);
            cli(world, "failover m --topics credits --offset-gap 7");
            assertReceipt(world, "credits", false, 7);
        });
    }

    @Test
    @Tag("full")
    void anotherCoordinatorResumesTheSameFailoverAlthoughTheConfigsHaveChanged() {
        simulate(1, 3, Map.of(), world -> {
            mirror(world, Map.of(MODE, "consistent", GAP, "500", "failover.consistent", "true"));
            world.source.stopAll();
            Node coordinator = world.world.node(
                    world.auditor.image().coordinatorShard(MIRROR).orElseThrow().leader());
            var request = new MirrorTopicsRequest(MIRROR, List.of("all"), List.of(), List.of(), "a", null, null);
            world.operator.via(coordinator, () -> {
                world.operator.async(() -> world.operator.command(PrivateApi.STOP_MIRROR_TOPICS, request));
                world.await(
                        "a stored operation",
                        () -> !world.auditor.operations().running().isEmpty());
            });
            world.kill(coordinator, false);
            world.run(3_000);
            ok(world.operator.alter(GAP, "none"));
            ok(world.operator.alter(MODE, "latest"));
            world.run(20_000);

            MirrorResponse repeated = ok(world.operator.command(PrivateApi.STOP_MIRROR_TOPICS, request));
            assertThat(StoredFailover.of(repeated.notices())).isEqualTo(new StoredFailover("consistent", "500"));
            Receipt receipt = Stops.receipt(world, "debits");
            assertThat(receipt.cut()).isNotNull();
            // A new coordinator widens the gap for the lag checkpoints that it may have missed.
            assertThat(gapOf(world, receipt)).isBetween(500L, 600L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void aCutThatDiscardsMoreThanAMinuteNeedsAFlag(boolean toCut) {
        simulate(1, world -> {
            TransactionalId bank = mirror(world, Map.of(MODE, "consistent"));
            holdCut(world, bank, 0);
            world.run(50_000);
            transfer(world, bank, 0);
            world.run(20_000);
            assertThat(errors(world)).doesNotContain(COSTLY);
            // An event time must not hide the record.
            world.source.log("debits", 0).appendAt(1);
            world.run(2_000);
            assertThat(errors(world)).contains(COSTLY);

            world.source.stopAll();
            world.run(10_000);
            world.crash(false);
            world.run(20_000);
            for (MirrorResponse refused : List.of(
                    world.operator.stop("all", Permit.DRY_RUN),
                    world.operator.stop("all"),
                    world.operator.stop("all", Permit.FORCE))) {
                assertThat(refused.topics()).hasSize(3).allSatisfy(topic -> {
                    assertThat(topic.errorCode()).isNotZero();
                    assertThat(topic.causes().get(0).code()).isEqualTo(COSTLY);
                    assertThat(topic.causes().get(0).values())
                            .containsEntry("commits", "2")
                            .containsEntry("plainRecords", "1");
                });
            }
            assertThat(world.writable("debits", 0)).isFalse();
            cli(world, "failover m --topics all " + (toCut ? "--consistent" : "--covered-offsets"));
            assertReceipt(world, "debits", toCut, 1_000);
        });
    }

    @Test
    @Tag("full")
    void longTransactionsNeedNoFlag() {
        simulate(1, world -> {
            TransactionalId bank = mirror(world, Map.of(MODE, "consistent"));
            holdCut(world, bank, 65_000);
            bank.begin();
            send(world, bank, "debits");
            world.run(65_000);
            send(world, bank, "debits");
            world.source.log("clicks", 0).appendBatch(1, 8);
            world.run(2_000);
            world.source.stopAll();
            ok(world.operator.stop("all"));
            assertReceipt(world, "debits", true, 1_000);
        });
    }

    @Test
    void aLongOutageAndWrongTimestampsNeedNoFlag() {
        simulate(1, world -> {
            holdCut(world, mirror(world, Map.of(MODE, "consistent")), 0);
            world.source.log("debits", 0).appendAt(1);
            world.source.log("debits", 0).appendAt(Long.MAX_VALUE / 2);
            world.run(2_000);
            world.source.stopAll();
            world.run(120_000);
            world.crash(false);
            world.run(20_000);
            ok(world.operator.stop("all"));
            assertReceipt(world, "debits", true, 1_000);
        });
    }

    @Test
    void aMissingCutFailsTheCheckUnlessAnotherModeIsStored() {
        simulate(1, world -> {
            mirror(world, Map.of(MODE, "covered"));
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            ok(world.operator.alter(MODE, "consistent"));
            world.run(10_000);
            assertThat(errors(world)).hasSize(1);
            assertThat(errorOf(world.operator.stop("all"))).isNotZero();

            ok(world.operator.alter("failover.consistent", "true"));
            ok(world.operator.alter(MODE, "covered"));
            assertThat(errors(world)).isEmpty();
            ok(world.operator.stop("all"));
        });
    }
}
