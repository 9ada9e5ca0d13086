package io.kagami.it.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Reading;
import io.kagami.it.support.TestDirs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A {@code read_committed} consumer with {@code client.rack}. It reads partition 0 from offset 0, and never resets its offset. */
interface RackConsumer extends AutoCloseable {
    /** {@code -Drack.python} names an interpreter with another version of librdkafka. */
    String PYTHON = System.getProperty("rack.python", "/usr/bin/python3");

    enum Kind {
        JAVA,
        KCAT,
        CONFLUENT_PYTHON;

        void assumeInstalled() {
            assumeTrue(
                    this == JAVA
                            || (this == KCAT
                                    ? Cli.works("kcat", "-V")
                                    : Cli.works(PYTHON, "-c", "import confluent_kafka")),
                    this + " is not installed; .ci/run -Pfull installs it");
        }

        /** Before 2.1.0, librdkafka stays with an unreachable preferred replica until its fixed lease expires. */
        boolean waitsForItsLease() {
            return switch (this) {
                case JAVA -> false;
                case KCAT -> Cli.run("kcat", List.of("-V")).ok().out().matches("(?s).*librdkafka (1|2\\.0)\\..*");
                case CONFLUENT_PYTHON ->
                    Cli.works(PYTHON, "-c", "import confluent_kafka as k; assert k.libversion()[1] < 0x02010000");
            };
        }
    }

    /** The values so far. */
    List<String> values();

    @Override
    void close();

    static RackConsumer start(Kind kind, String bootstrap, String topic, String rack) throws IOException {
        Path script = Checkout.root().resolve("it-tests/src/test/resources/clients/rack_consumer.py");
        return switch (kind) {
            case JAVA -> inThisJvm(bootstrap, topic, rack);
            case KCAT ->
                asProcess(
                        topic,
                        ("kcat -C -u -E -p 0 -o 0 -X auto.offset.reset=error -X isolation.level=read_committed"
                                        + " -X client.rack=%s -b %s -t %s")
                                .formatted(rack, bootstrap, topic)
                                .split(" "));
            case CONFLUENT_PYTHON -> asProcess(topic, PYTHON, script.toString(), bootstrap, topic, rack);
        };
    }

    private static RackConsumer inThisJvm(String bootstrap, String topic, String rack) {
        KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                bootstrap,
                Map.of("client.rack", rack, "isolation.level", "read_committed", "auto.offset.reset", "none"));
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        consumer.seek(new TopicPartition(topic, 0), 0);
        List<String> values = new ArrayList<>();
        return new RackConsumer() {
            @Override
            public List<String> values() {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> values.add(new String(record.value(), StandardCharsets.UTF_8)));
                return List.copyOf(values);
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    private static RackConsumer asProcess(String topic, String... command) throws IOException {
        Path directory = TestDirs.fresh("rack-consumer-" + topic);
        Process process = new ProcessBuilder(command)
                .redirectOutput(directory.resolve("out").toFile())
                .redirectError(directory.resolve("err").toFile())
                .start();
        return new RackConsumer() {
            @Override
            public List<String> values() {
                if (!process.isAlive()) {
                    throw new IllegalStateException(
                            "The consumer has ended: " + Checkout.read(directory.resolve("err")));
                }
                return Checkout.read(directory.resolve("out")).lines().toList();
            }

            @Override
            public void close() {
                process.destroyForcibly().onExit().join();
            }
        };
    }
}
