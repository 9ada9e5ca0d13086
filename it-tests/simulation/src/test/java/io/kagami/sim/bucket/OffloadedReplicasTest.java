package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.PARTITION;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Replica;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas of an offloaded mirror partition are added, lost, truncated and elected. */
class OffloadedReplicasTest {
    private OffloadWorld tiered;

    private void simulate(int nodes, Runnable scenario) {
        OffloadWorld.simulate(nodes, world -> {
            tiered = world;
            scenario.run();
            tiered.setBucket(Result.SUCCESS);
            tiered.append(3);
            tiered.mirror.awaitEqual();
            tiered.evictAll();
            tiered.assertReadable(tiered.mirror.applications);
        });
    }

    private PartitionImage partition() {
        return tiered.mirror.topic(TOPIC).partition(0);
    }

    private List<Integer> followers() {
        return partition().replicas().stream()
                .filter(id -> id != partition().leader())
                .toList();
    }

    private Partition replica(int node) {
        return tiered.world.node(node).partitions().replica(TOPIC, 0).orElseThrow();
    }

    private void reassign(List<Integer> replicas) {
        tiered.mirror.applications.retry(() -> {
            tiered.mirror.applications.admin.reassign(PARTITION, replicas);
            return true;
        });
        tiered.mirror.await(
                "the reassignment",
                () -> partition().replicas().equals(replicas)
                        && partition().isr().containsAll(replicas));
    }

    private void assertLeaderWaits() {
        tiered.mirror.await("the finding", () -> tiered.world.nodes().stream()
                .filter(Node::ready)
                .flatMap(node -> node.partitions().findings().stream())
                .anyMatch(found -> found.notice().is(StatusCode.LEADER_AWAITS_BUCKET)));
        assertThat(tiered.mirror.leader(TOPIC, 0).partitions().get(TOPIC, 0)).isEmpty();
    }

    /** In KAFKA-16105 a reassignment waited for the remote metadata. In KAFKA-15695 the new replica could not serve the history as a leader. */
    @Test
    void aNewReplicaNeedsNoBucketAndCanLead() {
        simulate(3, () -> {
            int added = followers().get(0);
            reassign(List.of(partition().leader()));
            tiered.source.appendTransactional(7);
            tiered.append(3);
            tiered.evictAll();
            tiered.setBucket(Result.OUTAGE);

            reassign(List.of(added));

            assertThat(replica(added).view().startOffset()).isZero();
            assertThat(replica(added).view().localStartOffset()).isGreaterThan(60);
            assertThat(replica(added).view().lastStableOffset()).isEqualTo(49);
            tiered.source.endTransaction(7, false);
        });
    }

    @Test
    void aLaggingFollowerSkipsWhatItsLeaderHasEvicted() {
        simulate(3, () -> {
            Node lagging = tiered.world.node(followers().get(0));
            tiered.mirror.kill(lagging, true);
            tiered.append(6);
            tiered.evictAll();
            tiered.setBucket(Result.OUTAGE);

            tiered.mirror.restartAll();

            tiered.mirror.await("the ISR", () -> partition().isr().size() == 3);
            assertThat(replica(lagging.id()).view().localStartOffset()).isGreaterThanOrEqualTo(73);
        });
    }

    @ParameterizedTest
    @CsvSource({"1,false", "3,false", "1,true", "3,true"})
    @Tag("full")
    void aTruncationIntoTheOffloadedRangeReopensItsTransaction(int nodes, boolean interrupted) {
        simulate(nodes, () -> {
            tiered.mirror.allowTruncation(TOPIC);
            tiered.source.truncate(19);
            tiered.source.lead(1 + tiered.source.leader % 3, 1);
            tiered.source.endTransaction(116, false);
            if (interrupted) {
                tiered.mirror.await("the truncation", () -> tiered.head().endOffset() <= 20);
                tiered.setBucket(Result.OUTAGE);
                tiered.mirror.crash(true);
                tiered.mirror.run(5_000);
                assertThat(tiered.head().offloadedEnd()).isEqualTo(19);
            }
        });
    }

    private void loseAllLogs() {
        tiered.mirror.run(6_000);
        tiered.setBucket(Result.OUTAGE);
        for (Node node : tiered.world.nodes()) {
            tiered.mirror.kill(node, true);
            Decay.remove(NodeFiles.of(node, PARTITION, ".log").get(0).getParent());
        }
        tiered.mirror.restartAll();
    }

    /** The chunks must be the same objects, because the mirror could copy equal records again. */
    private void assertRebuiltFrom(BucketHead before) {
        assertLeaderWaits();
        tiered.setBucket(Result.SUCCESS);
        tiered.mirror.await("the leader", () -> replica(partition().leader()).settled());
        long end = before.offloadedEnd();
        assertThat(tiered.head().chunks().within(0, end))
                .isEqualTo(before.chunks().within(0, end));
        assertThat(replica(partition().leader()).view().localStartOffset()).isGreaterThanOrEqualTo(end);
    }

    @Test
    void anUncleanElectionKeepsTheOffloadedRecords() {
        simulate(3, () -> {
            Node lagging = tiered.world.node(followers().get(0));
            Node leader = tiered.mirror.leader(TOPIC, 0);
            reassign(List.of(leader.id(), lagging.id()));
            tiered.mirror.setTopicConfig(TOPIC, "min.insync.replicas", "1");
            lagging.stop().join();
            tiered.append(6);
            tiered.evictAll();
            tiered.setBucket(Result.OUTAGE);
            // The last batch is not offloaded, and goes with the only in-sync log.
            tiered.mirror.auditor.waive(TOPIC, Invariant.NO_UNASKED_TRUNCATION);
            tiered.mirror.kill(leader, true);
            Decay.remove(NodeFiles.of(leader, PARTITION, ".log").get(0).getParent());
            tiered.mirror.restartAll();

            assertRebuiltFrom(tiered.head());
            assertThat(partition().leader()).isEqualTo(lagging.id());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void producersContinueAfterTheOffloadedRecordsOfLostLogs(int nodes) {
        OffloadWorld.simulate(nodes, world -> {
            tiered = world;
            ok(tiered.mirror.operator.stop(TOPIC));
            long written = tiered.mirror.applications.produce(TOPIC, 0);
            tiered.mirror.run(2_000);
            tiered.mirror.applications.produce(TOPIC, 0);
            tiered.awaitEvicted(written + 1);
            loseAllLogs();

            assertRebuiltFrom(tiered.head());
            assertThat(tiered.mirror.operator.cli("ledger", "--topics", TOPIC).out())
                    .contains(nodes == 1 ? "LOG_LOST" : "UNCLEAN_ELECTION", "kagami bucket recover");
            assertThat(tiered.mirror.applications.produce(TOPIC, 0)).isGreaterThan(written);
            tiered.assertReadable(tiered.mirror.applications);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void theLossOfAllLogsKeepsTheOffloadedRecords(int nodes) {
        simulate(nodes, () -> {
            loseAllLogs();
            assertRebuiltFrom(tiered.head());
        });
    }

    @Test
    @Tag("full")
    void aDamagedSegmentIsRepairedAfterTheOthersHaveEvictedIt() {
        simulate(3, () -> {
            tiered.mirror.setTopicConfig(TOPIC, "local.retention.ms", "3600000");
            tiered.append(6);
            tiered.mirror.awaitEqual();
            Node damaged = tiered.world.node(followers().get(0));
            damaged.stop().join();
            tiered.mirror.setTopicConfig(TOPIC, "local.retention.ms", "1000");
            tiered.evictAll();
            tiered.mirror.setTopicConfig(TOPIC, "local.retention.ms", "3600000");
            NodeFiles.Located batch = NodeFiles.batches(damaged, PARTITION).get(5);
            Decay.flip(batch.file(), batch.endPosition() - 2, 0);
            tiered.mirror.restartAll();
            ((Replica) replica(damaged.id())).integrity().orElseThrow().requestVerification(55);
            tiered.mirror.run(30_000);

            assertThat(NodeFiles.batches(damaged, PARTITION))
                    .hasSizeGreaterThan(6)
                    .allMatch(found -> found.batch().isValid());
            assertThat(replica(damaged.id()).view().damage()).isEmpty();
            tiered.mirror.setTopicConfig(TOPIC, "local.retention.ms", "1000");
        });
    }
}
