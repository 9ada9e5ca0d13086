package io.kagami.cli;

import io.kagami.cli.shell.RetainedClient;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import java.time.Duration;
import java.util.function.Function;

/** The connection that the commands of {@code kagami shell} share. {@link ConnectionOptions} uses it for a command that names no other. */
final class ShellConnection implements Clusters, AutoCloseable {
    /** Longer than any drain. The {@link Wire} of each command applies the actual timeout. */
    private static final Duration LONG_REQUEST_TIMEOUT = Duration.ofDays(2);

    private final Clusters clusters;
    private final Function<Duration, ClientOptions> options;
    private final RetainedClient regular;
    /** A broker responds in order, so a long request on the regular connection would block the requests that show its progress. */
    private final RetainedClient longRunning;

    /**
     * @param options returns the options for a minimum request timeout, always with the same login
     * @throws IllegalArgumentException if a bootstrap server is invalid
     */
    ShellConnection(Clusters clusters, Function<Duration, ClientOptions> options) {
        this.clusters = clusters;
        this.options = options;
        this.regular = new RetainedClient(() -> clusters.client(options.apply(Duration.ZERO)));
        this.longRunning = new RetainedClient(() -> clusters.client(options.apply(LONG_REQUEST_TIMEOUT)));
    }

    /** Closing the wire leaves the connection open. */
    Wire wire(Duration patience) {
        if (patience.isZero()) {
            return new Wire(regular, options.apply(patience), "--bootstrap-server");
        }
        longRunning.learn(regular.brokers());
        return new Wire(longRunning, options.apply(patience), "--bootstrap-server");
    }

    String address() {
        return String.join(",", options.apply(Duration.ZERO).bootstrapServers());
    }

    /** Call between commands. */
    void dropAbandonedRequests() {
        regular.dropAbandonedRequests();
        longRunning.dropAbandonedRequests();
    }

    /** A separate client, for a command with connection options of its own. */
    @Override
    public ClusterClient client(ClientOptions own) {
        return clusters.client(own);
    }

    @Override
    public void close() {
        regular.shutDown();
        longRunning.shutDown();
    }
}
