package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.LoopbackOnly;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Follows docs/operate/standby.md with the distribution's conf/standby.properties, from a secured Kafka to a check without warnings.
 *
 * <p>The three machines share one network namespace. Each has its own directories, its own ports, and a hosts file that gives it its name. The server
 * file and the page's blocks are changed only in those paths and ports, and in what the page tells the reader to enter.
 */
@FullTier
@ExtendWith(LoopbackOnly.class)
class StandbyGuideIT {
    private static final String PAGE = "docs/operate/standby.md";
    private static final String SOURCE_PAGE = "docs/mirror/secured-source.md";
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /** The groups are the file that the line above the block names, the block's language, and its text. */
    private static final Pattern BLOCK = Pattern.compile("(?s)(?:as `([^`]+)`[^`\\n]*\\n\\n)?```(\\w+)\\n(.*?)```");

    private static final Pattern NODE_ADDRESS = Pattern.compile("(kagami-(\\d)\\.example\\.com):(\\d+)");
    private static final Pattern OWN_ADDRESS = Pattern.compile("(://(?:0\\.0\\.0\\.0)?):(\\d+)");

    private final List<Process> servers = new ArrayList<>();
    private final StringBuilder printed = new StringBuilder();

    /** The operator's shell keeps these between the blocks. */
    private final List<String> exports = new ArrayList<>();

    private Path dir;
    private Path home;
    private SecuredKafka source;
    private S3Server s3;

    @BeforeAll
    static void download() {
        KafkaJars.classPath(Sources.NEWEST, Announce::say);
    }

    @BeforeEach
    void providePrerequisites() throws Exception {
        dir = TestDirs.fresh("standby-guide").toAbsolutePath();
        home = Files.createDirectory(dir.resolve("operator"));
        for (int node : NODES) {
            Files.createDirectories(etc(node));
            writeHosts(node);
        }
        CertificateAuthority ca = new CertificateAuthority(dir.resolve("stores"), "company-ca");
        Files.writeString(home.resolve("server-ca.pem"), ca.root().certificatePem());
        Map<String, String> store =
                ca.issue("server", host(1), host(2), host(3)).keyStore("PEM");
        Files.copy(Path.of(store.get("ssl.keystore.location")), etc(1).resolve("server.pem"));
        s3 = S3Server.s3Proxy("standby-guide-s3");
        startSource();
    }

    @AfterEach
    void stop() {
        servers.forEach(server -> server.destroyForcibly().onExit().join());
        if (source != null) {
            source.close();
        }
        if (s3 != null) {
            s3.close();
        }
    }

    @Test
    void theGuideLeadsToAStandbyThatIsReadyForFailover() throws Exception {
        follow(PAGE, 1);
        Map<String, String> bucket = s3.newBucket("backups");
        follow(PAGE, 2);
        startNodes(bucket.get("bucket.endpoint"));
        follow(PAGE, 4);
        prepareSource();
        follow(PAGE, 5);
        follow(PAGE, 6);

        String check = blocks(PAGE, 8).getFirst().group(3);
        Eventually.succeeds(
                PATIENCE,
                () -> assertThat(shell(check))
                        .contains("Mirror prod is ready for failover", "1 proven")
                        .doesNotContainIgnoringCase("warning"));
        Eventually.succeeds(PATIENCE, () -> shell("kagami bucket verify --config /etc/kagami/kagami.properties"));
        assertThat(shell("kagami mirrors check prod --as billing.properties")).contains("Logins: 1 proven, 0 unproven");
        assertThat(Canary.findIn(printed.toString())).isEmpty();
        for (int node : NODES) {
            assertThat(Canary.findIn(log(node))).isEmpty();
        }
        assertMonitored();
    }

    private void startSource() throws Exception {
        source = new SecuredKafka("standby-guide", Sources.NEWEST);
        source.scramListener("SASL_SSL");
        source.start();
        Fill.create(source.plaintext(), "orders", 3, Map.of());
        Fill.one(source.plaintext(), "orders");
        Fill.get(source.admin()
                .alterConsumerGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1)))
                .all());
        TestAcls.create(source.admin(), "ALLOW billing ALL TOPIC orders", "ALLOW billing READ GROUP billing");

        Path roots = Files.writeString(
                dir.resolve("roots.pem"),
                source.ca().root().certificatePem() + Checkout.read(home.resolve("server-ca.pem")));
        Path application = source.scramClient("SASL_SSL", "billing")
                .with("ssl.truststore.location", roots.toString())
                .write(dir);
        Files.move(application, home.resolve("billing.properties"));
    }

    private void prepareSource() throws Exception {
        Files.writeString(home.resolve("ca.pem"), source.ca().root().certificatePem());
        Files.move(source.scramClient("SASL_SSL", "admin").write(dir), home.resolve("admin.properties"));
        List<String> jars = source.process().classPath();
        KafkaTools.install(home.resolve("kafka-configs.sh"), jars, "org.apache.kafka.tools.ConfigCommand");
        KafkaTools.install(home.resolve("kafka-acls.sh"), jars, "org.apache.kafka.tools.AclCommand");
        follow(SOURCE_PAGE, 1);
        follow(SOURCE_PAGE, 2);
        // That step asks for this right in its text, because Kafka before 4.0 refuses it.
        TestAcls.create(source.admin(), "ALLOW kagami DESCRIBE_CONFIGS GROUP *");
        source.awaitMetadata();
        follow(SOURCE_PAGE, 3);
    }

    private void startNodes(String endpoint) throws IOException {
        List<MatchResult> blocks = blocks(PAGE, 3);
        assertThat(blocks).hasSize(2);
        shell(blocks.getFirst().group(3));
        String edited = Checkout.read(serverFile(1))
                .replace("s3://<BUCKET>/", "s3://backups/")
                .replace("#bucket.endpoint=https://s3.example.com", "bucket.endpoint=" + endpoint);
        assertThat(edited.lines()).contains("bucket.endpoint=" + endpoint);
        for (int node : NODES) {
            if (node != 1) {
                Cli.run("cp", List.of("-a", etc(1) + "/.", etc(node).toString()))
                        .ok();
            }
            Files.writeString(serverFile(node), onMachine(node, edited.replace("node.id=1", "node.id=" + node)));
        }
        for (int node : NODES) {
            ProcessBuilder builder = new ProcessBuilder(
                            "sh",
                            "-c",
                            "exec " + onMachine(node, blocks.getLast().group(3)))
                    .directory(machine(node).toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(log(node).toFile());
            builder.environment().putAll(environment(node));
            servers.add(builder.start());
        }
        Eventually.within(PATIENCE)
                .failFast(
                        "a node has exited; see " + dir, () -> !servers.stream().allMatch(Process::isAlive))
                .until(() ->
                        NODES.stream().allMatch(node -> Checkout.read(log(node)).contains(" ready: ")));
    }

    private void assertMonitored() throws IOException {
        PrometheusProcess.assumeInstalled("the Prometheus configuration of " + PAGE);
        String config =
                onMachine(1, blocks(PAGE, 7).getFirst().group(3)).replaceAll("kagami-\\d\\.example\\.com", "127.0.0.1");
        String alerts = Checkout.read(Checkout.root().resolve("docker/alerts.yml"));
        try (PrometheusProcess prometheus =
                new PrometheusProcess(config.replace("evaluation_interval: 10s", "evaluation_interval: 2s"), alerts)) {
            Eventually.succeeds(PATIENCE, () -> {
                assertThat(prometheus.query("up{job='kagami'}")).containsExactly(1.0, 1.0, 1.0);
                assertThat(prometheus.labels("{mirror='prod'}", "job")).contains("kagami");
                assertThat(prometheus.query("min(count_over_time(up[1m])) > 1")).isNotEmpty();
                assertThat(prometheus.alerts("pending")).isEmpty();
                assertThat(prometheus.alerts("firing")).isEmpty();
            });
        }
    }

    /** Saves the files of a numbered section, and runs its commands on node 1. */
    private void follow(String page, int step) throws IOException {
        for (MatchResult block : blocks(page, step)) {
            if (block.group(2).equals("sh")) {
                shell(block.group(3));
                block.group(3)
                        .lines()
                        .filter(line -> line.startsWith("export "))
                        .forEach(exports::add);
            } else {
                assertThat(block.group(1)).as("the file of %s", block.group()).isNotNull();
                Files.writeString(home.resolve(onMachine(1, block.group(1))), onMachine(1, block.group(3)));
            }
        }
    }

    private static List<MatchResult> blocks(String page, int step) {
        List<MatchResult> blocks = Stream.of(
                        Checkout.read(Checkout.root().resolve(page)).split("(?m)^## "))
                .filter(section -> section.startsWith(step + ". "))
                .flatMap(section -> BLOCK.matcher(section).results())
                .toList();
        assertThat(blocks).as("the blocks of step %d in %s", step, page).isNotEmpty();
        return blocks;
    }

    private String shell(String commands) {
        String script = "cd \"$0\"\n" + String.join("\n", exports) + "\n" + onMachine(1, commands);
        Cli.Result result =
                Cli.run("sh", List.of("-ec", script, home.toString()), environment(1), PATIENCE.toSeconds());
        String output = result.out() + result.err();
        Announce.say(commands.strip() + "\n" + output);
        printed.append(output);
        result.ok();
        return output;
    }

    private Map<String, String> environment(int node) {
        return Map.of(
                "PATH",
                home + ":" + Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH"),
                "KAGAMI_JVM_OPTS",
                "-Djdk.net.hosts.file=" + machine(node).resolve("hosts"),
                "ADMIN_PASSWORD",
                Canary.password("kagami-admin"),
                "MIRROR_PASSWORD",
                Canary.password("kagami"));
    }

    private String onMachine(int node, String text) {
        String others = NODE_ADDRESS
                .matcher(text)
                .replaceAll(address -> "$1:" + port(Integer.parseInt(address.group(2)), address.group(3)));
        return OWN_ADDRESS
                .matcher(others)
                .replaceAll(address -> "$1:" + port(node, address.group(2)))
                .replace("/etc/kagami", etc(node).toString())
                .replace("/var/lib/kagami", machine(node).toString())
                .replace("/opt/kagami", Checkout.distribution().toString())
                .replace(
                        "/var/lib/kafka",
                        source.process().dataOf(1).toAbsolutePath().toString())
                .replace("prod-kafka:9093", source.endpoint("SASL_SSL").address())
                .replace("ACCESS_KEY", S3Server.ACCESS_KEY)
                .replace("SECRET_KEY", S3Server.SECRET_KEY);
    }

    /** The first name of an address is its canonical one, which the node advertises. */
    private void writeHosts(int node) throws IOException {
        String own = Cli.run("uname", List.of("-n")).ok().out().strip();
        Files.writeString(
                machine(node).resolve("hosts"),
                Stream.of(host(node), own, "localhost", host(1), host(2), host(3))
                        .distinct()
                        .map(name -> "127.0.0.1 " + name + "\n")
                        .collect(Collectors.joining()));
    }

    private static int port(int node, String documented) {
        return Integer.parseInt(documented) + 100 * node;
    }

    private static String host(int node) {
        return "kagami-" + node + ".example.com";
    }

    private Path machine(int node) {
        return dir.resolve("machine-" + node);
    }

    private Path etc(int node) {
        return machine(node).resolve("etc");
    }

    private Path serverFile(int node) {
        return etc(node).resolve("kagami.properties");
    }

    private Path log(int node) {
        return machine(node).resolve("server.log");
    }
}
