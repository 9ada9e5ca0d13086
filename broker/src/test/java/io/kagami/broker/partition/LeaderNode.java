package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Uuid;

/** The real partitions of node 1, which leads a topic that node 2 follows. It counts how often a partition is looked up. */
public final class LeaderNode implements AutoCloseable {
    public static final int PARTITIONS = 20;
    public static final Uuid TOPIC = TestCluster.PARTITION.topicId();

    public final TestCluster cluster = TestCluster.of(2);
    public final AtomicLong nowMs = new AtomicLong();
    public final AtomicLong lookups = new AtomicLong();
    public final AtomicBoolean checkpointDue = new AtomicBoolean();

    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));
    private final LogDirectory logs;
    private final PartitionTable table;

    public LeaderNode(Path directory) {
        logs = FileLogDirectory.open(directory, name -> LogOptions.DEFAULT, InstantSource.system());
        table = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> LogOptions.DEFAULT,
                Map::of,
                new LocalNode(1, nowMs::get, Map.of(), DirectoryEvidence.NONE, checkpointDue, false));
        assertThat(cluster.apply(new TopicCreated(
                        "t",
                        TOPIC,
                        Collections.nCopies(PARTITIONS, 0),
                        Map.of("min.insync.replicas", "1"),
                        null,
                        Uuid.ZERO_UUID,
                        Collections.nCopies(PARTITIONS, List.of(1, 2)))))
                .isEmpty();
        publish();
    }

    public void publish() {
        table.follow(table.image(), cluster.state());
    }

    public Partitions partitions() {
        return (Partitions) Proxy.newProxyInstance(
                Partitions.class.getClassLoader(), new Class<?>[] {Partitions.class}, (self, method, arguments) -> {
                    lookups.incrementAndGet();
                    return method.invoke(table, arguments);
                });
    }

    public Replica replica(int partition) {
        return (Replica) table.replica("t", partition).orElseThrow();
    }

    public void append(int partition) {
        replica(partition).append(batch()).toCompletableFuture().join();
    }

    public void checkpoint() {
        logs.checkpoint();
    }

    /** As if every wake-up were lost. */
    public void appendUnannounced(int partition) {
        LocalPartition replica = (LocalPartition) replica(partition);
        replica.owner()
                .submit(() -> replica.log().appendReplicated(0, batch(), -1))
                .join();
    }

    private static ByteBuffer batch() {
        return new BatchBuilder(Codec.NONE).append(0, null, new byte[1]).build();
    }

    @Override
    public void close() {
        table.close();
        loops.close();
        logs.close();
        assertThat(fatal.get()).isNull();
    }
}
