package io.kagami.broker.server.coordinators;

import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.mirror.ports.ClusterGroups;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.log.Appended;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.SalvageFile;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/** The group family on real metadata and real logs in a directory, without sockets. */
final class GroupWorld implements AutoCloseable {
    static final int OFFSETS_PARTITIONS = 3;

    private final RaftCluster cluster;
    private final LogDirectory logs;
    private final ExecutorService loop = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "loop");
        thread.setUncaughtExceptionHandler((same, failure) -> bug = failure);
        return thread;
    });
    /** The broker's own loop would end the process. */
    private volatile Throwable bug;

    private final Map<LogName, Partition> partitions = new ConcurrentHashMap<>();
    private final Partitions table = new TablePartitions();
    private final GroupApis apis;
    /** While set, appends fail with it. */
    volatile RuntimeException appendFailure;
    /** Those of which it means; null for all topics. */
    volatile String failingTopic;

    volatile Duration clockAhead = Duration.ZERO;

    final AtomicInteger failedAppends = new AtomicInteger();
    /** While set, appends wait for it. */
    volatile CompletableFuture<Void> appendGate = CompletableFuture.completedFuture(null);

    GroupWorld(Path directory, int initialDelayMs) {
        this(directory, initialDelayMs, 0);
    }

    GroupWorld(Path directory, int initialDelayMs, long stateBytesMax) {
        this(directory, initialDelayMs, stateBytesMax, CompletableFuture.completedFuture(null));
    }

    /** @param loading no shard begins to load before it completes */
    GroupWorld(Path directory, int initialDelayMs, long stateBytesMax, CompletableFuture<Void> loading) {
        holdUp(loading);
        cluster = RaftCluster.start(directory.resolve("meta"), 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        logs = FileLogDirectory.open(directory.resolve("data"), name -> LogOptions.DEFAULT, InstantSource.system());
        GroupLimits d = GroupLimits.DEFAULT;
        GroupLimits limits = new GroupLimits(
                100,
                d.sessionMaxMs(),
                initialDelayMs,
                d.newMemberMs(),
                d.membersMax(),
                d.memberBytesMax(),
                d.groupBytesMax(),
                d.groupsMax(),
                d.commitMetadataMax(),
                d.offsetsRetention());
        apis = GroupApis.start(
                cluster,
                table,
                new NoPeers(),
                new NodeCalls(cluster, new NoPeers()),
                TestNodes.groups(
                        listener -> new HostPort("broker." + listener, 9092),
                        limits,
                        OFFSETS_PARTITIONS,
                        stateBytesMax),
                TestNodes.TRANSACTIONS,
                TestNodes.clocks(() -> Instant.now().plus(clockAhead)));
        apis.openTransactions();
    }

    /** Creates the topics "t" and "u", because a mirror commits offsets only for partitions that exist. */
    LocalGroups local() {
        for (String topic : List.of("t", "u")) {
            if (cluster.image().partitionCount(topic) == 0) {
                createTopic(topic, 2);
            }
        }
        return new ClusterGroups(cluster, new NodeCalls(cluster, new NoPeers()), apis.local(), null);
    }

    TxnCoordinator transactions() {
        return apis.transactions();
    }

    TopicImage createTopic(String name, int count) {
        return cluster.createTopic(
                        name,
                        Uuid.ZERO_UUID,
                        Collections.nCopies(count, 0),
                        Map.of(),
                        null,
                        Uuid.ZERO_UUID,
                        Placement.automatic(1))
                .toCompletableFuture()
                .join()
                .topics()
                .get(name);
    }

    long endOffset(String topic) {
        return table.get(topic, 0).orElseThrow().view().endOffset();
    }

    ClusterImage propose(ClusterRecord record) {
        return cluster.propose(record).toCompletableFuture().join();
    }

    void deleteTopic(Uuid id) {
        propose(new TopicDeleted(id));
    }

    CompletableFuture<ApiMessage> send(ApiMessage body, int version) {
        Request request = new Request(
                ApiTable.find(body.apiKey()),
                new RequestHeaderData()
                        .setRequestApiKey(body.apiKey())
                        .setRequestApiVersion((short) version)
                        .setClientId("client"),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
        return apis.handlers()
                .get(body.apiKey())
                .handle(request, session)
                .toCompletableFuture()
                .thenApply(reply -> {
                    // what cannot be encoded in this version is no answer
                    MessageUtil.toByteBufferAccessor(reply, (short) version);
                    return reply;
                });
    }

    <T> T ask(Class<T> type, ApiMessage body, int version) {
        try {
            return type.cast(send(body, version).get(30, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError("no answer to " + body, e);
        }
    }

    /** What comes from now on waits until then. */
    void holdUp(CompletableFuture<Void> until) {
        loop.execute(until::join);
    }

    @Override
    public void close() {
        apis.close();
        loop.shutdown();
        try {
            if (!loop.awaitTermination(10, TimeUnit.SECONDS)) {
                throw new AssertionError("the loop does not end");
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        logs.close();
        cluster.close();
        if (bug != null) {
            throw new AssertionError("the loop met a bug", bug);
        }
    }

    private final class TablePartitions implements Partitions {
        @Override
        public Optional<Partition> get(String topic, int partition) {
            TopicImage image = cluster.image().topics().get(topic);
            if (image == null || partition >= image.partitions()) {
                return Optional.empty();
            }
            return Optional.of(partitions.computeIfAbsent(new LogName(topic, partition), name -> {
                UUID id =
                        new UUID(image.id().getMostSignificantBits(), image.id().getLeastSignificantBits());
                PartitionLog log = logs.get(name).orElseGet(() -> logs.create(name, id, LogOptions.DEFAULT));
                return new TestPartition(image, name, log).asPartition();
            }));
        }

        @Override
        public Optional<Partition> get(Uuid topicId, int partition) {
            return cluster.image().topic(topicId).flatMap(topic -> get(topic.name(), partition));
        }

        @Override
        public Optional<Partition> replica(String topic, int partition) {
            return get(topic, partition);
        }

        @Override
        public ClusterImage image() {
            return cluster.image();
        }

        @Override
        public Collection<Partition> all() {
            return List.copyOf(partitions.values());
        }

        @Override
        public Optional<SalvageFile> salvage(Partition partition, long from, long to) {
            throw new UnsupportedOperationException("there are no files here");
        }

        @Override
        public SalvageFile keep(Partition partition, long from, long to, String suffix, ByteBuffer bytes) {
            throw new UnsupportedOperationException("there are no files here");
        }
    }

    /** Appends through the loop's queue or the gate, never inline: the host must bear that. */
    private final class TestPartition extends PartitionStub {
        private final String topic;
        private final PartitionLog log;

        TestPartition(TopicImage topic, LogName name, PartitionLog log) {
            super(topic, name, log, loop);
            this.topic = name.topic();
            this.log = log;
        }

        @Override
        CompletableFuture<Appended> append(ByteBuffer batches) {
            return appendGate.thenApplyAsync(
                    open -> {
                        if (appendFailure != null && (failingTopic == null || failingTopic.equals(topic))) {
                            failedAppends.incrementAndGet();
                            throw appendFailure;
                        }
                        return log.append(batches, 0);
                    },
                    loop);
        }
    }
}
