package io.kagami.sim.cut;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.KeptSurvival;
import io.kagami.sim.bucket.Recovered;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@link Pipelines} run on the source throughout, and the {@link CutAudit} judges each receipt. */
class ConsistentFailoverTest {
    private static final String ALL = ".*";
    private static final String KEEP_CUT = "failover.consistent";
    private static final TopicPartition SHARED = new TopicPartition("tangled", 0);
    private static final TopicPartition LAGGING = new TopicPartition("tangled", 1);

    private MirrorWorld world;
    private Transactions transactions;
    private Pipelines pipelines;
    private CutAudit audit;

    private void simulate(Runnable scenario) {
        simulate(1, PipelineMix.steady(2, -1), scenario);
    }

    private void simulate(int nodes, PipelineMix mix, Runnable scenario) {
        Map<String, String> settings = new HashMap<>(Pipelines.SETTINGS);
        settings.putAll(Map.of("mirror.state.topic.num.partitions", "1", "replica.lag.time.max.ms", "4000"));
        MirrorWorld.simulate(1, nodes, settings, simulated -> {
            world = simulated;
            Target target = new Target(world.source);
            transactions = new Transactions(world.source);
            pipelines = new Pipelines(world, target, transactions, mix);
            audit = new CutAudit(world, pipelines, Set.of());
            world.source.create(SHARED.topic(), 2);
            world.run(2_000);
            scenario.run();
        });
    }

    private void awaitCut(String what, Predicate<CutStatus> condition) {
        for (long endMs = world.nowMs() + 60_000; ; world.run(500)) {
            CutStatus status = world.operator.describe().health().cut();
            if (status != null && condition.test(status)) {
                return;
            }
            assertThat(world.nowMs()).as("%s, but it is %s", what, status).isLessThan(endMs);
        }
    }

    private void awaitFreshCut() {
        awaitCut(
                "a fresh cut",
                cut -> cut.isProven() && cut.ageMs() < 3_000 && cut.notes().isEmpty());
    }

    private void startWithCut() {
        world.startMirror();
        awaitFreshCut();
    }

    /** Leaves a transaction that must be dropped, and one that is kept although its marker follows the other's. */
    private void tangle(int version) {
        transactions.duplicates = 0;
        transactions.withdrawals = 0;
        TransactionalId kept = transactions.register("kept", 70_000, -1, version);
        TransactionalId torn = transactions.register("torn", 70_001, -1, version);
        world.source.log(LAGGING.topic(), LAGGING.partition()).delayMs = Integer.MAX_VALUE;
        for (TransactionalId producer : List.of(kept, torn)) {
            producer.initialize();
            producer.begin();
        }
        send(kept, SHARED, "kept");
        send(torn, SHARED, "torn");
        send(torn, LAGGING, "torn");
        for (TransactionalId producer : List.of(torn, kept)) {
            producer.end(true);
            producer.awaitCompletion();
        }
        world.run(3_000);
    }

    private void send(TransactionalId producer, TopicPartition partition, String value) {
        producer.send(
                partition,
                world.source.log(partition.topic(), partition.partition()),
                new SimpleRecord(world.source.env.wallMs(), null, Utils.utf8(value)));
    }

    private void assertUntangled() {
        assertThat(Snapshot.ofRequests(world.applications, SHARED, List.of()).visible())
                .extracting(record -> Utils.utf8(record.value()))
                .containsExactly("kept");
        assertThat(world.ledger())
                .filteredOn(entry -> entry.topic().equals(SHARED.topic()))
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(LedgerEntry.Kind.BEYOND_CUT, 2L, 3L));
    }

    private static Stream<String> topics() {
        return Stream.concat(Pipelines.TOPICS.stream(), Stream.of(SHARED.topic()));
    }

    private boolean haveReceipts() {
        return topics().allMatch(name -> world.auditor.stores().hasReceipt(world.topic(name)));
    }

    private void assertReachedCut() {
        world.await("the receipts", this::haveReceipts);
        assertThat(topics())
                .allSatisfy(name -> assertThat(world.auditor
                                .stores()
                                .receipt(world.topic(name))
                                .orElseThrow()
                                .cut())
                        .as(name)
                        .isNotNull());
        audit.readBack();
        assertThat(audit.facts()).contains(CutAudit.Fact.CUT);
    }

    private void failOver() {
        Operator.ok(world.operator.stop(ALL));
        assertReachedCut();
    }

    /** Returns the reason. */
    private Notice assertRefused(String selection, StatusCode code) {
        List<Long> before =
                topics().map(name -> world.topic(name).desiredIndex()).toList();
        assertThat(TargetWorld.refusal(world.operator.stop(selection, Permit.CONSISTENT, Permit.DRY_RUN)))
                .containsOnly(code);
        MirrorResponse response = world.operator.stop(selection, Permit.CONSISTENT);
        assertThat(TargetWorld.refusal(response)).containsOnly(code);
        assertThat(topics().map(name -> world.topic(name).desiredIndex())).isEqualTo(before);
        assertThat(world.ledger()).noneMatch(entry -> entry.kind() == LedgerEntry.Kind.BEYOND_CUT);
        return response.topics().get(0).causes().get(0);
    }

    private void assertUnproven(StatusCode cause) {
        awaitCut(
                cause.name(),
                cut -> cut.notes().stream()
                        .anyMatch(note -> cause.name().equals(note.values().get(Notice.CAUSE))));
        assertThat(assertRefused(ALL, StatusCode.CUT_UNPROVEN).values()).containsEntry(Notice.CAUSE, cause.name());
    }

    @ParameterizedTest
    @ValueSource(longs = {World.FLOOR_BYTES * 3 / 4, World.FLOOR_BYTES / 8, 0})
    @Tag("full")
    void fullDisksNeitherHoldUpTheFailoverNorCostTheRecordsBeyondTheCut(long freeBytes) {
        simulate(3, PipelineMix.steady(2, -1), () -> {
            startWithCut();
            tangle(2);
            world.world.nodes().forEach(node -> node.data().leaveFree(freeBytes));
            world.run(20_000);

            Operator.ok(world.operator.stop(ALL, Permit.FORCE));

            Stream<RecordBatch> kept = world.ledger().stream()
                    .filter(entry -> entry.topic().equals(SHARED.topic()) && entry.salvaged() != null)
                    .flatMap(entry -> world.world.salvaged(entry).stream());
            Stream<RecordBatch> present =
                    world.log(SHARED.topic(), 0).batches().values().stream().map(ReplicaLog.Stored::header);
            assertThat(Stream.concat(kept, present))
                    .anyMatch(batch -> batch.isControlBatch() && batch.baseOffset() == 3);
            assertThat(world.auditor
                                    .stores()
                                    .receipt(world.topic(SHARED.topic()))
                                    .orElseThrow()
                                    .cut()
                            != null)
                    .isEqualTo(freeBytes > World.FLOOR_BYTES / 2);
        });
    }

    @Test
    void aRelaySendsNothingBeyondTheCutAndItsTargetGetsTheCutsState() {
        simulate(() -> {
            Source next = world.source.newCluster("next-cluster");
            new Target(next).allowAll();
            Operator relay = new Operator(world.world, "next", world.auditor);
            world.configs.put("failover.mode", "consistent");
            startWithCut();
            Operator.ok(relay.create(Map.of("bootstrap.servers", next.bootstrapServers())));
            Operator.ok(relay.push(ALL, Permit.ACCEPT_MARKERS));
            world.await("pushed results", () -> next.log(Pipelines.OUTPUT, 0).end > 10);
            List<Source.Topic> created = List.copyOf(next.topics.values());
            tangle(2);
            world.await(
                    "an open transaction", () -> world.source.log(Pipelines.OUTPUT, 0).firstUnstable < Long.MAX_VALUE);
            world.source.stopAll();
            pipelines.pause();

            Operator.ok(world.operator.stop(ALL));
            assertReachedCut();
            assertUntangled();
            List<String> groups = List.of(Pipelines.ROUTER, Pipelines.COUNTER, Pipelines.COPIER);
            Map<TopicPartition, Snapshot> atCut = new HashMap<>();
            Stream.concat(Pipelines.PARTITIONS.stream(), Stream.of(SHARED, LAGGING))
                    .forEach(partition ->
                            atCut.put(partition, Snapshot.ofRequests(world.applications, partition, groups)));
            Operator.ok(relay.handOver(ALL, 60_000));

            assertThat(next.topics.values()).containsExactlyElementsOf(created);
            atCut.forEach((partition, judged) -> {
                List<Record> visible = ReadCommitted.visible(
                        next.log(partition.topic(), partition.partition()).history.values().stream()
                                .map(SourceLog.Batch::decode)
                                .toList());
                assertThat(contents(visible)).as("%s", partition).containsAllEntriesOf(contents(judged.visible()));
                assertThat(visible)
                        .allMatch(record -> partition.topic().equals(Pipelines.CHANGELOG)
                                || contents(judged.visible()).containsKey(record.offset()));
                judged.offsets()
                        .forEach((group, offset) -> assertThat(Optional.ofNullable(next.groups
                                                .committed
                                                .getOrDefault(group, Map.of())
                                                .get(new PartitionName(partition.topic(), partition.partition())))
                                        .map(GroupPosition::offset)
                                        .orElse(-1L))
                                .isEqualTo(offset));
            });
        });
    }

    private static Map<Long, SimpleRecord> contents(List<Record> records) {
        return records.stream().collect(Collectors.toMap(Record::offset, SimpleRecord::new));
    }

    private SimBucket startBackup() {
        SimBucket bucket = new SimBucket(world.world);
        world.world.nodes().forEach(node -> node.settings().putAll(SimBucket.settings(2_000, 600_000)));
        world.crash(false);
        return bucket;
    }

    @Test
    @Tag("full")
    void theRecordsBeyondTheCutOutlastEachDiskAndTheCluster() {
        simulate(3, PipelineMix.steady(2, -1), () -> {
            SimBucket bucket = startBackup();
            startWithCut();
            tangle(2);
            SourceLog log = world.source.log(SHARED.topic(), SHARED.partition());
            Map<Long, SimpleRecord> beyond = new HashMap<>();
            TransactionalId later = transactions.register("later", 70_002, -1, 2);
            later.initialize();
            for (boolean commit : List.of(true, false, true)) {
                SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), Utils.utf8("at " + log.end));
                if (commit) {
                    beyond.put(log.end, record);
                }
                later.begin();
                later.send(SHARED, log, record);
                later.end(commit);
                later.awaitCompletion();
            }
            world.run(3_000);

            Operator.ok(world.operator.stop(ALL, Permit.CONSISTENT));

            new KeptSurvival(world, SHARED.topic(), KeptItem.Cause.DISCARDED)
                    .assertOutlastEachDiskAndTheCluster(bucket, beyond, 0);
        });
    }

    @Test
    void aRecoveryOfOneTopicReachesTheCutAndNamesTheOthers() {
        simulate(() -> {
            SimBucket bucket = startBackup();
            startWithCut();
            tangle(2);
            Recovered recovered = new Recovered(world.world, "drill", SimBucket.settings(2_000, 600_000))
                    .open(bucket.awaitPoint(), "--topics", SHARED.topic());

            world.operator.via(
                    recovered.node,
                    () -> assertThat(TargetWorld.codes(Operator.ok(world.operator.stop(ALL, Permit.CONSISTENT))
                                    .notices()))
                            .contains(StatusCode.CUT_REACHED, StatusCode.CUT_TOPICS_TORN));
            assertThat(Snapshot.ofRequests(recovered.applications, SHARED, List.of())
                            .visible())
                    .extracting(record -> Utils.utf8(record.value()))
                    .containsExactly("kept");
        });
    }

    @Test
    @Tag("full")
    void aFrozenClusterFailsOverToTheCutOfItsPoint() {
        simulate(() -> {
            startWithCut();
            tangle(2);
            world.freeze();
            world.source.log(LAGGING.topic(), LAGGING.partition()).delayMs = 0;
            world.run(20_000);
            failOver();
            assertUntangled();
        });
    }

    @Test
    @Tag("full")
    void aClusterWithoutHeapForAKeptRangeFailsOverToTheCut() {
        simulate(3, PipelineMix.steady(2, -1), () -> {
            startWithCut();
            world.restartWithHeap(world.world.node(world.coordinator().id() % 3 + 1), 600_000);
            awaitFreshCut();
            tangle(2);

            failOver();

            assertUntangled();
            assertThat(world.world.image().topicIndex().hasKeptRanges()).isFalse();
        });
    }

    /** Records and offsets arrive, and the ordinary failover works. */
    private void assertMirrorsWithoutCut() {
        pipelines.hold();
        world.awaitEqual();
        long routed = pipelines.committed(Pipelines.ROUTER, new TopicPartition(Pipelines.INPUT, 0));
        assertThat(routed).isPositive();
        world.await("the offsets", () -> world.committed(Pipelines.ROUTER, Pipelines.INPUT, 0) == routed);
        Operator.ok(world.operator.stop(ALL));
        assertThat(world.operator.receipts()).isNotEmpty().allMatch(receipt -> receipt.cut() == null);
    }

    @Test
    void theSourcesTailHasTheDroppedTransactionButNotTheKeptOne() {
        simulate(1, PipelineMix.steady(2, -1), () -> {
            startWithCut();
            tangle(2);
            failOver();
            new Target(world.source).allowAll(); // Only a target serves read_committed fetches.
            world.run(16_000);
            assertThat(TargetWorld.codes(world.operator.describe().health().notes()))
                    .contains(StatusCode.SOURCE_TAIL);

            assertThat(TargetWorld.codes(Operator.ok(world.operator.salvage(SHARED.topic()))))
                    .contains(StatusCode.TAIL_RECOMPUTED);
            assertThat(world.ledger())
                    .filteredOn(entry -> entry.kind() == LedgerEntry.Kind.TAIL_SALVAGED)
                    .extracting(LedgerEntry::partition, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactlyInAnyOrder(tuple(SHARED.partition(), 1L, 1L), tuple(LAGGING.partition(), 0L, 0L));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("full")
    void theCommandKeepsWholeTransactionsOfEitherVersion(int version) {
        simulate(1, PipelineMix.steady(version, -1), () -> {
            startWithCut();
            tangle(version);
            world.source.stopAll();
            assertThat(world.operator
                            .cli("mirrors", "failover", MirrorWorld.MIRROR, "--topics", "all", "--consistent", "--yes")
                            .exitCode())
                    .isZero();
            assertReachedCut();
            assertUntangled();
            assertThat(world.operator.receipts())
                    .allMatch(receipt -> receipt.cut().counted() == (version == 1));
        });
    }

    @Test
    @Tag("full")
    void aSingleNodeFinishesDespiteAKillAtEveryStep() {
        simulate(() -> {
            startWithCut();
            tangle(2);
            world.source.stopAll();
            StopKiller killer = new StopKiller(world.world, Node::kill);
            for (String failpoint : StopKiller.FAILPOINTS) {
                killer.aim(failpoint, StopKiller.Victim.LEADER, 0);
                if (world.world.node(1).running()) {
                    world.operator.async(() -> world.operator.stop(ALL, Permit.CONSISTENT));
                }
                world.world.node(1).start();
                world.await(failpoint, () -> !killer.isAimed());
            }
            world.restartAll();
            assertReachedCut();
            assertUntangled();
        });
    }

    static Stream<Arguments> kills() {
        return StopKiller.FAILPOINTS.stream()
                .flatMap(failpoint ->
                        Stream.of(StopKiller.Victim.values()).map(victim -> Arguments.of(failpoint, victim)));
    }

    @Tag("full")
    @ParameterizedTest
    @MethodSource("kills")
    void threeNodesFinishDespiteAKill(String failpoint, StopKiller.Victim victim) {
        simulate(3, PipelineMix.steady(2, -1), () -> {
            startWithCut();
            tangle(2);
            world.source.stopAll();
            StopKiller killer = new StopKiller(world.world, Node::kill);
            killer.aim(failpoint, victim, 0);
            CompletableFuture<MirrorResponse> command =
                    world.operator.async(() -> world.operator.stop(ALL, Permit.CONSISTENT));
            world.await(failpoint, () -> !killer.isAimed());
            world.await("the other nodes to finish", () -> command.isDone() && haveReceipts());
            assertReachedCut();
            assertUntangled();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void theCutOutlastsARestartWithADeadSource(int nodes) {
        simulate(nodes, PipelineMix.steady(2, -1), () -> {
            startWithCut();
            tangle(2);
            world.source.stopAll();
            world.crash(false);
            world.run(5_000);
            failOver();
            assertUntangled();
        });
    }

    @Test
    void itIsRefusedIfTheConfigsTurnTheCutOff() {
        simulate(() -> {
            world.configs.put(KEEP_CUT, "false");
            world.startMirror();
            world.run(3_000);
            assertRefused(ALL, StatusCode.CUT_DISABLED);
            assertMirrorsWithoutCut();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {Transactions.OFFSETS, Transactions.STATES})
    void aDeniedTopicCostsOnlyTheCut(String topic) {
        simulate(() -> {
            world.source.unreadable.add(topic);
            world.startMirror();
            assertUnproven(StatusCode.CUT_DENIED);
            assertMirrorsWithoutCut();
        });
    }

    @Test
    void aHiddenTopicCostsTheCutUntilItAppears() {
        simulate(() -> {
            world.source.hidden.put(Transactions.OFFSETS, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.startMirror();
            assertUnproven(StatusCode.CUT_TOPIC_HIDDEN);
            world.source.hidden.clear();
            awaitFreshCut();
            failOver();
        });
    }

    @Test
    void anUnknownRecordVersionCostsOnlyTheCut() {
        simulate(() -> {
            transactions.stateVersion = 9;
            world.startMirror();
            assertUnproven(StatusCode.CUT_RECORD_UNKNOWN);
            assertMirrorsWithoutCut();
        });
    }

    /** The groups are then requested for no partition at all. */
    @Test
    void theLastCutStaysAfterTheSourceHasLostAllTopics() {
        simulate(() -> {
            startWithCut();
            pipelines.hold();
            topics().forEach(world.source.topics::remove);
            world.crash(false);
            world.run(10_000);
            Operator.ok(world.operator.stop(ALL, Permit.CONSISTENT, Permit.FORCE));
            assertReachedCut();
        });
    }

    @Test
    void itIsRefusedWhileATopicIsForwarded() {
        simulate(() -> {
            startWithCut();
            Operator.ok(world.operator.forward(SHARED.topic()));
            assertRefused(ALL, StatusCode.CUT_FORWARDED);
            Operator.ok(world.operator.forward(SHARED.topic(), Permit.OFF));
            awaitFreshCut();
            failOver();
        });
    }

    @Test
    void itIsRefusedForSomeOfTheTopics() {
        simulate(() -> {
            startWithCut();
            assertRefused(Pipelines.OUTPUT, StatusCode.CUT_NEEDS_TOPICS);
            failOver();
        });
    }

    @Test
    @Tag("full")
    void itIncludesANewTopicThatLags() {
        simulate(() -> {
            startWithCut();
            var log = world.source.create("third", 1).partitions.get(0);
            log.delayMs = Integer.MAX_VALUE;
            world.source.produce(log);
            world.run(10_000);
            failOver();
            assertThat(world.writable("third", 0)).isTrue();
        });
    }

    @Test
    @Tag("full")
    void aPausedTopicHoldsRetentionBackUntilTheCutIsDiscarded() {
        simulate(1, PipelineMix.steady(2, 2_000), () -> {
            world.configs.put("failover.consistent.stall.ms", "20000");
            startWithCut();
            Operator.ok(world.operator.pause(Pipelines.CHANGELOG));
            world.run(2_000);
            long beyondCut = world.log(Pipelines.OUTPUT, 0).end();
            world.run(10_000);
            assertThat(world.log(Pipelines.OUTPUT, 0).start()).isLessThan(beyondCut);
            Operator.ok(world.operator.stop(ALL, Permit.CONSISTENT, Permit.DRY_RUN));

            awaitCut("no cut", cut -> !cut.isProven());
            world.await("retention", () -> world.log(Pipelines.OUTPUT, 0).start() > beyondCut);
            assertRefused(ALL, StatusCode.CUT_UNPROVEN);

            Operator.ok(world.operator.resume(Pipelines.CHANGELOG));
            awaitFreshCut();
            failOver();
        });
    }

    @Test
    @Tag("full")
    void aFailoverGoesBackToWhereAPausedTopicHasStoppedTheCut() {
        simulate(1, PipelineMix.steady(1, 2_000), () -> {
            startWithCut();
            Operator.ok(world.operator.pause(Pipelines.CHANGELOG));
            world.run(10_000);
            failOver();
            assertThat(audit.facts()).contains(CutAudit.Fact.TRUNCATED);
        });
    }

    /** Leaves the changelog behind, so that the cut stays before the gap. */
    private void purgeUnmirroredRecords() {
        Stream.of(Pipelines.REPARTITION, Pipelines.CHANGELOG)
                .forEach(topic -> world.source.logs(topic).forEach(log -> log.delayMs = Integer.MAX_VALUE));
        world.run(8_000);
        pipelines.purge();
        world.source.logs(Pipelines.REPARTITION).forEach(log -> log.delayMs = 0);
        world.await(
                "the gap",
                () -> world.ledger().stream().anyMatch(entry -> entry.kind() == LedgerEntry.Kind.RETENTION_GAP));
        world.run(5_000);
    }

    @ParameterizedTest
    @CsvSource({"1,1", "3,2"})
    @Tag("full")
    void theCutOutlastsAPurgeOfUnmirroredRecords(int nodes, int version) {
        simulate(nodes, PipelineMix.steady(version, -1), () -> {
            startWithCut();
            purgeUnmirroredRecords();
            world.source.stopAll();
            failOver();
            assertThat(audit.facts()).contains(CutAudit.Fact.TRUNCATED);
        });
    }

    @Test
    @Tag("full")
    void anOrdinaryFailoverNamesTheGroupThatSkipsAPaddedGap() {
        simulate(() -> {
            startWithCut();
            purgeUnmirroredRecords();
            world.source.stopAll();
            world.crash(false);
            world.run(5_000);
            Operator.ok(world.operator.stop(ALL));
            assertThat(world.operator.receipts())
                    .filteredOn(receipt -> receipt.topic().equals(Pipelines.REPARTITION))
                    .singleElement()
                    .satisfies(receipt -> assertThat(receipt.maySkip()).contains(StatusCode.GROUPS_NOT_COVERED.name()));
        });
    }

    @Test
    @Tag("full")
    void theCutAndTheLogStartPassAPurgeOnceTheMirrorHasCaughtUp() {
        simulate(() -> {
            startWithCut();
            purgeUnmirroredRecords();
            world.source.logs(Pipelines.CHANGELOG).forEach(log -> log.delayMs = 0);
            awaitFreshCut();
            long start = world.source.log(Pipelines.REPARTITION, 0).start;
            world.await(
                    "the log start", () -> world.log(Pipelines.REPARTITION, 0).start() == start);
            failOver();
        });
    }

    @Test
    @Tag("full")
    void aRestoreCopiesTheDroppedTransactionsAgain() {
        simulate(() -> {
            startWithCut();
            tangle(2);
            failOver();
            assertUntangled();
            world.source.log(LAGGING.topic(), LAGGING.partition()).delayMs = 0;
            pipelines.hold();
            Operator.ok(world.operator.restore(ALL));
            world.awaitEqual();
            topics().forEach(world.auditor.claims()::checkRestored);

            pipelines.release();
            awaitFreshCut();
            failOver();
            assertThat(Snapshot.ofRequests(world.applications, SHARED, List.of())
                            .visible())
                    .extracting(record -> Utils.utf8(record.value()))
                    .containsExactly("kept", "torn");
        });
    }
}
