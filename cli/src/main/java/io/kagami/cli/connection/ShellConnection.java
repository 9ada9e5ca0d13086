package io.kagami.cli.connection;

import io.kagami.cli.shell.RetainedClient;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The connection that the commands of {@code kagami shell} share. {@link ConnectionOptions} uses it for a command that names no other. */
public final class ShellConnection implements Clusters, AutoCloseable {
    private static final int LONG_RUNNING_CLIENTS_MAX = 4;

    private final Clusters clusters;
    private final Function<Duration, ClientOptions> options;
    private final RetainedClient regular;
    /** By request timeout. A broker responds in order, so a long request on the regular connection would also block the requests for its progress. */
    private final Map<Duration, RetainedClient> longRunning = new ConcurrentHashMap<>();

    /**
     * @param options returns the options for a minimum request timeout, always with the same login
     * @throws IllegalArgumentException if a bootstrap server is invalid
     */
    ShellConnection(Clusters clusters, Function<Duration, ClientOptions> options) {
        this.clusters = clusters;
        this.options = options;
        this.regular = retain(Duration.ZERO);
    }

    private RetainedClient retain(Duration patience) {
        return new RetainedClient(() -> clusters.client(options.apply(patience)));
    }

    /** Closing the wire leaves the connection open. */
    public Wire wire(Duration patience) {
        if (patience.isZero()) {
            return new Wire(regular, options.apply(patience), "--bootstrap-server");
        }
        RetainedClient client = longRunning.computeIfAbsent(patience, this::retain);
        client.learn(regular.brokers());
        return new Wire(client, options.apply(patience), "--bootstrap-server");
    }

    String address() {
        return String.join(",", options.apply(Duration.ZERO).bootstrapServers());
    }

    /** Call between commands. */
    public void dropAbandonedRequests() {
        regular.dropAbandonedRequests();
        if (longRunning.size() > LONG_RUNNING_CLIENTS_MAX) {
            longRunning.values().forEach(RetainedClient::shutDown);
            longRunning.clear();
        }
        longRunning.values().forEach(RetainedClient::dropAbandonedRequests);
    }

    /** A separate client, for a command with connection options of its own. */
    @Override
    public ClusterClient client(ClientOptions own) {
        return clusters.client(own);
    }

    @Override
    public void close() {
        regular.shutDown();
        longRunning.values().forEach(RetainedClient::shutDown);
    }
}
