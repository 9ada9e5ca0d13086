package io.kagami.sim.client;

import io.kagami.protocol.Causes;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Blocking requests to the cluster from a process with a machine of its own. Any thread of the simulation may use it. Failures are {@link RequestFailed}. */
public final class Client {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
    private static final int FRAME_BYTES_MAX = 64 << 20;
    private static final long RETRY_MS = 200;
    private static final int BACKOFFS_PER_BOOTSTRAP = 2;

    private final World world;
    private final MachineProcess process;
    private final Supplier<ClusterClient> connections;
    private final Map<String, ClusterMetadata.Topic> topics = new HashMap<>();

    private ClusterClient cluster;
    private int backoffs;

    public Client(World world, String name, Duration requestTimeout) {
        this(world, name, requestTimeout, world.bootstrapServers());
    }

    public Client(World world, String name, Duration requestTimeout, List<String> bootstrapServers) {
        this.world = world;
        this.process = world.newMachine(name).newProcess(name);
        ClientOptions options =
                new ClientOptions(bootstrapServers, name, requestTimeout, CONNECT_TIMEOUT, -1, FRAME_BYTES_MAX);
        EventLoopGroup io = process.call(() -> Transports.newGroup(1, "io"));
        this.connections = () -> process.call(() -> new NettyClusterClient(options, io));
        this.cluster = connections.get();
    }

    public MachineProcess process() {
        return process;
    }

    public <R extends ApiMessage> R send(int node, ApiMessage request, Class<R> response) {
        return send(node, request, Short.MAX_VALUE, response);
    }

    public <R extends ApiMessage> R send(int node, ApiMessage request, int versionMax, Class<R> response) {
        if (!cluster.knows(node)) {
            await(() -> cluster.metadata(List.of()));
        }
        return body(await(() -> cluster.send(node, request, versionMax)), response);
    }

    public <R extends ApiMessage> R sendToAny(ApiMessage request, Class<R> response) {
        return body(await(() -> cluster.sendToAny(request)), response);
    }

    /** The records of a response stay valid, because simulated buffers are never reused. */
    private static <R> R body(Reply reply, Class<R> response) {
        try (reply) {
            return response.cast(reply.body());
        }
    }

    /** For pipelined requests. It also reaches a node that the metadata omits. {@link #backOff} may close it. */
    public Connection connect(int node) {
        cluster.learn(List.of(
                new Node(node, world.node(node).machine().address().getHostAddress(), io.kagami.sim.world.Node.PORT)));
        return await(() -> cluster.connect(node));
    }

    /** As a consumer, it rejects invalid batches. Only a node with fresh damage may send them. */
    Records.Fetched verified(Records.Fetched fetched) {
        verify(fetched.leader(), fetched.batches());
        return fetched;
    }

    void verify(int node, List<? extends RecordBatch> batches) {
        try {
            batches.forEach(RecordBatch::ensureValid);
        } catch (CorruptRecordException e) {
            Violation.require(
                    world.node(node).hasFreshDamage(),
                    Invariant.CONSISTENCY,
                    () -> "Node " + node + " serves a corrupt batch: " + e.getMessage());
            throw new RequestFailed(Errors.CORRUPT_MESSAGE, e.getMessage());
        }
    }

    public int coordinator(byte keyType, String key) {
        return await(() -> cluster.coordinator(keyType, key)).id();
    }

    /** As of the last metadata response, until {@link #refresh}. */
    public int leader(TopicPartition partition) {
        return topic(partition.topic()).partitions().stream()
                .filter(each -> each.partition() == partition.partition() && each.leader() >= 0)
                .findAny()
                .orElseThrow(() -> new RequestFailed(Errors.LEADER_NOT_AVAILABLE, partition.toString()))
                .leader();
    }

    public Uuid topicId(String name) {
        return topic(name).topicId();
    }

    private ClusterMetadata.Topic topic(String name) {
        if (!topics.containsKey(name)) {
            ClusterMetadata.Topic topic =
                    await(() -> cluster.metadata(List.of(name))).topics().get(name);
            RequestFailed.check(topic.errorCode(), name);
            topics.put(name, topic);
        }
        return topics.get(name);
    }

    /** Forgets the leaders and topic ids. */
    public void refresh() {
        topics.clear();
    }

    /** Repeats the attempt with new metadata. Running out of time violates {@link Invariant#PROGRESS}. */
    public <T> T retry(long timeoutMs, Supplier<T> attempt) {
        long deadlineMs = world.scheduler().nowMs() + timeoutMs;
        while (true) {
            try {
                return attempt.get();
            } catch (RequestFailed e) {
                if (world.scheduler().nowMs() >= deadlineMs) {
                    throw new Violation(Invariant.PROGRESS, process + " gives up after " + e.getMessage(), e);
                }
                backOff();
            }
        }
    }

    /** Now and then it also bootstraps again, because a node that is cut off from the quorum keeps serving its old metadata. */
    public void backOff() {
        if (++backoffs % BACKOFFS_PER_BOOTSTRAP == 0) {
            ClusterClient stale = cluster;
            cluster = connections.get();
            process.spawn("close", stale::close);
        }
        refresh();
        world.sleep(RETRY_MS);
    }

    private <T> T await(Supplier<CompletableFuture<T>> request) {
        return process.call(() -> {
            try {
                return request.get().join();
            } catch (CompletionException e) {
                Throwable cause = Causes.of(e);
                if (cause instanceof ApiException || cause instanceof IOException) {
                    throw new RequestFailed(
                            cause instanceof ApiException ? Errors.forException(cause) : Errors.NETWORK_EXCEPTION,
                            cause.getMessage());
                }
                throw e;
            }
        });
    }
}
