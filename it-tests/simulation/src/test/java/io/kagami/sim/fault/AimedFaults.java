package io.kagami.sim.fault;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;

/** Faults of both clusters that start while the source serves a request. Each returns what happens to that request. */
public final class AimedFaults {
    private static final int SHORT_MS = 1_500;
    private static final int LONG_MS = 14_000;

    private final TargetWorld world;
    private final Source cluster;
    private final Target target;
    private final SplittableRandom random;
    private final Applications admin;

    /** The nodes, brokers and clients that a fault is using. */
    private final Set<Object> claimed = new HashSet<>();

    public AimedFaults(TargetWorld world, SplittableRandom random) {
        this(world, world.source, world.target, random);
    }

    /** @param cluster takes the place of the source */
    public AimedFaults(TargetWorld world, Source cluster, Target target, SplittableRandom random) {
        this.world = world;
        this.cluster = cluster;
        this.target = target;
        this.random = random;
        this.admin = new Applications(world.simulated);
    }

    /** The partition's leader, or in most cases the mirror's coordinator if that is preferred. */
    public Node victim(int partition, boolean prefersCoordinator) {
        TopicImage states = world.mirror.topic(OwnTopics.MIRROR_STATE);
        int leader = (prefersCoordinator && states != null && random.nextInt(4) > 0
                        ? states.partition(0)
                        : world.mirror.topic(TOPIC).partition(partition))
                .leader();
        return world.simulated.node(
                leader == PartitionImage.NO_LEADER
                        ? 1 + random.nextInt(world.simulated.nodes().size())
                        : leader);
    }

    public WriteFault elect(SourceLog log) {
        return beside(log, () -> target.elect(log));
    }

    public WriteFault killLeader(SourceLog log) {
        return beside(cluster, () -> {
            int id = log.leader;
            cluster.nodes.get(id).stop();
            cluster.logs(TOPIC).stream().filter(each -> each.leader == id).forEach(target::elect);
            hold();
            cluster.nodes.get(id).start();
        });
    }

    public WriteFault kill(Node node) {
        return beside(node, () -> {
            node.kill();
            hold();
            node.start();
        });
    }

    public WriteFault cutPower(Node node) {
        return beside(node, () -> {
            world.mirror.kill(node, true);
            hold();
            node.start();
        });
    }

    public WriteFault stop(Node node) {
        return beside(node, () -> {
            node.stop().join();
            node.start();
        });
    }

    public WriteFault pause(Node node, Runnable meanwhile) {
        return beside(node, () -> {
            node.process().pause();
            meanwhile.run();
            node.process().resume();
        });
    }

    public WriteFault isolate(Node node, Runnable meanwhile) {
        return beside(node, () -> {
            Runnable restore = world.simulated.isolate(node.machine());
            meanwhile.run();
            restore.run();
        });
    }

    /** The node still reaches the clients and the source. */
    public WriteFault cutFromQuorum(Node node, Runnable meanwhile) {
        Network network = world.simulated.network();
        List<Network.Link> links = world.simulated.nodes().stream()
                .filter(other -> other != node)
                .map(other -> other.machine().address())
                .flatMap(other -> Stream.of(
                        network.link(node.machine().address(), other),
                        network.link(other, node.machine().address())))
                .toList();
        return beside(node, () -> {
            links.forEach(Network.Link::cut);
            meanwhile.run();
            links.forEach(Network.Link::restore);
        });
    }

    public WriteFault moveLeader(int partition) {
        return request(client -> {
            TopicPartition moved = new TopicPartition(TOPIC, partition);
            List<Integer> replicas = new ArrayList<>(
                    world.mirror.topic(TOPIC).partition(partition).replicas());
            Collections.rotate(replicas, 1);
            client.admin.reassign(moved, replicas);
            client.admin.elect(ElectionType.PREFERRED, moved);
        });
    }

    /** Makes one attempt, which other faults may fail. */
    public WriteFault request(Consumer<Applications> request) {
        return beside(admin, () -> {
            try {
                admin.client.refresh();
                request.accept(admin);
            } catch (RequestFailed e) {
                world.simulated.note("FAULT", "the request failed: " + e.getMessage());
            }
        });
    }

    /** Runs the fault while the request is served, unless another fault has its subject. The request may outlast its sender. */
    public WriteFault beside(Object subject, Runnable fault) {
        if (claimed.add(subject)) {
            world.simulated.scheduler().after(random.nextInt(target.replicationMsMax), () -> {
                fault.run();
                claimed.remove(subject);
            });
        }
        return random.nextInt(4) == 0 ? WriteFault.SLOW : WriteFault.NONE;
    }

    /** Waits, and returns whether the node has lost the partition's leadership in that time. */
    public boolean isDeposedAfter(Node node, int partition, int durationMs) {
        boolean leads = world.mirror.topic(TOPIC).partition(partition).ledBy(node.id());
        world.simulated.sleep(durationMs);
        return leads && !world.mirror.topic(TOPIC).partition(partition).ledBy(node.id());
    }

    /** Also waits for the cluster to recover. */
    public void awaitEnd() {
        world.simulated.await(
                2 * TargetWorld.PATIENCE_MS, claimed::isEmpty, () -> "The faults of " + claimed + " do not end");
        Health.awaitRecovery(world.simulated);
    }

    private void hold() {
        world.simulated.sleep(random.nextInt(random.nextInt(3) == 0 ? LONG_MS : SHORT_MS));
    }
}
