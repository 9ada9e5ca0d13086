package io.kagami.it.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Ports;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.Jaas;
import io.kagami.protocol.security.ScramCredentials;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/** The SASL_SSL listener of the benchmark's source: SCRAM-SHA-512 over TLS with Kafka's default protocols and cipher suites. */
final class SecuredListener {
    private static final String MECHANISM = "SCRAM-SHA-512";
    private static final String USER = "bench";
    private static final int ITERATIONS = 4096;

    private final ForkedKafka.Listener listener = new ForkedKafka.Listener("SASL_SSL", "SASL_SSL", Ports.free());
    private final String password = UUID.randomUUID().toString();
    private final byte[] salt = ScramCredentials.randomSeed().getBytes(UTF_8);
    private final CertificateAuthority ca;

    SecuredListener(Path dir) throws Exception {
        ca = new CertificateAuthority(Directories.fresh(dir), "bench-ca");
    }

    ForkedKafka.Listener listener() {
        return listener;
    }

    Map<String, String> brokerConfig() throws Exception {
        Map<String, String> config =
                new HashMap<>(ca.issue("source", "localhost").keyStore("PKCS12"));
        config.put("sasl.enabled.mechanisms", MECHANISM);
        config.put("listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", Jaas.of(Jaas.SCRAM, Map.of()));
        return config;
    }

    /** Starts an empty Kafka broker that has this listener. */
    ForkedKafka startKafka(Path dir, Map<String, String> brokerConfig) throws IOException {
        Map<String, String> config = new HashMap<>(Lab.everyBroker());
        config.putAll(brokerConfig);
        return ForkedKafka.start(new ForkedKafka.Options(
                Lab.KAFKA_VERSION,
                1,
                Directories.fresh(dir),
                config,
                Lab.KAFKA_HEAP,
                new ForkedKafka.Extensions(List.of(listener), List.of(), List.of())));
    }

    LoginExchange.Credentials credentials() {
        return new LoginExchange.Credentials(
                MECHANISM,
                USER,
                ByteBuffer.wrap(ScramCredentials.saltedPassword(MECHANISM, password, salt, ITERATIONS)));
    }

    void createUser(String plaintextBootstrap) throws Exception {
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.fromMechanismName(MECHANISM), ITERATIONS);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", plaintextBootstrap))) {
            admin.alterUserScramCredentials(
                            List.of(new UserScramCredentialUpsertion(USER, info, password.getBytes(UTF_8), salt)))
                    .all()
                    .get();
        }
    }

    /** The same for Kagami and MirrorMaker 2. Every value fits on one line of a properties file. */
    Map<String, String> clientConfig() throws Exception {
        return Map.of(
                "bootstrap.servers",
                listener.address(),
                "security.protocol",
                listener.securityProtocol(),
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                ca.root().certificatePem().replace('\n', ' '),
                "sasl.mechanism",
                MECHANISM,
                "sasl.jaas.config",
                Jaas.password(Jaas.SCRAM, USER, password));
    }
}
