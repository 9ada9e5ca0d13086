package io.kagami.it.support;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.security.ClientProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** An application with Kafka Streams 4.4.0 and exactly_once_v2 in a process of its own: {@code streams/Totals.java} of the resources. */
public final class StreamsApp implements AutoCloseable {
    private final ApplicationProcess process;
    private final String bootstrap;

    private StreamsApp(ApplicationProcess process, String bootstrap) {
        this.bootstrap = bootstrap;
        this.process = process;
    }

    /** Starts it with no state but what the cluster has. */
    public static StreamsApp start(String bootstrap, String name) {
        return new StreamsApp(process(ClientProperties.of("bootstrap.servers", bootstrap), name), bootstrap);
    }

    /** @param protocol its group.protocol: classic or streams */
    public static StreamsApp start(String bootstrap, String name, String protocol) {
        return new StreamsApp(
                process(ClientProperties.of("bootstrap.servers", bootstrap).with("group.protocol", protocol), name),
                bootstrap);
    }

    /** @param bootstrap a listener of the client's cluster that needs no login */
    public static StreamsApp start(ClientProperties client, String bootstrap, String name) {
        return new StreamsApp(process(client, name), bootstrap);
    }

    /** Starts only the process, with configs that override its own. */
    public static ApplicationProcess process(ClientProperties config, String name) {
        try {
            Path dir = TestDirs.fresh("streams-" + name);
            Path program =
                    Path.of(StreamsApp.class.getResource("/streams/Totals.java").toURI());
            return new ApplicationProcess(
                    dir,
                    KafkaJars.classPath("streams-4.4.0", Announce::say),
                    program.toString(),
                    config.write(dir).toString(),
                    dir.resolve("state").toString());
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
                process.requireAlive();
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

    /** What {@link #totals} must be after so many calls of {@link #sell}, each with up to five sales. */
    public static List<String> totalsAfter(int calls, int sales) {
        return IntStream.rangeClosed(1, sales)
                .boxed()
                .flatMap(amount ->
                        IntStream.rangeClosed(1, calls).mapToObj(call -> "shop-" + amount % 5 + " " + amount * call))
                .toList();
    }

    /** Lets it finish what it has begun. */
    @Override
    public void close() {
        process.close();
    }
}
