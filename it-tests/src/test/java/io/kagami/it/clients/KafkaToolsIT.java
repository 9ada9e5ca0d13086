package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Kafka's command-line tools say the same about Kagami as about Apache Kafka. Each command of {@code tools/commands.txt} goes to both;
 * compared are the exit code and what was printed, without what differs between any two clusters: addresses, ids and times.
 */
@ExtendWith(Sources.class)
@FullTier
class KafkaToolsIT {
    private static final String TOOLS = "org.apache.kafka.tools.";
    private static final Map<String, String> MAIN_CLASSES = Map.ofEntries(
            Map.entry("topics", "TopicCommand"),
            Map.entry("configs", "ConfigCommand"),
            Map.entry("consumer-groups", "consumer.group.ConsumerGroupCommand"),
            Map.entry("groups", "GroupsCommand"),
            Map.entry("transactions", "TransactionsCommand"),
            Map.entry("offsets", "GetOffsetShell"),
            Map.entry("delete-records", "DeleteRecordsCommand"),
            Map.entry("log-dirs", "LogDirsCommand"),
            Map.entry("leader-election", "LeaderElectionCommand"),
            Map.entry("features", "FeatureCommand"),
            Map.entry("metadata-quorum", "MetadataQuorumCommand"),
            Map.entry("broker-api-versions", "BrokerApiVersionsCommand"),
            Map.entry("cluster", "ClusterTool"),
            Map.entry("acls", "AclCommand"),
            Map.entry("client-metrics", "ClientMetricsCommand"),
            Map.entry("reassign-partitions", "reassign.ReassignPartitionsCommand"),
            Map.entry("console-producer", "ConsoleProducer"),
            Map.entry("console-consumer", "consumer.ConsoleConsumer"),
            Map.entry("producer-perf-test", "ProducerPerformance"),
            Map.entry("consumer-perf-test", "ConsumerPerformance"),
            Map.entry("e2e-latency", "EndToEndLatency"),
            Map.entry("streams-application-reset", "StreamsResetter"));

    private static final Map<String, List<String>> COMMANDS = commands();

    private static String kafka;
    private static KagamiProcess kagami;
    private static KafkaTools tools;

    @BeforeAll
    static void start(SourceKafka shared) {
        kafka = shared.bootstrap();
        tools = new KafkaTools(Sources.NEWEST);
        Map<String, String> config = new LinkedHashMap<>(Sources.PROPERTIES);
        config.put("offsets.topic.num.partitions", "8");
        config.put("transaction.state.log.num.partitions", "8");
        kagami = KagamiProcess.start("tools", config);
    }

    @AfterAll
    static void stop() {
        if (tools != null) {
            tools.close();
        }
        if (kagami != null) {
            kagami.close();
        }
    }

    @Test
    void topics() {
        saysTheSame("topics");
    }

    @Test
    void recordsAndOffsets() {
        saysTheSame("records");
    }

    @Test
    void groupsAndTheirOffsets() {
        saysTheSame("groups");
    }

    @Test
    void aGroupAtWork() {
        List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
        try {
            for (String bootstrap : List.of(kafka, kagami.bootstrap())) {
                Fill.create(bootstrap, "tool-w", 2, Map.of());
                try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
                    producer.send(new ProducerRecord<>("tool-w", 1, null, Fill.bytes("value")));
                }
                KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                        bootstrap,
                        Map.of(
                                ConsumerConfig.GROUP_ID_CONFIG, "tool-work",
                                ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "tool-instance",
                                ConsumerConfig.CLIENT_ID_CONFIG, "tool-client"));
                consumers.add(consumer);
                consumer.subscribe(List.of("tool-w"));
                Reading.poll(consumer, 1);
                consumer.commitSync();
            }
            saysTheSame("a group at work");
        } finally {
            consumers.forEach(KafkaConsumer::close);
        }
    }

    @Test
    void configs() {
        saysTheSame("configs");
    }

    @Test
    void transactions() {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        try {
            for (String bootstrap : List.of(kafka, kagami.bootstrap())) {
                Fill.create(bootstrap, "tool-t", 2, Map.of());
                for (int partition = 0; partition < 2; partition++) {
                    KafkaProducer<byte[], byte[]> producer = Fill.producer(
                            bootstrap,
                            Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, partition == 0 ? "tool-txn" : "tool-hangs"));
                    producers.add(producer);
                    producer.initTransactions();
                    producer.beginTransaction();
                    Fill.get(producer.send(new ProducerRecord<>("tool-t", partition, null, Fill.bytes("open"))));
                }
            }
            saysTheSame("transactions");
        } finally {
            // what they began, the tools have ended
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    @Test
    void theCluster() {
        saysTheSame("the cluster");
    }

    @Test
    void load() {
        saysTheSame("load");
    }

    @Test
    void resetOfAStreamsApplication() {
        saysTheSame("streams");
    }

    @Test
    void versionsAndFeaturesThatAreSpokenAreKafkas() {
        for (String tool : List.of("broker-api-versions @", "features @ describe")) {
            List<String> here = lines(run(tool, kagami.bootstrap()));
            List<String> there = lines(run(tool, kafka));
            here.removeIf(line -> line.contains("UNSUPPORTED"));
            // Kafka's level 2 adds dead-letter queues.
            here.removeIf(line -> line.contains("share.version"));
            // The test's Kafka has a static quorum, which is level 0.
            there.replaceAll(line -> line.contains("kraft.version") ? line.replace("Level: 0", "Level: 1") : line);
            assertThat(there).as(tool).containsAll(here);
            assertThat(here).as(tool).isNotEmpty();
        }
    }

    /** Without the epoch, which counts changes. */
    private static List<String> lines(KafkaTools.Result result) {
        return result.out()
                .replaceAll("(?m),$", "")
                .replaceAll("Epoch: \\d+", "")
                .replaceAll("127\\.0\\.0\\.1:\\d+", "BROKER")
                .lines()
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** All commands of a section; all differences are reported together. */
    private static void saysTheSame(String section) {
        SoftAssertions all = new SoftAssertions();
        for (String command : COMMANDS.get(section)) {
            KafkaTools.Result there = run(command, kafka);
            KafkaTools.Result here = run(command, kagami.bootstrap());
            all.assertThat(there.exitCode() != 0)
                    .as("%s at Apache Kafka fails, it printed %s %s", command, there.out(), there.err())
                    .isEqualTo(marked(command, '!'));
            all.assertThat(comparable(command, here)).as(command).isEqualTo(comparable(command, there));
        }
        all.assertAll();
    }

    private static KafkaTools.Result run(String command, String bootstrap) {
        String[] typed = command.replaceFirst("^[!?~]+", "").split(" <<< ", 2);
        String[] words = typed[0].strip().split(" +");
        List<String> args = new ArrayList<>();
        for (String word : List.of(words).subList(1, words.length)) {
            if (word.equals("@")) {
                args.addAll(List.of("--bootstrap-server", bootstrap));
            } else {
                args.add(word.startsWith("file:") ? file(word.substring(5)) : word.replace("ADDRESS", bootstrap));
            }
        }
        return tools.run(TOOLS + MAIN_CLASSES.get(words[0]), args, typed.length == 1 ? "" : unescape(typed[1]));
    }

    private static boolean marked(String command, char mark) {
        return command.split("[a-z]", 2)[0].indexOf(mark) >= 0;
    }

    private static String unescape(String text) {
        return text.replace("\\n", "\n").replace("\\t", "\t");
    }

    private static String file(String text) {
        try {
            return Files.writeString(Files.createTempFile(Checkout.scratch(), "tool", ".txt"), unescape(text))
                    .toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final Pattern LOG_OR_TRACE = Pattern.compile("\\[\\d{4}-.*|\\tat .*|\\t\\.\\.\\. \\d+ more");

    /** What was said, without what any two clusters or runs differ in. */
    private static String comparable(String command, KafkaTools.Result result) {
        Stream<String> lines = Stream.of(result.out(), result.err())
                .flatMap(String::lines)
                .filter(line -> !LOG_OR_TRACE.matcher(line).matches())
                .filter(line -> !line.startsWith("  mirror.support.unclean.leader.election="))
                .filter(line -> !line.startsWith("  mirror.unclean.leader.election.enable="))
                .map(line -> line.replaceAll("127\\.0\\.0\\.1[: ]\\d+", "BROKER")
                        .replaceAll("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "UUID")
                        .replaceAll("(TopicId|Cluster ?I[Dd]):\\s+\\S+", "$1: ID")
                        .replaceAll("\"\\w+://BROKER\"", "\"LISTENER\"")
                        .replaceAll("\"[^\"]*/it/[^\"]*data1?\"", "DIR")
                        // only a cluster with the feature eligible.leader.replicas sets this for all brokers
                        .replaceAll("DYNAMIC_DEFAULT_BROKER_CONFIG:min.insync.replicas=1, |min.insync.replicas=1,", "")
                        .replaceAll("\\S+/it/tool\\d+\\.txt", "FILE")
                        .replaceAll("\\b1\\d{12}\\b", "TIME"));
        if (marked(command, '?')) {
            // columns are as wide as the longest name
            lines = lines.filter(line -> line.contains("tool-"))
                    .map(line -> line.replaceAll(" +", " "))
                    .sorted();
        }
        if (command.startsWith("console-consumer")) {
            // partitions come in any order
            lines = lines.sorted();
        }
        if (marked(command, '~')) {
            lines = lines.map(line ->
                    line.replaceAll("\\d+", "N").replaceAll("N\\.N", "N").replaceAll("\\h+", " "));
        }
        return "exit code " + result.exitCode() + "\n" + lines.collect(Collectors.joining("\n"));
    }

    private static Map<String, List<String>> commands() {
        Map<String, List<String>> sections = new LinkedHashMap<>();
        List<String> section = List.of();
        for (String line : Checkout.read(Checkout.root().resolve("it-tests/src/test/resources/tools/commands.txt"))
                .lines()
                .toList()) {
            if (line.startsWith("[")) {
                section = new ArrayList<>();
                sections.put(line.substring(1, line.length() - 1), section);
            } else if (!line.isBlank() && !line.startsWith("#")) {
                section.add(line);
            }
        }
        return sections;
    }
}
