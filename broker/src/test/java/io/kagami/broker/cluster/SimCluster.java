package io.kagami.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.cluster.ReplicationAuditor.Occurrence;
import io.kagami.broker.cluster.SimBroker.Storage;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicaPlacement;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerFenced;
import io.kagami.broker.core.cluster.ReplicationChange.LeadersElected;
import io.kagami.broker.core.cluster.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.core.cluster.ReplicationChange.Reassignment;
import io.kagami.broker.core.replication.DirectoryStamp;
import io.kagami.broker.core.replication.FullDisks;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Three voters and up to two broker-only nodes on one thread and a simulated clock. Messages are lost, delayed and repeated, and nodes crash,
 * pause and lag without limit. Data is destroyed or rolled back on one node at a time, which is what a minimum ISR of two must survive.
 *
 * <p>There is an ordinary topic and a mirror topic. Some seeds have unclean elections instead of destroyed data.
 */
final class SimCluster {
    static final Map<Integer, String> VOTERS = Map.of(0, "0", 1, "1", 2, "2");
    static final int MIN_ISR = 2;

    static final long TICK_MS = 100;
    private static final long FULL_DISK_MS = 3_000;
    private static final Uuid TOPIC = new Uuid(7, 7);
    static final List<PartitionId> PARTITIONS = List.of(
            new PartitionId(TOPIC, 0),
            new PartitionId(TOPIC, 1),
            new PartitionId(SimOperator.TOPIC, 0),
            new PartitionId(SimOperator.TOPIC, 1));

    /** Bugs that the simulation must detect. */
    enum Fault {
        ACKNOWLEDGE_BEFORE_APPEND,
        HIGH_WATERMARK_BELOW_MIN_ISR,
        NO_TRUNCATION,
        POWER_LOSS_COUNTS_AS_CLEAN,
        OLDER_COPY_COUNTS_AS_CURRENT,
        NO_POINT_AFTER_ELECTION,
        NO_POINT_AT_START,
        REPORT_BEFORE_TRUNCATION,
        REPORT_BEFORE_FLUSH,
        RECREATED_TOPIC_KEEPS_LOG,
        RELEASE_BEFORE_RESET_IS_COMMITTED
    }

    private record Event(long atMs, long order, Runnable task) {}

    final Random random;
    final Fault planted;
    final ReplicationAuditor auditor = new ReplicationAuditor();
    /** Whether the source uses a message format without leader epochs. */
    final boolean sourceWithoutEpochs;

    long nowMs;
    boolean producing = true;
    boolean faulty;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::order));
    private final Storage[] storage;
    private final SimBroker[] running;
    private final long[][] cutUntilMs;
    private final SimOperator operator = new SimOperator(this);
    private final boolean uncleanElections;
    private long order;
    private int lossPercent;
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
        sourceWithoutEpochs = random.nextInt(4) == 0;
        uncleanElections = random.nextInt(6) == 0;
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
        operator.createMirror();
        await("Records are committed", () -> PARTITIONS.stream().allMatch(id -> auditor.commits(id) > 0));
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
        operator.createTopicIfMissing();
        converge();
        if (operator.topic().orElseThrow().mirrored()) {
            operator.stop();
            await("The stop is recorded", () -> !operator.topic().orElseThrow().mirrored());
            converge();
        }
    }

    private void converge() {
        await(
                "The ISRs fill, nothing stays pending and stops finish",
                () -> operator.topic().filter(topic -> !topic.stopping()).isPresent()
                        && fullyReplicated()
                        && replicas().allMatch(SimReplica::settled));
        producing = true;
        Map<PartitionId, Integer> before = PARTITIONS.stream().collect(Collectors.toMap(id -> id, auditor::commits));
        await("Writes resume", () -> PARTITIONS.stream().allMatch(id -> auditor.commits(id) > before.get(id)));
        producing = false;
        await(
                "The replicas converge",
                () -> fullyReplicated()
                        && replicas()
                                .allMatch(replica -> replica.settled()
                                        && replica.state.watermarks().high() == replica.log.endOffset()
                                        && replica.log.endOffset() == auditor.committedEnd(replica.id)));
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
        operator.act();
        if (storage[id].backup == null || random.nextInt(8) == 0) {
            storage[id].backup = new Storage();
            storage[id].backup.replaceLogsBy(storage[id]);
        }
        switch (random.nextInt(12)) {
            case 0, 1 -> stop(id);
            case 2 -> broker.shutDown();
            case 3 -> broker.pausedUntilMs = untilMs;
            case 4 -> broker.imageLagsUntilMs = untilMs;
            case 5 -> cutUntilMs[id][random.nextInt(running.length)] = untilMs;
            case 6 -> isolate(id, untilMs);
            case 7 -> propose(new LeadersElected(false, PARTITIONS));
            case 8 ->
                propose(new PartitionsReassigned(
                        List.of(new Reassignment(partition, random.nextInt(4) == 0 ? List.of() : threeBrokers()))));
            default -> {
                if (uncleanElections) {
                    electUncleanly();
                } else {
                    destroyData(broker, partition);
                }
            }
        }
    }

    void isolate(int id, long untilMs) {
        for (int other = 0; other < running.length; other++) {
            cutUntilMs[id][other] = untilMs;
            cutUntilMs[other][id] = untilMs;
        }
    }

    /** Fences the replicas that have all committed records of a partition, if it has others, and asks for an unclean election. */
    private void electUncleanly() {
        PARTITIONS.stream()
                .flatMap(id -> image().partition(id).stream())
                .filter(partition -> !inSync(partition))
                .findFirst()
                .ifPresent(partition -> Stream.concat(partition.isr().stream(), partition.elr().stream())
                        .forEach(id ->
                                propose(new BrokerFenced(id, image().brokers().epoch(id)))));
        at(20, () -> propose(new LeadersElected(true, PARTITIONS)));
    }

    boolean clientWrites(int leader, PartitionId partition) {
        return producing && operator.clientsReach(leader, partition) && random.nextInt(3) == 0;
    }

    /** The full disks that a node knows of. Now and then one is full, and the nodes disagree about when. */
    FullDisks fullDisks(int viewer) {
        long period = (nowMs + viewer * 700L) / FULL_DISK_MS;
        int node = (int) (period / 4 % running.length);
        return faulty && period % 4 == 0
                ? new FullDisks(List.of(new FullDisks.Disk(node, "", true, true, Optional.empty())))
                : FullDisks.NONE;
    }

    int diskDelayMs() {
        return random.nextInt(faulty && random.nextInt(3) == 0 ? 6_000 : 200);
    }

    /** After a crash or a storage fault, an unflushed truncation has either reached the disk or is undone. */
    void interruptFlush(SimLog log) {
        if (random.nextInt(4) != 0 && log.losePower()) {
            auditor.note(Occurrence.TRUNCATION_UNDONE);
        }
        log.flushed();
    }

    List<Integer> threeBrokers() {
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
        int kind = random.nextInt(4);
        if (kind == 3) {
            restoreBackup(broker, disk);
            return;
        }
        if (kind == 0 && replica != null) {
            replica.offline = true;
            replica.log.damagedFrom = Math.max(0, replica.log.endOffset() - random.nextInt(20));
            return;
        }
        disk.logs.values().forEach(this::interruptFlush);
        if (kind == 1) {
            disk.replaceLogsBy(new Storage());
        }
        PARTITIONS.stream()
                .filter(disk.logs::containsKey)
                .map(disk.logs::get)
                .forEach(log -> log.truncateTo(Math.max(log.startOffset(), log.endOffset() - random.nextInt(20))));
        if (planted == Fault.POWER_LOSS_COUNTS_AS_CLEAN) {
            disk.cleanEpoch = broker.epoch;
        }
        stop(broker.id);
    }

    /** The metadata directory stays current, and says that the shutdown was clean if only the stamp can reveal the copy. */
    private void restoreBackup(SimBroker broker, Storage disk) {
        disk.replaceLogsBy(disk.backup);
        if (!DirectoryStamp.isCurrent(
                disk.stamp, broker.image().brokers().node(broker.id).orElseThrow())) {
            auditor.note(Occurrence.OLDER_COPY);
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
        return replicas().noneMatch(replica -> replica.offline)
                && PARTITIONS.stream()
                        .flatMap(id -> image().partition(id).stream())
                        .allMatch(SimCluster::inSync);
    }

    private static boolean inSync(PartitionImage partition) {
        return !partition.reassigning()
                && partition.isr().size() == partition.replicas().size();
    }

    /** That of the first node that runs. */
    ClusterImage image() {
        return anyBroker().image();
    }

    private SimBroker anyBroker() {
        return Arrays.stream(running).filter(Objects::nonNull).findFirst().orElseThrow();
    }

    /** Through the first node that runs, if any does. */
    void propose(ClusterRecord record) {
        Arrays.stream(running)
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(broker -> broker.propose(record, image -> {}));
    }

    private void start(int id) {
        running[id] = new SimBroker(this, id, storage[id]);
        running[id].start();
    }

    /** The node starts again later. */
    void stop(int id) {
        running[id] = null;
        storage[id].logs.values().forEach(this::interruptFlush);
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

    void at(long delayMs, Runnable task) {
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
