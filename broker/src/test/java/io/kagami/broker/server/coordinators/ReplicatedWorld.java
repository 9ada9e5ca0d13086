package io.kagami.broker.server.coordinators;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.group.CoordinatorGroups;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecord.ProducerIdsRaised;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.peer.Peers;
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
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/** The coordinators of broker 1 in a cluster of three. The test plays the controller, the followers and the other brokers. */
final class ReplicatedWorld implements AutoCloseable {
    private static final int SELF = 1;
    private static final int LOOP_ROUNDS = 20;

    /** A request to another broker. */
    record Sent(int broker, ApiMessage request, CompletableFuture<ApiMessage> response) {}

    final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    final BlockingQueue<CompletableFuture<ClusterImage>> barriers = new LinkedBlockingQueue<>();

    private final ExecutorService loop = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "loop");
        thread.setUncaughtExceptionHandler((same, failure) -> bug = failure);
        return thread;
    });
    private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    private final Map<String, Replica> replicas = new ConcurrentHashMap<>();
    private final LogDirectory logs;
    private final GroupApis apis;
    private volatile ClusterState image = ClusterState.EMPTY;
    private long nextProducerId;
    private volatile Throwable bug;

    ReplicatedWorld(Path directory) {
        logs = FileLogDirectory.open(directory, name -> LogOptions.DEFAULT, InstantSource.system());
        for (int id = 1; id <= 3; id++) {
            Map<String, Registration.Endpoint> endpoints =
                    Map.of("PLAINTEXT", new Registration.Endpoint("broker" + id, 9092));
            apply(new ReplicationChange.BrokerRegistered(
                    new Registration(id, new Uuid(1, id), true, endpoints, null, 1, false, Registration.VERSION), -1));
            unfence(id);
        }
        Cluster cluster = fake(Cluster.class, (self, method, arguments) -> cluster(method.getName(), arguments));
        apis = GroupApis.start(
                cluster,
                fake(Partitions.class, (self, method, arguments) -> switch (method.getName()) {
                    case "image" -> image;
                    case "get" ->
                        Optional.ofNullable(replicas.get((String) arguments[0]))
                                .filter(replica -> replica.tenure != Partition.NOT_LEADER)
                                .map(replica -> replica.partition);
                    default -> InvocationHandler.invokeDefault(self, method, arguments);
                }),
                fake(Peers.class, (self, method, arguments) -> {
                    Sent request = new Sent((int) arguments[0], (ApiMessage) arguments[1], new CompletableFuture<>());
                    MessageUtil.toByteBufferAccessor(
                            request.request(), request.request().highestSupportedVersion());
                    sent.add(request);
                    return request.response();
                }),
                new NodeCalls(cluster, new NoPeers()),
                TestNodes.groups(listener -> new HostPort("broker1", 9092), GroupLimits.DEFAULT, 50, 0),
                TestNodes.TRANSACTIONS,
                TestNodes.clocks(InstantSource.system()));
        apis.openTransactions();
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @SuppressWarnings("unchecked")
    private Object cluster(String method, Object[] arguments) {
        return switch (method) {
            case "image" -> image;
            case "nodeId" -> SELF;
            case "listen" -> listeners.add((BiConsumer<ClusterImage, ClusterImage>) arguments[0]);
            case "propose" -> {
                nextProducerId = ((ProducerIdsRaised) arguments[0]).nextProducerId();
                yield CompletableFuture.completedFuture(image);
            }
            case "allocateProducerIds" -> CompletableFuture.completedFuture(nextProducerId);
            case "barrier" -> {
                CompletableFuture<ClusterImage> barrier = new CompletableFuture<>();
                barriers.add(barrier);
                yield barrier;
            }
            default -> throw new UnsupportedOperationException(method);
        };
    }

    /** Broker 1's replica of a topic with one partition. Everything commits at once, unless {@link #holdCommits} was called. */
    final class Replica {
        private final PartitionLog log;
        private final Partition partition;
        private final List<CompletableFuture<Void>> uncommitted = new CopyOnWriteArrayList<>();
        private volatile boolean holding;
        volatile int tenure = Partition.NOT_LEADER;
        volatile boolean underMinIsr;
        volatile CompletableFuture<Void> flushed = CompletableFuture.completedFuture(null);

        private Replica(String topic) {
            log = logs.create(new LogName(topic, 0), UUID.randomUUID(), LogOptions.DEFAULT);
            partition = fake(Partition.class, (self, method, arguments) -> switch (method.getName()) {
                case "topic" -> topic;
                case "topicId" -> image.topics().get(topic).id();
                case "partition", "renewals" -> 0;
                case "mode" -> Partition.Mode.WRITABLE;
                case "tenure", "leaderEpoch" -> tenure;
                case "underMinIsr" -> underMinIsr;
                case "view" -> log.view();
                case "loop" -> loop;
                case "append", "appendBumpedMarker" ->
                    CompletableFuture.completedFuture(append((ByteBuffer) arguments[0]));
                case "appendIfBegun" -> {
                    ByteBuffer batch = (ByteBuffer) arguments[0];
                    yield CompletableFuture.supplyAsync(
                            () -> log.producers().hasBegun(batch, batch.position()) ? append(batch) : null, loop);
                }
                case "committed" -> committed();
                case "force" -> flushed;
                case "readable" -> true;
                default -> throw new UnsupportedOperationException(method.getName());
            });
        }

        private Appended append(ByteBuffer batch) {
            return log.append(batch, tenure);
        }

        private CompletableFuture<Void> committed() {
            if (!holding) {
                return CompletableFuture.completedFuture(null);
            }
            CompletableFuture<Void> commit = new CompletableFuture<>();
            uncommitted.add(commit);
            return commit;
        }

        Partition partition() {
            return partition;
        }

        long endOffset() {
            return log.view().endOffset();
        }

        void holdCommits() {
            holding = true;
        }

        void commit() {
            holding = false;
            uncommitted.forEach(commit -> commit.complete(null));
            settle();
        }

        void failCommits(RuntimeException why) {
            uncommitted.forEach(commit -> commit.completeExceptionally(why));
            settle();
        }
    }

    /** @param brokers the replicas; the first one leads */
    Replica createTopic(String name, Integer... brokers) {
        Replica replica = replicas.computeIfAbsent(name, Replica::new);
        apply(new TopicRecord.TopicCreated(
                name, Uuid.randomUuid(), List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(brokers))));
        return replica;
    }

    void deleteTopic(String name) {
        apply(new TopicRecord.TopicDeleted(image.topics().get(name).id()));
    }

    /** The listeners learn of all these changes at once, and only after the shards have seen their result. */
    void withLateListeners(Runnable changes) {
        List<BiConsumer<ClusterImage, ClusterImage>> late = List.copyOf(listeners);
        ClusterImage before = image;
        listeners.clear();
        changes.run();
        listeners.addAll(late);
        late.forEach(listener -> listener.accept(before, image));
        settle();
    }

    /** Moves the broker's leaderships to the next replicas. */
    void fence(int broker) {
        apply(new ReplicationChange.BrokerFenced(broker, image.brokers().epoch(broker)));
    }

    void unfence(int broker) {
        apply(new ReplicationChange.BrokerUnfenced(broker, image.brokers().epoch(broker)));
    }

    /** Gives broker 1 the partitions of which it is the last in-sync replica back, in a new tenure. */
    void reelect() {
        unfence(SELF);
    }

    private void apply(ClusterRecord record) {
        ClusterState before = image;
        ClusterState.Applied applied = before.apply(before.index() + 1, record);
        assertThat(applied.refusal()).isEmpty();
        replicas.forEach((name, replica) -> {
            TopicImage topic = applied.state().topics().get(name);
            PartitionImage partition = topic == null ? null : topic.partition(0);
            replica.tenure =
                    partition != null && partition.ledBy(SELF) ? partition.electedEpoch() : Partition.NOT_LEADER;
        });
        image = applied.state();
        listeners.forEach(listener -> listener.accept(before, image));
        settle();
    }

    /** Completes the next barrier with the current image. */
    void passBarrier() {
        eventually(barriers::poll, barrier -> barrier != null).complete(image);
        settle();
    }

    Sent nextSent() {
        return eventually(sent::poll, request -> request != null);
    }

    /** Returns when the loop has run all tasks that need neither a timer nor the test. */
    void settle() {
        for (int round = 0; round < LOOP_ROUNDS; round++) {
            get(CompletableFuture.runAsync(() -> {}, loop));
        }
    }

    CoordinatorGroups groups() {
        return apis.local();
    }

    TxnCoordinator transactions() {
        return apis.transactions();
    }

    /** Returns after {@link #settle}. */
    <T> CompletableFuture<T> send(Class<T> responseType, ApiMessage body, int version) {
        CompletableFuture<T> response = submit(responseType, body, version);
        settle();
        return response;
    }

    <T> CompletableFuture<T> submit(Class<T> responseType, ApiMessage body, int version) {
        RequestHeaderData header =
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion((short) version);
        Request request = new Request(ApiTable.find(body.apiKey()), header, body, Unpooled.EMPTY_BUFFER, 0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
        CompletionStage<ApiMessage> response =
                apis.handlers().get(body.apiKey()).handle(request, session);
        return response.thenApply(responseType::cast).toCompletableFuture();
    }

    static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    static <T> T eventually(Callable<T> value, Predicate<T> condition) {
        return await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10))
                .until(value, condition);
    }

    @Override
    public void close() {
        apis.close();
        settle();
        loop.shutdown();
        logs.close();
        assertThat(bug).isNull();
    }
}
