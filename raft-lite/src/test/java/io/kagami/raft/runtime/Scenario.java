package io.kagami.raft.runtime;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.consensus.Promises;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.StoreInternals;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** One seed's run: a random cluster suffers random faults under load, is healed, and must then make progress on every node. */
final class Scenario {
    private static final long FAULTY_MS = 30_000;
    /** After this time, no message and no leader still works on an earlier voter change. */
    private static final long CHANGE_SETTLED_MS = 10_000;

    private final SimulatedCluster cluster;
    private final Random random;
    private final double crashAfterVoteRate;
    private final double crashAfterAcknowledgementRate;
    private boolean faulty = true;
    private int openChanges;
    private long wipeFromMs;
    private final Map<Host, SimulatedCluster.Backup> backups = new HashMap<>();
    /** The host that was rolled back last, until it has caught up again. */
    private Host rolledBack;

    Scenario(long seed, UnaryOperator<RaftStore> stores) {
        cluster = new SimulatedCluster(seed);
        random = cluster.random;
        cluster.stores = stores;
        cluster.limits = new RaftConfig.Limits(
                1000, 64, 2000, oneOf(12, 40, 150), oneOf(700, 3000, 100_000), oneOf(100, 400, 4000));
        cluster.lossRate = oneOf(0.0, 0.0, 0.02, 0.15);
        cluster.repeatRate = oneOf(0.0, 0.05, 0.2);
        cluster.lateRate = oneOf(0.0, 0.01, 0.1);
        cluster.latencyMsMax = oneOf(2, 20, 120);
        crashAfterVoteRate = oneOf(0.0, 0.2, 0.6);
        crashAfterAcknowledgementRate = oneOf(0.0, 0.002, 0.02);
        cluster.onCrash = host -> after(random.nextBoolean() ? random.nextInt(20) : random.nextInt(5000), host::start);
        cluster.onSend = this::crashAfterPromise;
    }

    /** Returns how often each notable event occurred. */
    Map<String, Integer> run() {
        addHosts();
        // With one entry per message, a very slow disk would not clear its backlog within the timeout of a proposal.
        int fsyncMs = cluster.limits.chunkBytes() >= 4000 ? oneOf(0, 150) : oneOf(0, 0, 10);
        cluster.hosts.forEach(host -> host.fsyncMs = random.nextInt(4) == 0 ? 0 : fsyncMs);
        load();
        fault();
        cluster.run(FAULTY_MS);
        heal();
        requireProgress();
        requireRepair();
        cluster.counts.put("proposals applied", cluster.history.size());
        return cluster.counts;
    }

    private void addHosts() {
        int founders = oneOf(1, 1, 2, 3, 3, 3, 4, 4, 5);
        int total = Math.max(3, founders + 1 + random.nextInt(2));
        List<String> everyone = List.copyOf(SimulatedCluster.voters(total).values());
        for (int id = 1; id <= total; id++) {
            boolean voterRole = id <= 3 || random.nextInt(4) > 0;
            Host host = id <= founders
                    ? cluster.add(node -> RaftConfig.founding(node, SimulatedCluster.voters(founders)))
                    : cluster.add(node -> RaftConfig.joining(node, everyone).withVoterRole(voterRole));
            if (id == 1 && founders == 1) {
                liveAlone(host);
                host.configuration = node -> RaftConfig.joining(node, everyone);
            }
            after(random.nextInt(1500), host::start);
        }
    }

    /** The group is founded by a node without an address, which gets one with a restart. */
    private void liveAlone(Host host) {
        Node reachable = host.node;
        host.node = reachable.withAddress("");
        host.configuration = RaftConfig::single;
        host.start();
        for (int left = random.nextInt(40); left > 0; left--) {
            cluster.await(host.propose());
        }
        host.crash();
        host.node = reachable;
    }

    private void load() {
        if (!faulty) {
            return;
        }
        Host host = anyHost();
        for (int left = random.nextInt(10) == 0 ? 15 : 1 + random.nextInt(3); left > 0 && host.up(); left--) {
            host.propose();
        }
        after(random.nextInt(500), this::load);
    }

    private void fault() {
        if (!faulty) {
            return;
        }
        Host host = random.nextInt(3) == 0 ? cluster.leader().orElseGet(this::anyHost) : anyHost();
        switch (random.nextInt(20)) {
            case 0 -> host.crash();
            case 1, 2 -> host.disk.losePowerAt(1 + random.nextInt(25));
            case 3 -> host.pausedUntilMs = cluster.nowMs + random.nextInt(5000);
            case 4 -> partition(host);
            case 5 -> blockOneWay(host);
            case 6, 7 -> cluster.reconnect();
            case 8 -> resign(host);
            case 9 -> wipe(host);
            case 10 -> {
                if (random.nextInt(3) == 0) {
                    cluster.hosts.forEach(Host::crash);
                }
            }
            case 11, 12 ->
                cluster.hosts.stream().filter(each -> random.nextBoolean()).forEach(this::backUp);
            case 13, 14 -> rollBack(host);
            default -> cluster.leader().ifPresent(this::changeVoters);
        }
        after(random.nextInt(1300), this::fault);
    }

    private void crashAfterPromise(Host host, ConsensusMessage message) {
        double rate = Promises.grantsVote(message)
                ? crashAfterVoteRate
                : Promises.acknowledgesEntries(message) ? crashAfterAcknowledgementRate : 0;
        if (faulty && random.nextDouble() < rate) {
            after(0, host::crash);
        }
    }

    private void partition(Host host) {
        List<Host> others = new ArrayList<>(cluster.hosts);
        others.remove(host);
        Collections.shuffle(others, random);
        List<Host> side = new ArrayList<>(others.subList(0, random.nextInt(others.size() / 2 + 1)));
        side.add(host);
        if (faulty) {
            cluster.reconnect();
            cluster.separate(side);
        }
    }

    private void blockOneWay(Host host) {
        boolean outbound = random.nextBoolean();
        for (Host other : cluster.hosts) {
            if (random.nextInt(4) > 0) {
                cluster.block(outbound ? host : other, outbound ? other : host);
            }
        }
    }

    private void resign(Host host) {
        if (host.up() && host.quorum().leading() && host.quorum().voters().size() > 1) {
            host.call(Replica::resign).thenRun(() -> cluster.count("leaderships handed over"));
        }
    }

    private void wipe(Host host) {
        if (mayDamage(host)) {
            cluster.count(host.quorum().voter() ? "voters wiped" : "observers wiped");
            host.wipe();
        }
    }

    /** A copy from before the group had its current size could found a group again, or lead alone. */
    private void backUp(Host host) {
        if (host.up() && host.quorum().voters().size() > 1 && (!backups.containsKey(host) || random.nextInt(4) == 0)) {
            backups.put(host, host.backUp());
        }
    }

    private void rollBack(Host host) {
        SimulatedCluster.Backup backup = backups.get(host);
        if (backup != null && mayDamage(host) && witnessed(backup)) {
            cluster.count(host.quorum().leading() ? "leaders rolled back" : "other nodes rolled back");
            rolledBack = host;
            host.rollBack(backup);
        }
    }

    /** A rollback goes unnoticed among voters that have never seen a later state, which is the documented limit. */
    private boolean witnessed(SimulatedCluster.Backup backup) {
        Host leader = cluster.leader().orElseThrow();
        if (!voters(leader).contains(backup.node().directoryId())) {
            return true;
        }
        RaftStore.Stored copy = new FileRaftStore(backup.disk().copy()).load();
        long term = copy.hardState().term();
        long lastIndex =
                copy.snapshot().map(Snapshot::index).orElse(0L) + copy.entries().size();
        return leader.quorum().voters().stream()
                .map(voter -> cluster.host(voter.node().id()))
                .filter(other -> other.id != backup.node().id())
                .allMatch(other -> new FileRaftStore(other.disk.durableCopy(StoreInternals.FLUSHED_PROGRESS))
                        .loadPeers().stream()
                                .filter(seen -> seen.member().node().sameAs(backup.node()))
                                .anyMatch(seen ->
                                        seen.term() > term || (seen.term() == term && seen.index() > lastIndex)));
    }

    /** Damages a disk only if every membership that may be in force keeps a majority. */
    private boolean mayDamage(Host host) {
        Host leader = cluster.leader().orElse(null);
        if (leader == null || openChanges > 0 || cluster.nowMs < wipeFromMs || hasWipedVoter(leader)) {
            return false;
        }
        Set<UUID> voters = voters(leader);
        boolean agreed = cluster.hosts.stream()
                .allMatch(each -> each.up() && voters(each).equals(voters));
        return agreed && (!voters.contains(host.node.directoryId()) || voters.size() >= 3);
    }

    /** Without an operator, every voter must again be a running node, and no replacement may remain open. */
    private void requireRepair() {
        cluster.await("every damaged voter to be replaced", () -> cluster.leader()
                .filter(leader ->
                        !hasWipedVoter(leader) && leader.quorum().learners().isEmpty())
                .isPresent());
    }

    private void changeVoters(Host leader) {
        Host target = anyHost();
        Node listed = leader.quorum().voters().stream()
                .map(Quorum.Peer::node)
                .filter(node -> node.id() == target.id)
                .findFirst()
                .orElse(null);
        UUID directoryId =
                random.nextBoolean() ? new UUID(0, 0) : (listed == null ? target.node : listed).directoryId();
        boolean intact = listed != null && listed.sameAs(target.node);
        if (intact
                && (hasWipedVoter(leader)
                        || random.nextInt(5) > leader.quorum().voters().size() - 2)) {
            return;
        }
        String event = listed == null ? "voters added" : target.equals(leader) ? "leaders removed" : "voters removed";
        cluster.trace(event + "? " + target.id + " by " + leader.id);
        CompletableFuture<Void> outcome = leader.call(replica -> listed == null
                ? replica.addVoter(target.id, directoryId)
                : replica.removeVoter(target.id, directoryId));
        if (outcome.isDone()) {
            return;
        }
        openChanges++;
        outcome.whenComplete((result, failure) -> {
            openChanges--;
            if (failure == null) {
                cluster.count(event);
            } else {
                wipeFromMs = cluster.nowMs + CHANGE_SETTLED_MS;
            }
        });
        if (random.nextInt(3) == 0) {
            after(random.nextInt(6 * cluster.latencyMsMax), () -> partition(leader));
        }
    }

    private boolean hasWipedVoter(Host leader) {
        if (rolledBack != null && rolledBack.up() && caughtUp(rolledBack)) {
            rolledBack = null;
        }
        return rolledBack != null
                || leader.quorum().voters().stream().anyMatch(peer -> !peer.node()
                        .sameAs(cluster.host(peer.node().id()).node));
    }

    private static Set<UUID> voters(Host host) {
        return host.quorum().voters().stream()
                .map(peer -> peer.node().directoryId())
                .collect(Collectors.toSet());
    }

    private void heal() {
        cluster.trace("heal");
        faulty = false;
        cluster.reconnect();
        cluster.lossRate = 0;
        cluster.repeatRate = 0;
        cluster.lateRate = 0;
        cluster.latencyMsMax = 5;
        cluster.run(0);
        for (Host host : cluster.hosts) {
            host.disk.losePowerAt(Integer.MAX_VALUE / 2);
            host.start();
        }
    }

    private void requireProgress() {
        cluster.await("every open future", () -> cluster.futures.stream().allMatch(CompletableFuture::isDone));
        updateStaleAddresses();
        for (Host host : cluster.hosts) {
            cluster.await("node " + host.id + " to catch up", () -> caughtUp(host));
            CompletableFuture<Long> outcome = host.propose();
            cluster.await(
                    "a proposal of node " + host.id, () -> outcome.isDone() && !outcome.isCompletedExceptionally());
        }
        cluster.await("all nodes to have the whole history", () -> cluster.hosts.stream()
                .allMatch(host -> caughtUp(host) && host.machine.seen.size() == cluster.history.size()));
    }

    /** As an operator would, restarts each node whose founding list names none of the current voters with a list that does. */
    private void updateStaleAddresses() {
        List<String> current = cluster.awaitLeader().quorum().voters().stream()
                .map(peer -> cluster.host(peer.node().id()).node.address())
                .toList();
        for (Host host : cluster.hosts) {
            Map<Integer, String> listed = host.configuration.apply(host.node).founders();
            if (!listed.isEmpty() && Collections.disjoint(listed.values(), current)) {
                host.configuration = node -> RaftConfig.joining(node, current);
                host.crash();
                host.start();
            }
        }
    }

    private boolean caughtUp(Host host) {
        return cluster.leader()
                .filter(leader -> host.quorum().leaderId() == leader.id
                        && host.replica.appliedIndex() == leader.replica.appliedIndex())
                .isPresent();
    }

    private void after(long delayMs, Runnable action) {
        cluster.at(cluster.nowMs + delayMs, action);
    }

    private Host anyHost() {
        return cluster.hosts.get(random.nextInt(cluster.hosts.size()));
    }

    @SafeVarargs
    private <T> T oneOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
