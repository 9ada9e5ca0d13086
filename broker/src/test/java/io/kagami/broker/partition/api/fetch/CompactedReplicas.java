package io.kagami.broker.partition.api.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicsOnlyImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Cleanable;
import io.kagami.broker.partition.DirectoryEvidence;
import io.kagami.broker.partition.LeaderResponse;
import io.kagami.broker.partition.LocalNode;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.api.fetch.FetchReader.Found;
import io.kagami.broker.partition.api.fetch.FetchSessions.Named;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.broker.storage.clean.RecordRewriter;
import io.kagami.log.AbortedTxn;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.DiskWatch;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Forwarding;
import io.kagami.protocol.codec.SliceRecords;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** Three replicas of a compacted partition with the real logs, cleaner and fetch handling. The test acts as controller, network and clock. */
final class CompactedReplicas implements AutoCloseable {
    static final long DELETE_RETENTION_MS = 1_000;
    static final int SEGMENT_BYTES = 400;

    private static final Uuid ID = new Uuid(1, 2);
    private static final LogOptions OPTIONS = new LogOptions(SEGMENT_BYTES, Long.MAX_VALUE, 0, 1 << 12)
            .with(new LogOptions.Compaction(true, DELETE_RETENTION_MS, 0, Long.MAX_VALUE, 0.01));

    private record Image(Map<String, TopicImage> topics) implements TopicsOnlyImage {
        @Override
        public long index() {
            return 1;
        }

        @Override
        public String clusterId() {
            return "c";
        }

        @Override
        public Optional<TopicImage> topic(Uuid id) {
            return Optional.of(topics.get("t"));
        }

        @Override
        public Map<String, MirrorSpec> mirrors() {
            return Map.of();
        }

        @Override
        public long nextProducerId() {
            return 0;
        }

        @Override
        public long producerIdsPassed() {
            return 0;
        }
    }

    private record Node(LogDirectory logs, PartitionLoops loops, PartitionTable table, long brokerEpoch) {}

    private final Path root;
    private final Node[] nodes = new Node[3];
    private final AtomicLong nowMs = new AtomicLong(1_000_000);
    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final Map<Long, Integer> sequences = new HashMap<>();
    private ClusterImage image = ClusterState.EMPTY;
    private int leader;
    private int leaderEpoch;
    private int partitionEpoch;
    private long brokerEpochs;
    private int copies;

    /** Node 0 leads. Unless {@link #isr} says otherwise, the leader is alone in the ISR, so all its records are committed. */
    CompactedReplicas(Path root) {
        this.root = root;
        isr(0);
        for (int id = 0; id < nodes.length; id++) {
            start(id);
        }
    }

    int leader() {
        return leader;
    }

    /** How often a follower has been told to discard its log. */
    int copies() {
        return copies;
    }

    void pass(long ms) {
        nowMs.addAndGet(ms);
    }

    void elect(int id) {
        leader = id;
        leaderEpoch++;
        isr(id);
    }

    void isr(Integer... members) {
        PartitionImage partition = new PartitionImage(
                List.of(0, 1, 2),
                List.of(),
                List.of(),
                leader,
                leaderEpoch,
                leaderEpoch,
                partitionEpoch++,
                List.of(members),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                Mirroring.NONE);
        ClusterImage before = image;
        image = new Image(Map.of(
                "t",
                new TopicImage(
                        "t",
                        ID,
                        1,
                        Map.of(),
                        null,
                        null,
                        Uuid.ZERO_UUID,
                        0,
                        Set.of(),
                        List.of(partition),
                        null,
                        Forwarding.NONE)));
        Stream.of(nodes)
                .filter(node -> node != null)
                .forEach(node -> node.table().follow(before, image));
    }

    private void start(int id) {
        LogDirectory logs =
                FileLogDirectory.open(directory(id), name -> OPTIONS, () -> Instant.ofEpochMilli(nowMs.get()));
        PartitionLoops loops = new PartitionLoops(
                1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));
        PartitionTable table = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> OPTIONS,
                Map::of,
                new LocalNode(id, nowMs::get, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
        table.follow(ClusterState.EMPTY, image);
        nodes[id] = new Node(logs, loops, table, ++brokerEpochs);
    }

    private void stop(int id) {
        nodes[id].table().close();
        nodes[id].loops().close();
        nodes[id].logs().close();
        nodes[id] = null;
    }

    Path directory(int id) {
        return root.resolve("node" + id);
    }

    void restart(int id) {
        restart(id, () -> {});
    }

    interface Damage {
        void apply() throws IOException;
    }

    void restart(int id, Damage whileStopped) {
        stop(id);
        try {
            whileStopped.apply();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(id);
        if (id == leader) {
            elect(id);
        }
    }

    /** The follower returns without half of its active segment, which nothing has flushed. */
    void loseTail(int id) {
        restart(id, () -> {
            Files.delete(directory(id).resolve(".kafka_cleanshutdown"));
            Files.delete(directory(id).resolve("recovery-point-offset-checkpoint"));
            try (Stream<Path> files = Files.list(directory(id).resolve("t-0"));
                    FileChannel active = FileChannel.open(
                            files.filter(file -> file.toString().endsWith(".log"))
                                    .max(Comparator.naturalOrder())
                                    .orElseThrow(),
                            StandardOpenOption.WRITE)) {
                active.truncate(active.size() / 2);
            }
        });
    }

    void loseDisk(int id) {
        restart(id, () -> {
            try (Stream<Path> files = Files.walk(directory(id))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        });
    }

    Replica replica(int id) {
        return nodes[id].table().replicas().get(0);
    }

    /** @param value null for a tombstone */
    void put(String key, String value) {
        append(record(new BatchBuilder(Codec.NONE), key, value));
    }

    void put(long producerId, String key, String value) {
        int sequence = sequences.merge(producerId, 1, Integer::sum) - 1;
        append(record(
                new BatchBuilder(Codec.NONE)
                        .producer(producerId, (short) 0, sequence)
                        .transactional(),
                key,
                value));
    }

    void end(long producerId, boolean commit) {
        append(BatchBuilder.endTxnMarker(0, nowMs.get(), 0, producerId, (short) 0, commit, 0));
    }

    private ByteBuffer record(BatchBuilder batch, String key, String value) {
        return batch.append(nowMs.get(), key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8))
                .build();
    }

    private void append(ByteBuffer batch) {
        replica(leader).append(batch).toCompletableFuture().join();
    }

    /** @param beforeSwap runs whenever the cleaner is about to turn to the partition's loop */
    void clean(int id, Runnable beforeSwap) {
        Cleanable log = nodes[id].table().upkeep().cleanables().get(0);
        Compactor compactor = new Compactor(
                new RecordRewriter(1 << 20), Pace.UNLIMITED, new Compactor.Limits(1 << 14, 0.9, 4096, 1 << 20));
        try {
            log.compaction().run(compactor, nowMs.get(), task -> {
                beforeSwap.run();
                log.loop().execute(task);
            });
        } catch (CleaningFailed | Pace.Stopped e) {
            throw new AssertionError(e);
        }
    }

    /** One fetch of at most so many bytes, or of one batch. */
    Errors fetch(int id, int bytes) {
        LogView view = replica(id).view();
        Wanted wanted = new Wanted(
                new Named(null, ID, 0),
                view.endOffset(),
                bytes,
                leaderEpoch,
                view.lastEpoch(),
                view.startOffset(),
                ReadLease.NO_OFFER);
        FollowerReader reader = new FollowerReader(
                new FetchReader(nodes[leader].table()), ReplicationThrottle.NONE, id, nodes[id].brokerEpoch(), true);
        Session connection = new Session(new InetSocketAddress(0), "TEST");
        DiskReads disks = new DiskReads((name, threads) -> Runnable::run);
        Room room = new Room(new RequestReads(disks, connection, connection, bytes), bytes, bytes, true);
        Found first = reader.read(wanted, true, room);
        PartitionData data = (first.miss().isEmpty() ? first : reader.read(wanted, false, room)).data();
        Errors error = Errors.forCode(data.errorCode());
        if (error == Errors.NONE || error == Errors.OFFSET_OUT_OF_RANGE) {
            copies += error == Errors.NONE ? 0 : 1;
            SliceRecords records = (SliceRecords) data.records();
            ByteBuffer batches = read(records.file(), records.position(), records.sizeInBytes());
            records.release();
            replica(id)
                    .replicate(LeaderResponse.of(leaderEpoch, view.endOffset(), data, batches))
                    .toCompletableFuture()
                    .join();
        }
        return error;
    }

    void catchUp(int id) {
        int fetches = 0;
        do {
            assertThat(fetches++).as("fetches of node %d", id).isLessThan(1_000);
            fetch(id, 1 << 20);
        } while (replica(id).view().endOffset() != replica(leader).view().endOffset());
        assertThat(fetch(id, 1 << 20)).isEqualTo(Errors.NONE);
    }

    /** The last value of each key, as a read_committed consumer of this replica would see it. */
    Map<String, String> visible(int id) {
        LogView view = replica(id).view();
        List<AbortedTxn> aborted = view.abortedIn(view.startOffset(), view.endOffset());
        Map<String, String> state = new TreeMap<>();
        long next = view.startOffset();
        while (next < view.lastStableOffset()) {
            try (LogSlice slice = view.read(next, view.endOffset(), 1, true).orElseThrow()) {
                BatchView batch = RecordBatches.of(read(slice.channel(), slice.position(), slice.sizeInBytes()))
                        .get(0);
                next = batch.lastOffset() + 1;
                boolean hidden = aborted.stream()
                        .anyMatch(txn -> txn.producerId() == batch.producerId()
                                && txn.firstOffset() <= batch.baseOffset()
                                && batch.baseOffset() <= txn.lastOffset());
                if (!batch.control() && !hidden) {
                    batch.forEach(
                            1 << 20,
                            record -> state.compute(
                                    UTF_8.decode(record.key()).toString(),
                                    (key, old) -> record.value() == null
                                            ? null
                                            : UTF_8.decode(record.value()).toString()));
                }
            }
        }
        return state;
    }

    private static ByteBuffer read(FileChannel channel, long position, int size) {
        ByteBuffer bytes = ByteBuffer.allocate(size);
        try {
            while (bytes.hasRemaining()) {
                assertThat(channel.read(bytes, position + bytes.position())).isPositive();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.flip();
    }

    @Override
    public void close() {
        for (int id = 0; id < nodes.length; id++) {
            if (nodes[id] != null) {
                stop(id);
            }
        }
        assertThat(fatal.get()).isNull();
    }
}
