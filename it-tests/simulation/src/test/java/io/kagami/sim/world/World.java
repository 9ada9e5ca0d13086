package io.kagami.sim.world;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.Partition;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.net.Network;
import io.kagami.sim.runtime.Scheduler;
import io.netty.resolver.DefaultAddressResolverGroup;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The machines of one simulation. Everything that happens in it follows from the seed. */
public final class World {
    public static final long FLOOR_BYTES = 512 << 10;
    public static final String SELECTOR = "replica.selector.class";

    private final KeptCopies kept = new KeptCopies(this, () -> this.objects);

    private static final long START_MS = 60_000;

    /** Sizes that keep a node small; everything else has its default. */
    private static final Map<String, String> SETTINGS = Map.of(
            "cluster.id", "simulated",
            "controller.listener.names", "CONTROLLER",
            "allow.plaintext", "true",
            "metrics.listener", "",
            "log.disk.min.free.bytes", Long.toString(FLOOR_BYTES),
            "log.cleaner.dedupe.buffer.size", "1048576",
            "offsets.topic.num.partitions", "2",
            "transaction.state.log.num.partitions", "2",
            "mirror.state.topic.num.partitions", "2");

    private final Scheduler scheduler;
    private final Network network;
    private final List<Machine> machines = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();

    private final MetadataAuditor metadata = new MetadataAuditor();
    private final StepAudit steps;
    private final Map<String, String> defaults = new HashMap<>(SETTINGS);
    private String description = "";
    private ObjectStore objects;
    private BucketReader archive;

    private World(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.network = new Network(scheduler);
        this.steps = new StepAudit(scheduler, nodes);
    }

    /**
     * Runs a scenario on the calling thread, and returns a hash of all its events and disks.
     *
     * @throws AssertionError with the seed and the last events
     */
    public static long run(long seed, Consumer<World> scenario) {
        LogCapture.install();
        resetRevisions();
        try (Scheduler scheduler = new Scheduler(seed)) {
            World world = new World(scheduler);
            try {
                scenario.accept(world);
                scheduler.sleep(0);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "-Dseed=" + seed + ": " + e.getMessage() + "\n" + world.description + "\n"
                                + scheduler.trace().lastEvents() + "\n" + scheduler.suspendedTasks(),
                        e);
            }
            world.machines.forEach(machine -> machine.drives()
                    .forEach(drive -> scheduler.trace().mix(drive.volume().digest())));
            return scheduler.trace().hash();
        } finally {
            // Netty keeps each event loop, and with it the whole world, until the loop terminates. That of a killed
            // node never does.
            DefaultAddressResolverGroup.INSTANCE.close();
        }
    }

    /** Nodes send each other values of this static counter, so earlier runs would change the hash. */
    private static void resetRevisions() {
        try {
            Field counter = Class.forName("io.kagami.log.RemovalCheckpoint").getDeclaredField("REVISIONS");
            counter.setAccessible(true);
            ((AtomicLong) counter.get(null)).set(0);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("RemovalCheckpoint has no counter of revisions", e);
        }
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    /** The listener gets each image once, when the first node publishes it. It must not wait. */
    public void onImage(Consumer<ClusterImage> listener) {
        metadata.listen(listener);
    }

    /** @param objects all that the bucket has ever had, without damage */
    public void readEvictedFrom(ObjectStore objects) {
        this.objects = objects;
        this.archive = new BucketReader(objects);
    }

    public KeptCopies kept() {
        return kept;
    }

    /** See {@link KeptCopies#of(LedgerEntry)}. */
    public List<RecordBatch> salvaged(LedgerEntry entry) {
        return kept.of(entry);
    }

    public Evicted evicted(Node node, Partition replica) {
        PartitionId id = new PartitionId(replica.topicId(), replica.partition());
        return new Evicted(archive, id, node.partitions().image().bucket().head(id));
    }

    public Network network() {
        return network;
    }

    /** Its address is never used on a real socket. */
    public Machine newMachine(String name, String... mountPoints) {
        try {
            InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 1, (byte) (machines.size() + 1)});
            machines.add(new Machine(scheduler, network, name, address, List.of(mountPoints)));
            return machines.get(machines.size() - 1);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    /** For the server files of all later nodes. */
    public void addDefaults(Map<String, String> settings) {
        defaults.putAll(settings);
    }

    /** Adds nodes with the ids from 1, of which the first are the voters, and waits until all are ready. One node runs standalone. */
    public void startCluster(int size, int voters, Map<String, String> settings) {
        for (int id = 1; id <= size; id++) {
            nodes.add(new Node(
                    id, newMachine("node " + id, "/etc", Node.DATA, Node.METADATA), scheduler, metadata, steps));
        }
        String quorum = nodes.stream()
                .limit(voters)
                .map(node -> node.id() + "@" + node.address(Node.CONTROLLER_PORT))
                .collect(Collectors.joining(","));
        for (Node node : nodes) {
            // Of the brokers that are no voters, every second one has no controller listener and polls for its
            // messages.
            boolean polls = node.id() > voters && (node.id() - voters) % 2 == 0;
            node.settings().putAll(defaults);
            node.settings()
                    .putAll(Map.of(
                            "node.id",
                            Integer.toString(node.id()),
                            "process.roles",
                            node.id() <= voters ? "broker,controller" : "broker",
                            "listeners",
                            "PLAINTEXT://" + node.address(Node.PORT)
                                    + (polls ? "" : ",CONTROLLER://" + node.address(Node.CONTROLLER_PORT)),
                            "controller.quorum.voters",
                            quorum,
                            "log.dirs",
                            Node.DATA,
                            "metadata.log.dir",
                            Node.METADATA));
            node.settings().putAll(settings);
            if (settings.containsKey(SELECTOR)) {
                node.settings().put("broker.rack", node.rack());
            }
            node.start();
        }
        await(START_MS, () -> nodes.stream().allMatch(Node::ready), () -> "The cluster does not start");
    }

    /**
     * Starts a standalone node that is a cluster of its own and not one of {@link #nodes}.
     *
     * @param port must differ from that of any cluster that mirrors it, because all addresses are loopback addresses
     */
    public Node startOtherCluster(String clusterId, int port, Map<String, String> settings) {
        Node node = newOtherCluster(clusterId, port, settings);
        node.start();
        await(START_MS, node::ready, () -> "Cluster " + clusterId + " does not start");
        return node;
    }

    /** As {@link #startOtherCluster}, but the node is not started. */
    public Node newOtherCluster(String clusterId, int port, Map<String, String> settings) {
        Node node = new Node(
                1, newMachine(clusterId, "/etc", Node.DATA, Node.METADATA), scheduler, new MetadataAuditor(), steps);
        node.settings().putAll(defaults);
        node.settings()
                .putAll(Map.of(
                        "cluster.id",
                        clusterId,
                        "node.id",
                        "1",
                        "process.roles",
                        "broker,controller",
                        "listeners",
                        "PLAINTEXT://" + node.address(port) + ",CONTROLLER://" + node.address(Node.CONTROLLER_PORT),
                        "controller.quorum.voters",
                        "1@" + node.address(Node.CONTROLLER_PORT),
                        "log.dirs",
                        Node.DATA,
                        "metadata.log.dir",
                        Node.METADATA));
        node.settings().putAll(settings);
        return node;
    }

    public List<Node> nodes() {
        return List.copyOf(nodes);
    }

    public Node node(int id) {
        return nodes.get(id - 1);
    }

    public List<String> bootstrapServers() {
        return nodes.stream().map(node -> node.address(Node.PORT)).toList();
    }

    /** The newest image on a ready node, for choosing faults and for checks; null if no node is ready. */
    public ClusterImage image() {
        return nodes.stream()
                .filter(Node::ready)
                .map(node -> node.cluster().image())
                .max(Comparator.comparingLong(ClusterImage::index))
                .orElse(null);
    }

    /** Cuts all links of a machine in both directions, and returns the action that restores them. */
    public Runnable isolate(Machine machine) {
        return isolate(List.of(machine));
    }

    /** The nodes reach only each other. */
    public Runnable isolateSite() {
        return isolate(nodes.stream().map(Node::machine).toList());
    }

    private Runnable isolate(List<Machine> inside) {
        List<Network.Link> links = new ArrayList<>();
        for (Machine other : machines) {
            for (Machine machine : inside.contains(other) ? List.<Machine>of() : inside) {
                links.add(network.link(machine.address(), other.address()));
                links.add(network.link(other.address(), machine.address()));
            }
        }
        links.forEach(Network.Link::cut);
        return () -> links.forEach(Network.Link::restore);
    }

    public void sleep(long ms) {
        scheduler.sleep(ms);
    }

    /** Waits for a condition that {@link Invariant#PROGRESS} promises. */
    public void await(long timeoutMs, BooleanSupplier condition, Supplier<String> otherwise) {
        Violation.require(scheduler.awaitUntil(timeoutMs, condition), Invariant.PROGRESS, otherwise);
    }

    /** Adds to what a failure says about the run, such as the choices of its seed. */
    public void describe(String text) {
        description += text + " ";
        note("run", text);
    }

    public void note(Object who, String text) {
        scheduler.trace().note(who, text);
    }
}
