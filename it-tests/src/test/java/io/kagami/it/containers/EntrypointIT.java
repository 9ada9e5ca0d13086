package io.kagami.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The image's entry point and health check, without a container engine. */
class EntrypointIT {
    private ImageFiles image;

    @BeforeEach
    void layOut() throws IOException {
        image = new ImageFiles("entrypoint");
    }

    @AfterEach
    void stop() {
        image.close();
    }

    private List<String> launched(Map<String, String> variables, String... args) throws IOException {
        return image.dryRun(variables, args).out().lines().toList();
    }

    @Test
    void onlyTheServerReadsTheVariables() throws IOException {
        assertThat(launched(Map.of("KAFKA_SSL_KEY_PASSWORD", "p"), "server", "--config", "own", "--override", "a=b"))
                .containsExactly(
                        "server",
                        "--image-root",
                        image.path("") + "/",
                        "--config",
                        "own",
                        "--override",
                        "a=b",
                        "heap=",
                        "jvm=");
        assertThat(launched(Map.of("KAFKA_NODE_ID", "2"), "mirrors", "--list"))
                .startsWith("mirrors", "--list", "heap=");
    }

    @Test
    void jvmOptionsArePassedWithoutPasswords() throws IOException {
        Path jaas = Files.createFile(image.path("opt/bitnami/kafka/config/kafka_jaas.conf"));
        assertThat(launched(
                        Map.of("KAFKA_HEAP_OPTS", "-Xmx2g", "KAFKA_OPTS", "-Da=b\n -Djavax.net.ssl.keyStorePassword=p"),
                        "server"))
                .contains("heap=-Xmx2g", "jvm=-Djava.security.auth.login.config=" + jaas + " -Da=b");
    }

    @Test
    void aMissingAgentIsReportedWithItsVariable() throws IOException {
        Cli.Result result = Cli.run(
                image.path("entrypoint.sh").toString(),
                List.of("server"),
                Map.of("KAFKA_OPTS", "-javaagent:" + image.path("exporter.jar") + "=7071:rules.yml"),
                30);
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("KAFKA_OPTS", "exporter.jar");
    }

    @ParameterizedTest
    @CsvSource({
        "max, '', ''",
        "9223372036854771712, '', ''",
        "1073741824, -Xmx384m, -XX:MaxDirectMemorySize=256m",
        "17179869184, -Xmx1024m, -XX:MaxDirectMemorySize=1024m"
    })
    void memoryFitsTheLimitOfTheContainer(String limit, String heap, String direct) throws IOException {
        Files.writeString(image.path("sys/fs/cgroup/memory.max"), limit + "\n");
        assertThat(launched(Map.of(), "server")).contains("heap=" + heap, "jvm=" + direct);
    }

    @Test
    @FullTier
    void aRealServerTakesTheVariablesAndPrintsNoSecret() throws Exception {
        String address = "127.0.0.1:" + Ports.free();
        String jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required\n %s=\"pa$$ \\\\word #1\";";
        String clusterId = "5L6g3nShT-eMCtK--X86sw";
        Map<String, String> variables = Map.of(
                "CLUSTER_ID",
                clusterId,
                "KAFKA_NODE_ID",
                "7",
                "KAFKA_LISTENERS",
                "SASL_PLAINTEXT://" + address,
                "KAFKA_SASL_ENABLED_MECHANISMS",
                "PLAIN",
                "KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG",
                jaas.formatted("user_ops"),
                "KAFKA_LOG_DIRS",
                image.path("data").toString(),
                "KAFKA_METRICS_LISTENER",
                "http://127.0.0.1:" + Ports.free(),
                "KAFKA_NUM_PARTITIONS",
                "5",
                "KAFKA_PORT",
                "tcp://127.0.0.1:9092");
        image.spawn(variables);
        image.awaitHealthy();
        try (Admin admin = Admin.create(Map.of(
                "bootstrap.servers",
                address,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                jaas.formatted("username=\"ops\" password")))) {
            assertThat(Fill.get(admin.describeCluster().clusterId())).isEqualTo(clusterId);
            ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "7");
            Config config =
                    Fill.get(admin.describeConfigs(List.of(broker)).all()).get(broker);
            assertThat(config.get("num.partitions").value()).isEqualTo("5");
        }
        assertThat(image.stop()).isIn(0, 143);
        assertThat(image.healthCheck().exitCode()).isNotZero();
        assertThat(image.log()).contains("ready:").doesNotContain("pa$$", "are not read");
    }

    @Test
    @FullTier
    void theComposeFilesVariablesFormAClusterOfThree() throws IOException {
        String compose = Checkout.read(Checkout.root().resolve("docker/compose.yaml"));
        Map<String, String> ports = new HashMap<>();
        try (ImageFiles second = new ImageFiles("compose-2");
                ImageFiles third = new ImageFiles("compose-3")) {
            List<ImageFiles> nodes = List.of(image, second, third);
            for (int id = 1; id <= nodes.size(); id++) {
                Map<String, String> variables = onLoopback(compose, "kagami" + id, ports);
                variables.put("KAFKA_LOG_DIRS", nodes.get(id - 1).path("data").toString());
                nodes.get(id - 1).spawn(variables);
            }
            nodes.forEach(ImageFiles::awaitHealthy);
            try (Admin admin = Fill.admin(ports.get("kagami2:19092"))) {
                Eventually.succeeds(KagamiCluster.SOON, () -> assertThat(
                                Fill.get(admin.describeCluster().nodes()))
                        .hasSize(3));
            }
        }
    }

    /** The variables of a service, with a port of 127.0.0.1 in place of each address. */
    private static Map<String, String> onLoopback(String compose, String service, Map<String, String> ports) {
        int own = compose.indexOf("\n  " + service + ":");
        String text = compose.substring(0, compose.indexOf("\nservices:"))
                + compose.substring(own, compose.indexOf("ports:", own));
        text = text.replaceAll("localhost:\\d+", service + ":9092").replace("0.0.0.0", service);
        text = Pattern.compile("kagami\\d:\\d+")
                .matcher(text)
                .replaceAll(address -> ports.computeIfAbsent(address.group(), key -> "127.0.0.1:" + Ports.free()));
        Map<String, String> variables = new HashMap<>();
        Pattern.compile("(KAFKA_\\w+): \"?([^\"\\n]+)")
                .matcher(text)
                .results()
                .forEach(variable -> variables.put(variable.group(1), variable.group(2)));
        return variables;
    }
}
