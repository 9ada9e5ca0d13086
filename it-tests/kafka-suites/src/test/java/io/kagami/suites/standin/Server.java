package io.kagami.suites.standin;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.SharedServer;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.Feature;

/** A test's {@link BrokerServer} or {@link ControllerServer}. Its start and its stop are those of a {@link Node}. */
final class Server {
    private final Object server;
    private final SharedServer shared;
    private final Node node;

    Server(Object server) {
        this.server = server;
        if (server instanceof BrokerServer broker) {
            shared = broker.sharedServer();
            node = Node.of(shared, broker.config());
        } else {
            shared = ((ControllerServer) server).sharedServer();
            node = Node.of(shared, ((ControllerServer) server).config());
        }
    }

    Object answer(String method, Class<?> type, Object[] arguments, Callable<?> original) throws Exception {
        return switch (method) {
            case "startup" -> {
                start();
                yield null;
            }
            case "shutdown" -> {
                // The kit ends a cluster on its own threads.
                if (server instanceof BrokerServer
                        && !Thread.currentThread().getName().startsWith("kafka-cluster-test-kit")) {
                    node.stopBroker();
                } else {
                    node.stop();
                }
                yield null;
            }
            case "awaitShutdown" -> null;
            case "isShutdown" -> !node.isRunning();
            case "clusterId" -> node.clusterId();
            case "brokerState" -> node.isRunning() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
            case "boundPort" -> node.port((ListenerName) arguments[0]);
            case "authorizerPlugin" -> Part.authorizer(node);
            default -> {
                Object own = original.call();
                yield own != null ? own : new Part(node, method).as(type);
            }
        };
    }

    private void start() throws IOException, InterruptedException {
        if (Release.IS_LATEST && server instanceof ControllerServer controller) {
            requireLatestFeatures(controller);
            node.bootstrap(controller.bootstrapMetadata());
        }
        node.start();
        shared.loader_$eq(new Part(node, "loader").as(MetadataLoader.class));
        if (server instanceof ControllerServer controller) {
            controller.socketServerFirstBoundPortFuture().complete(node.firstPort());
        }
    }

    /** Kagami has only the latest levels. One that merely follows from the test's metadata version is not one that it asks for. */
    private static void requireLatestFeatures(ControllerServer controller) {
        BootstrapMetadata wanted = controller.bootstrapMetadata();
        for (Feature feature : List.of(
                Feature.GROUP_VERSION, Feature.SHARE_VERSION, Feature.STREAMS_VERSION, Feature.TRANSACTION_VERSION)) {
            if (wanted.source().equals("testkit")
                    && wanted.featureLevel(feature.featureName())
                            < Math.min(feature.defaultLevel(wanted.metadataVersion()), feature.latestProduction())) {
                throw new Inside("an older level of " + feature.featureName());
            }
        }
    }
}
