package io.kagami.sim.mirror.swarm;

import static io.kagami.sim.mirror.Operator.ok;

import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RackReads;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.Volume;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;

/** Short runs under the swarm's auditor. Each leads into one situation that the swarm reaches only in few of its seeds. */
enum Scenario {
    DAMAGED_BATCHES(1, world -> {
        SourceLog log = mirrored(world, 1);
        world.source.flips = 1;
        produce(world, log);
    }),
    FALSE_EPOCHS(1, world -> {
        SourceLog log = mirrored(world, 1);
        world.source.lies = 1;
        produce(world, log);
    }),
    IMPOSTOR(1, world -> {
        world.source.create("t0", 1);
        world.startMirror();
        world.awaitEqual();
        world.source.impostor(true);
        world.run(3_000);
    }),
    RECREATED_SOURCE_TOPIC(1, Map.of("mirror.metadata.refresh.interval.ms", "60000"), world -> {
        world.source.fetchVersion = 12;
        SourceLog former = mirrored(world, 1);
        world.allowTruncation("t0");
        world.run(2_000);
        SourceLog log = world.source.create("t0", 1).partitions.get(0);
        log.epochStarts.clear();
        log.epoch = former.epoch;
        log.epochStarts.put(log.epoch, 0L);
        log.leader = former.leader;
        log.appendBatch(1, 20);
        log.lead(former.leader, 1);
        produce(world, log);
        world.auditor.require(
                world.log("t0", 0).truncations() == 0,
                Invariant.IDENTICAL_BATCHES,
                () -> "t0 is truncated to match another topic");
    }),
    UNCLEAN_ELECTION(1, world -> {
        electUncleanly(world, mirrored(world, 1));
        awaitEqual(world);
    }),
    EMPTY_THROTTLED_RESPONSES(1, world -> {
        SourceLog log = mirrored(world, 1);
        world.run(3_000);
        world.source.throttleMs = 300;
        world.source.emptied = 1;
        world.run(1_500);
        world.source.produce(log, 5);
        for (int round = 0; round < 20; round++) {
            world.run(150);
            world.operator.describe();
        }
    }),
    PAUSE(1, world -> {
        SourceLog log = mirrored(world, 1);
        pause(world);
        produce(world, log);
    }),
    DELETED_MIRROR(1, world -> {
        mirrored(world, 1);
        ok(world.operator.stop("t0"));
        ok(world.operator.delete());
        world.await("closed connections", 5_000, () -> world.source.openConnections() == 0);
    }),
    RESUME_WITHOUT_FSYNC(1, world -> {
        SourceLog log = mirrored(world, 1);
        pause(world);
        long end = log.end;
        world.source.produce(log, 3);
        world.world.node(1).data().hang(call -> call == DiskCall.FORCE);
        world.operator.async(() -> world.operator.resume("t0"));
        world.run(2_000);
        world.auditor.require(
                world.log("t0", 0).end() == end,
                Invariant.MIRROR_STATES,
                () -> "t0 is fetched before its state is durable");
    }),
    STOP_WITH_OPEN_TRANSACTIONS(1, world -> {
        SourceLog log = mirrored(world, 1);
        log.appendTransactional(1);
        log.appendTransactional(2);
        world.awaitEqual();
        var stop = world.operator.async(() -> world.operator.stop("t0"));
        world.await("the stop", stop::isDone);
        ok(stop.join());
    }),
    LOCAL_COMMIT_AHEAD(1, world -> {
        SourceLog log = mirrored(world, 1);
        commit(world, log, 1);
        world.applications.commit("g", "t0", 0, log.end);
        world.run(3_000);
    }),
    PARTITION_ADDED_DURING_DRAIN(1, Map.of("mirror.metadata.refresh.interval.ms", "60000"), world -> {
        mirrored(world, 1);
        var drain = world.operator.async(() -> world.operator.drain("t0", 15_000));
        world.run(2_000);
        world.source.addPartition("t0", world.source.topics.get("t0"));
        MirrorResponse response = drain.join();
        if (Operator.errorOf(response) == 0) {
            world.auditor.claims().checkDrained("t0", response);
        }
    }),
    FAILOVER_WITH_A_BACKLOG(1, world -> {
        SourceLog log = mirrored(world, 1);
        ok(world.operator.alter("throttle.rate", "100"));
        world.source.produce(log, 100);
        world.run(40_000);
        var check = world.operator.check("all");
        world.auditor.require(!check.findings().isEmpty(), Invariant.READINESS, () -> "A backlog passes " + check);
        MirrorResponse response = world.operator.drain("t0", 15_000);
        if (Operator.errorOf(response) == 0) {
            world.auditor.claims().checkDrained("t0", response);
        }
    }),
    DRILL_LEAVES_A_TOPIC_STOPPED(1, world -> {
        world.source.create("t1", 1);
        SourceLog log = mirrored(world, 1);
        ok(world.operator.stop("t0"));
        world.source.produce(log, 3);
        world.run(10_000);
        Failover.requireStatedLag(world, "t0");
    }),
    CHECK_WITH_A_HUNG_FOLLOWER(
            3, Map.of("replica.lag.time.max.ms", "60000", "mirror.state.topic.num.partitions", "1"), world -> {
                SourceLog log = mirrored(world, 1);
                world.run(3_000);
                followers(world).stream()
                        .filter(node -> !node.equals(world.leader("__mirror_state", 0)))
                        .findFirst()
                        .orElseThrow()
                        .data()
                        .hang(DiskCall::changes);
                world.source.produce(log, 1);
                world.run(4_000);
                Failover.requireStatedLag(world, "t0");
            }),
    SILENT_LEADER(3, Map.of("default.replication.factor", "1"), world -> {
        mirrored(world, 3);
        world.kill(world.leader("t0", 0), false);
        world.run(10_000);
        world.applications.retry(world.operator::describe);
    }),
    REFETCH_DURING_APPEND(1, world -> {
        SourceLog log = mirrored(world, 1);
        world.run(3_000);
        Drive drive = world.world.node(1).data();
        drive.under("t0-0").hang(DiskCall::changes);
        log.appendBatch(1, 20);
        world.run(100);
        log.lead(log.leader % 3 + 1, 0);
        world.run(3_000);
        drive.repair();
        world.run(1_000);
        awaitEqual(world);
    }),
    TRUNCATION_CANCELLED_AND_REPEATED(3, unreplicatedStores(), world -> {
        SourceLog log = mirrored(world, 1);
        assign(world, OwnTopics.MIRROR_STATE, 1);
        assign(world, "t0", 1);
        assign(world, OwnTopics.MIRROR_LEDGER, 2);
        world.run(1_000);
        Drive drive = world.world.node(2).data();
        drive.under(OwnTopics.MIRROR_LEDGER).hang(call -> call == DiskCall.FORCE);
        electUncleanly(world, log);
        world.awaitPhase("t0", Phase.ULE_RECOVERY);
        world.run(500);
        ok(world.operator.pause("t0"));
        world.awaitPhase("t0", Phase.PAUSED);
        world.operator.async(() -> world.operator.resume("t0"));
        world.run(1_500);
        drive.repair();
        awaitEqual(world);
    }),
    UNNOTICED_LOSS_OF_LEADERSHIP(4, unreplicatedStores(), world -> {
        mirrored(world, 1);
        assign(world, OwnTopics.MIRROR_STATE, 1);
        assign(world, "t0", 4, 3);
        world.run(1_000);
        // Node 4 publishes no metadata while it creates a log, and merges changes once its queue is full.
        Drive drive = world.world.node(4).data();
        drive.under("other-0").hang(DiskCall::changes);
        Admin admin = firstNode(world);
        admin.createTopic("other", 1, 4, Map.of());
        world.run(200);
        for (int change = 0; change < 258; change++) {
            admin.reassign(new TopicPartition("t0", 0), change % 2 == 0 ? List.of(3, 4) : List.of(4, 3));
        }
        lead(world, "t0", 3, 4);
        lead(world, "t0", 4, 3);
        drive.repair();
        world.run(1_000);
        world.operator.async(() -> world.operator.pause("t0"));
        world.await("the pause", 10_000, () -> world.phase("t0") == Phase.PAUSED);
    }),
    LATE_REWIND(4, unreplicatedStores(), world -> {
        SourceLog log = mirrored(world, 1);
        commit(world, log, 1);
        int coordinator = world.world.node(1).cluster().quorum().leaderId() == 2 ? 3 : 2;
        assign(world, "__consumer_offsets", coordinator);
        assign(world, OwnTopics.MIRROR_LEDGER, 1);
        assign(world, OwnTopics.MIRROR_STATE, 1);
        assign(world, "t0", 4, 1);
        world.run(1_000);
        Network.Link responses = link(world, world.world.node(coordinator), world.world.node(4));
        responses.cut();
        electUncleanly(world, log);
        world.awaitPhase("t0", Phase.ULE_RECOVERY);
        world.run(500);
        lead(world, "t0", 1, 4);
        world.source.produce(log, 5);
        awaitEqual(world);
        world.applications.commit("local", "t0", 0, log.end);
        responses.restore();
        world.run(2_000);
        world.auditor.require(
                world.committed("local", "t0", 0) == log.end,
                Invariant.SYNCED_OFFSETS,
                () -> "A group is rewound after the truncation");
    }),
    COMMIT_ABOVE_HIGH_WATERMARK(4, unreplicatedStores(), world -> {
        SourceLog log = mirrored(world, 1);
        commit(world, log, 1);
        List<Node> stores = List.of(world.leader("__consumer_offsets", 0), world.leader(OwnTopics.MIRROR_STATE, 0));
        followers(world).stream()
                .filter(node -> !stores.contains(node))
                .forEach(node -> node.data().hang(DiskCall::changes));
        world.source.produce(log, 3);
        world.run(500);
        world.source.groups.commit("g", "t0", 0, log.end, log.epoch);
        world.run(3_000);
    }),
    UNCLEAN_ELECTION_WITHOUT_A_REPLICA(3, world -> {
        SourceLog log = mirrored(world, 1);
        world.kill(followers(world).get(0), false);
        world.await("a smaller ISR", () -> world.topic("t0").partition(0).isr().size() == 2);
        electUncleanly(world, log);
        world.run(5_000);
    }),
    FOLLOWER_AHEAD_OF_NEW_LEADER(3, world -> {
        SourceLog log = mirrored(world, 1);
        electBehind(world, log, node -> {});
        world.run(1_000);
        rewrite(world, log);
    }),
    TRUNCATION_LOST_AFTER_ITS_REPORT(3, world -> {
        SourceLog log = mirrored(world, 1);
        List<Volume> before = new ArrayList<>();
        Node ahead = electBehind(world, log, node -> {
            node.data().volume().sync();
            before.add(node.data().volume().copy());
            node.data().slow(300);
        });
        world.await("the report", () -> {
            Mirroring mirroring = world.topic("t0").partition(0).mirroring();
            return !mirroring.pointDue() && !mirroring.pending().containsKey(ahead.id());
        });
        world.kill(ahead, true);
        ahead.data().repair();
        ahead.data().replace(before.get(0));
        world.world.nodes().stream().filter(node -> node != ahead).forEach(Node::start);
        rewrite(world, log);
    }),
    START_OVER_UNCOMMITTED_WRITE(3, world -> {
        world.applications.admin.createTopic("t0", 1, 3, Map.of());
        world.await("a leader", () -> world.log("t0", 0) != null);
        Node former = world.leader("t0", 0);
        world.run(500);
        followers(world).forEach(follower -> link(world, former, follower).cut());
        world.operator.async(() -> world.applications.produce("t0", 0));
        world.await("the write", () -> world.log("t0", 0).end() == 1);
        world.applications.client.process().pause();
        List<Node> others = followers(world);
        world.failOver("t0", 0);
        SourceLog log =
                world.source.create("t0", 1, world.topic("t0").id()).partitions.get(0);
        log.epoch = 0;
        log.epochStarts.clear();
        log.epochStarts.put(0, 0L);
        log.appendBatch(1, 20);
        log.appendBatch(1, 20);
        world.configs.remove("topics.include");
        world.applications.retry(() -> ok(world.operator.create(world.configs)));
        ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
        world.await("the copy", () -> world.log("t0", 0).end() == 2);
        others.forEach(other -> link(world, former, other).restore());
        world.restartAll();
        requireEqualReplicas(world);
    }),
    COPY_RECREATED_WITHOUT_A_REPLICA(3, world -> {
        SourceLog log = mirrored(world, 1);
        log.appendBatch(1, 20);
        world.awaitEqual();
        world.kill(followers(world).get(0), false);
        world.await("a smaller ISR", () -> world.topic("t0").partition(0).isr().size() == 2);
        ok(world.operator.stop("t0", Permit.FORCE));
        world.source.stopAll();
        world.applications.admin.deleteTopic("t0");
        world.await("the deletion", () -> world.topic("t0") == null);
        rewrite(world, log);
    }),
    FOLLOWER_READ_DURING_A_TRUNCATION(3, RackReads.SETTINGS, world -> {
        SourceLog log = mirrored(world, 1);
        Node follower = followers(world).get(0);
        RackReads reads = readFrom(world, follower);
        follower.data().under("t0-0").hang(DiskCall::changes);
        electUncleanly(world, log);
        world.await(
                "the truncation",
                () -> follower.partitions()
                        .image()
                        .topics()
                        .get("t0")
                        .partition(0)
                        .mirroring()
                        .pending()
                        .containsKey(follower.id()));
        requireRedirect(world, reads, follower);
        follower.data().repair();
        awaitEqual(world);
        readFrom(world, follower);
    }),
    FOLLOWER_CUT_OFF(3, RackReads.SETTINGS, world -> {
        SourceLog log = mirrored(world, 1);
        Node follower = followers(world).get(0);
        RackReads reads = readFrom(world, follower);
        long end = log.end;
        log.appendBatch(1, 20);
        world.await("the batch", () -> world.log("t0", 0).end() > end);
        world.auditor.require(
                !reads.fetchFrom(follower, new TopicPartition("t0", 0), end, 1)
                        .batches()
                        .isEmpty(),
                Invariant.PROGRESS,
                () -> "The follower learns the high watermark only when its fetch times out");
        world.world.nodes().stream()
                .filter(node -> node != follower)
                .forEach(node -> link(world, node, follower).cut());
        world.run(3_000);
        requireRedirect(world, reads, follower);
    }),
    STOP_WITH_A_HUNG_FOLLOWER(4, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
        mirrored(world, 4);
        List<Integer> stores = world.topic(OwnTopics.MIRROR_STATE).partition(0).replicas();
        Node hung = world.world.nodes().stream()
                .filter(node -> !stores.contains(node.id()))
                .findAny()
                .orElseThrow();
        hung.data().hang(DiskCall::changes);
        world.operator.async(() -> world.operator.stop("t0", Permit.FORCE));
        world.run(3_000);
    });

    private static final long PATIENCE_MS = 30_000;

    @SuppressWarnings("ImmutableEnumChecker") // captures only constants
    private final Consumer<World> run;

    Scenario(int nodes, Consumer<MirrorWorld> steps) {
        this(nodes, Map.of(), steps);
    }

    Scenario(int nodes, Map<String, String> settings, Consumer<MirrorWorld> steps) {
        this.run = world -> steps.accept(new MirrorWorld(world, nodes, settings));
    }

    void run(long seed) {
        World.run(seed, run);
    }

    private static Map<String, String> unreplicatedStores() {
        return Map.of(
                "offsets.topic.num.partitions",
                "1",
                "offsets.topic.replication.factor",
                "1",
                "mirror.state.topic.num.partitions",
                "1",
                "mirror.state.topic.replication.factor",
                "1");
    }

    /** Returns the source's first partition. */
    private static SourceLog mirrored(MirrorWorld world, int partitions) {
        world.source.holes = 0;
        world.source.create("t0", partitions).partitions.forEach(log -> world.source.produce(log, 6));
        world.configs.put("groups.sync.interval.ms", "1000");
        world.startMirror();
        world.awaitEqual();
        return world.source.log("t0", 0);
    }

    private static void produce(MirrorWorld world, SourceLog log) {
        for (int round = 0; round < 3; round++) {
            world.source.produce(log, 5);
            world.run(1_000);
        }
    }

    private static void pause(MirrorWorld world) {
        ok(world.operator.pause("t0"));
        world.awaitPhase("t0", Phase.PAUSED);
        world.run(2_000);
    }

    private static void commit(MirrorWorld world, SourceLog log, long offset) {
        world.source.groups.commit("g", "t0", 0, offset, log.epoch);
        world.await("the offset", () -> world.committed("g", "t0", 0) == offset);
    }

    private static void electUncleanly(MirrorWorld world, SourceLog log) {
        world.allowTruncation("t0");
        log.loseTail(2);
        world.source.elect(log);
        world.source.produce(log);
    }

    /** Returns a consumer that the leader has sent to this follower of t0-0. */
    private static RackReads readFrom(MirrorWorld world, Node follower) {
        RackReads reads = new RackReads(world.world, world.applications.client, follower);
        for (int attempts = 0; reads.followerReads() == 0; attempts++) {
            world.auditor.require(attempts < 50, Invariant.PROGRESS, () -> "No read from " + follower);
            world.run(200);
            world.applications.retry(() -> reads.fetchFrom(world.leader("t0", 0), new TopicPartition("t0", 0), 0, 1)
                                    .data()
                                    .preferredReadReplica()
                            == follower.id()
                    ? reads.fetchFrom(follower, new TopicPartition("t0", 0), 0, 1)
                    : null);
        }
        return reads;
    }

    private static void requireRedirect(MirrorWorld world, RackReads reads, Node follower) {
        var response =
                reads.fetchFrom(follower, new TopicPartition("t0", 0), 0, 1).data();
        world.auditor.require(
                response.preferredReadReplica() == world.leader("t0", 0).id(),
                Invariant.PROGRESS,
                () -> "The follower keeps its consumer: " + response);
    }

    private static List<Node> followers(MirrorWorld world) {
        PartitionImage partition = world.topic("t0").partition(0);
        return partition.replicas().stream()
                .filter(id -> id != partition.leader())
                .map(world.world::node)
                .toList();
    }

    /** Moves the topic's first partition to these nodes, of which the first leads. */
    private static void assign(MirrorWorld world, String topic, Integer... nodes) {
        world.applications.admin.reassign(new TopicPartition(topic, 0), List.of(nodes));
        world.await(
                "the reassignment",
                () -> world.topic(topic).partition(0).replicas().equals(List.of(nodes)));
        if (world.leader(topic, 0).id() != nodes[0]) {
            lead(world, topic, nodes);
        }
    }

    /** Reorders the replicas of the topic's first partition and elects the first. */
    private static void lead(MirrorWorld world, String topic, Integer... nodes) {
        TopicPartition partition = new TopicPartition(topic, 0);
        Admin admin = firstNode(world);
        admin.reassign(partition, List.of(nodes));
        admin.elect(ElectionType.PREFERRED, partition);
        world.await("the election", () -> world.topic(topic).partition(0).leader() == nodes[0]);
    }

    /** Sends to node 1, so that no request waits for a node with a fault. */
    private static Admin firstNode(MirrorWorld world) {
        List<String> address = world.world.bootstrapServers().subList(0, 1);
        return new Admin(new Client(world.world, "admin", Duration.ofSeconds(5), address));
    }

    private static Network.Link link(MirrorWorld world, Node from, Node to) {
        return world.world.network().link(from.machine().address(), to.machine().address());
    }

    /** One follower gets a batch that the next leader lacks, and the source goes down. Returns that follower. */
    private static Node electBehind(MirrorWorld world, SourceLog log, Consumer<Node> beforeElection) {
        Node former = world.leader("t0", 0);
        Node next = followers(world).get(0);
        Node ahead = followers(world).get(1);
        link(world, former, next).cut();
        log.appendBatch(1, 20);
        world.await(
                "the batch",
                () -> world.auditor.log(ahead.id(), world.topic("t0"), 0).end() == log.end);
        world.source.stopAll();
        beforeElection.accept(ahead);
        world.failOver("t0", 0);
        link(world, former, next).restore();
        return ahead;
    }

    /** The source replaces its last record within one epoch, which a follower's own comparison of epochs cannot detect. */
    private static void rewrite(MirrorWorld world, SourceLog log) {
        log.crash(1);
        log.appendBatch(1, 30);
        log.appendBatch(1, 30);
        world.source.startAll();
        world.run(10_000);
        world.restartAll();
        requireEqualReplicas(world);
    }

    private static void awaitEqual(MirrorWorld world) {
        world.await(
                "equal logs",
                PATIENCE_MS,
                () -> world.phase("t0") == Phase.MIRRORING && differences(world).isEmpty());
    }

    private static void requireEqualReplicas(MirrorWorld world) {
        world.awaitEqual();
        world.auditor.require(
                differences(world).isEmpty(),
                Invariant.CONSISTENCY,
                () -> differences(world).toString());
    }

    private static List<String> differences(MirrorWorld world) {
        return world.topic("t0").partition(0).replicas().stream()
                .map(node -> world.auditor.claims().difference(world.topic("t0"), 0, node))
                .filter(Objects::nonNull)
                .toList();
    }
}
