package io.kagami.cli.connection;

import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.NettyClusterClient;
import io.netty.channel.EventLoopGroup;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Makes clients of clusters; tests put clusters of their own here. */
@FunctionalInterface
public interface Clusters {
    ClusterClient client(ClientOptions options);

    /** The environment variables that may hold the connection. Only the main method supplies those of the process. */
    default Map<String, String> environment() {
        return Map.of();
    }

    /** Call it before the process ends, because the JVM waits 300 ms for a thread that is in a system call. */
    default void shutDown() {}

    default Clusters withEnvironment(Map<String, String> variables) {
        return new Clusters() {
            @Override
            public ClusterClient client(ClientOptions options) {
                return Clusters.this.client(options);
            }

            @Override
            public Map<String, String> environment() {
                return variables;
            }
        };
    }

    /** All clients share one event loop, which the first of them starts. Its thread is a daemon. */
    static Clusters overNetty() {
        return new Clusters() {
            private EventLoopGroup group;

            @Override
            public synchronized ClusterClient client(ClientOptions options) {
                if (group == null) {
                    group = Transports.newGroup(1, "cli");
                }
                return new NettyClusterClient(options, group);
            }

            @Override
            public synchronized void shutDown() {
                if (group != null) {
                    group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
                }
            }
        };
    }
}
