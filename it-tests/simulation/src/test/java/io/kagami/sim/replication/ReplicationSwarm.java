package io.kagami.sim.replication;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.Corruption;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Health;
import io.kagami.sim.fault.MajorityLoss;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Clients use a cluster while random faults hit it. Then they must make progress while a node stays broken, and at last
 * all replicas are checked.
 *
 * <p>Seeds that exceed the fault budget omit the checks for lost records, deletions and group offsets. Every seed
 * accepts a repeated record whose first copy was deleted, and a follower that passes an open transaction whose records
 * were all deleted.
 */
public final class ReplicationSwarm {
    /** Covers the default replica.lag.time.max.ms twice, for a hung disk and for the ISR, and the timeout of a transaction. */
    private static final long PROGRESS_MS = 120_000;

    private static final String PROBE = "probe-";

    private final World world;
    private final Mix mix;
    private final RandomGenerator random;
    private final Faults faults;
    private final Copies copies;
    private final Client admin;
    private final List<History> histories = new ArrayList<>();
    private final List<Workload> workloads = new ArrayList<>();

    private boolean recoveredAlone;

    private ReplicationSwarm(World world, Mix mix) {
        this.world = world;
        this.mix = mix;
        this.random = world.scheduler().newRandom();
        world.startCluster(mix.nodes, mix.voters, mix.serverSettings());
        this.faults = new Faults(world, mix.faults);
        this.copies = new Copies(world, faults.budget());
        this.admin = new Client(world, "admin", Duration.ofSeconds(7));
    }

    /** Returns the hash of the run. */
    static long run(long seed, java.util.function.Consumer<Mix> adjustment) {
        return World.run(seed, world -> run(world, seed, adjustment));
    }

    public static void run(World world, long seed) {
        run(world, seed, mix -> {});
    }

    private static void run(World world, long seed, java.util.function.Consumer<Mix> adjustment) {
        Mix mix = new Mix(world.scheduler().newRandom());
        mix.racks = seed % 2 == 0;
        mix.faults.addAll(Corruption.faultsOf(seed));
        if (Corruption.forced()) {
            mix.replicas = Math.max(2, mix.replicas);
        }
        adjustment.accept(mix);
        world.describe(mix.toString());
        new ReplicationSwarm(world, mix).run();
    }

    private void run() {
        startClients();
        awaitProgress(workload -> true);
        faults.run(
                mix.faultsMs,
                mix.faults.stream().filter(fault -> !mix.parts.contains(fault)).collect(Collectors.toSet()));
        faults.end();
        if (mix.ending == Mix.Ending.LOST_MAJORITY) {
            loseMajority();
        } else {
            progressWithBrokenNode();
            Health.awaitRecovery(world);
        }
        awaitProgress(workload -> true);
        world.await(
                PROGRESS_MS,
                () -> workloads.stream().filter(Workload::stop).count() == workloads.size(),
                () -> "A client does not stop");
        awaitRest();
        deleteProbeTopics();
        faults.corruption().audit();
        awaitRest();
        histories.forEach(copies::requireComplete);
    }

    private void awaitRest() {
        world.await(
                PROGRESS_MS,
                () -> histories.stream().allMatch(history -> copies.atRest(history.partition)),
                () -> "The replicas do not converge, or a transaction hangs: " + Health.describe(world));
    }

    /** Each has a sole replica, beside which the budget allows no damage. */
    private void deleteProbeTopics() {
        admin.retry(PROGRESS_MS, () -> {
            world.image().topics().keySet().stream()
                    .filter(name -> name.startsWith(PROBE))
                    .forEach(new Admin(admin)::deleteTopic);
            return null;
        });
    }

    private void startClients() {
        createTopic(
                "plain",
                2,
                mix.retention ? Map.of("segment.ms", "3000", "retention.ms", "8000") : Map.of("segment.ms", "10000"));
        if (mix.compaction) {
            createTopic(
                    "compacted",
                    1,
                    Map.of(
                            "cleanup.policy",
                            "compact",
                            "segment.ms",
                            "1000",
                            "delete.retention.ms",
                            "1000",
                            "min.cleanable.dirty.ratio",
                            "0.01"));
        }
        for (History history : histories) {
            workloads.add(new Producer(world, history, copies));
            workloads.add(new Consumer(world, history, copies, mix.deletions && !history.compacted, null));
            if (mix.racks) {
                workloads.add(new Consumer(world, history, copies, false, world.node(1 + random.nextInt(mix.nodes))));
            }
        }
        if (mix.usesTransactions()) {
            workloads.add(new TransactionalProducer(world, "txn", histories));
        }
        if (mix.groups) {
            workloads.add(new GroupMember(world, histories.get(0).partition, faults.budget()::exceeded));
        }
        if (mix.recycling) {
            workloads.add(new TopicRecycler(world, () -> recoveredAlone ? 1 : mix.replicas));
        }
        workloads.forEach(Workload::start);
    }

    private void createTopic(String name, int partitions, Map<String, String> configs) {
        Health.awaitRecovery(world);
        new Admin(admin).createTopic(name, partitions, mix.replicas, configs);
        for (int number = 0; number < partitions; number++) {
            histories.add(new History(
                    new TopicPartition(name, number),
                    configs.containsKey("cleanup.policy"),
                    configs.containsKey("retention.ms"),
                    faults.budget()::exceeded));
        }
    }

    private void progressWithBrokenNode() {
        boolean recovered = mix.ending == Mix.Ending.BROKEN_AFTER_RECOVERY;
        if (recovered) {
            Health.awaitRecovery(world);
        }
        Node broken = faults.budget().damaged().orElseGet(this::nodeToBreak);
        world.nodes().forEach(node -> node.machine().drives().forEach(drive -> drive.slow(mix.finalForceMs)));
        Runnable repair = faults.breakForGood(broken);
        awaitProgress(workload -> !(workload instanceof TopicRecycler) && available(workload, broken, recovered));
        admin.retry(PROGRESS_MS, this::createProbeTopic);
        world.nodes().forEach(node -> node.machine().drives().forEach(drive -> drive.slow(0)));
        repair.run();
    }

    /** Often the leader of the quorum. */
    private Node nodeToBreak() {
        return world.nodes().stream()
                .filter(node -> node.ready() && node.cluster().quorum().leading() && random.nextBoolean())
                .findAny()
                .orElse(world.node(random.nextInt(mix.nodes) + 1));
    }

    /** Needs only the metadata quorum. */
    private Void createProbeTopic() throws RequestFailed {
        new Admin(admin).createTopic(PROBE + world.scheduler().nowMs(), 1, 1, Map.of());
        return null;
    }

    /**
     * A partition needs the minimum ISR among the other nodes. Unless the cluster had recovered, the broken node may also be the only one that is known
     * to have all records.
     */
    private boolean available(Workload workload, Node broken, boolean recovered) {
        ClusterImage image = world.image();
        return image == null
                || image.topics().values().stream().allMatch(topic -> IntStream.range(0, topic.partitions())
                        .filter(number -> workload.needs(topic.name(), number))
                        .allMatch(number -> available(image, topic, topic.partition(number), broken.id(), recovered)));
    }

    private static boolean available(
            ClusterImage image, TopicImage topic, PartitionImage partition, int broken, boolean recovered) {
        long others = partition.replicas().stream().filter(id -> id != broken).count();
        return others >= image.policy(topic).minIsr(partition)
                && (recovered
                        || !partition.replicas().contains(broken)
                        || Stream.concat(partition.isr().stream(), partition.elr().stream())
                                .anyMatch(id -> id != broken));
    }

    /** A survivor that had every partition in sync loses nothing. */
    private void loseMajority() {
        faults.corruption().finish();
        Health.awaitRecovery(world);
        if (mix.replicas < mix.nodes) {
            faults.budget().exceed();
        }
        recoveredAlone = true;
        MajorityLoss.recoverOn(world, world.node(random.nextInt(mix.voters) + 1));
    }

    private void awaitProgress(Predicate<Workload> expected) {
        long sinceMs = world.scheduler().nowMs();
        Predicate<Workload> stalled = workload -> !workload.progressedSince(sinceMs) && expected.test(workload);
        BooleanSupplier done = () -> workloads.stream().noneMatch(stalled);
        world.await(
                PROGRESS_MS,
                done,
                () -> "No progress of "
                        + workloads.stream()
                                .filter(stalled)
                                .map(workload -> workload + " (" + workload.lastFailure() + ")")
                                .toList()
                        + ": " + Health.describe(world));
    }
}
