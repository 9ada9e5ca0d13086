package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.DamagedRange;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.raft.store.StoreDamaged;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.fault.DiskAudit;
import io.kagami.sim.fault.Health;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged replicas are repaired from each other. The source is dead wherever it could hide a failure of that. */
@Tag("full")
class ReplicaRepairTest extends DamageScenarios {
    private void onThreeNodes(Runnable scenario) {
        settings.put("offsets.topic.num.partitions", "1");
        settings.put("mirror.state.topic.num.partitions", "1");
        simulate(1, 3, () -> {
            mirrorSegments();
            scenario.run();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"__mirror_state", "__consumer_offsets"})
    void aDamagedSuccessorOfACoordinatorDoesNotBlockTheFailover(String topic) {
        onThreeNodes(() -> {
            TopicPartition shard = new TopicPartition(topic, 0);
            Node successor = followers(shard).get(0);
            Harm.VALUE.to(NodeFiles.batches(successor, shard).get(0));
            world.source.stopAll();
            world.failOver(topic, 0);
            assertThat(world.leader(topic, 0)).isSameAs(successor);

            ok(world.operator.stop("all"));

            assertThat(world.applications.committed("g", "t0", 0)).isEqualTo(3);
            assertThat(world.applications.produce("t0", 0)).isGreaterThanOrEqualTo(source.end);
            world.restartAll();
            assertRepaired();
        });
    }

    @Test
    void damageThatVerifyFindsIsRepaired() {
        onThreeNodes(() -> {
            for (Harm harm : List.of(Harm.VALUE, Harm.BASE_OFFSET, Harm.EPOCH)) {
                Node damaged = leader();
                long repaired = damaged.repairs().totals().repairedSegments();
                harm.to(batch(damaged, 1, 1));
                world.operator.cli("mirrors", "--verify", "--mirror", MirrorWorld.MIRROR);
                world.await(
                        "the repair of " + harm,
                        10_000,
                        () -> damaged.repairs().totals().repairedSegments() > repaired);
                assertRepaired();
            }
            poll("a passed check", () -> checkErrors().isEmpty());
        });
    }

    @Test
    void aConsumerGetsEveryRecordFromADamagedLeaderAfterTheFailover() {
        onThreeNodes(() -> {
            world.source.stopAll();
            ok(world.operator.stop("all"));
            for (Harm harm : Harm.values()) {
                leader().evictFiles().join();
                harm.to(batch(leader(), 1, 1));
                assertAllRecords();
                assertRepaired();
                assertThat(scrub()).isZero();
            }
        });
    }

    @Test
    void theFilesOfAnIdleSegmentReturnWhenAConsumerNeedsThem() {
        onThreeNodes(() -> {
            world.source.stopAll();
            for (String suffix : List.of(".index", ".txnindex", "")) {
                Node damaged = leader();
                String segment = batch(damaged, 1, 0).file().toString().replace(".log", "");
                List<Path> files = NodeFiles.of(damaged, T0, suffix).stream()
                        .filter(file -> file.toString().startsWith(segment))
                        .toList();
                damaged.evictFiles().join();
                assertThat(files).isNotEmpty();
                files.forEach(Decay::remove);

                assertAllRecords();

                assertRepaired();
                assertThat(NodeFiles.of(damaged, T0, ""))
                        .map(Path::toString)
                        .contains(segment + ".log", segment + ".index", segment + ".txnindex");
            }
        });
    }

    @Test
    void aVoterWithoutAnyCopyOfItsSeatRejoinsOnceItsMetadataIsEmptied() {
        onThreeNodes(() -> {
            Node node = followers(T0).get(0);
            node.kill();
            Decay.remove(node.machine().files().getPath(Node.METADATA, "seat.raft"));
            Decay.flip(node.machine().files().getPath(Node.METADATA, "group.raft"), 40, 6);
            node.expectFailure(StoreDamaged.class::isInstance);
            node.start();
            world.await("the refusal to start", () -> !node.running());

            node.metadata().wipe();
            world.restartAll();
            Health.awaitRecovery(world.world);
            assertRepaired();
        });
    }

    @Test
    void aVoterRejoinsWithOnlyItsSeatIntact() {
        onThreeNodes(() -> {
            Node node = followers(T0).get(0);
            node.kill();
            Decay.remove(node.machine().files().getPath(Node.METADATA, "state.raft"));
            Decay.remove(node.machine().files().getPath(Node.METADATA, "group.raft"));
            Decay.flip(node.machine().files().getPath(Node.METADATA, "meta.properties"), 40, 0);
            world.restartAll();
            Health.awaitRecovery(world.world);
            assertRepaired();
        });
    }

    @Test
    void twoOfThreeReplicasHaveDifferentDamage() {
        onThreeNodes(() -> {
            world.source.stopAll();
            Node follower = followers(T0).get(0);
            Harm.BASE_OFFSET.to(batch(leader(), 0, 4));
            Harm.VALUE.to(batch(leader(), 1, 5));
            Harm.REMOVED.to(batch(follower, 1, 0));
            scrub();
            assertRepaired();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOnlyTwoReplicasRepairEachOtherWithinOneSegment(boolean whileStopped) {
        settings.put("default.replication.factor", "2");
        onThreeNodes(() -> {
            world.source.stopAll();
            Located first = batch(leader(), 1, 2);
            Located second = batch(followers(T0).get(0), 1, 5);
            if (whileStopped) {
                world.world.nodes().forEach(node -> node.stop().join());
            }
            Harm.LENGTH.to(first);
            Harm.SHORTENED.to(second);
            world.restartAll();
            scrub();
            assertRepaired();
        });
    }

    /** One replica has compacted its log, and the other has not. */
    @Test
    void theOnlyTwoReplicasOfACompactedTopicRepairEachOther() {
        settings.put("default.replication.factor", "2");
        settings.put("log.cleaner.backoff.ms", "500");
        simulate(1, 3, () -> {
            configure("compact");
            Node uncompacted = followers(T0).get(0);
            Node compacted = leader();
            uncompacted.stop().join();
            uncompacted.settings().put("log.cleaner.backoff.ms", "3600000");
            world.restartAll();
            for (int i = 0; i < 4 * SEGMENTS; i++) {
                source.put(new SimpleRecord(
                        world.source.env.wallMs(), new byte[] {(byte) (i % 2 == 0 ? i : -1)}, new byte[] {(byte) i}));
                if (i % 4 == 3) {
                    endSegment();
                }
            }
            world.await("a compaction", () -> batch(compacted, 0, 1).batch().baseOffset() > 1);
            assertThat(scrub()).isZero();
            world.source.stopAll();
            Harm.VALUE.to(batch(compacted, 0, 0));
            Harm.SHORTENED.to(batch(uncompacted, 0, 1));

            scrub();

            new DiskAudit(world.world).requireIntact();
            Map<Long, SimpleRecord> latest = produced();
            latest.keySet().removeIf(offset -> offset % 2 == 1 && offset < source.end - 1);
            assertThat(consume(0, source.end)).containsAllEntriesOf(latest);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"VALUE", "EPOCH"})
    void aFollowerThatCatchesUpDoesNotCopyTheLeadersDamage(Harm harm) {
        onThreeNodes(() -> {
            world.source.stopAll();
            Node empty = followers(T0).get(0);
            empty.stop().join();
            empty.data().wipe();
            harm.to(batch(leader(), 2, 1));
            world.restartAll();
            Health.awaitRecovery(world.world);
            assertRepaired();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreOrAStartDoesNotWaitForTheRepairOfDrillRecords(boolean restore) {
        onThreeNodes(() -> {
            acceptLoss();
            ok(world.operator.stop("all"));
            world.applications.produce("t0", 0);
            harmLastBatch(T0);
            ok(restore ? world.operator.restore("all") : world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            produce(5);
            world.awaitEqual();
            assertAllRecords();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTruncationDoesNotWaitForTheRepairOfRecordsThatTheSourceHasLost(boolean recopy) {
        onThreeNodes(() -> {
            acceptLoss();
            if (!recopy) {
                world.allowTruncation("t0");
            }
            harmLastBatch(T0);
            source.crash(2);
            if (recopy) {
                world.awaitPhase("t0", Phase.FAILED);
                // The command reports the first attempt, which finds the damage.
                world.operator.recover("t0", Permit.RECOPY);
            }
            world.await("the truncation", () -> copy().end() == source.end);
            produce(5);
            world.awaitEqual();
            awaitRefill();
        });
    }

    @Test
    void aRestoreFetchesWhatTheFailoverGaveUpAndEachLossIsReported() {
        onThreeNodes(() -> {
            acceptLoss();
            for (int losses = 1; losses <= 2; losses++) {
                world.source.stopAll();
                Located lost = batch(leader(), 1, 1);
                world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 1)));
                assertThat(scrub()).isOne();
                ok(world.operator.stop("all"));
                assertAllRecordsExcept(lost);
                assertThat(world.operator.ledger())
                        .filteredOn(LedgerEntry::kind, LedgerEntry.Kind.DAMAGED)
                        .hasSize(losses);

                world.source.startAll();
                ok(world.operator.restore("all"));
                awaitRefill();
            }
        });
    }

    @Test
    void aReplicaThatCopiesAnAcknowledgedLossDoesNotReportItAgain() {
        onThreeNodes(() -> {
            acceptLoss();
            world.source.stopAll();
            ok(world.operator.stop("all"));
            world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 1)));
            assertThat(scrub()).isOne();
            acknowledgeLosses();
            Node empty = followers(T0).get(0);
            empty.stop().join();
            empty.data().wipe();
            world.restartAll();
            Health.awaitRecovery(world.world);
            scrub();
            world.run(5_000);
            assertThat(empty.repairs().damage())
                    .extracting(damage -> damage.range().state())
                    .containsExactly(DamagedRange.State.ACCEPTED);
            assertThat(world.operator.ledger())
                    .filteredOn(LedgerEntry::kind, LedgerEntry.Kind.DAMAGED)
                    .hasSize(1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAForcedFailoverGivesUpTheCopyOfADeadNodeWhichIsFetchedWhenItReturns(boolean wiped) {
        settings.put("min.insync.replicas", "2");
        onThreeNodes(() -> {
            acceptLoss();
            world.source.stopAll();
            Node follower = followers(T0).get(0);
            List<Node> survivors = List.of(leader(), follower);
            Located lost = batch(leader(), SEGMENTS - 1, 8);
            followers(T0).get(1).kill();
            world.run(60_000);
            if (wiped) {
                follower.stop().join();
                follower.data().wipe();
                Harm.VALUE.to(lost);
                follower.start();
            } else {
                survivors.forEach(Node::kill);
                survivors.forEach(node -> Harm.SHORTENED.to(batch(node, SEGMENTS - 1, 8)));
                survivors.forEach(Node::start);
            }
            world.run(60_000);

            MirrorResponse blocked = world.operator.stop("all");
            assertThat(Operator.errorOf(blocked)).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(blocked.notices()).anyMatch(notice(StatusCode.DAMAGE_PENDING));
            ok(world.operator.stop("all", Permit.FORCE));
            assertThat(world.applications.produce("t0", 0)).isGreaterThanOrEqualTo(source.end);
            assertAllRecordsExcept(lost);

            world.restartAll();
            awaitRefill();
        });
    }

    @Test
    void aReassignmentEndsTheWaitForADeadNodeWhileTheIsrIsBelowItsMinimum() {
        settings.put("min.insync.replicas", "2");
        onThreeNodes(() -> {
            acceptLoss();
            world.source.stopAll();
            ok(world.operator.stop("all"));
            Node survivor = leader();
            Node empty = followers(T0).get(0);
            Node dead = followers(T0).get(1);
            empty.stop().join();
            empty.data().wipe();
            dead.kill();
            Located lost = batch(survivor, 1, 1);
            Harm.VALUE.to(lost);
            empty.start();
            world.run(60_000);
            assertThat(world.topic("t0").partition(0).isr()).containsExactly(survivor.id());

            world.applications.admin.reassign(T0, List.of(survivor.id(), empty.id()));
            world.await(
                    "the reassignment",
                    () -> world.topic("t0").partition(0).isr().contains(empty.id()));
            assertThat(world.applications.produce("t0", 0)).isGreaterThanOrEqualTo(source.end);
            assertAllRecordsExcept(lost);
        });
    }

    @Test
    void aLostRangeDoesNotWaitAgainWhenAStartFindsMoreDamageInItsSegment() {
        onThreeNodes(() -> {
            acceptLoss();
            world.source.stopAll();
            ok(world.operator.stop("all"));
            Located lost = batch(leader(), 1, 1);
            world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 1)));
            assertThat(scrub()).isOne();
            assertAllRecordsExcept(lost);
            Node damaged = followers(T0).get(0);
            Node dead = followers(T0).get(1);
            world.await(
                    "the accepted loss",
                    () -> damaged.repairs().damage().stream()
                            .anyMatch(damage -> damage.range().isAccepted()));
            damaged.stop().join();
            dead.kill();
            Harm.SHORTENED.to(batch(damaged, 1, 8));
            damaged.start();
            world.run(60_000);
            assertThat(damaged.repairs().damage())
                    .extracting(damage -> damage.range().state())
                    .containsExactly(DamagedRange.State.ACCEPTED);
        });
    }

    @Test
    void noConsumerPassesALossBeforeItIsAcknowledged() {
        onThreeNodes(() -> {
            acceptLoss();
            world.source.stopAll();
            ok(world.operator.stop("all"));
            Located lost = batch(leader(), 1, 1);
            long offset = lost.batch().baseOffset();
            world.world.nodes().forEach(node -> Harm.VALUE.to(batch(node, 1, 1)));
            assertThat(scrub()).isOne();
            world.run(10_000);
            leader().kill();
            world.restartAll();
            Health.awaitRecovery(world.world);

            assertThat(consume(0, offset)).isEqualTo(produced().headMap(offset));
            assertThat(consume(lost.batch().nextOffset(), source.end))
                    .isEqualTo(produced().tailMap(lost.batch().nextOffset()));
            assertThat(errorOf(() -> world.applications.records.consume(T0, 0, source.end)))
                    .isEqualTo(Errors.CORRUPT_MESSAGE);
            ShareMember member = new ShareMember(world.applications.client, "queue", "member");
            member.configure(Map.of("share.auto.offset.reset", "earliest"));
            world.await("the assignment", () -> member.join("t0"));
            world.await(
                    "the share consumer's error",
                    () -> errorOf(() -> assertThat(member.fetch(T0, 100, false, 100))
                                    .allMatch(delivery -> delivery.offset() < offset))
                            == Errors.CORRUPT_MESSAGE);
            assertAllRecordsExcept(lost);
        });
    }

    private Errors errorOf(Runnable request) {
        world.applications.client.refresh();
        try {
            request.run();
            return Errors.NONE;
        } catch (RequestFailed e) {
            return e.error();
        }
    }

    /** Acknowledges the loss first. */
    private void assertAllRecordsExcept(Located lost) {
        world.await(
                "the error for consumers",
                () -> errorOf(() -> world.applications.records.consume(T0, 0, source.end)) == Errors.CORRUPT_MESSAGE);
        acknowledgeLosses();
        Map<Long, SimpleRecord> rest = produced();
        rest.keySet()
                .removeIf(offset -> offset >= lost.batch().baseOffset()
                        && offset <= lost.batch().lastOffset());
        assertThat(consume(0, source.end)).isEqualTo(rest);
    }
}
