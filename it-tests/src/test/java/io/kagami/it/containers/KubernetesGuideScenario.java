package io.kagami.it.containers;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.ForkedSource;
import io.kagami.it.support.Guide;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.KeyMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;

/** Follows docs/operate/kubernetes.md under load. {@link ChartPodsIT} runs it through {@code it-tests/with-kubernetes}. */
final class KubernetesGuideScenario {
    private static final Guide GUIDE = new Guide("docs/operate/kubernetes.md");
    private static final Duration LONGEST_WRITE = Duration.ofSeconds(3);
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String TRIAL = "Try it on one host";
    private static final String RECOVER = "Recover from the bucket";
    private static final String DOMAIN = "dr-kagami-nodes.kafka.svc.cluster.local";
    private static final String ORDERS = "orders";
    private static final String URGENT = "urgent";
    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_BATCH = 5 * PARTITIONS;

    private final Path dir = TestDirs.fresh("pods-operator");
    private final Path values = dir.resolve("values.yaml");
    private final OperatorTerminal terminal = new OperatorTerminal(dir);
    private ClientProperties client;
    private SourceKafka source;
    private int batches;
    private SteadyLoad load;
    private ShortCacheLoad shortCacheLoad;

    /** The command line of a JVM with this one's classes and test settings. */
    static List<String> java(Class<?> main, String... options) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dkagami.root=" + Checkout.root()));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("kagami."))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        return command;
    }

    public static void main(String[] args) {
        KubernetesGuideScenario scenario = new KubernetesGuideScenario();
        int code = 0;
        try {
            scenario.run();
        } catch (Exception | AssertionError failure) {
            failure.printStackTrace(System.out);
            scenario.terminal.attempt(
                    "kubectl -n kafka get pods,pvc,jobs -o wide; kubectl -n kafka get events | tail -30;"
                            + " kubectl -n kafka logs -l app.kubernetes.io/instance=dr --prefix --tail 60");
            code = 1;
        }
        // The clients' threads would keep the JVM alive.
        System.exit(code);
    }

    private void run() throws Exception {
        prepareFiles();
        install();
        mirror();
        startLoads();
        update("log.retention.hours: 200");
        update("log.retention.hours: 300");
        evictEachPod();
        failAnUpgrade();
        replaceAVolume();
        shortCacheLoad.stopAndVerify();
        load.stopAndVerify();
        loseTheCluster();
        recover();
        failOver();
    }

    private static List<String> commands(String heading) {
        return GUIDE.code(heading, "sh");
    }

    private void follow(List<String> commands) {
        commands.forEach(terminal::run);
    }

    static Cli.Result kubectl(String words) {
        return Cli.run("kubectl", List.of(("-n kafka " + words).split(" ")));
    }

    /** For a command that is meant to time out. */
    private static String impatient(String command) {
        return command.replaceFirst("--timeout \\w+", "--timeout 25s");
    }

    private void prepareFiles() throws Exception {
        Files.createSymbolicLink(dir.resolve("docker"), Checkout.root().resolve("docker"));
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("pods-ca"), "pods");
        KeyMaterial key = ca.issue("kagami", "*." + DOMAIN, "dr-kagami.kafka.svc");
        Files.writeString(dir.resolve("tls.crt"), key.certificatePem());
        Files.writeString(dir.resolve("tls.key"), key.keyPem());
        Files.writeString(dir.resolve("ca.crt"), ca.root().certificatePem());
        Files.writeString(
                values,
                String.join("\n", GUIDE.code("Install", "yaml")).replace("REPOSITORY", "localhost/kagami") + "\n");
        client = ClientProperties.of("bootstrap.servers", "dr-kagami.kafka.svc:9092")
                .with("security.protocol", "SASL_SSL")
                .with(ca.root().trustStore("PEM"));
    }

    /** The first attempt lacks the settings for one host. */
    private void install() throws IOException {
        List<String> install = commands("Install");
        int helm = install.size() - 2;
        follow(install.subList(0, helm));
        assertThat(terminal.attempt(impatient(install.get(helm))).exitCode()).isNotZero();
        Files.write(values, GUIDE.code(TRIAL, "yaml"), APPEND);

        Files.writeString(dir.resolve("backup.yaml"), """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backup}
                spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
                """);
        terminal.run("kubectl -n kafka create -f backup.yaml");
        Files.writeString(values, "bucket: {claimName: backup}\nconfig: {}\n", APPEND);
        assertThat(commands(TRIAL)).endsWith(install.get(helm));
        follow(commands(TRIAL));
        terminal.run(install.get(helm + 1));
        client = client.sasl(
                "PLAIN",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"kagami-admin\" password=\""
                        + Files.readString(dir.resolve("admin-password")).strip() + "\";");
    }

    /** Kafka starts on the loopback interface, which pods do not reach. */
    static SourceKafka startKafka(String name) throws IOException {
        SourceKafka kafka = new ForkedSource(name, SourceKafka.Spec.of(Sources.NEWEST));
        Path config = Checkout.scratch().resolve("source-" + name + "/node1.properties");
        kafka.stop(1);
        Files.writeString(
                config,
                Files.readString(config)
                        .replace(
                                "advertised.listeners=PLAINTEXT://127.0.0.1",
                                "advertised.listeners=PLAINTEXT://" + System.getenv("HOST_IP"))
                        .replace("listeners=PLAINTEXT://127.0.0.1", "listeners=PLAINTEXT://0.0.0.0"));
        kafka.resume(1);
        return kafka;
    }

    static String addressForPods(SourceKafka kafka) {
        return kafka.bootstrap().replace("127.0.0.1", System.getenv("HOST_IP"));
    }

    private void mirror() throws IOException {
        source = startKafka("pods");
        Fill.create(source.bootstrap(), ORDERS, PARTITIONS, Map.of());
        Fill.create(source.bootstrap(), URGENT, PARTITIONS, Map.of());

        Files.writeString(
                dir.resolve("mirrors.yaml"),
                "mirrors: [{name: prod, topics: [%s, %s], source: ['%s']}]"
                        .formatted(ORDERS, URGENT, addressForPods(source)));
        Files.writeString(dir.resolve("prod-password"), "unused");
        Files.copy(dir.resolve("ca.crt"), dir.resolve("ca.pem"));
        follow(commands("Mirrors"));
        assertMirrorsNewRecords();
    }

    private List<String> assertMirrorsNewRecords() {
        Fill.batches(source.bootstrap(), ORDERS, PARTITIONS, 1);
        batches++;
        List<String> expected = orders(ClientProperties.of("bootstrap.servers", source.bootstrap()));
        assertThat(orders(client)).isEqualTo(expected);
        return expected;
    }

    private List<String> orders(ClientProperties from) {
        try (var consumer = Reading.consumer(from.address(), from.configs())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(number -> new TopicPartition(ORDERS, number))
                    .toList());
            return Reading.poll(consumer, batches * RECORDS_PER_BATCH).stream()
                    .map(Reading::line)
                    .sorted()
                    .toList();
        }
    }

    private void startLoads() throws IOException {
        try (Admin admin = Admin.create(client.configs())) {
            Fill.get(admin.createTopics(List.of(
                            new NewTopic("default-cache", PARTITIONS, (short) 3),
                            new NewTopic("short-cache", PARTITIONS, (short) 3)))
                    .all());
        }
        load = new SteadyLoad(client, "default-cache", PARTITIONS, 100);
        shortCacheLoad = new ShortCacheLoad(client.write(dir), "short-cache", PARTITIONS);
        measure("start of the producers");
    }

    private record Waits(Duration defaultCache, Duration shortCache) {}

    private Waits measure(String step) throws IOException {
        Waits waits = new Waits(load.takeLongestWait(), shortCacheLoad.takeLongestWait());
        Announce.say("Longest writes during the " + step + ": " + waits + "; load average "
                + Files.readString(Path.of("/proc/loadavg")).strip());
        return waits;
    }

    private void configure(String setting) throws IOException {
        Files.writeString(values, Files.readString(values).replaceFirst("config: .*", "config: {" + setting + "}"));
    }

    private static List<String> podIds() {
        return List.of(kubectl("get pods -l app.kubernetes.io/name=kagami -o jsonpath={.items[*].metadata.uid}")
                .ok()
                .out()
                .split(" "));
    }

    private void awaitAvailable() {
        terminal.run(commands("Upgrade").get(0));
    }

    private void update(String setting) throws IOException {
        List<String> before = podIds();
        configure(setting);
        follow(commands("Upgrade"));
        assertThat(podIds()).hasSize(3).doesNotContainAnyElementsOf(before);
        Waits waits = measure("rolling update");
        assertThat(List.of(waits.defaultCache(), waits.shortCache()))
                .allSatisfy(wait -> assertThat(wait).isLessThanOrEqualTo(LONGEST_WRITE));
        assertMirrorsNewRecords();
    }

    /** As fast as the disruption budget allows, so only the readiness probe protects the writes. A drain would close the only host. */
    private void evictEachPod() throws IOException {
        awaitAvailable();
        List<String> before = podIds();
        for (int id = 0; id < 3; id++) {
            String evict = eviction(dir, "dr-kagami-" + id);
            if (id > 0) {
                assertThat(kubectl(evict).exitCode()).as("a second eviction").isNotZero();
            }
            awaitSuccess(evict);
        }
        Eventually.succeeds(PATIENCE, () -> assertThat(podIds()).hasSize(3).doesNotContainAnyElementsOf(before));
        awaitAvailable();
        assertThat(measure("evictions").shortCache()).isLessThanOrEqualTo(LONGEST_WRITE);
    }

    /** Returns the words for {@link #kubectl}. */
    static String eviction(Path dir, String pod) throws IOException {
        Path eviction = Files.writeString(
                dir.resolve("eviction.json"),
                "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"%s\"}}"
                        .formatted(pod));
        return "create --raw /api/v1/namespaces/kafka/pods/" + pod + "/eviction -f " + eviction;
    }

    private static void awaitSuccess(String kubectlWords) {
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .alias(kubectlWords)
                .until(() -> kubectl(kubectlWords).exitCode() == 0);
    }

    private void failAnUpgrade() throws IOException {
        String working = Files.readString(values);
        configure("log.retention.hours: abc");
        assertThat(terminal.attempt(impatient(commands("Upgrade").get(1))).exitCode())
                .isNotZero();
        List<String> repair = commands("If an upgrade fails");
        Eventually.succeeds(
                PATIENCE, () -> assertThat(terminal.run(repair.get(0)).output()).contains("log.retention.hours"));
        terminal.run(repair.get(1));
        Files.writeString(values, working);
        awaitAvailable();
        measure("failed upgrade");
    }

    private void replaceAVolume() throws IOException {
        String volumeOfClaim = "get pvc/data-dr-kagami-1 -o jsonpath={.spec.volumeName}";
        String lost = kubectl(volumeOfClaim).ok().out();
        follow(commands("Replace a lost volume"));
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> !List.of("", lost).contains(kubectl(volumeOfClaim).out()));
        awaitAvailable();
        measure("replacement of a volume");
    }

    /** Waits for a point that is younger than the last write. */
    private void loseTheCluster() {
        long idleSince = System.nanoTime();
        Eventually.within(PATIENCE).pollInterval(Duration.ofSeconds(1)).until(() -> {
            double idleSeconds = (System.nanoTime() - idleSince) / 1e9;
            String metrics = Cli.run("curl", List.of("-s", "http://dr-kagami-0." + DOMAIN + ":9464/metrics"))
                    .out();
            return new Scraped(metrics).value("kagami_backup_age_seconds").orElse(idleSeconds) < idleSeconds - 1;
        });
        String recover = commands(RECOVER).get(0);
        assertThat(terminal.attempt(recover).exitCode()).as("over the nodes").isNotZero();
        assertThat(podIds()).hasSize(3);
        terminal.run(commands(TRIAL).get(0));
        assertThat(terminal.attempt(recover).exitCode()).as("over the claims").isNotZero();
        terminal.run("kubectl -n kafka delete pvc -l app.kubernetes.io/instance=dr");
    }

    private void recover() {
        List<String> recover = commands(RECOVER);
        assertThat(terminal.attempt(recover.get(0) + " --set 'recovery.options={--at,2h ago}'")
                        .exitCode())
                .as("before the first point")
                .isNotZero();
        terminal.run(recover.get(1));
        assertThat(terminal.attempt(recover.get(2)).exitCode())
                .as("a start after a failed recovery")
                .isNotZero();
        follow(recover.subList(0, 3));
        terminal.run(commands("Fail over").get(1).replace("--topics all", "--topics " + URGENT));
        assertWritable(URGENT);
        follow(recover.subList(3, recover.size()));

        try (Admin admin = Admin.create(client.configs())) {
            assertThat(Fill.get(admin.describeMetadataQuorum().quorumInfo()).voters())
                    .hasSize(3);
            var topics = Fill.get(
                    admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
            assertThat(Fill.get(admin.describeTopics(topics).allTopicNames()).values())
                    .flatMap(topic -> topic.partitions())
                    .allSatisfy(partition -> assertThat(partition.isr()).hasSize(3));
        }
        // The other pods now suffice, and the first does not recover again.
        terminal.run("kubectl -n kafka delete pvc/data-dr-kagami-0 pod/dr-kagami-0");
        awaitAvailable();
        load.stopAndVerify();
    }

    private void failOver() {
        List<String> expected = assertMirrorsNewRecords();
        source.kill(1);
        assertThat(commands("Fail over").stream().map(terminal::run).map(OperatorTerminal.Result::prompted))
                .containsExactly(false, true, false);
        assertThat(orders(client)).isEqualTo(expected);
        assertWritable(ORDERS);
    }

    private void assertWritable(String topic) {
        try (SteadyLoad producers = new SteadyLoad(client, topic, PARTITIONS, 100)) {
            producers.awaitProgress();
            producers.stopAndVerify();
        }
    }
}
