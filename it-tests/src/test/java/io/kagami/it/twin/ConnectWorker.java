package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.ApplicationProcess;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;

/** One worker of distributed Kafka Connect, with the connectors of {@link Plugins}. It has no state but that in its cluster. */
final class ConnectWorker implements AutoCloseable {
    static final List<String> TOPICS = List.of("connect-configs", "__connect-offsets", "connect-status");

    private static final Map<String, String> CONFIG = Map.ofEntries(
            Map.entry("group.id", "connect"),
            Map.entry("plugin.discovery", "service_load"),
            Map.entry("key.converter", "org.apache.kafka.connect.storage.StringConverter"),
            Map.entry("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            Map.entry("config.storage.topic", TOPICS.get(0)),
            Map.entry("offset.storage.topic", TOPICS.get(1)),
            Map.entry("status.storage.topic", TOPICS.get(2)),
            Map.entry("config.storage.replication.factor", "1"),
            Map.entry("offset.storage.replication.factor", "1"),
            Map.entry("status.storage.replication.factor", "1"),
            Map.entry("offset.storage.partitions", "3"),
            Map.entry("status.storage.partitions", "2"),
            // A slow stop still commits, so Connect itself repeats nothing.
            Map.entry("offset.flush.timeout.ms", "50000"),
            Map.entry("task.shutdown.graceful.timeout.ms", "55000"));

    private final String url = "http://127.0.0.1:" + Ports.free();
    private final ApplicationProcess process;

    ConnectWorker(String name, Site site) throws IOException {
        Path dir = TestDirs.fresh("twin-connect-" + name);
        List<String> classPath = new ArrayList<>(KafkaJars.classPath(Sources.NEWEST, Announce::say));
        classPath.add(Plugins.classes().toString());
        Path config = ClientProperties.of("bootstrap.servers", site.bootstrap())
                .with(CONFIG)
                .with("listeners", url)
                .write(dir);
        process = new ApplicationProcess(
                dir, classPath, "org.apache.kafka.connect.cli.ConnectDistributed", config.toString());
    }

    void create(String connector, Map<String, String> config) {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        HttpRequest put = HttpRequest.newBuilder(URI.create(url + "/connectors/" + connector + "/config"))
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(JsonText.write(config)))
                .build();
        await(() -> {
            HttpResponse<String> response = http.send(put, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
        });
    }

    /** Gives up when the worker has ended. */
    void await(ThrowingRunnable assertion) {
        Eventually.within(Site.PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .failFast(process::requireAlive)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(assertion);
    }

    @Override
    public void close() {
        process.close();
    }
}
