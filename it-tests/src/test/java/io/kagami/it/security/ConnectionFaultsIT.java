package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Ports;
import io.kagami.it.support.security.AuditedKagami;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Relay;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.protocol.status.MirrorHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code --create}, {@code --list} and {@code --describe} name each connection fault, and the mirror recovers when its cause is gone. */
@FullTier
class ConnectionFaultsIT {
    @AutoClose
    private static SecuredKafka source;

    @AutoClose
    private static AuditedKagami kagami;

    private static Path hosts;

    @BeforeAll
    static void start() throws Exception {
        source = new SecuredKafka("faults", "4.4.0");
        source.scramListener("SCRAM");
        source.listener("SSL", "SSL", Map.of());
        // The JDK_ listeners keep their faults while other tests repair the originals.
        for (String prefix : List.of("", "JDK_")) {
            source.listener(prefix + "MTLS", "SSL", Map.of("ssl.client.auth", "required"));
            source.listener(
                    prefix + "EXPIRED",
                    "SSL",
                    source.ca().issueExpired("broker", "localhost").keyStore("PKCS12"));
            source.listener(
                    prefix + "MISNAMED",
                    "SSL",
                    source.ca().issue("broker", SecuredKafka.ALIAS).keyStore("PKCS12"));
        }
        source.start();
        // With a hosts file the JVM sends no DNS query.
        hosts = Files.writeString(source.dir().resolve("hosts"), "127.0.0.1 localhost\n");
        kagami = new AuditedKagami("faults", source, Map.of(), "-Djdk.net.hosts.file=" + hosts);
    }

    @Test
    void unknownHost() throws Exception {
        assertFault("f-dns", tlsAt(SecuredKafka.ALIAS, source.port("SSL")), "cannot resolve");
        Files.writeString(hosts, "127.0.0.1 " + SecuredKafka.ALIAS + "\n", StandardOpenOption.APPEND);
        assertRecovers("f-dns");
    }

    @Test
    void closedPort() throws Exception {
        int port = Ports.free();
        assertFault("f-closed", tlsAt("localhost", port), "connection refused");
        for (String command : List.of("mirrors --list --json", "mirrors --describe --mirror f-closed --json")) {
            assertThat(kagami.run(command).ok().out())
                    .containsPattern("\"sourceStatus\": ?\"[^\"]*" + port + "[^\"]*connection refused");
        }
        try (Relay relay = new Relay(port)) {
            relay.forwardTo(source.port("SSL"));
            assertRecovers("f-closed");
        }
    }

    @Test
    void silentPort() throws Exception {
        int port = Ports.free();
        try (Relay relay = new Relay(port)) {
            assertFault("f-silent", tlsAt("localhost", port), "timed out");
            relay.forwardTo(source.port("SSL"));
            assertRecovers("f-silent");
        }
    }

    @Test
    void untrustedCertificate() throws Exception {
        CertificateAuthority other = new CertificateAuthority(source.dir(), "other-ca");
        assertFault(
                "f-untrusted",
                source.endpoint("SSL").with(other.root().trustStore("PEM")),
                "is not trusted",
                "ssl.truststore");
        kagami.alter("f-untrusted", source.ca().root().trustStore("PEM")).ok();
        assertRecovers("f-untrusted");
    }

    @Test
    void expiredCertificate() throws Exception {
        assertFault("f-expired", source.client("EXPIRED"), "has expired");
        source.replaceCertificate("EXPIRED", source.ca().issue("broker", "localhost"));
        assertRecovers("f-expired");
    }

    @Test
    void certificateOfAnotherHost() throws Exception {
        assertFault("f-misnamed", source.client("MISNAMED"), "host name");
        source.replaceCertificate("MISNAMED", source.ca().issue("broker", SecuredKafka.ALIAS, "localhost"));
        assertRecovers("f-misnamed");
    }

    @Test
    void missingClientCertificate() throws Exception {
        assertFault("f-mtls", source.client("MTLS"), "client certificate", "ssl.keystore");
        source.allow("CN=client", "f-mtls");
        kagami.alter("f-mtls", source.ca().issue("client").keyStore("PEM")).ok();
        assertRecovers("f-mtls");
    }

    @Test
    void plaintextToATlsListener() throws Exception {
        assertFault("f-no-tls", source.endpoint("SSL").with("security.protocol", "PLAINTEXT"), "security.protocol");
        kagami.alter("f-no-tls", source.client("SSL").values()).ok();
        assertRecovers("f-no-tls");
    }

    @Test
    void tlsToAPlaintextListener() throws Exception {
        assertFault(
                "f-extra-tls",
                source.endpoint("SSL").with("bootstrap.servers", source.plaintext()),
                "security.protocol");
        kagami.alter("f-extra-tls", Map.of("security.protocol", "PLAINTEXT")).ok();
        assertRecovers("f-extra-tls");
    }

    @Test
    void noSaslToASaslListener() throws Exception {
        assertFault("f-no-sasl", source.client("SCRAM").with("security.protocol", "SSL"), "security.protocol");
        kagami.alter("f-no-sasl", source.scramClient("SCRAM", "f-no-sasl").values())
                .ok();
        assertRecovers("f-no-sasl");
    }

    @Test
    void saslToAListenerWithoutSasl() throws Exception {
        ClientProperties config = source.scramClient("SCRAM", "f-extra-sasl");
        assertFault(
                "f-extra-sasl",
                config.with("bootstrap.servers", source.endpoint("SSL").address()),
                "security.protocol");
        kagami.alter("f-extra-sasl", config.values()).ok();
        assertRecovers("f-extra-sasl");
    }

    @Test
    void wrongMechanism() throws Exception {
        ClientProperties config = source.scramClient("SCRAM", "f-mechanism");
        assertFault("f-mechanism", config.with("sasl.mechanism", "SCRAM-SHA-256"), "sasl.mechanism", "SCRAM-SHA-512");
        kagami.alter("f-mechanism", config.values()).ok();
        assertRecovers("f-mechanism");
    }

    @Test
    void wrongPassword() throws Exception {
        ClientProperties config = source.scramClient("SCRAM", "f-password");
        source.setPassword("SCRAM-SHA-512", "f-password", Canary.password("other"));
        assertFault("f-password", config, "authentication failed", "sasl.jaas.config");
        source.setPassword("SCRAM-SHA-512", "f-password", Canary.password("f-password"));
        assertRecovers("f-password");
    }

    @ParameterizedTest
    @CsvSource({"f-hidden,", "f-unreadable,DESCRIBE DESCRIBE_CONFIGS", "f-no-configs,READ"})
    void missingAcl(String mirror, String granted) throws Exception {
        String user = "restricted-" + mirror;
        if (granted != null) {
            for (String operation : granted.split(" ")) {
                source.grant(user, mirror, AclOperation.valueOf(operation));
            }
        }
        assertFault(mirror, source.scramClient("SCRAM", user), "ACL");
        source.allow(user, mirror);
        assertRecovers(mirror);
    }

    @ParameterizedTest
    @CsvSource({"EXPIRED,has expired", "MISNAMED,host name", "MTLS,client certificate"})
    void theJdkTlsFallbackNamesTheSameFaults(String listener, String phrase) throws Exception {
        ClientProperties config = source.client("JDK_" + listener);
        Cli.Result result = AuditedKagami.cli(
                Map.of("KAGAMI_JVM_OPTS", "-Dkagami.tls=jdk"),
                List.of(
                        "topics",
                        "--list",
                        "--bootstrap-server",
                        config.address(),
                        "--command-config",
                        config.write(source.dir()).toString()));
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains(config.address(), phrase);
    }

    private static ClientProperties tlsAt(String host, int port) throws Exception {
        return source.client("SSL").with("bootstrap.servers", host + ":" + port);
    }

    /** Creates the mirror and its topic, which the user with the mirror's name may read, and checks the three commands. */
    private static void assertFault(String mirror, ClientProperties config, String... phrases) throws IOException {
        source.topicFor(mirror, mirror);
        Consumer<String> namesTheFault = text -> {
            assertThat(text).contains(config.address());
            for (String phrase : phrases) {
                assertThat(text).containsIgnoringCase(phrase);
            }
        };
        assertThat(kagami.create(mirror, config).ok().err()).as("--create").satisfies(namesTheFault);
        assertThat(kagami.run("mirrors --list").ok().err().lines().filter(line -> line.contains(mirror)))
                .as("--list")
                .anySatisfy(namesTheFault);
        assertThat(kagami.run("mirrors --describe --mirror " + mirror).ok().err())
                .as("--describe")
                .satisfies(namesTheFault);
    }

    private static void assertRecovers(String mirror) {
        kagami.assertMirrors(mirror);
        Eventually.succeeds(
                AuditedKagami.PATIENCE, () -> assertThat(kagami.health(mirror)).matches(MirrorHealth::isHealthy));
    }
}
