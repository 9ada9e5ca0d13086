package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No single topic or group costs the others their cut. The group bank reads orders and writes debits and credits in transactions, and the group
 * audit reads logs without any.
 */
class CutSelectionsTest {
    private static final String OFFSETS = "__consumer_offsets";

    private MirrorWorld world;
    private TransactionalId bank;
    private long consumed;

    private void simulate(Runnable scenario) {
        simulate(1, Map.of(), scenario);
    }

    private void simulate(int nodes, Map<String, String> settings, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, settings, started -> {
            world = started;
            world.source.holes = 0;
            new Target(world.source);
            Transactions transactions = new Transactions(world.source);
            transactions.withdrawals = 0;
            transactions.duplicates = 0;
            List.of("orders", "debits", "credits", "logs", "archive").forEach(this::create);
            bank = transactions.register("bank", 7_000, -1, 2);
            bank.initialize();
            world.configs.put("topics.include", "orders,debits,credits,logs,new.*");
            world.configs.put("failover.consistent", "true");
            world.source.groups.commit("audit", "logs", 0, 2, -1);
            world.startMirror();
            world.run(4_000);
            transact("bank", "debits", "credits");
            scenario.run();
        });
    }

    private void create(String topic) {
        world.source.create(topic, 1).partitions.get(0).appendBatch(10, 8);
    }

    private void transact(String group, String... outputs) {
        bank.begin();
        for (String topic : outputs) {
            bank.send(
                    new TopicPartition(topic, 0),
                    world.source.log(topic, 0),
                    new SimpleRecord(world.source.env.wallMs(), null, new byte[1]));
        }
        bank.sendOffsets(group, Map.of(new TopicPartition("orders", 0), ++consumed));
        bank.end(true);
        bank.awaitCompletion();
        world.run(4_000);
    }

    /** The source dies with a transaction whose credit was never copied. */
    private void tear() {
        world.source.log("credits", 0).delayMs = Integer.MAX_VALUE;
        transact("bank", "debits", "credits");
        world.source.stopAll();
    }

    private Receipt receipt(String topic) {
        return Stops.receipt(world, topic);
    }

    private List<String> truncated() {
        return world.ledger().stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.BEYOND_CUT)
                .map(LedgerEntry::topic)
                .toList();
    }

    private void assertAtCut() {
        assertThat(List.of("orders", "debits", "credits"))
                .allMatch(topic -> receipt(topic).cut() != null);
        assertThat(truncated()).containsExactly("debits");
        assertThat(world.committed("bank", "orders", 0)).isEqualTo(1);
    }

    private MirrorResponse dryRun(String topics, Permit... permits) {
        return world.operator.stop(
                topics,
                Stream.concat(Stream.of(permits), Stream.of(Permit.DRY_RUN)).toArray(Permit[]::new));
    }

    private void assertRefused(StatusCode code, String topics, Permit... permits) {
        assertThat(TargetWorld.refusal(dryRun(topics, permits))).contains(code);
        assertThat(TargetWorld.refusal(world.operator.stop(topics, permits))).contains(code);
        assertThat(world.topic("debits").role().isMirrored()).isTrue();
    }

    private void assertWarns(StatusCode code, String topics, Permit... permits) {
        assertThat(ok(dryRun(topics, permits)).notices()).anyMatch(notice -> notice.is(code));
        ok(world.operator.stop(topics, permits));
    }

    private void awaitStopping() {
        world.world.nodes().forEach(node -> node.data().slow(100));
        var unused = world.operator.async(() -> world.operator.stop("all", Permit.CONSISTENT));
        world.await("the stop", () -> world.topic("debits").role().isStopping());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicThatIsMirroredAgainLeavesAStalledCutToTheOthers(boolean restores) {
        simulate(() -> {
            stallCut();
            ok(world.operator.stop("logs"));
            world.source.groups.commit("audit", "logs", 0, 8, -1);
            ok(restores ? world.operator.restore("logs") : world.operator.start("logs"));
            world.await("the sync", () -> world.committed("audit", "logs", 0) == 8);
            tear();
            world.crash(false);
            world.run(4_000);

            ok(world.operator.stop("logs"));
            assertThat(world.committed("audit", "logs", 0)).isEqualTo(8);
            ok(world.operator.stop("orders,debits,credits", Permit.CONSISTENT));
            assertAtCut();
        });
    }

    @Test
    void aRestoredTopicWithTransactionsIsNamedUntilItEntersTheCutAgain() {
        simulate(() -> {
            stallCut();
            ok(world.operator.stop("credits", Permit.FORCE));
            ok(world.operator.restore("credits"));
            assertThat(ok(dryRun("all", Permit.CONSISTENT, Permit.FORCE)).notices())
                    .anyMatch(notice -> notice.is(StatusCode.CUT_TOPICS_TORN));

            world.source.hidden.clear();
            world.run(20_000);
            tear();
            assertThat(ok(world.operator.stop("all", Permit.CONSISTENT)).notices())
                    .anyMatch(notice -> notice.is(StatusCode.CUT_REACHED))
                    .noneMatch(notice -> notice.is(StatusCode.CUT_TOPICS_TORN));
            assertThat(truncated()).containsExactly("debits");
        });
    }

    private void stallCut() {
        world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
        world.crash(false);
        world.run(4_000);
    }

    @ParameterizedTest
    @CsvSource({"1,COVERED_OFFSETS", "3,CONSISTENT"})
    @Tag("full")
    void aTopicWithoutTransactionsFailsOverFirst(int nodes, Permit mode) {
        simulate(nodes, Map.of(), () -> {
            tear();
            ok(world.operator.stop("logs", mode));
            assertThat(receipt("logs").cut() != null).isEqualTo(mode == Permit.CONSISTENT);
            assertThat(world.operator.describe().health().cut().isProven()).isTrue();
            world.applications.commit("audit", "logs", 0, 7);
            world.applications.end(world.applications.begin("local", "logs", 0), true);
            world.crash(false);
            world.run(5_000);

            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertAtCut();
            assertThat(world.committed("audit", "logs", 0)).isEqualTo(7);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"CONSISTENT", "COVERED_OFFSETS"})
    void aTopicWithoutTransactionsKeepsTheCutAfterAllOthers(Permit mode) {
        simulate(() -> {
            tear();
            ok(world.operator.stop("orders|debits|credits", mode));
            ok(world.operator.stop("logs", Permit.CONSISTENT));
            assertThat(receipt("logs").cut()).isNotNull();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void twoFailoversAtOnceBothReachTheCut(int delayMs) {
        simulate(() -> {
            tear();
            world.world.node(1).data().slow(20);
            var first = world.operator.async(() -> world.operator.stop("logs", Permit.CONSISTENT));
            world.run(delayMs);
            ok(world.operator.stop("orders|debits|credits", Permit.CONSISTENT));
            world.await("the first failover", first::isDone);
            assertThat(receipt("logs").cut()).isNotNull();
            assertAtCut();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "credits"})
    void theInputOrOutputOfTransactionsGoesAloneOnlyByForce(String topic) {
        simulate(() -> {
            tear();
            assertRefused(StatusCode.CUT_NEEDS_TOPICS, topic, Permit.CONSISTENT, Permit.FORCE);
            assertRefused(StatusCode.CUT_WOULD_BE_SPENT, topic, Permit.COVERED_OFFSETS);
            assertWarns(StatusCode.CUT_WOULD_BE_SPENT, topic, Permit.COVERED_OFFSETS, Permit.FORCE);
            assertRefused(StatusCode.CUT_TOPICS_STOPPED, "all", Permit.CONSISTENT);
            ok(world.operator.stop("debits"));
        });
    }

    /** The stored cut stays as it is, while records and offsets still arrive. */
    private void freezeCut() {
        ok(world.operator.alter("groups.sync.interval.ms", "1000"));
        world.source.unreadable.add(Transactions.OFFSETS);
        world.run(3_000);
    }

    @Test
    void aFirstTransactionAfterTheCutCountsToo() {
        simulate(() -> {
            freezeCut();
            transact("bank", "debits", "logs");
            world.source.stopAll();
            assertRefused(StatusCode.CUT_WOULD_BE_SPENT, "logs", Permit.COVERED_OFFSETS);
            assertRefused(StatusCode.CUT_NEEDS_TOPICS, "logs", Permit.CONSISTENT);
            ok(world.operator.stop("logs", Permit.COVERED_OFFSETS, Permit.FORCE));
            assertRefused(StatusCode.CUT_UNPROVEN, "all", Permit.CONSISTENT);
        });
    }

    @Test
    void aGroupThatGoesFirstDoesNotPassTheCut() {
        simulate(() -> {
            freezeCut();
            transact("bank", "debits");
            world.source.log("debits", 0).appendBatch(1, 8);
            world.source.groups.commit("audit", "logs", 0, 9, -1);
            world.run(4_000);
            world.source.stopAll();
            assertThat(world.committed("audit", "logs", 0)).isEqualTo(9);

            assertWarns(StatusCode.OFFSETS_GO_BACK, "logs", Permit.COVERED_OFFSETS);
            assertThat(world.committed("audit", "logs", 0)).isEqualTo(2);
            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertAtCut();
        });
    }

    @Test
    void allIncludesTheTopicsThatTheCutLacks() {
        simulate(() -> {
            transact("bank", "debits", "archive");
            freezeCut();
            List.of("new-plain", "new-output").forEach(this::create);
            world.source.log("new-plain", 0).appendBatch(5, 8);
            world.source.log("new-plain", 0).trim(10);
            ok(world.operator.start("archive|new.*"));
            transact("bank", "debits", "new-output");
            world.awaitEqual();
            world.source.stopAll();

            assertWarns(StatusCode.CUT_OMITS_TOPICS, "all", Permit.CONSISTENT);
            assertThat(truncated()).containsExactlyInAnyOrder("debits", "new-output");
            assertThat(world.committed("bank", "orders", 0)).isEqualTo(2);
            assertThat(world.operator.receipts())
                    .hasSize(7)
                    .allMatch(receipt -> !receipt.cutMissed()
                            && (receipt.cut() == null) == receipt.topic().equals("archive"));
            assertThat(receipt("archive").maySkip()).contains(StatusCode.CUT_OMITS_TOPICS.name());
            assertThat(receipt("logs").maySkip()).contains(StatusCode.CUT_TOPICS_BEHIND.name());
        });
    }

    private void createShareGroup(String group) {
        AlterShareGroupOffsetsResponseData response = world.applications.client.send(
                world.applications.client.coordinator((byte) 0, group),
                new AlterShareGroupOffsetsRequestData().setGroupId(group),
                AlterShareGroupOffsetsResponseData.class);
        assertThat(response.errorCode()).isZero();
    }

    @Test
    void aGroupOfAnotherTypeIsNamedAndLeftOut() {
        simulate(() -> {
            createShareGroup("trial");
            world.source.groups.commit("trial", "logs", 0, 3, -1);
            world.run(3_000);
            tear();
            assertWarns(StatusCode.CUT_GROUPS_UNSET, "all", Permit.CONSISTENT);
            assertAtCut();
            assertThat(receipt("logs").maySkip()).contains(StatusCode.CUT_GROUPS_UNSET.name());
        });
    }

    @Test
    void aTransactionalGroupOfAnotherTypeNeedsForceAndVoidsTheGuarantee() {
        simulate(() -> {
            createShareGroup("trial");
            transact("trial", "debits");
            tear();
            assertRefused(StatusCode.CUT_GROUPS_BLOCKED, "all", Permit.CONSISTENT);
            assertWarns(StatusCode.CUT_GROUPS_BLOCKED, "all", Permit.CONSISTENT, Permit.FORCE);
            assertThat(world.operator.receipts()).hasSize(4).allMatch(Receipt::cutMissed);
            assertThat(world.committed("bank", "orders", 0)).isEqualTo(1);
        });
    }

    @Test
    void theGroupsOfAFullCoordinatorAreNamedAndLeftOut() {
        simulate(1, Map.of("coordinator.state.max.bytes", "30000", "offsets.topic.num.partitions", "1"), () -> {
            IntStream.range(0, 80).forEach(i -> world.source.groups.commit("flood-" + i, "logs", 0, 1, -1));
            world.run(10_000);
            tear();
            assertWarns(StatusCode.CUT_GROUPS_UNSET, "all", Permit.CONSISTENT);
            assertAtCut();
            assertThat(receipt("logs").maySkip()).contains(StatusCode.CUT_GROUPS_UNSET.name());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void anAbsentGroupCoordinatorKeepsNoTopicReadOnly(boolean duringStop) {
        simulate(3, Map.of("offsets.topic.replication.factor", "1", "offsets.topic.num.partitions", "3"), () -> {
            tear();
            Node victim = world.leader(OFFSETS, (Utils.abs("bank".hashCode()) + 1) % 3);
            if (duringStop) {
                awaitStopping();
            }
            world.kill(victim, false);
            world.world.nodes().forEach(node -> node.data().slow(0));
            if (!duringStop) {
                world.run(15_000);
                assertRefused(StatusCode.CUT_OFFSETS_FAILED, "all", Permit.CONSISTENT);
                return;
            }
            world.run(30_000);
            assertThat(world.operator.describe().health().notes())
                    .anyMatch(note -> note.is(StatusCode.CUT_OFFSETS_FAILED));
            world.await("the release", 90_000, () -> world.writable("debits", 0));
            assertThat(world.committed("bank", "orders", 0)).isEqualTo(1);
            world.await("the receipt", () -> world.auditor.stores().hasReceipt(world.topic("debits")));
            // The audit sees the receipt before it is committed.
            world.run(1_000);
            assertThat(receipt("debits").cutMissed()).isTrue();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aPartitionWithoutALeaderKeepsNoOtherReadOnly(boolean duringStop) {
        simulate(3, Map.of("default.replication.factor", "1"), () -> {
            Node victim = world.leader("debits", 0);
            new Applications(world.world).admin.reassign(new TopicPartition("orders", 0), List.of(victim.id() % 3 + 1));
            world.run(10_000);
            tear();
            List<String> shared = List.of("orders", "debits", "credits");
            List<String> others = shared.stream()
                    .filter(topic -> world.leader(topic, 0) != victim)
                    .toList();
            if (duringStop) {
                awaitStopping();
            }
            world.kill(victim, false);
            world.world.nodes().forEach(node -> node.data().slow(0));
            world.run(30_000);
            if (duringStop) {
                assertThat(world.operator.describe().health().notes())
                        .anyMatch(note -> note.is(StatusCode.CUT_NOT_REACHED));
            } else {
                assertRefused(StatusCode.CUT_LOG_UNREADABLE, "all", Permit.CONSISTENT, Permit.FORCE);
                assertRefused(StatusCode.CUT_NEEDS_TOPICS, String.join("|", others), Permit.CONSISTENT);
                assertWarns(StatusCode.CUT_TOPICS_TORN, String.join("|", others), Permit.CONSISTENT, Permit.FORCE);
            }
            world.await("the release", 90_000, () -> world.writable(others.get(0), 0));

            world.restartAll();
            world.run(15_000);
            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertThat(truncated()).containsExactly("debits");
            assertThat(world.committed("bank", "orders", 0)).isEqualTo(1);
            assertThat(world.operator.receipts()).allMatch(receipt -> receipt.cutMissed() == duringStop);
        });
    }
}
