package io.kagami.raft.runtime;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.RolledBack;
import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.consensus.KeepAlive;
import io.kagami.raft.consensus.Promises;
import io.kagami.raft.core.HardState;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.StoreInternals;
import io.kagami.raft.wire.EnvelopeCodec;
import io.kagami.raft.wire.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Real replicas and stores on a virtual clock, a virtual network and disks that can lose power. Every step is checked against a {@link History}. */
final class SimulatedCluster {
    private static final long LOG_FILE_BYTES = 1500;
    private static final boolean TRACE = Boolean.getBoolean("trace");

    private record Event(long atMs, long sequence, Runnable action) {}

    record Backup(Node node, CrashDisk disk) {}

    /** One machine, across restarts and wiped disks. */
    final class Host {
        final int id;
        Node node;
        Function<Node, RaftConfig> configuration;
        CrashDisk disk = new CrashDisk(new Random(random.nextLong()), false);
        /** Null while the host is down. */
        Replica replica;

        Numbers machine;
        long pausedUntilMs;
        /** How long each fsync blocks the node. */
        int fsyncMs;

        private int forcesBeforeAction;
        private long workAtMs;
        private long clockOrigin;
        private long busyUntilMs;

        private Host(int id, Function<Node, RaftConfig> configuration) {
            this.id = id;
            this.configuration = configuration;
            this.node = new Node(id, new UUID(random.nextLong(), random.nextLong()), address(id));
        }

        boolean up() {
            return replica != null;
        }

        Quorum quorum() {
            return replica.quorum();
        }

        void start() {
            if (up()) {
                return;
            }
            trace("start " + id);
            try {
                open();
            } catch (CrashDisk.PowerLoss e) {
                count("power losses while a store opens");
                trace("crash " + id);
                disk.restart();
                onCrash.accept(this);
                return;
            }
            act(Replica::start);
        }

        private void open() {
            machine = new Numbers();
            adoptStoredIdentity();
            forcesBeforeAction = disk.forces();
            long origin = random.nextInt();
            replica = new Replica(
                    configuration.apply(node).withLimits(limits),
                    stores.apply(StoreInternals.open(disk, LOG_FILE_BYTES)),
                    (address, message) -> send(this, address, message),
                    history.checking(machine, holder -> accepted.test(holder)),
                    () -> origin + localMs(),
                    new Random(random.nextLong()));
            clockOrigin = origin;
            pausedUntilMs = 0;
            workAtMs = Long.MAX_VALUE;
        }

        /** As the broker does, takes the directory id from the store. */
        private void adoptStoredIdentity() {
            try {
                StoreInternals.readState(disk)
                        .map(HardState::seat)
                        .map(HardState.Seat::owner)
                        .filter(owner -> restored.contains(node.directoryId()))
                        .ifPresent(owner -> node = owner.withAddress(node.address()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** The cluster's time plus the fsyncs of the current action. */
        private long localMs() {
            return Math.max(nowMs, busyUntilMs) + (long) fsyncMs * (disk.forces() - forcesBeforeAction);
        }

        /** Blocks the loop inside the current action, while the thread for keep-alives goes on. */
        void compute(long durationMs) {
            for (long ms = 0; ms < durationMs; ms += KeepAlive.PERIOD_MS) {
                busyUntilMs = Math.max(nowMs, busyUntilMs) + KeepAlive.PERIOD_MS;
                replica.keepAlive();
            }
        }

        Backup backUp() {
            return new Backup(node, disk.copy());
        }

        void rollBack(Backup backup) {
            crash();
            trace("roll back " + id);
            disk = backup.disk().copy();
            node = backup.node();
            restored.add(node.directoryId());
        }

        /** Loses power between two operations of the disk. */
        void crash() {
            if (up()) {
                trace("crash " + id);
                Replica stopped = replica;
                replica = null;
                disk.restart();
                stopped.stop("power loss");
                onCrash.accept(this);
            }
        }

        void wipe() {
            crash();
            trace("wipe " + id);
            disk = new CrashDisk(new Random(random.nextLong()), false);
            node = new Node(id, new UUID(random.nextLong(), random.nextLong()), node.address());
        }

        CompletableFuture<Long> propose() {
            return propose(random.nextInt(40));
        }

        CompletableFuture<Long> propose(int padding) {
            return call(r -> history.propose(r, machine, padding));
        }

        <T> CompletableFuture<T> call(Function<Replica, CompletableFuture<T>> operation) {
            CompletableFuture<T> outcome = operation.apply(replica);
            futures.add(outcome);
            workAt(nowMs);
            return outcome;
        }

        private void deliver(byte[] message) {
            if (nowMs < Math.max(pausedUntilMs, busyUntilMs)) {
                at(Math.max(pausedUntilMs, busyUntilMs), () -> deliver(message));
            } else if (up()) {
                act(r -> r.receive(message));
                workAt(nowMs + random.nextInt(2));
            }
        }

        private void workAt(long atMs) {
            long dueMs = Math.max(Math.max(atMs, busyUntilMs), Math.max(nowMs, pausedUntilMs));
            if (dueMs < workAtMs) {
                workAtMs = dueMs;
                at(dueMs, () -> {
                    if (up() && workAtMs == dueMs) {
                        workAtMs = Long.MAX_VALUE;
                        if (nowMs < Math.max(pausedUntilMs, busyUntilMs)) {
                            workAt(nowMs);
                        } else {
                            act(Replica::work);
                        }
                    }
                });
            }
        }

        private void act(Consumer<Replica> action) {
            try {
                action.accept(replica);
            } catch (CrashDisk.PowerLoss e) {
                count("power losses inside a store call");
                crash();
                return;
            } catch (RolledBack e) {
                count("rollbacks detected");
                if (!restored.contains(node.directoryId())) {
                    history.violated("node " + id + " has discarded an intact store: " + e.getMessage());
                }
                crash();
                at(nowMs + 10, this::start);
                return;
            } finally {
                busyUntilMs = localMs();
                forcesBeforeAction = disk.forces();
                history.check();
            }
            if (quorum().leaderId() >= 0) {
                history.leader(quorum().term(), quorum().leaderId());
            }
            history.voters(quorum().voters());
            history.reached(replica.appliedIndex(), machine);
            workAt(replica.nextDeadlineMs() - clockOrigin);
        }
    }

    final Random random;
    final History history = new History();
    final List<Host> hosts = new ArrayList<>();
    final List<CompletableFuture<?>> futures = new ArrayList<>();
    /** How often each notable event has occurred. */
    final Map<String, Integer> counts = new TreeMap<>();

    RaftConfig.Limits limits = new RaftConfig.Limits(1000, 64, 2000, 30, 100_000, 200);
    UnaryOperator<RaftStore> stores = store -> store;
    Predicate<Node> accepted = node -> true;
    Consumer<Host> onCrash = host -> {};
    BiConsumer<Host, ConsensusMessage> onSend = (host, message) -> {};
    Predicate<ConsensusMessage> drop = message -> false;
    Consumer<byte[]> tap = message -> {};
    double lossRate;
    double repeatRate;
    double lateRate;
    int latencyMsMax = 2;
    int largestMessageBytes;
    long nowMs;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::sequence));
    /** Pairs of sender and receiver. */
    private final Set<List<Integer>> blocked = new HashSet<>();

    /** The directory ids of all backups that have been restored. */
    private final Set<UUID> restored = new HashSet<>();

    private long sequence;

    SimulatedCluster(long seed) {
        // Neighbouring seeds give java.util.Random similar first numbers.
        random = new Random(seed * 0x9E3779B97F4A7C15L);
    }

    static String address(int id) {
        return "node" + id + ":9093";
    }

    /** The founding list of the nodes 1 to {@code count}. */
    static Map<Integer, String> voters(int count) {
        Map<Integer, String> voters = new TreeMap<>();
        for (int id = 1; id <= count; id++) {
            voters.put(id, address(id));
        }
        return voters;
    }

    /** Adds a stopped host with the next id. */
    Host add(Function<Node, RaftConfig> configuration) {
        Host host = new Host(hosts.size() + 1, configuration);
        hosts.add(host);
        return host;
    }

    /** Starts that many founders and returns their first leader. */
    Host found(int count) {
        for (int id = 1; id <= count; id++) {
            add(node -> RaftConfig.founding(node, voters(count))).start();
        }
        return awaitLeader();
    }

    Host host(int id) {
        return hosts.get(id - 1);
    }

    /** The leader of the highest term. */
    Optional<Host> leader() {
        return hosts.stream()
                .filter(host -> host.up() && host.quorum().leading())
                .max(Comparator.comparingLong(host -> host.quorum().term()));
    }

    Host awaitLeader() {
        await("a leader", () -> leader().isPresent());
        return leader().orElseThrow();
    }

    void block(Host from, Host to) {
        blocked.add(List.of(from.id, to.id));
    }

    /** Separates these hosts from all others, in both directions. */
    void separate(List<Host> side) {
        trace("separate " + side.stream().map(host -> host.id).toList());
        for (Host inside : side) {
            for (Host outside : hosts) {
                if (!side.contains(outside)) {
                    block(inside, outside);
                    block(outside, inside);
                }
            }
        }
    }

    void reconnect() {
        trace("reconnect");
        blocked.clear();
    }

    void at(long atMs, Runnable action) {
        events.add(new Event(atMs, sequence++, action));
    }

    void run(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!events.isEmpty() && events.element().atMs() <= endMs) {
            Event event = events.remove();
            nowMs = event.atMs();
            event.action().run();
            history.check();
        }
        nowMs = endMs;
    }

    void await(String what, BooleanSupplier condition) {
        long deadlineMs = nowMs + 60_000;
        while (!condition.getAsBoolean()) {
            if (nowMs >= deadlineMs) {
                throw new History.Violation("no progress: waited for " + what + describe());
            }
            run(10);
        }
    }

    <T> T await(CompletableFuture<T> outcome) {
        await("an outcome", outcome::isDone);
        return outcome.join();
    }

    void count(String event) {
        counts.merge(event, 1, Integer::sum);
    }

    void trace(String event) {
        if (TRACE) {
            System.out.println(nowMs + " " + event);
        }
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        hosts.forEach(
                host -> text.append("\n").append(host.node).append(": ").append(host.up() ? host.quorum() : "down"));
        return text.toString();
    }

    private void send(Host from, String address, byte[] bytes) {
        largestMessageBytes = Math.max(largestMessageBytes, bytes.length);
        Message message = EnvelopeCodec.decode(bytes).message();
        if (TRACE) {
            trace(from.id + " to " + address + " " + message);
        }
        tap.accept(bytes);
        inspect(from, message);
        if (message instanceof Message.Replication replication && drop.test(replication.message())) {
            return;
        }
        for (Host to : hosts) {
            if (to.node.address().equals(address) && !blocked.contains(List.of(from.id, to.id))) {
                for (boolean again = random.nextDouble() >= lossRate; again; again = random.nextDouble() < repeatRate) {
                    int delayMs = random.nextDouble() < lateRate ? random.nextInt(4000) : random.nextInt(latencyMsMax);
                    at(from.localMs() + 1 + delayMs, () -> to.deliver(bytes));
                }
            }
        }
    }

    private void inspect(Host from, Message message) {
        if (message instanceof Message.Chunk chunk && chunk.number() > 0) {
            count("later snapshot chunks for observers");
        } else if (message instanceof Message.Replication replication) {
            ConsensusMessage sent = replication.message();
            if (Promises.grantsVote(sent)) {
                history.vote(
                        from.node, Promises.term(sent), sent.target().node().id());
            } else if (Promises.requestsVote(sent)) {
                history.vote(from.node, Promises.term(sent), from.id);
            } else if (Promises.carriesLaterChunk(sent)) {
                count("later snapshot chunks for members");
            }
            onSend.accept(from, sent);
        }
    }
}
