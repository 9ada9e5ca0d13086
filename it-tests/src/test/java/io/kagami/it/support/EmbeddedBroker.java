package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.Broker;
import io.kagami.broker.config.BrokerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A broker in the test's JVM, for tests that restart too often for {@link KagamiProcess}. It keeps its data and port. */
public final class EmbeddedBroker implements AutoCloseable {
    private final String bootstrap = "127.0.0.1:" + Ports.free();
    private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    private final BrokerConfig config;
    private Broker broker;

    /** @param overrides {@code key=value} */
    public EmbeddedBroker(String name, String... overrides) throws IOException {
        Path dir = TestDirs.fresh("embedded-" + name);
        List<String> lines = List.of(
                "log.dirs=" + dir.resolve("data"),
                "listeners=PLAINTEXT://" + bootstrap,
                "metrics.listener=",
                "offsets.topic.num.partitions=1",
                "mirror.state.topic.num.partitions=1");
        config = BrokerConfig.load(Files.write(dir.resolve("kagami.properties"), lines), List.of(overrides));
        start();
    }

    private void start() throws IOException {
        broker = Broker.start(config, InstantSource.system(), (what, failure) -> fatal.add(failure));
    }

    public String bootstrap() {
        return bootstrap;
    }

    public void restart() throws IOException {
        close();
        start();
    }

    @Override
    public void close() {
        broker.close();
        assertThat(fatal).as("failures that would have ended the process").isEmpty();
    }
}
