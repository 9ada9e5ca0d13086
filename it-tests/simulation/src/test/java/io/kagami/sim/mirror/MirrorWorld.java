package io.kagami.sim.mirror;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.node.HeapPlan;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.FrozenMark;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceLog.Batch;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.config.ConfigResource;

/** A source of three brokers, a real destination, and the mirror "m" between them, under constant audit. Methods without a request take no simulated time. */
public final class MirrorWorld {
    public static final String MIRROR = "m";
    private static final long PATIENCE_MS = 120_000;

    public final World world;
    public final Source source;
    public final Auditor auditor;
    public final Operator operator;
    public final Applications applications;
    public final Random random;
    /** What {@link #startMirror} creates the mirror with. */
    public final Map<String, String> configs = new TreeMap<>(
            Map.of("topics.include", "t.*", "fetch.max.bytes", "1024", "fetch.response.max.bytes", "4096"));

    /** Starts the destination. Up to three nodes are voters, and topics have as many replicas. */
    public MirrorWorld(World world, int nodes, Map<String, String> settings) {
        Map<String, String> all = new TreeMap<>(Map.of(
                "mirror.metadata.refresh.interval.ms", "2000",
                "mirror.num.replica.fetchers", "2",
                "default.replication.factor", Integer.toString(Math.min(nodes, 3))));
        all.putAll(settings);
        all.values().removeIf(String::isEmpty);
        world.startCluster(nodes, Math.min(nodes, 3), all);
        this.world = world;
        this.source = new Source(world, 3);
        this.auditor = new Auditor(world, source);
        this.operator = new Operator(world, MIRROR, auditor);
        this.applications = new Applications(world);
        this.random = source.env.random;
        configs.put("bootstrap.servers", source.bootstrapServers());
    }

    /** One seed on one node. */
    public static void simulate(Consumer<MirrorWorld> scenario) {
        simulate(1, 1, Map.of(), scenario);
    }

    public static void simulate(int seeds, Consumer<MirrorWorld> scenario) {
        simulate(seeds, 1, Map.of(), scenario);
    }

    /**
     * {@code -Dseed=N} replays one seed; {@code -Dseeds=N} runs that many, from {@code -Dseeds.from}.
     *
     * @param settings of the server file; an empty value restores the product's default
     */
    public static void simulate(int seeds, int nodes, Map<String, String> settings, Consumer<MirrorWorld> scenario) {
        for (long seed : seeds(seeds)) {
            World.run(seed, world -> {
                MirrorWorld mirrored = new MirrorWorld(world, nodes, settings);
                scenario.accept(mirrored);
                mirrored.auditor.audit();
            });
        }
    }

    /** The seeds to run: so many, unless the system properties choose others. */
    static List<Long> seeds(int seeds) {
        long first = Long.getLong("seed", Long.getLong("seeds.from", 1));
        int count = Long.getLong("seed") != null ? 1 : Integer.getInteger("seeds", seeds);
        return LongStream.range(first, first + count).boxed().toList();
    }

    /** Creates the mirror, which then discovers its topics. */
    public void startMirror() {
        Operator.ok(operator.create(configs));
    }

    /** Sets a config of the destination's topic, once that exists. Null deletes it. */
    public void setTopicConfig(String topic, String key, String value) {
        await("topic " + topic, () -> topic(topic) != null);
        applications.alterConfig(ConfigResource.Type.TOPIC, topic, key, value);
        await(key, () -> Objects.equals(topic(topic).configs().get(key), value));
    }

    /** Lets the topic follow the source's unclean elections. */
    public void allowTruncation(String topic) {
        setTopicConfig(topic, ConfigRules.UNCLEAN_ELECTION, "true");
    }

    public long nowMs() {
        return world.scheduler().nowMs();
    }

    public void run(long ms) {
        world.sleep(ms);
        auditor.audit();
    }

    /** Running out of time violates {@link Invariant#PROGRESS}. */
    public void await(String what, BooleanSupplier condition) {
        await(what, PATIENCE_MS, condition);
    }

    public void await(String what, long timeoutMs, BooleanSupplier condition) {
        world.await(
                timeoutMs,
                () -> {
                    auditor.audit();
                    return condition.getAsBoolean();
                },
                () -> "Still waiting for " + what + "; " + differences());
    }

    /** Waits until all partitions of the topic are in that state. */
    public void awaitPhase(String topic, Phase phase) {
        await(
                topic + " to be " + phase,
                () -> topic(topic) != null
                        && states(topic).stream().allMatch(state -> state != null && state.phase() == phase));
    }

    /** Waits until {@link #assertEqual} holds. */
    public void awaitEqual(String... except) {
        await("equal logs", () -> differences(except).isEmpty());
    }

    /** Every partition is MIRRORING, and each replica has the source's start and end. The auditor has checked what lies between. */
    public void assertEqual(String... except) {
        auditor.audit();
        List<String> differences = differences(except);
        Violation.require(differences.isEmpty(), Invariant.PROGRESS, differences::toString);
    }

    private List<String> differences(String... except) {
        List<String> differences = new ArrayList<>();
        source.topics.forEach((name, there) -> {
            for (int partition = 0;
                    partition < there.partitions.size()
                            && !List.of(Transactions.OFFSETS, Transactions.STATES)
                                    .contains(name)
                            && !List.of(except).contains(name);
                    partition++) {
                SourceLog log = there.partitions.get(partition);
                PartitionState state = state(name, partition);
                if (state == null || state.phase() != Phase.MIRRORING) {
                    differences.add(name + "-" + partition + " is in " + state);
                    continue;
                }
                for (int node : topic(name).partition(partition).replicas()) {
                    ReplicaLog copy = auditor.log(node, topic(name), partition);
                    if (!world.node(node).ready()
                            || copy == null
                            || !isEqual(log, copy, auditor.partition(topic(name), partition))) {
                        differences.add(
                                name + "-" + partition + " is [" + log.start + ", " + log.end + ") on the source and "
                                        + (copy == null ? "missing" : "[" + copy.start() + ", " + copy.end() + ")")
                                        + " on node " + node);
                    }
                }
            }
        });
        return differences;
    }

    /** A hole at the very end of the source is not visible in its batches. */
    private static boolean isEqual(SourceLog log, ReplicaLog copy, PartitionAudit audit) {
        Batch last = log.history.isEmpty() ? null : log.history.lastEntry().getValue();
        if (last != null && last.next() > log.start) {
            ReplicaLog.Stored stored = copy.batches().get(last.base());
            return copy.start() == log.start
                    && copy.end() == last.next()
                    && stored != null
                    && last.same(audit.origin(stored));
        }
        return copy.start() == Math.min(log.start, copy.end());
    }

    /** The destination's metadata of the topic, with its configs and desired state; null if it does not exist. */
    public TopicImage topic(String name) {
        return auditor.image().topics().get(name);
    }

    /** Null if none is stored. */
    public PartitionState state(String topic, int partition) {
        return topic(topic) == null || partition >= topic(topic).partitions()
                ? null
                : auditor.stores().state(topic(topic), partition);
    }

    public List<PartitionState> states(String topic) {
        return IntStream.range(0, topic(topic).partitions())
                .mapToObj(partition -> state(topic, partition))
                .toList();
    }

    /** Of the first partition; null if no state is stored. */
    public Phase phase(String topic) {
        PartitionState state = state(topic, 0);
        return state == null ? null : state.phase();
    }

    public boolean writable(String topic, int partition) {
        return !topic(topic).partition(partition).mirroring().readOnly();
    }

    /** The log of the partition's latest leader; null before there is one. */
    public ReplicaLog log(String topic, int partition) {
        return topic(topic) == null
                ? null
                : auditor.partition(topic(topic), partition).leader();
    }

    public List<LedgerEntry> ledger() {
        return auditor.stores().ledger();
    }

    /** Returns -1 if the group has no offset on the destination. */
    public long committed(String group, String topic, int partition) {
        var commit = auditor.stores().offsets(topic, partition).get(group);
        return commit == null ? -1 : commit.offset();
    }

    /** As {@link #committed}, but an offset that a failover has moved across its gap counts as the end of the mirrored records. */
    public long committedBeforeGap(String group, String topic, int partition) {
        long offset = committed(group, topic, partition);
        return topic(topic).role().lastStop().hasOffsetGap() ? Math.min(offset, stoppedAt(topic, partition)) : offset;
    }

    /** Where the mirrored records of a stopped partition end, with those that the stop has restored after a handover. */
    public long stoppedAt(String topic, int partition) {
        var position = auditor.stores().position(topic(topic).id(), partition);
        var copy = topic(topic).partition(partition).mirroring().copyBack();
        return Math.max(
                position.endOffset(), copy == null || copy.stopId() != position.stopId() ? 0 : copy.restoredOffset());
    }

    public Node leader(String topic, int partition) {
        return world.node(topic(topic).partition(partition).leader());
    }

    public Node coordinator() {
        return world.node(auditor.image().coordinatorShard(MIRROR).orElseThrow().leader());
    }

    /** Kills all nodes, or cuts their power, as the seed decides, and restarts them. */
    public void crash() {
        crash(random.nextBoolean());
    }

    public void crash(boolean losePower) {
        world.nodes().forEach(node -> kill(node, losePower));
        restartAll();
    }

    public void kill(Node node, boolean losePower) {
        auditor.audit();
        if (losePower) {
            node.machine().losePower();
        } else {
            node.kill();
        }
    }

    /** Restarts the cluster as if it had been recovered from a point of this moment. */
    public void freeze() {
        Node node = world.nodes().get(0);
        var mark = new ConfigRecord.BrokerConfigChanged(
                ClusterImage.ALL_BROKERS,
                Map.of(FrozenMark.KEY, Long.toString(node.machine().wallMs())));
        node.process()
                .call(() -> node.cluster().propose(mark).toCompletableFuture().join());
        run(1_000);
        crash(false);
    }

    /** Starts the nodes that are down, and waits until all are ready. */
    public void restartAll() {
        world.nodes().forEach(Node::start);
        await("all nodes", () -> world.nodes().stream().allMatch(Node::ready));
    }

    /** Waits until every node knows the new heap. */
    public void restartWithHeap(Node node, long bytes) {
        node.machine().setHeapBytes(bytes);
        kill(node, false);
        restartAll();
        await(
                "the report of the heap",
                () -> world.nodes().stream()
                        .map(each ->
                                each.cluster().image().brokers().node(node.id()).orElseThrow())
                        .allMatch(broker -> !broker.fenced() && broker.heapUnits() == bytes / HeapPlan.UNIT_BYTES));
    }

    /** Kills the partition's leader, waits for another, and returns the killed node, which stays down. */
    public Node failOver(String topic, int partition) {
        Node former = leader(topic, partition);
        kill(former, false);
        await(
                "a new leader",
                () -> !List.of(former.id(), PartitionImage.NO_LEADER)
                        .contains(topic(topic).partition(partition).leader()));
        return former;
    }
}
