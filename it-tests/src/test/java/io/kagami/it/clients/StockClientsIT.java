package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.protocol.JsonText;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clients of all ages and languages do at Kagami what applications do. Each is a program that gets the address, a topic of three partitions
 * and its codecs, and ends with 0 when all went well:
 * <ol>
 *   <li>three members join the group that is named like the topic, until each has one partition;
 *   <li>30 records for each codec are written, {@code CODEC NUMBER}, with the codec in a header;
 *   <li>the members read all of them and commit;
 *   <li>a consumer seeks to offsets 7 and 2 of a partition and gets what lies there;
 *   <li>where the library has transactions: five records {@code committed NUMBER} to TOPIC-txn with offset 5 of partition 0 for the group
 *       TOPIC-txn are committed, then five records {@code aborted NUMBER} with offset 9 are not.
 * </ol>
 * What they left is read here with Kafka's newest Java client.
 */
@FullTier
class StockClientsIT {
    private static final int PARTITIONS = 3;
    private static final int PER_CODEC = 30;
    private static final long TIMEOUT_SECONDS = 180;
    private static final List<String> CODECS_BEFORE_ZSTD = Fill.CODECS.subList(0, 4);
    private static final String PYTHON = "/usr/bin/python3";
    private static final Path CLIENTS = Checkout.root().resolve("it-tests/target/clients");
    private static final Path NODE_MODULES = CLIENTS.resolve("node_modules");
    /** Installs what is too large for every run. */
    private static final String MORE = "it-tests/more-clients";

    private static final Path SCRIPTS = Checkout.root().resolve("it-tests/src/test/resources/clients");

    /** A record as {@link Reading#line} writes it down: headers, key, value. */
    private static final Pattern RECORD = Pattern.compile("\\d+ \\d+ \\w+ \\d+ \\[(.*?)\\] (\\S+) (.*)");

    @AutoClose
    private static SecuredKagami secured;

    private static KagamiProcess kagami;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredKagami("stock-clients").scramListener();
        secured.start();
        kagami = secured.process();
    }

    @ParameterizedTest
    @ValueSource(strings = {"clients-0.11.0.3", "clients-1.1.1", "2.1.1", "2.8.2", "clients-3.3.2", "3.9.1", "4.4.0"})
    void kafkasJavaClient(String version) throws URISyntaxException {
        Path ours = Path.of(JavaClient.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        List<String> command = java(version, ours);
        command.add(JavaClient.class.getName());
        String client = "java-" + version;
        works(client, version.matches("clients-[01][.].*") ? CODECS_BEFORE_ZSTD : Fill.CODECS, command);
        committed(client);
        transacted(client);
    }

    /** @param more class path beside the jars of that version */
    private static List<String> java(String version, Path more) {
        List<String> jars = new ArrayList<>(KafkaJars.classPath(version, Announce::say));
        jars.add(more.toString());
        return new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + more,
                "-cp",
                String.join(File.pathSeparator, jars)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"at_least_once", "exactly_once_v2"})
    void kafkaStreams(String guarantee) {
        String topic = "streams-" + guarantee;
        create(topic, PARTITIONS);
        create(topic + "-counts", PARTITIONS);
        List<String> command = java("streams-4.4.0", TestDirs.fresh(topic));
        command.addAll(List.of(script("WordCount.java"), kagami.bootstrap(), topic, guarantee));
        run(command);
        Map<String, List<Integer>> counts = new TreeMap<>();
        for (MatchResult record : records(topic + "-counts")) {
            counts.computeIfAbsent(record.group(2), word -> new ArrayList<>()).add(Integer.valueOf(record.group(3)));
        }
        assertThat(counts)
                .hasSize(5)
                .allSatisfy((word, all) -> assertThat(all)
                        .as("counts of %s", word)
                        .isSorted()
                        .doesNotHaveDuplicates()
                        .endsWith(80));
    }

    @Test
    void confluentsPythonClient() {
        require("python3-confluent-kafka", Cli.works(PYTHON, "-c", "import confluent_kafka"));
        works("confluent-python", Fill.CODECS, List.of(PYTHON, script("stock_confluent.py")));
        committed("confluent-python");
        transacted("confluent-python");
    }

    @Test
    void kafkaPython() {
        require("python3-kafka", Cli.works(PYTHON, "-c", "import kafka, lz4, snappy, zstandard"));
        works("kafka-python", Fill.CODECS, List.of(PYTHON, script("stock_kafka_python.py")));
        committed("kafka-python");
    }

    @Test
    void kafkajs() {
        // it has no snappy, lz4 and zstd of its own
        works("kafkajs", List.of("none", "gzip"), node("kafkajs", "stock_kafkajs.js"));
        committed("kafkajs");
        transacted("kafkajs");
    }

    @Test
    void kcatOverSaslSsl() throws Exception {
        require("kcat", Cli.works("kcat", "-V"));
        Path file = Files.write(
                TestDirs.fresh("kcat-config").resolve("kcat.conf"),
                librdkafkaSecurity().entrySet().stream().map(Object::toString).toList());
        worksSecured("kcat", Map.of(), List.of("KCAT_CONFIG=" + file, "bash", script("stock_kcat.sh")));
    }

    @Test
    void confluentsPythonClientOverSaslSsl() throws Exception {
        require("python3-confluent-kafka", Cli.works(PYTHON, "-c", "import confluent_kafka"));
        transacted(
                worksSecured("confluent-python", librdkafkaSecurity(), List.of(PYTHON, script("stock_confluent.py"))));
    }

    /** This client uses SaslHandshake version 0 with bare tokens. */
    @Test
    void kafkaPythonOverSaslSsl() throws Exception {
        require("python3-kafka", Cli.works(PYTHON, "-c", "import kafka"));
        worksSecured(
                "kafka-python",
                Map.of(
                        "security_protocol",
                        "SASL_SSL",
                        "ssl_cafile",
                        caFile(),
                        "sasl_mechanism",
                        "SCRAM-SHA-512",
                        "sasl_plain_username",
                        "app",
                        "sasl_plain_password",
                        Canary.password("app")),
                List.of(PYTHON, script("stock_kafka_python.py")));
    }

    @Test
    void kafkajsOverSaslSsl() throws Exception {
        Map<String, Object> security = Map.of(
                "ssl",
                Map.of("ca", secured.ca().root().certificatePem()),
                "sasl",
                Map.of("mechanism", "scram-sha-512", "username", "app", "password", Canary.password("app")));
        transacted(worksSecured("kafkajs", security, node("kafkajs", "stock_kafkajs.js")));
    }

    private static String caFile() throws Exception {
        return secured.ca().root().trustStore("PEM").get("ssl.truststore.location");
    }

    private static Map<String, String> librdkafkaSecurity() throws Exception {
        return Map.of(
                "security.protocol",
                "SASL_SSL",
                "ssl.ca.location",
                caFile(),
                "sasl.mechanism",
                "SCRAM-SHA-512",
                "sasl.username",
                "app",
                "sasl.password",
                Canary.password("app"));
    }

    /** Returns the name of the topic and group. */
    private static String worksSecured(String client, Map<String, ?> security, List<String> command) throws Exception {
        String name = "secured-" + client;
        secured.allowAll("app", name);
        works(
                name,
                List.of("none", "gzip"),
                Stream.concat(Stream.of("env", "CLIENT_SECURITY=" + JsonText.write(security)), command.stream())
                        .toList(),
                secured.scramClient("app").address());
        committed(name);
        return name;
    }

    @Test
    void kafkaTs() {
        // its producer does not compress
        works("kafka-ts", List.of("none"), node("kafka-ts", "stock_kafka_ts.js"));
        committed("kafka-ts");
    }

    private static List<String> node(String module, String script) {
        require(module, Files.isDirectory(NODE_MODULES.resolve(module)) && Cli.works("node", "--version"));
        return node(NODE_MODULES, script);
    }

    private static List<String> node(Path modules, String script) {
        return List.of("env", "NODE_PATH=" + modules, "node", script(script));
    }

    private static List<String> with(String variable, List<String> command) {
        List<String> all = new ArrayList<>(command);
        all.add(1, variable);
        return all;
    }

    @Test
    void kcat() {
        require("kcat", Cli.works("kcat", "-V"));
        works("kcat", Fill.CODECS, List.of("bash", script("stock_kcat.sh")));
        committed("kcat");
    }

    @Test
    void rsyslog() {
        require("kcat", Cli.works("kcat", "-V"));
        require("rsyslog-kafka", Cli.works("bash", "-c", "ls /usr/lib/*/rsyslog/omkafka.so"));
        for (String codec : CODECS_BEFORE_ZSTD) {
            create("rsyslog-" + codec, PARTITIONS);
            run(List.of("bash", script("rsyslog.sh"), kagami.bootstrap(), "rsyslog-" + codec, "50", codec));
            assertThat(records("rsyslog-" + codec))
                    .extracting(record -> record.group(3))
                    .containsExactlyInAnyOrderElementsOf(numbered("line ", 1, 50));
        }
    }

    @Test
    void kafkaCrab() {
        Path modules = CLIENTS.resolve("crab/node_modules");
        require("kafka-crab-js", Files.isDirectory(modules.resolve("kafka-crab-js")), MORE);
        works("kafka-crab", CODECS_BEFORE_ZSTD, node(modules, "stock_kafka_crab.js"));
        committed("kafka-crab");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void platformaticKafka(String protocol) {
        String client = "platformatic-" + protocol;
        List<String> command = node("@platformatic/kafka", "stock_platformatic.js");
        works(client, Fill.CODECS, with("GROUP_PROTOCOL=" + protocol, command));
        committed(client);
        if (protocol.equals("classic")) {
            transacted(client);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void confluentsNodeClient(String protocol) {
        String module = "@confluentinc/kafka-javascript";
        Path modules = CLIENTS.resolve("confluent/node_modules");
        require(
                module,
                Files.exists(modules.resolve(module).resolve("build/Release/confluent-kafka-javascript.node")),
                MORE);
        String client = "confluent-node-" + protocol;
        works(client, Fill.CODECS, with("GROUP_PROTOCOL=" + protocol, node(modules, "stock_confluent.js")));
        committed(client);
        transacted(client);
    }

    @Test
    void sarama() {
        Path program = CLIENTS.resolve("stock_sarama");
        require("Debian's sarama", Files.exists(program), MORE);
        works("sarama", CODECS_BEFORE_ZSTD, List.of(program.toString()));
    }

    private static String script(String name) {
        return SCRIPTS.resolve(name).toString();
    }

    private static void require(String client, boolean there) {
        require(client, there, ".ci/run -Pfull");
    }

    private static void require(String client, boolean there, String installer) {
        String missing = client + " is not installed; " + installer + " installs it";
        if (!there) {
            Announce.skipped("all that applications do with " + client, missing);
        }
        Assumptions.assumeTrue(there, missing);
    }

    private static void create(String topic, int partitions) {
        Fill.create(kagami.bootstrap(), topic, partitions, Map.of());
    }

    private static void run(List<String> command) {
        Map<String, String> environment = Map.of("KAFKAJS_NO_PARTITIONER_WARNING", "1");
        Cli.run(command.get(0), command.subList(1, command.size()), environment, TIMEOUT_SECONDS)
                .ok();
    }

    private static void works(String client, List<String> codecs, List<String> command) {
        works(client, codecs, command, kagami.bootstrap());
    }

    private static void works(String client, List<String> codecs, List<String> command, String bootstrap) {
        create(client, PARTITIONS);
        create(client + "-txn", 1);
        List<String> all = new ArrayList<>(command);
        all.add(bootstrap);
        all.add(client);
        all.addAll(codecs);
        run(all);

        List<String> wanted = codecs.stream()
                .flatMap(codec -> numbered("codec=" + codec + ", " + codec + " ", 0, PER_CODEC - 1).stream())
                .toList();
        assertThat(records(client))
                .extracting(record -> record.group(1) + " " + record.group(3))
                .containsExactlyInAnyOrderElementsOf(wanted);
    }

    private static void committed(String client) {
        assertThat(commits(client)).isEqualTo(Eventually.ends(kagami.bootstrap(), List.of(client)));
    }

    private static void transacted(String client) {
        assertThat(records(client + "-txn"))
                .extracting(record -> record.group(3))
                .containsExactlyInAnyOrderElementsOf(numbered("committed ", 0, 4));
        assertThat(commits(client + "-txn")).isEqualTo(Map.of(client + "-0", 5L));
    }

    private static List<String> numbered(String prefix, int from, int to) {
        return IntStream.rangeClosed(from, to).mapToObj(i -> prefix + i).toList();
    }

    private static List<MatchResult> records(String topic) {
        return Reading.all(kagami.bootstrap(), topic, "read_committed").stream()
                .flatMap(line -> RECORD.matcher(line).results())
                .toList();
    }

    /** What a group has committed, by {@code topic-partition}. */
    private static Map<String, Long> commits(String group) {
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Map<String, Long> offsets = new TreeMap<>();
            Fill.get(admin.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .toCompletionStage()
                            .toCompletableFuture())
                    .forEach((partition, offset) -> offsets.put(partition.toString(), offset.offset()));
            return offsets;
        }
    }
}
