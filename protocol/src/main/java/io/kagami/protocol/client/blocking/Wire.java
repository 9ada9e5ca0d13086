package io.kagami.protocol.client.blocking;

import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.SecretInClear;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.AdminDriver;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Platform;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** One cluster, asked with blocking calls from one thread. Failures are {@link Refused} and name the cluster and the reason. */
public final class Wire implements AutoCloseable {
    private static final long WAIT_MARGIN_MS = 5_000;
    private static final Limits<TopicPartition> LIMITS = Limits.keys(2_000);

    private final ClusterClient client;
    private final String address;
    private final String option;
    private final long waitMs;
    private final Map<Integer, Connection> connections = new HashMap<>();

    /** Null between two calls. */
    private volatile Long waitingSinceNanos;

    /**
     * Takes the client over: closing the wire closes it.
     *
     * @param option the option that the address was given by, named when nobody answers there; null when the user gave none
     */
    public Wire(ClusterClient client, ClientOptions options, String option) {
        this.client = client;
        this.option = option;
        this.address = String.join(",", options.bootstrapServers());
        // the client's own time limits come first and say more; this is only the last line
        this.waitMs =
                options.connectTimeout().toMillis() + options.requestTimeout().toMillis() + WAIT_MARGIN_MS;
    }

    /** Closes the connections that this wire has opened, not the client. */
    public void disconnect() {
        connections.values().forEach(Connection::close);
        connections.clear();
    }

    /** host:port list the cluster was called by. */
    public String address() {
        return address;
    }

    public ClusterClient client() {
        return client;
    }

    /** Topics by name, null for all. */
    public ClusterMetadata metadata(Collection<String> topics) {
        return await(client.metadata(topics));
    }

    public Node coordinator(byte keyType, String key) {
        return await(client.coordinator(keyType, key));
    }

    /** A private mirror call, answered by any broker. */
    public <B extends Body> B mirrors(PrivateApi api, Body request, Class<B> answer) {
        try {
            return read(
                    client.sendToAny(PrivateMessages.request(api, request)),
                    reply -> answer.cast(((PrivateMessage) reply.body()).body()));
        } catch (Refused e) {
            if (e.getCause() instanceof UnsupportedApi) {
                throw new Refused(
                        "The cluster at " + address + " does not support the mirror request " + api
                                + ". Point --bootstrap-server at the Kagami destination, not at the source. If it is the destination, upgrade it to the release of this CLI.",
                        e);
            }
            throw e;
        }
    }

    /** Sends to one broker on a connection of this wire; version 0 to max. What {@code read} returns must not refer to the reply. */
    public <T> T ask(int nodeId, ApiMessage request, Function<Reply, T> read) {
        return read(connection(nodeId).send(request), read);
    }

    /** Sends to one broker on a connection of this wire. */
    public <R> R call(int nodeId, Call<R> call) {
        return read(connection(nodeId).send(call.request(), call.versionMax()), call.read());
    }

    public <R> R callAny(Call<R> call) {
        return read(Endpoint.anyOf(client).send(call.request(), call.versionMax()), call.read());
    }

    /** Sends each partition to its leader, one request at a time. Throws if a leader does not respond. */
    public <V> Map<TopicPartition, Result<V>> callLeaders(
            Map<TopicPartition, Integer> leaders,
            Function<List<TopicPartition>, Call<Map<TopicPartition, Result<V>>>> call) {
        Map<TopicPartition, Result<V>> all = new HashMap<>();
        new AdminDriver(new BlockingBrokers(), Runnable::run)
                .toLeaders(
                        leaders.keySet(),
                        leaders::get,
                        new Job<>(LIMITS, batch -> batch.send(call.apply(batch.keys())), all::putAll));
        for (Result<V> result : all.values()) {
            if (result.failure() instanceof RuntimeException failure && !(failure instanceof ApiException)) {
                throw failure;
            }
        }
        return all;
    }

    /** Waits for each response, so that a driver stays on the caller's thread. */
    private final class BlockingBrokers implements AdminDriver.Brokers {
        @Override
        public Endpoint broker(int id) {
            return (request, versionMax) ->
                    CompletableFuture.completedFuture(await(connection(id).send(request, versionMax)));
        }

        @Override
        public Endpoint anyBroker() {
            return (request, versionMax) -> CompletableFuture.completedFuture(
                    await(Endpoint.anyOf(client).send(request, versionMax)));
        }

        @Override
        public CompletableFuture<Node> coordinator(String group) {
            return CompletableFuture.completedFuture(Wire.this.coordinator(Groups.GROUP_KEY, group));
        }
    }

    /** Throws as {@link #check} does, unless the result has a value. */
    public <V> V value(Result<V> result, String what) {
        check(result.errorCode(), result.failure() == null ? result.message() : result.reason(), what);
        return result.value();
    }

    /** The version in which that broker would be asked; empty when it does not know the api. */
    public OptionalInt version(int nodeId, short apiKey) {
        return connection(nodeId).version(apiKey);
    }

    /** The wire's own connection to a broker that {@link #metadata} or {@link #coordinator} has named. */
    public Connection connection(int nodeId) {
        Connection known = connections.get(nodeId);
        if (known != null && known.open()) {
            return known;
        }
        Connection fresh = await(client.connect(nodeId));
        connections.put(nodeId, fresh);
        return fresh;
    }

    public <T> T read(CompletableFuture<Reply> answer, Function<Reply, T> read) {
        try (Reply reply = await(answer)) {
            return read.apply(reply);
        }
    }

    /** Throws when the code is an error; {@code what} begins the sentence, such as "Cannot describe group g". */
    public void check(short errorCode, String errorMessage, String what) {
        if (errorCode != 0) {
            throw new Refused(what + " at " + address + ": " + sentence(errorCode, errorMessage));
        }
    }

    /** The error's name, Kafka's or ours. */
    public static String errorName(short errorCode) {
        return MirrorError.nameOf(errorCode);
    }

    /** The error's text and its name. */
    public static String sentence(short errorCode, String errorMessage) {
        String name = errorName(errorCode);
        String text = errorMessage;
        if (text == null || text.isBlank()) {
            text = ownText(errorCode);
        }
        return text + " (" + name + ")";
    }

    private static String ownText(short errorCode) {
        for (MirrorError error : MirrorError.values()) {
            if (error.code() == errorCode) {
                return error.message();
            }
        }
        return Errors.forCode(errorCode).message();
    }

    /** Whether a call has been waiting for that long. Any thread may ask. */
    public boolean isWaiting(long ms) {
        Long since = waitingSinceNanos;
        return since != null && Platform.nanoTime() - since >= TimeUnit.MILLISECONDS.toNanos(ms);
    }

    public <T> T await(CompletableFuture<T> future) {
        waitingSinceNanos = Platform.nanoTime();
        try {
            return future.get(waitMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
            if (cause instanceof SecretInClear) {
                throw new Refused(
                        "The command would send a secret, but " + reason
                                + ". Nothing was changed. Connect to a TLS listener, or to"
                                + " a loopback address on a broker's host. If the network is encrypted in another way, add "
                                + SecretInClear.ALLOW_PLAINTEXT + "=true to the file of --command-config.",
                        cause);
            }
            if (cause instanceof AnswerLost) {
                throw new Unanswered("No response from the cluster at " + address + ": " + reason + ".", cause);
            }
            String hint = cause instanceof ConnectionClosed && option != null
                    ? ". The option " + option + " HOST:PORT selects the cluster."
                    : "";
            throw new Refused("No response from the cluster at " + address + ": " + reason + hint, cause);
        } catch (TimeoutException e) {
            throw new Unanswered("No response from the cluster at " + address + " within " + waitMs / 1000 + " s.", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Refused("Interrupted while waiting for the cluster at " + address, e);
        } finally {
            waitingSinceNanos = null;
        }
    }

    @Override
    public void close() {
        disconnect();
        client.close();
    }

    public List<MirrorListing> listMirrors() {
        ListClusterMirrorsResponse response = mirrors(
                PrivateApi.LIST_CLUSTER_MIRRORS, new ListClusterMirrorsRequest(), ListClusterMirrorsResponse.class);
        check(response.errorCode(), response.errorMessage(), "Cannot list the mirrors");
        return response.mirrors();
    }

    /** An empty list means all. An error of the whole call or of one mirror is thrown. */
    public List<MirrorDescription> describeMirrors(List<String> names) {
        return describeMirrors(new DescribeClusterMirrorsRequest(names));
    }

    public List<MirrorDescription> describeMirrors(DescribeClusterMirrorsRequest request) {
        DescribeClusterMirrorsResponse response =
                mirrors(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, request, DescribeClusterMirrorsResponse.class);
        check(response.errorCode(), response.errorMessage(), "Cannot describe the mirrors");
        for (MirrorDescription described : response.mirrors()) {
            check(described.errorCode(), described.errorMessage(), "Cannot describe mirror " + described.mirror());
        }
        return response.mirrors();
    }

    /** Whether {@link #mirrors} has failed because the broker does not know the request. */
    public static boolean isUnsupported(Refused failure) {
        return failure.getCause() instanceof Refused inner && inner.getCause() instanceof UnsupportedApi;
    }
}
