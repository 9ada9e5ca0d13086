package io.kagami.it.support;

import io.kagami.cli.demo.KafkaJars;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** An application with Kafka Streams 4.4.0 and exactly_once_v2 in a process of its own: {@code streams/Totals.java} of the resources. */
public final class StreamsApp implements AutoCloseable {
    private static final int STOP_SECONDS = 60;

    private final Process process;
    private final Path log;
    private final String bootstrap;

    private StreamsApp(Process process, Path log, String bootstrap) {
        this.bootstrap = bootstrap;
        this.process = process;
        this.log = log;
    }

    /** Starts it with no state but what the cluster has. */
    public static StreamsApp start(String bootstrap, String name) {
        try {
            Path dir = TestDirs.fresh("streams-" + name);
            Path log = dir.resolve("streams.log");
            Path program =
                    Path.of(StreamsApp.class.getResource("/streams/Totals.java").toURI());
            Path logging = dir.resolve("log4j2.properties");
            try (InputStream in = KafkaJars.class.getResourceAsStream("/kafka/log4j2.properties")) {
                Files.copy(in, logging);
            }
            Process process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin/java").toString(),
                            "-Xmx256m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-Dlog4j2.configurationFile=" + logging,
                            "-cp",
                            String.join(File.pathSeparator, KafkaJars.classPath("streams-4.4.0", Announce::say)),
                            program.toString(),
                            bootstrap,
                            dir.resolve("state").toString())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-streams-" + name));
            return new StreamsApp(process, log, bootstrap);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Adds the amounts to {@code sums}. */
    public static void sell(KafkaProducer<byte[], byte[]> producer, int sales, Map<String, Long> sums) {
        for (int i = 1; i <= sales; i++) {
            String shop = "shop-" + i % 5;
            producer.send(new ProducerRecord<>("sales", i % 2, null, Fill.bytes(shop + ":" + i)));
            sums.merge(shop, (long) i, Long::sum);
        }
        producer.flush();
    }

    public void awaitTotals(Map<String, Long> sums) {
        Map<String, Long> seen = new HashMap<>();
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(bootstrap, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
            consumer.assign(List.of(new TopicPartition("totals", 0), new TopicPartition("totals", 1)));
            Eventually.within(Duration.ofMinutes(3)).until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(each -> seen.put(
                                new String(each.key(), StandardCharsets.UTF_8),
                                Long.parseLong(new String(each.value(), StandardCharsets.UTF_8))));
                requireAlive();
                return seen.equals(sums);
            });
        }
    }

    public static List<String> totals(String bootstrap) {
        List<String> totals = new ArrayList<>();
        for (String line : Reading.all(bootstrap, "totals", "read_committed")) {
            if (line.contains("shop-")) {
                totals.add(line.substring(line.indexOf("shop-")));
            }
        }
        return totals;
    }

    private void requireAlive() {
        if (!process.isAlive()) {
            throw new AssertionError("the application has ended with " + process.exitValue() + ", see " + log);
        }
    }

    /** Lets it finish what it has begun. */
    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new AssertionError("the application does not end, see " + log);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
