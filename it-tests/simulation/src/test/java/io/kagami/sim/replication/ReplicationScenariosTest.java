package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.sim.Seeds;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.fault.Health;
import io.kagami.sim.net.Network;
import io.kagami.sim.replication.Write.Transaction;
import io.kagami.sim.replication.Write.Transaction.State;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults that the swarm has found. Each is a scenario, because a seed leads to its fault only until the product changes. */
class ReplicationScenariosTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final long WAIT_MS = 60_000;

    private World world;
    private Client client;
    private Records records;

    private void simulate(int replicas, Runnable scenario) {
        Seeds.forEach(
                1,
                seed -> World.run(seed, created -> {
                    world = created;
                    world.startCluster(3, 3, Map.of("min.insync.replicas", "2", "replica.lag.time.max.ms", "4000"));
                    client = new Client(world, "client", Duration.ofSeconds(7));
                    records = new Records(client);
                    new Admin(client).createTopic(PARTITION.topic(), 1, replicas, Map.of());
                    Health.awaitRecovery(world);
                    for (int i = 0; i < 3; i++) {
                        client.retry(WAIT_MS, this::produce);
                    }
                    scenario.run();
                }));
    }

    private long produce() {
        return records.produce(
                PARTITION, null, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[1])));
    }

    private PartitionImage partition() {
        return world.image().topics().get(PARTITION.topic()).partition(0);
    }

    /** The reads block every network thread, which must not stop the controller's clock. */
    @Test
    void aControllerFencesItselfWhenReadsHangOnItsDisk() {
        simulate(3, () -> {
            Node controller = world.node(world.node(1).cluster().quorum().leaderId());
            Admin admin = new Admin(client);
            admin.reassign(PARTITION, List.of(controller.id(), controller.id() % 3 + 1));
            Health.awaitRecovery(world);
            if (partition().leader() != controller.id()) {
                admin.elect(ElectionType.PREFERRED, PARTITION);
            }
            Health.awaitRecovery(world);
            List<Client> readers =
                    List.of(reader("reader 1"), reader("reader 2"), reader("reader 3"), reader("reader 4"));
            readers.forEach(reader -> reader.leader(PARTITION));

            controller.data().hang(call -> true);
            readers.forEach(reader -> reader.process().start("read", () -> new Records(reader)
                    .fetch(PARTITION, 0, IsolationLevel.READ_UNCOMMITTED, 1024)));

            world.await(
                    WAIT_MS, () -> !world.image().brokers().isActive(controller.id()), () -> Health.describe(world));
        });
    }

    @Test
    void aControllerWhoseStartHangsOnItsDataDiskFencesNodes() {
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    world.startCluster(3, 2, Map.of());
                    Node starting = world.node(1);
                    Node other = world.node(2);
                    starting.kill();
                    starting.data().under(StampFile.NAME).hang(call -> true);
                    starting.start();
                    world.sleep(5_000);
                    other.process().call(() -> other.cluster().resign());
                    world.await(WAIT_MS, () -> other.cluster().quorum().leaderId() == 1, () -> "Node 1 does not lead");

                    world.node(3).kill();

                    world.await(WAIT_MS, () -> !world.image().brokers().isActive(3), () -> "Node 3 is not fenced");
                }));
    }

    private Client reader(String name) {
        return new Client(world, name, Duration.ofSeconds(7));
    }

    /** The replica that is down stays eligible, so it could lead with the records. */
    @Test
    void aDeletionIsNotAcknowledgedWhileAnEligibleReplicaHasTheRecords() {
        simulate(2, () -> {
            Node follower = world.node(partition().replicas().get(1));
            follower.stop().join();
            world.await(WAIT_MS, () -> partition().elr().contains(follower.id()), () -> Health.describe(world));
            world.sleep(100);

            assertThatExceptionOfType(RequestFailed.class)
                    .isThrownBy(() -> records.deleteBefore(PARTITION, 2))
                    .matches(failure -> failure.error() == Errors.REQUEST_TIMED_OUT);

            follower.start();
            assertThat(client.retry(WAIT_MS, () -> records.deleteBefore(PARTITION, 2)))
                    .isEqualTo(2);
            world.await(WAIT_MS, follower::ready, () -> Health.describe(world));
            assertThat(follower.partitions()
                            .replica("t", 0)
                            .orElseThrow()
                            .view()
                            .startOffset())
                    .isEqualTo(2);
        });
    }

    /** Below the minimum ISR nothing is appended, so no later record would bring the log start offset along. */
    @Test
    void aFollowerThatTruncatesLearnsTheLogStartOfAnIdlePartition() {
        simulate(2, () -> {
            Node former = world.node(partition().leader());
            List<Network.Link> links = world.nodes().stream()
                    .filter(node -> !node.equals(former))
                    .flatMap(node -> Stream.of(link(former, node), link(node, former)))
                    .toList();
            links.forEach(Network.Link::cut);
            assertThatExceptionOfType(RequestFailed.class).isThrownBy(this::produce);
            world.await(WAIT_MS, () -> partition().leader() != former.id(), () -> Health.describe(world));
            Node leader = world.node(partition().leader());
            world.await(WAIT_MS, () -> leader.partitions().get("t", 0).isPresent(), () -> Health.describe(world));
            leader.partitions().replica("t", 0).orElseThrow().deleteRecords(2);

            links.forEach(Network.Link::restore);

            Health.awaitRecovery(world);
            assertThat(former.partitions().replica("t", 0).orElseThrow().view().startOffset())
                    .isEqualTo(2);
        });
    }

    private Network.Link link(Node from, Node to) {
        return world.network().link(from.machine().address(), to.machine().address());
    }

    /** Without a controller, the session of the node's former process cannot expire. */
    @Test
    @Tag("full")
    void anEmptiedNodeWaitsOutAQuorumOutageBeforeItTakesItsIdAsUsed() {
        simulate(3, () -> {
            Node controller = world.node(world.node(1).cluster().quorum().leaderId());
            Node emptied = world.node(controller.id() % 3 + 1);
            emptied.kill();
            emptied.data().wipe();
            emptied.metadata().wipe();
            emptied.start();
            world.sleep(2_000);
            controller.kill();
            world.sleep(WAIT_MS);
            controller.start();
            world.await(WAIT_MS, emptied::ready, () -> Health.describe(world));
        });
    }

    @Test
    void aCoordinatorLoadsItsLogAgainAfterAReadError() {
        simulate(3, () -> {
            GroupMember member = new GroupMember(world, PARTITION, () -> false);
            member.start();
            world.await(WAIT_MS, () -> member.progressedSince(0), member::lastFailure);
            Node coordinator = world.node(client.coordinator(GroupMember.GROUP_KEY, GroupMember.GROUP));
            world.nodes()
                    .forEach(node ->
                            node.data().under(Topic.GROUP_METADATA_TOPIC_NAME).fail(DiskCall.READ::equals));
            coordinator.kill();
            world.sleep(20_000);
            long repairedMs = world.scheduler().nowMs();
            assertThat(member.progressedSince(repairedMs - 15_000)).isFalse();
            world.nodes().forEach(node -> node.data().repair());
            world.await(WAIT_MS, () -> member.progressedSince(repairedMs), member::lastFailure);
        });
    }

    /** The next coordinator writes the commit marker again, which must not commit the producer's next transaction. */
    @Test
    void aCommitIsAcknowledgedBeforeItsCompletionRecordAndSurvivesItsLoss() {
        simulate(3, () -> {
            History history = new History(PARTITION, false, false, () -> false);
            TransactionalProducer producer = new TransactionalProducer(world, "txn", List.of(history));
            Transaction committed = new Transaction(State.OPEN);
            producer.client.retry(WAIT_MS, () -> {
                producer.initialize();
                return true;
            });
            Health.awaitRecovery(world);
            producer.write(history, committed);
            long marker = history.knownEnd();
            Node coordinator = world.node(producer.findCoordinator());
            List<Node> followers = world.nodes().stream()
                    .filter(node -> !node.equals(coordinator))
                    .toList();
            followers.forEach(node -> node.data()
                    .under(Topic.TRANSACTION_STATE_TOPIC_NAME)
                    .hang(call -> call == DiskCall.WRITE && endOffset(node) > marker));

            long sentMs = world.scheduler().nowMs();
            producer.end(committed, true);
            // A response that waited for the completion record would take TxnHost.SETTLED_WAIT_MS of simulated time.
            assertThat(world.scheduler().nowMs() - sentMs).isLessThan(200);

            world.nodes().forEach(Node::kill);
            coordinator.data().wipe();
            followers.forEach(node -> node.data().repair());
            world.nodes().forEach(Node::start);
            Transaction aborted = new Transaction(State.OPEN);
            Health.awaitRecovery(world);
            world.await(WAIT_MS, () -> endOffset(followers.get(0)) == marker + 2, () -> "No second marker");
            producer.client.retry(WAIT_MS, producer::findCoordinator);
            producer.client.refresh();
            producer.write(history, aborted);
            producer.end(aborted, false);

            client.refresh();
            assertThat(records.consume(PARTITION, 0, history.knownEnd()))
                    .hasSize((int) marker)
                    .allMatch(record -> record.offset() < marker);
        });
    }

    /** The old coordinator does not know the producer's epoch, and PRODUCER_FENCED would end the application. */
    @Test
    void aDeposedCoordinatorDoesNotFenceAProducer() {
        simulate(3, () -> {
            TransactionalProducer producer = new TransactionalProducer(world, "txn", List.of());
            Supplier<Integer> initialize = () -> {
                producer.initialize();
                return producer.findCoordinator();
            };
            Node deposed = world.node(producer.client.retry(WAIT_MS, initialize));
            Health.awaitRecovery(world);
            InetAddress own = deposed.machine().address();
            world.nodes().stream()
                    .filter(node -> !node.equals(deposed))
                    .map(node -> node.machine().address())
                    .forEach(peer -> {
                        world.network().link(own, peer).cut();
                        world.network().link(peer, own).cut();
                    });
            Network.Link toDeposed =
                    world.network().link(producer.client.process().machine().address(), own);
            toDeposed.cut();
            world.sleep(15_000);
            assertThat(producer.client.retry(WAIT_MS, initialize)).isNotEqualTo(deposed.id());
            toDeposed.restore();

            producer.useCoordinator(deposed.id());
            assertThatThrownBy(() -> producer.end(new Transaction(State.OPEN), true))
                    .isInstanceOfSatisfying(RequestFailed.class, failure -> assertThat(failure.error())
                            .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE));
        });
    }

    private static long endOffset(Node node) {
        return node.partitions().replica("t", 0).orElseThrow().view().endOffset();
    }
}
