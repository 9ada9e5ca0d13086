package io.kagami.broker.tools.bucket;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Refuses the server file of a recovered node if the node would join the original cluster, pass for it, or send its clients there. */
final class Isolation {
    private static final int CONNECT_TIMEOUT_MS = 3_000;

    private Isolation() {}

    static void requireStandalone(BrokerConfig config) {
        if (!config.cluster().standalone()) {
            throw new CommandRefused(
                    "The server file describes a node of a larger cluster, which may be the original. A recovery founds a cluster of one node,"
                            + " which others can join later. Copy the file, and remove controller.quorum.voters, controller.quorum.bootstrap.servers and process.roles.");
        }
    }

    /** @param prefixes of all clusters in the bucket */
    static void requireApart(BrokerConfig config, ClusterState original, List<String> prefixes) {
        String id = config.clusterId();
        if (id != null
                && (id.equals(original.clusterId())
                        || prefixes.stream().anyMatch(prefix -> prefix.startsWith(id + ".")))) {
            throw new CommandRefused("cluster.id=" + id
                    + " belongs to a cluster in the bucket, whose nodes and clients would take the new cluster for it."
                    + " Remove that key from the server file.");
        }
        for (BrokerConfig.Listener listener : config.listeners()) {
            BrokerConfig.HostPort address = advertised(config, listener);
            Registration.Endpoint endpoint = new Registration.Endpoint(address.host(), address.port());
            if (original.brokers().nodes().stream()
                            .anyMatch(node -> node.registration().endpoints().containsValue(endpoint))
                    && accepts(address)) {
                throw new CommandRefused(
                        "The new node would advertise " + address
                                + ". That is an address of the original cluster, and it still accepts"
                                + " connections, so commands for the recovered cluster could reach the original. Change listeners and advertised.listeners.");
            }
        }
    }

    static BrokerConfig.HostPort advertised(BrokerConfig config, BrokerConfig.Listener listener) {
        return config.advertised().getOrDefault(listener.name(), listener.address());
    }

    private static boolean accepts(BrokerConfig.HostPort address) {
        EventLoopGroup loops = Platform.current().newEventLoops("probe", 1, () -> 1);
        try {
            CompletableFuture<Boolean> connected = new CompletableFuture<>();
            ChannelFuture attempt = new Bootstrap()
                    .group(loops)
                    .channel(Platform.current().clientChannel())
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(address.host(), address.port());
            attempt.addListener(done -> {
                connected.complete(done.isSuccess());
                attempt.channel().close();
            });
            return Tasks.completeOnTimeout(connected, false, CONNECT_TIMEOUT_MS).join();
        } finally {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }
}
