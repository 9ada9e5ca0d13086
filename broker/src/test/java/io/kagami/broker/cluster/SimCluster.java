package io.kagami.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.cluster.SimBroker.Storage;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicaPlacement;
import io.kagami.broker.core.cluster.ReplicationChange.LeadersElected;
import io.kagami.broker.core.cluster.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.core.cluster.ReplicationChange.Reassignment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Three voters and up to two broker-only nodes on one thread and a simulated clock. Messages are lost, delayed and repeated, and nodes crash,
 * pause and lag without limit. Data is destroyed on one node at a time, which is what a minimum ISR of two must survive.
 */
final class SimCluster {
    static final Map<Integer, String> VOTERS = Map.of(0, "0", 1, "1", 2, "2");
    static final int MIN_ISR = 2;

    static final long TICK_MS = 100;
    private static final Uuid TOPIC = new Uuid(7, 7);
    private static final List<PartitionId> PARTITIONS = List.of(new PartitionId(TOPIC, 0), new PartitionId(TOPIC, 1));

    /** Bugs that the simulation must detect. */
    enum Fault {
        ACKNOWLEDGE_BEFORE_APPEND,
        HIGH_WATERMARK_BELOW_MIN_ISR,
        NO_TRUNCATION,
        POWER_LOSS_COUNTS_AS_CLEAN
    }

    private record Event(long atMs, long order, Runnable task) {}

    final Random random;
    final Fault planted;
    final ReplicationAuditor auditor = new ReplicationAuditor();
    long nowMs;
    boolean producing = true;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::order));
    private final Storage[] storage;
    private final SimBroker[] running;
    private final long[][] cutUntilMs;
    private long order;
    private int lossPercent;
    private boolean faulty;
    private Throwable callbackFailure;
    /** The node that has lost data; -1 once all ISRs have been complete since. */
    private int damaged = -1;

    /** @param planted null for none */
    SimCluster(long seed, Fault planted) {
        this.random = new Random(seed);
        this.planted = planted;
        int nodes = VOTERS.size() + new Random(random.nextLong()).nextInt(3);
        storage = IntStream.range(0, nodes).mapToObj(id -> new Storage()).toArray(Storage[]::new);
        running = new SimBroker[nodes];
        cutUntilMs = new long[nodes][nodes];
    }

    void run() {
        IntStream.range(0, running.length).forEach(this::start);
        await("All brokers become active", () -> image().brokers().active().size() == running.length);
        propose(new TopicCreated(
                "t",
                TOPIC,
                List.of(0, 0),
                Map.of(),
                null,
                Uuid.ZERO_UUID,
                ReplicaPlacement.place(image().brokers(), 2, 3, random.nextInt())));
        await("Records are committed", () -> PARTITIONS.stream().allMatch(id -> auditor.committedCount(id) > 0));
        faulty = true;
        lossPercent = random.nextInt(3) * random.nextInt(8);
        int calmMs = 500 + random.nextInt(6_000);
        for (long endMs = nowMs + 60_000; nowMs < endMs; ) {
            injectFault();
            advance(random.nextInt(calmMs));
        }
        heal();
    }

    private void heal() {
        faulty = false;
        advance(15_000);
        int before = auditor.committedCount(PARTITIONS.get(0));
        await(
                "The ISRs fill and writes resume",
                () -> fullyReplicated() && auditor.committedCount(PARTITIONS.get(0)) > before);
        producing = false;
        await(
                "The replicas converge",
                () -> fullyReplicated()
                        && replicas()
                                .allMatch(replica -> replica.state.watermarks().high() == replica.log.endOffset()
                                        && replica.log.endOffset() == auditor.committedCount(replica.id)));
        assertThat(replicas()).hasSize(3 * PARTITIONS.size());
        for (SimBroker broker : running) {
            broker.replicas.values().forEach(replica -> auditor.requireComplete(broker.id, replica));
        }
    }

    private Stream<SimReplica> replicas() {
        return Arrays.stream(running).flatMap(broker -> broker.replicas.values().stream());
    }

    private void injectFault() {
        int id = random.nextInt(running.length);
        SimBroker broker = running[id];
        long untilMs = nowMs + random.nextInt(12_000);
        PartitionId partition = PARTITIONS.get(random.nextInt(PARTITIONS.size()));
        if (broker == null) {
            return;
        }
        switch (random.nextInt(12)) {
            case 0, 1 -> stop(id);
            case 2 -> broker.shutDown();
            case 3 -> broker.pausedUntilMs = untilMs;
            case 4 -> broker.imageLagsUntilMs = untilMs;
            case 5 -> cutUntilMs[id][random.nextInt(running.length)] = untilMs;
            case 6 ->
                IntStream.range(0, running.length).forEach(other -> {
                    cutUntilMs[id][other] = untilMs;
                    cutUntilMs[other][id] = untilMs;
                });
            case 7 -> propose(new LeadersElected(false, PARTITIONS));
            case 8 ->
                propose(new PartitionsReassigned(
                        List.of(new Reassignment(partition, random.nextInt(4) == 0 ? List.of() : threeBrokers()))));
            default -> destroyData(broker, partition);
        }
    }

    private List<Integer> threeBrokers() {
        List<Integer> ids =
                new ArrayList<>(IntStream.range(0, running.length).boxed().toList());
        Collections.shuffle(ids, random);
        return List.copyOf(ids.subList(0, 3));
    }

    private void destroyData(SimBroker broker, PartitionId partition) {
        // A node opens its logs after it has registered. Until then, a clean shutdown has left them flushed.
        if (broker.epoch < 0 || (damaged >= 0 && damaged != broker.id)) {
            return;
        }
        damaged = broker.id;
        Storage disk = storage[broker.id];
        SimReplica replica = broker.replicas.get(partition);
        int kind = random.nextInt(3);
        if (kind == 0 && replica != null) {
            replica.offline = true;
            replica.log.damagedFrom = Math.max(0, replica.log.endOffset() - random.nextInt(20));
            return;
        }
        if (kind == 1) {
            disk.logs.clear();
        }
        PARTITIONS.stream()
                .filter(disk.logs::containsKey)
                .map(disk.logs::get)
                .forEach(log -> log.truncateTo(Math.max(0, log.endOffset() - random.nextInt(20))));
        if (planted == Fault.POWER_LOSS_COUNTS_AS_CLEAN) {
            disk.cleanEpoch = broker.epoch;
        }
        stop(broker.id);
    }

    /** Whether every node runs, and all agree that every replica is in sync. */
    private boolean fullyReplicated() {
        for (SimBroker broker : running) {
            if (broker == null
                    || !broker.image().brokers().isActive(broker.id)
                    || broker.image().brokers().epoch(broker.id) != broker.epoch
                    || broker.image().index() != image().index()) {
                return false;
            }
        }
        return replicas().noneMatch(replica -> replica.offline || replica.unreported != null)
                && PARTITIONS.stream()
                        .map(id -> image().partition(id).orElseThrow())
                        .allMatch(SimCluster::inSync);
    }

    private static boolean inSync(PartitionImage partition) {
        return !partition.reassigning()
                && partition.isr().size() == partition.replicas().size();
    }

    /** That of the first node that runs. */
    private ClusterImage image() {
        return anyBroker().image();
    }

    private SimBroker anyBroker() {
        return Arrays.stream(running).filter(Objects::nonNull).findFirst().orElseThrow();
    }

    private void propose(ClusterRecord record) {
        anyBroker().propose(record, image -> {});
    }

    private void start(int id) {
        running[id] = new SimBroker(this, id, storage[id]);
        running[id].start();
    }

    /** The node starts again later. */
    void stop(int id) {
        running[id] = null;
        at(random.nextInt(12_000), () -> start(id));
    }

    void send(int from, int to, Consumer<SimBroker> message) {
        if (from != to && (nowMs < cutUntilMs[from][to] || (faulty && random.nextInt(100) < lossPercent))) {
            return;
        }
        deliver(1 + random.nextInt(10), to, message);
        if (faulty && random.nextInt(50) == 0) {
            deliver(random.nextInt(8_000), to, message);
        }
    }

    void deliver(long delayMs, int to, Consumer<SimBroker> message) {
        at(delayMs, () -> {
            SimBroker broker = running[to];
            if (broker != null && nowMs < broker.pausedUntilMs) {
                deliver(broker.pausedUntilMs - nowMs, to, message);
            } else if (broker != null) {
                message.accept(broker);
            }
        });
    }

    /** A future would swallow a failed check in its callback. */
    void watch(CompletionStage<?> callback) {
        callback.whenComplete((result, failure) -> callbackFailure = failure != null ? failure : callbackFailure);
    }

    private void at(long delayMs, Runnable task) {
        events.add(new Event(nowMs + delayMs, order++, task));
    }

    private void await(String what, BooleanSupplier condition) {
        for (long endMs = nowMs + 120_000; !condition.getAsBoolean(); advance(TICK_MS)) {
            assertThat(nowMs)
                    .as(() -> what + ": " + image().brokers() + " " + image().topics())
                    .isLessThan(endMs);
        }
    }

    private void advance(long ms) {
        for (long endMs = nowMs + ms; nowMs < endMs; ) {
            long tickMs = nowMs + TICK_MS;
            while (!events.isEmpty() && events.peek().atMs() <= tickMs) {
                Event event = events.remove();
                nowMs = event.atMs();
                event.task().run();
            }
            nowMs = tickMs;
            for (SimBroker broker : running) {
                if (broker != null && nowMs >= broker.pausedUntilMs) {
                    broker.tick();
                }
            }
            if (callbackFailure != null) {
                throw new AssertionError(callbackFailure);
            }
            if (damaged >= 0 && fullyReplicated()) {
                damaged = -1;
            }
        }
    }
}
