package io.kagami.sim.push;

import static io.kagami.sim.push.PushWorld.PARTITIONS;
import static io.kagami.sim.push.PushWorld.TOPIC;

import io.kagami.broker.core.cluster.OwnTopics;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Starts each fault when a request reaches the target, because a fault that hits an idle pusher proves little. */
final class PushFaults {
    private static final int SHORT_MS = 1_500;
    /** Long enough to depose a leader, and short enough for its requests to arrive within the successor's wait. */
    private static final int LONG_MS = 14_000;

    private static final int VERY_LONG_MS = 50_000;

    private final PushWorld world;
    private final Mix mix;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final Applications admin;
    private final Queue<Supplier<WriteFault>> armed = new ArrayDeque<>();
    /** The nodes, brokers and clients that a fault is using. */
    private final Set<Object> claimed = new HashSet<>();

    private boolean inHandover;
    private int started;
    /** Of the last write. */
    private int partition;

    PushFaults(PushWorld world, Mix mix, Consumer<Outcome> outcomes) {
        this.world = world;
        this.mix = mix;
        this.outcomes = outcomes;
        this.random = world.simulated.scheduler().newRandom();
        this.admin = new Applications(world.simulated);
        world.target.faults = this::onRequest;
    }

    void arm(Mix.Event event) {
        armed.add(() -> start(event));
    }

    void armHazard() {
        armed.add(this::startHazard);
    }

    /** From now on the handover's requests start faults too, and those hit the coordinator. */
    void aimAtHandover() {
        inHandover = true;
    }

    int started() {
        return started;
    }

    /** Waits for the faults that have started, and drops the others. */
    void end() {
        armed.clear();
        world.simulated.await(
                2 * PushWorld.PATIENCE_MS, claimed::isEmpty, () -> "The faults of " + claimed + " do not end");
        Health.awaitRecovery(world.simulated);
    }

    private WriteFault onRequest(ApiMessage request) {
        int written = -1;
        if (request instanceof ProduceRequestData produce) {
            written =
                    produce.topicData().iterator().next().partitionData().get(0).index();
        } else if (request instanceof WriteTxnMarkersRequestData markers
                && markers.markers().get(0).topics().get(0).name().equals(TOPIC)) {
            written =
                    markers.markers().get(0).topics().get(0).partitionIndexes().get(0);
        }
        boolean writes = world.target.find(TOPIC, written) != null;
        boolean handsOver = inHandover
                && (request instanceof OffsetCommitRequestData
                        || request instanceof IncrementalAlterConfigsRequestData
                        || request instanceof DescribeGroupsRequestData);
        if (armed.isEmpty() || !(writes || handsOver) || random.nextInt(handsOver ? 2 : 4) > 0) {
            return WriteFault.NONE;
        }
        partition = writes ? written : partition;
        started++;
        WriteFault fault = armed.remove().get();
        if (writes && (fault == WriteFault.LOST_RESPONSE || fault == WriteFault.LATE)) {
            outcomes.accept(fault == WriteFault.LATE ? Outcome.LATE_WRITE : Outcome.LOST_RESPONSE);
        }
        return writes || fault == WriteFault.NONE ? fault : WriteFault.LOST_RESPONSE;
    }

    private WriteFault startHazard() {
        SourceLog log = world.log(partition);
        if (mix.hazard() == Mix.Hazard.VERY_LATE_WRITE) {
            expectVeryLateWrites();
            return WriteFault.VERY_LATE;
        }
        if (mix.hazard() == Mix.Hazard.FOREIGN_WRITE) {
            world.writeForeign(partition);
        } else if (mix.hazard() == Mix.Hazard.TARGET_DATA_LOSS && log.history.ceilingKey(log.start) != null) {
            world.mayFail.add(partition);
            world.target.elect(log, log.history.lastKey());
        }
        return WriteFault.NONE;
    }

    private void expectVeryLateWrites() {
        IntStream.range(0, PARTITIONS).forEach(world.mayFail::add);
    }

    private WriteFault start(Mix.Event event) {
        SourceLog log = world.log(partition);
        Node node = victim();
        world.simulated.note("FAULT", event + " at partition " + partition + ", " + node);
        return switch (event) {
            case REJECTED_WRITE -> WriteFault.REJECTED;
            case UNACKNOWLEDGED_WRITE -> WriteFault.UNACKNOWLEDGED;
            case LOST_RESPONSE -> WriteFault.LOST_RESPONSE;
            case SLOW_WRITE -> WriteFault.SLOW;
            case LATE_WRITE -> WriteFault.LATE;
            case TARGET_ELECTION -> beside(log, () -> world.target.elect(log));
            case TARGET_KILL ->
                beside(world.source, () -> {
                    int id = log.leader;
                    world.source.nodes.get(id).stop();
                    world.source.logs(TOPIC).stream()
                            .filter(each -> each.leader == id)
                            .forEach(world.target::elect);
                    hold();
                    world.source.nodes.get(id).start();
                });
            case KILL ->
                beside(node, () -> {
                    node.kill();
                    hold();
                    node.start();
                });
            case STOP ->
                beside(node, () -> {
                    node.stop().join();
                    node.start();
                });
            case LEADER_MOVE -> beside(admin, this::moveLeader);
            case PROCESS_PAUSE ->
                beside(node, () -> {
                    node.process().pause();
                    depose(node, silenceMs());
                    node.process().resume();
                });
            case ISOLATION ->
                beside(node, () -> {
                    Runnable restore = world.simulated.isolate(node.machine());
                    depose(node, silenceMs());
                    restore.run();
                });
            case QUORUM_CUT -> beside(node, () -> cutFromQuorum(node));
            case DELETE_RECORDS ->
                beside(
                        admin,
                        () -> attempt(() -> admin.records.deleteBefore(
                                new TopicPartition(TOPIC, partition), deletionOffset(partition))));
            case PAUSE_AND_RESUME ->
                beside(
                        world.operator,
                        () -> interrupt(() -> world.operator.pause(TOPIC), () -> world.operator.resume(TOPIC)));
            case OFF_AND_ON ->
                inHandover || mix.hazard() != Mix.Hazard.NONE
                        ? WriteFault.NONE
                        : beside(
                                world.operator,
                                () -> interrupt(
                                        () -> world.operator.push(TOPIC, Permit.OFF),
                                        () -> world.operator.push(TOPIC)));
        };
    }

    private Node victim() {
        TopicImage states = world.mirror.topic(OwnTopics.MIRROR_STATE);
        int leader = (inHandover && states != null && random.nextInt(4) > 0
                        ? states.partition(0)
                        : world.mirror.topic(TOPIC).partition(partition))
                .leader();
        return leader == PartitionImage.NO_LEADER
                ? Mix.pick(random, world.simulated.nodes())
                : world.simulated.node(leader);
    }

    /** Runs the fault while the request is served, unless another fault has its subject. The request may outlast its sender. */
    private WriteFault beside(Object subject, Runnable fault) {
        if (claimed.add(subject)) {
            world.simulated.scheduler().after(random.nextInt(mix.replicationMsMax()), () -> {
                fault.run();
                claimed.remove(subject);
            });
        }
        return random.nextInt(4) == 0 ? WriteFault.SLOW : WriteFault.NONE;
    }

    private void hold() {
        world.simulated.sleep(random.nextInt(random.nextInt(3) == 0 ? LONG_MS : SHORT_MS));
    }

    private int silenceMs() {
        if (mix.hazard() == Mix.Hazard.VERY_LATE_WRITE && !inHandover) {
            expectVeryLateWrites();
            return random.nextInt(LONG_MS, VERY_LONG_MS);
        }
        return random.nextInt(LONG_MS / 2, LONG_MS);
    }

    private void depose(Node node, int durationMs) {
        int led = partition;
        boolean leads = world.mirror.topic(TOPIC).partition(led).ledBy(node.id());
        world.simulated.sleep(durationMs);
        if (leads && !world.mirror.topic(TOPIC).partition(led).ledBy(node.id())) {
            outcomes.accept(Outcome.DEPOSED_PUSHER);
        }
    }

    private void cutFromQuorum(Node node) {
        Network network = world.simulated.network();
        List<Network.Link> links = world.simulated.nodes().stream()
                .filter(other -> other != node)
                .map(other -> other.machine().address())
                .flatMap(other -> Stream.of(
                        network.link(node.machine().address(), other),
                        network.link(other, node.machine().address())))
                .toList();
        links.forEach(Network.Link::cut);
        depose(node, links.isEmpty() ? 0 : random.nextInt(VERY_LONG_MS));
        links.forEach(Network.Link::restore);
    }

    private void moveLeader() {
        TopicPartition moved = new TopicPartition(TOPIC, partition);
        List<Integer> replicas =
                new ArrayList<>(world.mirror.topic(TOPIC).partition(partition).replicas());
        Collections.rotate(replicas, 1);
        attempt(() -> {
            admin.admin.reassign(moved, replicas);
            admin.admin.elect(ElectionType.PREFERRED, moved);
        });
    }

    private void attempt(Runnable request) {
        try {
            admin.client.refresh();
            request.run();
        } catch (RequestFailed e) {
            world.simulated.note("FAULT", "the request failed: " + e.getMessage());
        }
    }

    private void interrupt(Supplier<MirrorResponse> stop, Supplier<MirrorResponse> proceed) {
        world.insist(stop);
        world.simulated.sleep(random.nextInt(SHORT_MS));
        world.insist(proceed);
    }

    /** In a compacted topic, deleting what is not pushed would rightly fail the push. */
    private long deletionOffset(int partition) {
        long offset = Math.max(0, world.audit(partition).end() - random.nextInt(10));
        return world.configs.containsKey("cleanup.policy")
                ? Math.min(offset, world.log(partition).shown())
                : offset;
    }
}
