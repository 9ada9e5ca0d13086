package io.kagami.cli.connection;

import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.NettyClusterClient;
import io.netty.channel.EventLoopGroup;
import java.util.Map;

/** Makes clients of clusters; tests put clusters of their own here. */
@FunctionalInterface
public interface Clusters {
    ClusterClient client(ClientOptions options);

    /** The environment variables that may hold the connection. Only the main method supplies those of the process. */
    default Map<String, String> environment() {
        return Map.of();
    }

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

    /** All clients share one event loop, which the first of them starts. Its thread is a daemon and ends with the process. */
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
        };
    }
}
