package io.kagami.broker.mirror;

import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.check.NodeFindings;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.DirectoryEvidence;
import io.kagami.broker.partition.LocalNode;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileDisk;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.KeptItem;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** The real metadata and logs of a single node, for the stores that are built on them. */
public final class StorageNode implements AutoCloseable {
    private static final Uuid RANGE_ID = new Uuid(2, 2);
    public static final String RANGE = KeptLogs.nameOf(RANGE_ID);

    public final RaftCluster cluster;
    public final PartitionTable partitions;
    public final ShardContext context;
    public final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    public final LogDirectories logs;
    private final PartitionLoops loops;

    public StorageNode(Path directory) {
        cluster = RaftCluster.start(directory.resolve("meta"), 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        Registration registration =
                new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, Registration.VERSION);
        ClusterImage registered = cluster.propose(new BrokerRegistered(registration, -1))
                .toCompletableFuture()
                .join();
        cluster.propose(new ReplicationChange.BrokerUnfenced(1, registered.index()))
                .toCompletableFuture()
                .join();
        logs = LogDirectories.open(
                new FileDisk(),
                List.of(directory.resolve("data")),
                name -> LogOptions.DEFAULT,
                InstantSource.system(),
                1);
        loops = new PartitionLoops(2, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        partitions = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> LogOptions.DEFAULT,
                Map::of,
                new LocalNode(1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
        cluster.prepare(partitions::follow);
        context = new ShardContext(
                cluster,
                partitions,
                new NodeCalls(cluster, new NoPeers()),
                InstantSource.system(),
                CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
    }

    /** It has one partition. The mirror may be null. */
    public void createTopic(String name, Uuid id, String mirror) {
        createTopic(name, id, mirror, Map.of());
    }

    private void createTopic(String name, Uuid id, String mirror, Map<String, String> configs) {
        cluster.createTopic(
                        name,
                        id,
                        List.of(0),
                        configs,
                        mirror,
                        mirror == null ? Uuid.ZERO_UUID : id,
                        Placement.automatic(1))
                .toCompletableFuture()
                .join();
    }

    /** Keeps the first offsets of a deleted topic as {@link #RANGE}, whose log has so many records. */
    public KeptRange createRange(String topic, long toOffset, int records) {
        KeptRange range = new KeptRange(
                RANGE,
                new MirrorPartition("m", topic, new Uuid(3, 3), 0),
                KeptRange.Purpose.of(KeptItem.Cause.TAIL),
                0,
                0,
                toOffset,
                false,
                Optional.empty(),
                new KeptRange.Tally(0, 0, 0));
        createTopic(KeptLogs.topicOf(RANGE), RANGE_ID, null, KeptLogs.configs(range, Map.of(), Optional.empty()));
        append(KeptLogs.topicOf(RANGE), records);
        return range;
    }

    public void append(String topic, int records) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        IntStream.range(0, records).forEach(i -> batch.append(0, null, new byte[1]));
        partitions
                .get(topic, 0)
                .orElseThrow()
                .append(batch.build())
                .toCompletableFuture()
                .join();
    }

    /** The caller closes it. */
    public LedgerStore ledger() {
        LedgerStore ledger = new LedgerStore(
                context,
                InternalTopic.ledger(cluster, 3),
                new NodeCheck(cluster, context.calls(), new NodeFindings(), () -> null, null),
                registry);
        ledger.start();
        return ledger;
    }

    @Override
    public void close() {
        partitions.close();
        loops.close();
        logs.close();
        cluster.close();
    }
}
