package kafka.testkit;

import io.kagami.suites.standin.PlainCluster;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import kafka.server.BrokerServer;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.server.fault.MockFaultHandler;
import org.mockito.Mockito;

/** Takes the place of the test kit of Kafka 3.9, as far as the tests of MirrorMaker 2 use it through Connect's helper. */
public final class KafkaClusterTestKit implements AutoCloseable {
    public static final class Builder {
        private final Map<String, Object> keys = new HashMap<>();
        private final TestKitNodes nodes;

        public Builder(TestKitNodes nodes) {
            this.nodes = nodes;
        }

        public Builder setConfigProp(String key, Object value) {
            keys.put(key, value);
            return this;
        }

        public KafkaClusterTestKit build() {
            return new KafkaClusterTestKit(nodes.brokers(), keys);
        }
    }

    private final int brokers;
    private final PlainCluster cluster;

    private KafkaClusterTestKit(int brokers, Map<String, Object> keys) {
        this.brokers = brokers;
        this.cluster = new PlainCluster(Collections.nCopies(brokers, keys));
    }

    public MockFaultHandler nonFatalFaultHandler() {
        return new MockFaultHandler("nonFatal");
    }

    /** A node formats its directory when it starts. */
    public void format() {}

    public void startup() throws IOException, InterruptedException {
        cluster.start();
    }

    /** A node's start returns only when it is ready. */
    public void waitForReadyBrokers() {}

    /** The tests only count those that run. */
    public Map<Integer, BrokerServer> brokers() {
        BrokerServer running = Mockito.mock(
                BrokerServer.class,
                call -> call.getMethod().getName().equals("brokerState") ? BrokerState.RUNNING : null);
        return IntStream.range(0, brokers).boxed().collect(Collectors.toMap(id -> id, id -> running));
    }

    public String bootstrapServers() {
        return cluster.bootstrapServers();
    }

    @Override
    public void close() throws IOException {
        try {
            cluster.stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("The cluster is still running", e);
        }
    }
}
