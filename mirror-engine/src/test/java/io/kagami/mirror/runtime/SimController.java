package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimImage.Role;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Fences silent nodes, elects partition leaders and the coordinator, and publishes the metadata. */
final class SimController {
    static final List<Integer> NODES = List.of(1, 2, 3);

    private final Sim sim;
    private final SimBroker broker;
    private final Consumer<SimImage> listener;
    private final Map<Integer, Integer> brokerEpochs = new TreeMap<>();
    private final Map<MirrorPartition, Leader> leaders = new LinkedHashMap<>();
    /** What each former leader had when its tenure ended. */
    private final Map<List<?>, SimLog> formerLogs = new HashMap<>();

    private Role coordinator;
    private SimImage image;
    private int lastEpoch;

    /** The replica that holds {@link SimLog}'s own batches. It stays the same while the partition has no leader. */
    private static final class Leader {
        int node;
        boolean elected = true;
        boolean settled = true;
    }

    SimController(Sim sim, SimBroker broker, Consumer<SimImage> listener) {
        this.sim = sim;
        this.broker = broker;
        this.listener = listener;
        NODES.forEach(node -> brokerEpochs.put(node, ++lastEpoch));
        coordinator = new Role(anyActive(), 0);
        image = snapshot(0);
    }

    SimImage image() {
        return image;
    }

    /** Null while the tenure lasts. */
    SimLog formerLog(MirrorPartition id, int tenure) {
        return formerLogs.get(List.of(id, tenure));
    }

    void publish() {
        if (broker.logs.size() > leaders.size()) {
            broker.logs.keySet().stream()
                    .filter(id -> !leaders.containsKey(id))
                    .sorted(Comparator.comparing(MirrorPartition::toString))
                    .toList()
                    .forEach(this::assign);
        }
        image = snapshot(image.index() + 1);
        listener.accept(image);
    }

    private SimImage snapshot(long index) {
        Map<MirrorPartition, SimImage.Partition> partitions = new LinkedHashMap<>();
        leaders.forEach((id, leader) -> {
            SimLog log = broker.logs.get(id);
            Role role = new Role(leader.elected ? leader.node : Leadership.NONE, log.tenure);
            partitions.put(id, new SimImage.Partition(role, log.leaderEpoch, leader.settled, log.writable));
        });
        return new SimImage(
                index, new TreeMap<>(broker.topics), partitions, coordinator, broker.pinned, Map.copyOf(brokerEpochs));
    }

    private int anyActive() {
        List<Integer> active = List.copyOf(brokerEpochs.keySet());
        return active.isEmpty() ? Leadership.NONE : active.get(sim.random.nextInt(active.size()));
    }

    private void assign(MirrorPartition id) {
        Leader leader = new Leader();
        leader.elected = !brokerEpochs.isEmpty();
        leader.node = leader.elected ? anyActive() : NODES.get(0);
        leaders.put(id, leader);
        for (int node : NODES) {
            if (node != leader.node) {
                SimLog.Follower follower = new SimLog.Follower(node);
                follower.inSync = brokerEpochs.containsKey(node);
                follower.down = !follower.inSync;
                broker.logs.get(id).followers.add(follower);
            }
        }
    }

    void fence(int node) {
        if (brokerEpochs.remove(node) == null) {
            return;
        }
        sim.tell(() -> "node " + node + " is fenced");
        leaders.forEach((id, leader) -> {
            if (leader.node == node) {
                elect(id);
            }
        });
        if (coordinator.node() == node) {
            electCoordinator();
        }
        publish();
    }

    /** Unfences a node, and gives it the roles that nobody else could take. */
    void register(int node) {
        broker.follower(node, true);
        if (brokerEpochs.containsKey(node)) {
            return;
        }
        sim.tell(() -> "node " + node + " is registered");
        brokerEpochs.put(node, ++lastEpoch);
        leaders.forEach((id, leader) -> {
            if (!leader.elected) {
                elect(id);
            }
        });
        if (coordinator.node() == Leadership.NONE) {
            electCoordinator();
        }
        publish();
    }

    void moveCoordinator() {
        electCoordinator();
        publish();
    }

    private void electCoordinator() {
        coordinator = new Role(anyActive(), coordinator.tenure() + 1);
        sim.tell(() -> "the coordinator is " + coordinator);
    }

    void moveLeader(MirrorPartition id) {
        elect(id);
        publish();
    }

    /** Any in-sync replica can win, including the previous leader. */
    private void elect(MirrorPartition id) {
        Leader leader = leaders.get(id);
        SimLog log = broker.logs.get(id);
        formerLogs.put(List.of(id, log.tenure), copy(log));
        log.tenure++;
        log.closed = false;
        log.writer = 0;
        List<SimLog.Follower> eligible = log.followers.stream()
                .filter(follower -> follower.inSync && !follower.down && brokerEpochs.containsKey(follower.broker))
                .toList();
        int candidates = eligible.size() + (brokerEpochs.containsKey(leader.node) ? 1 : 0);
        leader.elected = candidates > 0;
        leader.settled = false;
        int winner = leader.elected ? sim.random.nextInt(candidates) : eligible.size();
        if (winner < eligible.size()) {
            SimLog.Follower next = eligible.get(winner);
            applyTruncations(log, next);
            log.failOver(next, leader.node);
            log.followers.get(log.followers.size() - 1).down = !brokerEpochs.containsKey(leader.node);
            leader.node = next.broker;
        } else {
            log.leaderEpoch++;
        }
        for (SimLog.Follower follower : log.followers) {
            follower.inSync &= !follower.down;
            if (follower.inSync) {
                applyTruncations(log, follower);
            }
        }
        broker.auditor.touched(id);
        sim.tell(() -> id + " is led by " + (leader.elected ? leader.node : "nobody") + ", ends at " + log.end);
        if (leader.elected) {
            int tenure = log.tenure;
            sim.after(sim.latency(100), () -> settle(leader, log, tenure));
        }
    }

    /** On a real cluster the metadata makes a replica truncate before it leads or fetches. */
    private static void applyTruncations(SimLog log, SimLog.Follower follower) {
        if (log.differs(follower) || follower.start != log.start) {
            log.follow(follower, false);
        }
    }

    private void settle(Leader leader, SimLog log, int tenure) {
        if (log.tenure == tenure) {
            leader.settled = true;
            broker.followSoon(log);
            publish();
        }
    }

    /** Its one follower never fetches, so the high watermark stays where it is. */
    private static SimLog copy(SimLog log) {
        SimLog copy = new SimLog();
        copy.batches.putAll(log.batches);
        copy.start = log.start;
        copy.end = log.end;
        copy.leaderEpoch = log.leaderEpoch;
        SimLog.Follower gone = new SimLog.Follower(Leadership.NONE);
        gone.end = log.highWatermark();
        copy.followers.add(gone);
        return copy;
    }
}
