package io.kagami.it.cutover;

import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static io.kagami.it.cutover.SourceAccess.APPLICATION_USER;
import static io.kagami.it.cutover.SourceAccess.MIRROR_USER;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.ApplicationProcess;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Reading;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Runs the applications of {@code streams/Bank.java}, which describes the records, and judges their results. */
final class Bank implements AutoCloseable {
    private static final int PARTITIONS = 3;
    /** Enough to use every partition and every account, so that all earlier work precedes one of them. */
    private static final int LAST_TRANSFERS = 42;

    static final List<String> OWN_TOPICS = List.of("transfers", "entries", "balances", "statements");

    private final String name;
    private final List<String> classPath;
    private final Map<Side, ClientProperties> clients;
    private ApplicationProcess process;
    private int starts;

    /** The committed values of the topics. */
    record Books(List<String> transfers, List<String> entries, List<String> balances, List<String> statements) {
        /** Every transfer has passed each application once, and no application has any other output. */
        void assertExact() {
            assertThat(transfers).isNotEmpty().doesNotHaveDuplicates();
            assertSame("entries", entries, entriesOf(transfers));
            assertSame("balances", firstWords(balances, 3), entries);
            assertSame("statements", firstWords(statements, 4), balances);
            Map<String, Long> sums = new HashMap<>();
            for (String balance : balances) {
                String[] words = balance.split(" ", -1);
                assertThat(Long.parseLong(words[3]))
                        .as("the balance in %s", balance)
                        .isEqualTo(sums.merge(words[1], Long.parseLong(words[2]), Long::sum));
            }
        }

        private static void assertSame(String topic, List<String> actual, List<String> expected) {
            Map<String, Integer> surplus = new HashMap<>();
            actual.forEach(value -> surplus.merge(value, 1, Integer::sum));
            expected.forEach(value -> surplus.merge(value, -1, Integer::sum));
            surplus.values().removeIf(count -> count == 0);
            assertThat(surplus).as("surplus and missing %s", topic).isEmpty();
        }
    }

    /** @param classPath from {@link #compile} */
    Bank(String name, List<String> classPath, Map<Side, ClientProperties> clients) {
        this.name = name;
        this.classPath = classPath;
        this.clients = clients;
    }

    /** Returns the class path of the applications. */
    static List<String> compile() throws URISyntaxException {
        List<String> jars = KafkaJars.classPath("streams-4.4.0", Announce::say);
        String classes = TestDirs.fresh("bank-classes").toString();
        String source =
                Path.of(Bank.class.getResource("/streams/Bank.java").toURI()).toString();
        String[] arguments = {"-proc:none", "-cp", String.join(File.pathSeparator, jars), "-d", classes, source};
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        return Stream.concat(jars.stream(), Stream.of(classes)).toList();
    }

    /** Kafka Streams creates the others. */
    List<NewTopic> topicsToCreate() {
        return OWN_TOPICS.stream()
                .map(topic -> new NewTopic(name + "-" + topic, PARTITIONS, (short) 3))
                .toList();
    }

    List<String> topics() {
        return Stream.concat(
                        OWN_TOPICS.stream(), Stream.of("streams-by-account-repartition", "streams-balance-changelog"))
                .map(topic -> name + "-" + topic)
                .toList();
    }

    /** Starts the applications without local state, and with an endless input. */
    void start(Side side) throws IOException {
        start(side, Integer.MAX_VALUE);
    }

    /** Starts the applications without local state, for {@link #finish}. */
    void startLastTransfers(Side side) throws IOException {
        start(side, LAST_TRANSFERS);
    }

    private void start(Side side, int transfers) throws IOException {
        Path dir = TestDirs.fresh(name + "-" + ++starts);
        ClientProperties config = clients.get(side)
                .with("repartition.purge.interval.ms", System.getProperty("consistent.purge.ms", "30000"));
        process = new ApplicationProcess(
                dir,
                classPath,
                "Bank",
                config.write(dir).toString(),
                dir.resolve("state").toString(),
                name,
                prefix(),
                Integer.toString(transfers));
    }

    private String prefix() {
        return starts + "/";
    }

    /** Waits until some transfers of this start have passed all applications, and returns the statements so far. */
    List<String> awaitStatements(Side side) {
        return read(side, "statements", all -> {
            process.requireAlive();
            return firstWords(all, 3).stream()
                            .filter(entry -> entry.startsWith(prefix()))
                            .distinct()
                            .count()
                    >= 2 * LAST_TRANSFERS;
        });
    }

    /** Waits for the statements of the last transfers, and ends the applications. */
    Books finish(Side side) {
        awaitStatements(side);
        close();
        return books(side);
    }

    Books books(Side side) {
        List<List<String>> values = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(side)) {
            for (String topic : OWN_TOPICS) {
                List<String> all = new ArrayList<>();
                for (TopicPartition partition : partitions(topic)) {
                    consumer.assign(List.of(partition));
                    long end = consumer.endOffsets(List.of(partition)).get(partition);
                    poll(consumer, all, any -> consumer.position(partition) >= end);
                }
                values.add(all);
            }
        }
        return new Books(values.get(0), values.get(1), values.get(2), values.get(3));
    }

    private List<String> read(Side side, String topic, Predicate<List<String>> enough) {
        List<String> all = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(side)) {
            consumer.assign(partitions(topic));
            poll(consumer, all, enough);
        }
        return all;
    }

    private static void poll(KafkaConsumer<byte[], byte[]> consumer, List<String> all, Predicate<List<String>> enough) {
        Eventually.within(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .alias("reading " + consumer.assignment())
                .until(() -> {
                    consumer.poll(Duration.ofMillis(100))
                            .forEach(record -> all.add(new String(record.value(), StandardCharsets.UTF_8)));
                    return enough.test(all);
                });
    }

    private KafkaConsumer<byte[], byte[]> consumer(Side side) {
        ClientProperties client =
                clients.get(side).with("isolation.level", "read_committed").with("fetch.max.wait.ms", "100");
        return Reading.consumer(client.address(), client.configs());
    }

    private List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(name + "-" + topic, number))
                .toList();
    }

    private static List<String> entriesOf(List<String> transfers) {
        return transfers.stream()
                .map(transfer -> transfer.split(" ", -1))
                .flatMap(words -> Stream.of(
                        words[0] + " " + words[1] + " -" + words[3], words[0] + " " + words[2] + " " + words[3]))
                .toList();
    }

    private static List<String> firstWords(List<String> values, int count) {
        return values.stream()
                .map(value -> String.join(" ", List.of(value.split(" ", -1)).subList(0, count)))
                .toList();
    }

    /** The applications end at once, and leave their transactions open. */
    @Override
    public void close() {
        if (process != null) {
            process.close();
            process = null;
        }
    }

    /** The mirror's principal already has Describe on the cluster. */
    static void grantAcls(Clusters clusters) {
        clusters.allow(MIRROR_USER, "TOPIC bank*", "READ", "DESCRIBE_CONFIGS");
        clusters.allow(MIRROR_USER, "GROUP bank*", "DESCRIBE", "DESCRIBE_CONFIGS");
        clusters.allow(MIRROR_USER, "TOPIC __consumer_offsets", "READ");
        clusters.allow(MIRROR_USER, "TOPIC __transaction_state", "READ");
        clusters.allow(APPLICATION_USER, "TOPIC bank*", "READ", "WRITE", "DESCRIBE_CONFIGS", "CREATE", "DELETE");
        clusters.allow(APPLICATION_USER, "GROUP bank*", "READ");
        clusters.allow(APPLICATION_USER, "TRANSACTIONAL_ID bank*", "WRITE");
        clusters.kafka().awaitMetadata();
    }
}
