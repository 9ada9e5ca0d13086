package io.kagami.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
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

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "KAFKA_NUM_PARTITIONS | 3 | num.partitions=${env:KAFKA_NUM_PARTITIONS}",
                "KAFKA_A_B__C___D | x | a.b_c-d=${env:KAFKA_A_B__C___D}",
                "CLUSTER_ID | abc | cluster.id=${env:KAFKA_CLUSTER_ID}",
                "KAFKA_SSL_KEY_PASSWORD | ${file:/run/a:b} | ssl.key.password=${file:/run/a:b}",
                "KAFKA_CONFIG_PROVIDERS | f | config.providers=f",
                "KAFKA_SSL_KEYSTORE_FILENAME | k.jks | ssl.keystore.location=SECRETS/k.jks",
                "KAFKA_SSL_KEYSTORE_CREDENTIALS | c | ssl.keystore.password=${directory:SECRETS:c}",
                "KAFKA_ADVERTISED_LISTENERS | A://a:1 | listeners=${env:KAFKA_LISTENERS}",
                "KAFKA_HEAP_OPTS | -Xmx2g | heap=-Xmx2g",
                "KAFKA_OPTS | -Da=b | jvm=-Da=b"
            })
    void aVariableBecomesAConfig(String name, String value, String expected) throws IOException {
        assertThat(launched(Map.of(name, value), "server"))
                .contains(expected.replace(
                        "SECRETS", image.path("etc/kafka/secrets").toString()));
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA_VERSION, 4",
        "KAFKA_JMX_PORT, 9101",
        "KAFKA_LOG4J_LOGGERS, a=b",
        "KAFKA_PORT, tcp://10.0.0.1:9092",
        "KAFKA_UI_SERVICE_HOST, 10.0.0.1",
        "KAFKA_PORT_9092_TCP_PROTO, tcp"
    })
    void otherVariablesAreNoConfigs(String name, String value) throws IOException {
        assertThat(launched(Map.of(name, value), "server")).doesNotContain("--override");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "KAFKA_NUM_PARTITIONS | 3 | true",
                "KAFKA_ADVERTISED_LISTENERS | HOST://a:9092,NETWORK://b:19092 | true",
                "KAFKA_ADVERTISED_LISTENERS | PLAINTEXT://a:9092 | false",
                "KAFKA_LISTENERS | SSL://:9093,PLAINTEXT://:9092 | false",
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP | HOST:SSL,NETWORK:PLAINTEXT | false"
            })
    void plaintextIsAllowedForTheDefaultListenersOnly(String name, String value, boolean allowed) throws IOException {
        assertThat(launched(Map.of(name, value), "server").contains("allow.plaintext=false"))
                .isEqualTo(!allowed);
    }

    @Test
    void otherListenersAllowPlaintextOnRequest() throws IOException {
        String listeners = "PLAINTEXT://:9092";
        assertThat(launched(Map.of(), "server", "--override", "listeners=" + listeners))
                .contains("allow.plaintext=false");
        assertThat(launched(Map.of("KAFKA_LISTENERS", listeners, "KAFKA_ALLOW_PLAINTEXT", "true"), "server"))
                .filteredOn(word -> word.startsWith("allow.plaintext="))
                .endsWith("allow.plaintext=${env:KAFKA_ALLOW_PLAINTEXT}");
        assertThat(launched(Map.of("KAFKA_LISTENERS", listeners), "server", "--config", "own"))
                .doesNotContain("allow.plaintext=false");
    }

    @Test
    void theFileIsTheGivenOneOrTheMountedOneOrTheDefault() throws IOException {
        assertThat(launched(Map.of(), "server", "--override", "a=b"))
                .startsWith(
                        "server",
                        "--config",
                        image.path("etc/kagami/kagami.properties").toString(),
                        "--override");
        String mounted = Files.createFile(image.path("mnt/shared/config/server.properties"))
                .toString();
        assertThat(launched(Map.of(), "server")).startsWith("server", "--config", mounted);
        assertThat(launched(Map.of(), "server", "--config", "own")).doesNotContain(mounted);
        assertThat(launched(Map.of(), "server", "own")).startsWith("server", "own");
        assertThat(launched(Map.of("KAFKA_NODE_ID", "2"), "mirrors", "--list"))
                .startsWith("mirrors", "--list", "heap=");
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
