package io.kagami.sim.cut;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source's topics, or the mirror's coordinator, change while the mirror keeps a cut, with the default interval between discoveries. */
class ChangingTopicsTest {
    private static final long LOSS_MS_MAX = 5_000;
    private static final String LEDGER = "t-ledger";
    private static final String JOB_INPUT = "t-job-in";
    private static final String JOB_OUTPUT = "t-job-out";

    /** Of the accounts that were recreated. */
    private final Map<String, Integer> firstTransfers = new HashMap<>();

    private MirrorWorld world;
    private Source source;
    private Target target;
    private Transactions transactions;
    private TransactionalId bank;
    /** The topics that the bank writes together with {@link #LEDGER}. */
    private final List<String> accounts = new ArrayList<>();

    private int transfers;

    private void simulate(int nodes, int version, Runnable scenario) {
        Map<String, String> settings = new HashMap<>(Pipelines.SETTINGS);
        settings.putAll(
                Map.of("mirror.state.topic.num.partitions", "1", "mirror.metadata.refresh.interval.ms", "60000"));
        MirrorWorld.simulate(1, nodes, settings, simulated -> {
            world = simulated;
            source = world.source;
            target = new Target(source);
            transactions = new Transactions(source);
            bank = transactions.register("bank", 7_000, 0, version);
            bank.initialize();
            accounts.clear();
            firstTransfers.clear();
            List.of(LEDGER, JOB_INPUT, JOB_OUTPUT).forEach(topic -> source.create(topic, 1));
            world.configs.put("failover.consistent", "true");
            scenario.run();
        });
    }

    /** After the first cut, a job keeps a transaction with offsets open at all times. */
    private void start() {
        world.startMirror();
        world.run(10_000);
        assertRecent();
        TransactionalId job = transactions.register("job", 8_000, 0, 2);
        var process = world.world.newMachine("job").newProcess("job");
        process.spawn("job", () -> {
            job.initialize();
            while (process.alive()) {
                job.begin();
                source.log(JOB_INPUT, 0).put(record("input"));
                send(job, JOB_OUTPUT, "output");
                job.sendOffsets("job", Map.of(new TopicPartition(JOB_INPUT, 0), source.log(JOB_INPUT, 0).end));
                world.world.sleep(60_000);
                job.end(true);
            }
        });
        world.run(1_000);
    }

    private SimpleRecord record(String value) {
        return new SimpleRecord(source.env.wallMs(), Utils.utf8(value), Utils.utf8(value));
    }

    /** To the topic's last partition. */
    private void send(TransactionalId producer, String topic, String value) {
        int partition = source.logs(topic).size() - 1;
        producer.send(new TopicPartition(topic, partition), source.log(topic, partition), record(value));
    }

    private void transfer(String account) {
        String value = account + "/" + transfers++;
        bank.begin();
        send(bank, LEDGER, value);
        send(bank, account, value);
        bank.end(true);
        bank.awaitCompletion();
    }

    private void assertRecent() {
        CutStatus cut = world.operator.describe().health().cut();
        assertThat(cut.ageMs()).as("%s at %d ms", cut, world.nowMs()).isBetween(0L, LOSS_MS_MAX);
    }

    private List<String> values(String topic) {
        return IntStream.range(0, world.topic(topic).partitions())
                .mapToObj(
                        number -> Snapshot.ofRequests(world.applications, new TopicPartition(topic, number), List.of()))
                .flatMap(snapshot -> snapshot.visible().stream())
                .map(record -> Utils.utf8(record.value()))
                .toList();
    }

    private boolean hasCut(String topic) {
        return world.auditor.stores().receipt(world.topic(topic)).orElseThrow().cut() != null;
    }

    private void failOver() {
        source.stopAll();
        world.run(5_000);
        Operator.ok(world.operator.stop("all", Permit.CONSISTENT));
        assertThat(hasCut(LEDGER)).isTrue();
        assertThat(values(JOB_OUTPUT)).hasSize((int) Math.max(0, world.committed("job", JOB_INPUT, 0)));
    }

    private void assertExact(String account) {
        assertThat(hasCut(account)).as(account).isTrue();
        assertThat(values(account))
                .containsExactlyInAnyOrderElementsOf(values(LEDGER).stream()
                        .filter(value -> value.startsWith(account + "/")
                                && Integer.parseInt(value.substring(account.length() + 1))
                                        >= firstTransfers.getOrDefault(account, 0))
                        .toList());
    }

    /** Each topic is created, grown, and then deleted, excluded or recreated. It has a twin that the bank uses. */
    private void change(int step) {
        String topic = "t-" + step / 3;
        if (step % 3 == 0) {
            source.create(topic, 1).partitions.get(0).put(record("plain"));
            source.create(topic + "-account", 1);
            accounts.add(topic + "-account");
            return;
        }
        for (String name : List.of(topic, topic + "-account")) {
            if (step % 3 == 1) {
                source.addPartition(name, source.topics.get(name));
            } else if (step % 9 == 5) {
                Operator.ok(world.operator.alter("topics.exclude", "__.*," + topic + ".*"));
            } else {
                source.delete(name);
                if (step % 9 == 8) {
                    source.create(name, 1);
                    firstTransfers.put(name, transfers);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 22", "3, 2, 9"})
    @Tag("full")
    void theCutStaysRecentAndExact(int nodes, int version, int changes) {
        simulate(nodes, version, () -> {
            Pipelines pipelines = new Pipelines(world, target, transactions, PipelineMix.steady(version, -1));
            CutAudit audit = new CutAudit(world, pipelines, Set.of());
            start();
            int ticks = 6 * changes + world.random.nextInt(18);
            for (int tick = 0; tick < ticks; tick++) {
                if (tick % 6 == 0) {
                    change(tick / 6);
                }
                String account = accounts.get(accounts.size() - 1);
                if (source.topics.containsKey(account)) {
                    transfer(account);
                }
                source.log(LEDGER, 0).put(record("plain"));
                // The mirror is a second behind when the application purges its topic.
                for (SourceLog log : source.logs(Pipelines.REPARTITION)) {
                    log.delayMs = tick % 20 == 8 || tick % 20 == 9 ? Integer.MAX_VALUE : 0;
                }
                if (tick % 20 == 10) {
                    pipelines.purge();
                }
                world.run(400);
                assertRecent();
            }
            failOver();

            audit.readBack();
            assertThat(Pipelines.TOPICS).allMatch(this::hasCut);
            assertThat(world.ledger()).anyMatch(entry -> entry.kind() == LedgerEntry.Kind.RETENTION_GAP);
            assertThat(values(LEDGER)).filteredOn("plain"::equals).hasSizeGreaterThan(ticks - 10);
            accounts.stream()
                    .filter(account -> world.topic(account) != null && hasCut(account))
                    .forEach(this::assertExact);
        });
    }

    /** The job is in its second transaction throughout, so OffsetFetch withholds its offset from each successor. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("full")
    void aNewCoordinatorDoesNotWaitForTheOpenTransaction(int version) {
        simulate(3, version, () -> {
            source.create("t-credits", 1);
            start();
            world.run(70_000);
            for (int change = 0; change < 2; change++) {
                transfer("t-credits");
                world.failOver("__mirror_state", 0);
                transfer("t-credits");
                world.run(6_000);
                assertRecent();
                world.restartAll();
                world.run(3_000);
            }
            source.log("t-credits", 0).delayMs = Integer.MAX_VALUE;
            transfer("t-credits");
            world.run(1_000);
            failOver();

            assertExact("t-credits");
            assertThat(values("t-credits")).hasSize(4);
            assertThat(values(JOB_OUTPUT)).hasSize(1);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {Transactions.STATES, Transactions.OFFSETS})
    @Tag("full")
    void aNewCoordinatorWaitsIfTheRecordsSinceTheCutAreGone(String topic) {
        simulate(1, 2, () -> {
            start();
            world.run(70_000);
            world.kill(world.leader("__mirror_state", 0), false);
            bank.begin();
            bank.sendOffsets("bank", Map.of(new TopicPartition(LEDGER, 0), 0L));
            bank.end(true);
            bank.awaitCompletion();
            source.logs(topic).forEach(log -> log.trim(Math.min(log.end, log.firstUnstable)));
            world.restartAll();
            world.run(20_000);
            assertThat(world.operator.describe().health().cut().ageMs()).isGreaterThan(20_000);
            // Fetching the withheld offset renews the floor, which can then wait for the next transaction too.
            world.run(95_000);
            assertRecent();
            failOver();
        });
    }

    @ParameterizedTest
    @CsvSource({"0, topics.include", "700, topics.include", "3000, topics.include", "0, topics.started"})
    void aNewTopicIsExactWheneverTheSourceDies(int delayMs, String filter) {
        simulate(1, 1, () -> {
            world.configs.put(filter, world.configs.remove("topics.include"));
            start();
            source.create("t-new", 1);
            transfer("t-new");
            world.await("the topic", 3_000, () -> world.topic("t-new") != null);
            world.run(delayMs);
            failOver();
            assertExact("t-new");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeletedTopicKeepsItsLastCutUnlessThatCostsOtherRecords(boolean writesOn) {
        simulate(1, 2, () -> {
            source.create("t-credits", 1);
            transfer("t-credits");
            start();
            source.log("t-credits", 0).delayMs = Integer.MAX_VALUE;
            transfer("t-credits");
            source.delete("t-credits");
            world.run(10_000);
            if (writesOn) {
                source.log(LEDGER, 0).put(record("plain"));
            }
            world.run(2_000);
            assertRecent();
            failOver();

            assertThat(hasCut("t-credits")).isEqualTo(!writesOn);
            assertThat(values("t-credits")).hasSize(1);
            assertThat(values(LEDGER)).hasSize(writesOn ? 3 : 1);
        });
    }

    private List<Notice> check() {
        return world.operator.check("all").findings().stream()
                .map(finding -> finding.notice())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"false, 1200, 1", "true, 1200, 1", "false, 1500, 1000", "true, 1500, 1000", "true, 15000, 1000"})
    @Tag("full")
    void aPlainGroupSkipsNoUndiscoveredOutputWithoutNotice(boolean grows, int delayMs, int otherPartitions) {
        simulate(1, 2, () -> {
            source.create("other", otherPartitions);
            source.create("t-out", 1);
            source.log(LEDGER, 0).put(record("input"));
            source.groups.commit("worker", LEDGER, 0, 0, -1);
            start();
            // After this commit, the next read of a large source is not due for a while.
            source.groups.commit("reader", LEDGER, 0, 1, -1);
            world.run(3_000);
            if (grows) {
                source.addPartition("t-out", source.topics.get("t-out"));
            }
            SourceLog output = grows
                    ? source.log("t-out", 1)
                    : source.create("t-new", 1).partitions.get(0);
            output.delayMs = Integer.MAX_VALUE;
            output.put(record("output"));
            source.groups.commit("worker", LEDGER, 0, 1, -1);
            world.run(delayMs);
            assertRecent();
            failOver();

            var receipt = world.auditor.stores().receipt(world.topic(LEDGER)).orElseThrow();
            boolean compared = otherPartitions == 1 || delayMs > 10_000;
            assertThat(world.committedBeforeGap("worker", LEDGER, 0)).isEqualTo(compared ? 1 : 0);
            if (compared) {
                assertThat(receipt.maySkip()).contains(StatusCode.CUT_TOPICS_BEHIND.name());
            } else {
                assertThat(receipt.offsetsAgeMs()).isGreaterThanOrEqualTo(delayMs + 5_000L);
            }
        });
    }

    @Test
    void aRecreatedOutputTopicIsNamedForPlainGroups() {
        simulate(1, 2, () -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            source.create("t-out", 1);
            source.log(LEDGER, 0).put(record("input"));
            start();
            source.delete("t-out");
            source.create("t-out", 1);
            world.run(3_000);
            source.log("t-out", 0).put(record("output"));
            source.groups.commit("worker", LEDGER, 0, 1, -1);
            world.run(5_000);
            failOver();
            assertThat(world.auditor
                            .stores()
                            .receipt(world.topic(LEDGER))
                            .orElseThrow()
                            .maySkip())
                    .contains(StatusCode.CUT_TOPICS_BEHIND.name());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 200, 300, 400})
    void theOffsetsOfARecreatedTopicDoNotReachTheOldCopy(int intoRoundMs) {
        simulate(1, 2, () -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            source.create("t-in", 1);
            IntStream.range(0, 5).forEach(i -> source.log("t-in", 0).put(record("old")));
            source.groups.commit("worker", "t-in", 0, 1, -1);
            start();
            world.run(intoRoundMs);
            source.delete("t-in");
            source.create("t-in", 1);
            IntStream.range(0, 20).forEach(i -> source.log("t-in", 0).put(record("new")));
            source.groups.commit("worker", "t-in", 0, 4, -1);
            world.run(5_000);
            failOver();
            assertThat(world.committed("worker", "t-in", 0)).isOne();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aCommitInAPartitionThatARecreatedTopicLacksDoesNotHoldTheCut(int version) {
        simulate(1, version, () -> {
            start();
            source.create("t-brief", 2);
            transfer("t-brief");
            source.delete("t-brief");
            source.create("t-brief", 1);
            world.run(15_000);
            assertRecent();
            source.create("t-credits", 1);
            transfer("t-credits");
            world.run(5_000);
            failOver();
            assertExact("t-credits");
            assertThat(hasCut("t-brief")).isTrue();
        });
    }

    @Test
    void theCheckStatesOnlyTheLossThatTheAgeDoesNotImply() {
        simulate(1, 2, () -> {
            world.configs.put("failover.mode", "consistent");
            source.create("t-credits", 1);
            start();
            source.log("t-credits", 0).delayMs = Integer.MAX_VALUE;
            IntStream.range(0, 10).forEach(i -> transfer("t-credits"));
            world.run(500);
            assertThat(check()).noneMatch(notice -> notice.is(StatusCode.CUT_LOSES));
            source.delete("t-credits");
            world.run(12_000);
            assertRecent();
            assertThat(check()).contains(StatusCode.CUT_LOSES.of("plainRecords", 0, "commits", 10, "lostCommits", 10));
        });
    }

    @Test
    @Tag("full")
    void aTopicThatWasNeverMirroredIsNamedForTenMinutes() {
        simulate(1, 2, () -> {
            world.configs.put("failover.mode", "consistent");
            start();
            source.create("t-brief", 1);
            transfer("t-brief");
            source.delete("t-brief");
            world.run(590_000);
            assertThat(check()).anyMatch(notice -> notice.is(StatusCode.CUT_TOPICS_TORN));
            world.run(20_000);
            assertThat(check()).noneMatch(notice -> notice.is(StatusCode.CUT_TOPICS_TORN));
        });
    }

    @Test
    void anExistingTopicEntersAfterItsBackfill() {
        simulate(1, 1, () -> {
            source.create("archive", 1).partitions.get(0).delayMs = Integer.MAX_VALUE;
            transfer("archive");
            source.groups.commit("reader", "archive", 0, 1, -1);
            start();
            Operator.ok(world.operator.alter("topics.include", "t.*,archive"));
            for (int second = 0; second < 20; second++) {
                source.log("archive", 0).delayMs = second < 10 || second > 17 ? Integer.MAX_VALUE : 0;
                transfer("archive");
                world.run(1_000);
                assertRecent();
            }
            failOver();

            assertExact("archive");
            assertThat(values("archive")).hasSize(19);
            assertThat(world.committed("reader", "archive", 0)).isOne();
        });
    }

    @Test
    void neitherAPausedPlainTopicNorOneThatWasNeverMirroredHoldsTheCut() {
        simulate(1, 2, () -> {
            source.create("t-paused", 1);
            start();
            Operator.ok(world.operator.pause("t-paused"));
            world.run(1_000);
            source.log("t-paused", 0).put(record("plain"));
            source.create("t-brief", 1);
            transfer("t-brief");
            source.delete("t-brief");
            source.groups.commit("reader", LEDGER, 0, 2, -1);
            world.run(12_000);
            assertRecent();
            failOver();
            assertThat(world.committedBeforeGap("reader", LEDGER, 0)).isEqualTo(2);
        });
    }

    @Test
    void aGroupThatTheMirrorMayNotDescribeIsLeftOut() {
        simulate(1, 2, () -> {
            source.log(LEDGER, 0).put(record("plain"));
            start();
            source.groups.denied.add("hidden");
            List.of("hidden", "visible").forEach(group -> source.groups.commit(group, LEDGER, 0, 1, -1));
            world.run(5_000);
            assertThat(world.operator.check("all").findings())
                    .noneMatch(finding -> finding.notice().is(StatusCode.GROUPS_DENIED));
            failOver();

            assertThat(world.committed("hidden", LEDGER, 0)).isNegative();
            assertThat(world.committedBeforeGap("visible", LEDGER, 0)).isOne();
        });
    }

    @Test
    @Tag("full")
    void anAcceptOfADeletedAndARecreatedTopicKeepsTheCut() {
        simulate(1, 2, () -> {
            List.of("t-deleted", "t-recreated").forEach(topic -> source.create(topic, 1));
            start();
            transfer("t-deleted");
            source.log("t-recreated", 0).put(record("old"));
            world.run(5_000);
            source.delete("t-deleted");
            source.delete("t-recreated");
            source.create("t-recreated", 1);
            world.run(130_000);
            assertThat(Operator.ok(world.operator.accept("all")).topics()).hasSize(2);
            for (int i = 0; i < 60; i++) {
                assertRecent();
                world.run(500);
            }
            transfer("t-recreated");
            world.run(5_000);
            failOver();
            assertExact("t-recreated");
            assertThat(world.topic("t-deleted")).isNull();
        });
    }
}
