package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/operate/security.md with Kafka 4.4's tools. */
@FullTier
class SecuredDestinationGuideIT {
    private static final Pattern CODE_BLOCK =
            Pattern.compile("(?s)(?:Save this as `([^`]+)`:\\s+```properties|```sh)\n(.*?)```");

    private final Path dir = TestDirs.fresh("destination-guide");
    private final String address = "localhost:" + Ports.free();
    private final Map<String, String> environment = Map.of(
            "PATH",
            dir + ":" + Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH"),
            "ADMIN_PASSWORD",
            Canary.password("admin"),
            "APP_PASSWORD",
            Canary.password("app"));
    private Process server;

    @AfterEach
    void stopServer() throws InterruptedException {
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
    }

    @Test
    void theGuideLeadsToASecuredBroker() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(dir.resolve("stores"), "ca");
        Files.writeString(dir.resolve("ca.pem"), ca.root().certificatePem());
        Files.copy(
                Path.of(ca.issue("broker", "localhost").keyStore("PEM").get("ssl.keystore.location")),
                dir.resolve("broker.pem"));
        List<String> jars = KafkaJars.classPath("4.4.0", Announce::say);
        KafkaTools.install(dir.resolve("kafka-configs.sh"), jars, "org.apache.kafka.tools.ConfigCommand");
        KafkaTools.install(dir.resolve("kafka-acls.sh"), jars, "org.apache.kafka.tools.AclCommand");

        StringBuilder printed = new StringBuilder();
        Matcher block = CODE_BLOCK.matcher(Checkout.read(Checkout.root().resolve("docs/operate/security.md"))
                .replace("dr.example.com:9093", address));
        while (block.find()) {
            if (block.group(1) != null) {
                Files.writeString(dir.resolve(block.group(1)), block.group(2));
            } else if (block.group(2).startsWith("kagami server")) {
                startServer(block.group(2));
            } else {
                printed.append(
                        Cli.run("sh", List.of("-ec", "cd \"$0\"\n" + block.group(2), dir.toString()), environment, 240)
                                .ok());
            }
        }
        assertThat(printed)
                .contains(
                        "CLUSTER_MIRROR  prod",
                        "producer_byte_rate=1",
                        "SCRAM-SHA-512=iterations=4096",
                        "\"event\":\"acl.created\",\"principal\":\"User:admin\"",
                        "\"principal\":\"Local:");
        assertThat(Canary.findIn(printed + Files.readString(dir.resolve("server.log"))))
                .isEmpty();

        ClientProperties app = ClientProperties.of("bootstrap.servers", address)
                .with("security.protocol", "SASL_SSL")
                .with(ca.root().trustStore("PEM"))
                .sasl("SCRAM-SHA-512", Jaas.password(Jaas.SCRAM, "app", Canary.password("app")));
        SecuredClients.write(app, "orders", Fill.bytes("first"));
        assertThat(SecuredClients.read(app, "billing", "orders")).isEqualTo(Fill.bytes("first"));
        assertThat(SecuredClients.outcome(() -> SecuredClients.write(app, "payments", Fill.bytes("first"))))
                .isEqualTo("TopicAuthorizationException");
    }

    private void startServer(String command) throws IOException {
        Path log = dir.resolve("server.log");
        ProcessBuilder builder = new ProcessBuilder(
                        "sh", "-c", "exec " + command.strip() + " --override metrics.listener=")
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(environment);
        server = builder.start();
        Eventually.succeeds(SecuredClients.SOON, () -> assertThat(log).content().contains("ready: "));
    }
}
