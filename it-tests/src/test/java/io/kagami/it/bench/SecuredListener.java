package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Ports;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.Jaas;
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

    private final ForkedKafka.Listener listener = new ForkedKafka.Listener("SASL_SSL", "SASL_SSL", Ports.free());
    private final String password = UUID.randomUUID().toString();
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

    void createUser(String plaintextBootstrap) throws Exception {
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.fromMechanismName(MECHANISM), 4096);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", plaintextBootstrap))) {
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(USER, info, password)))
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
