package io.kagami.it.support.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A Kagami process with an authorizer and secured listeners. Clients of its plaintext listener are super users, which sets up the tests.
 * It logs at TRACE, and closing it fails if a secret is found in its files, configs or metrics.
 */
public final class SecuredKagami implements AutoCloseable {
    static final String SASL_SSL = "SASL_SSL";

    private final KagamiProcess process;
    private final CertificateAuthority ca;
    private final Map<String, ForkedKafka.Listener> listeners = new LinkedHashMap<>();
    private Admin admin;

    public SecuredKagami(String name) throws Exception {
        this(name, new CertificateAuthority(TestDirs.fresh("stores-" + name), "ca"));
    }

    public SecuredKagami(String name, CertificateAuthority ca) throws Exception {
        this.ca = ca;
        process = KagamiProcess.stopped(
                name,
                Map.of(
                        "authorizer.class.name",
                        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users",
                        "User:ANONYMOUS;User:admin"));
        ca.issue("kagami", "localhost").keyStore("PKCS12").forEach(process::configure);
        ca.root().trustStore("JKS").forEach(process::configure);
    }

    public SecuredKagami listener(String name, String protocol, Map<String, String> configs) {
        listeners.put(name, new ForkedKafka.Listener(name, protocol, Ports.free()));
        configs.forEach(
                (key, value) -> process.configure("listener.name." + name.toLowerCase(Locale.ROOT) + "." + key, value));
        return this;
    }

    public SecuredKagami scramListener() {
        return listener(SASL_SSL, SASL_SSL, Map.of("sasl.enabled.mechanisms", "SCRAM-SHA-512"));
    }

    public void start(String... jvmOptions) throws IOException {
        process.configure(
                "listeners",
                "PLAINTEXT://" + process.bootstrap()
                        + listeners.values().stream()
                                .map(each -> "," + each.name() + "://" + each.address())
                                .collect(Collectors.joining()));
        process.configure(
                "listener.security.protocol.map",
                listeners.values().stream()
                        .map(each -> each.name() + ":" + each.securityProtocol())
                        .collect(Collectors.joining(",")));
        process.jvmOptions(List.of(
                        String.join(" ", jvmOptions),
                        "-Dlogback.configurationFile=" + AuditedKagami.traceLogging(process.dir())))
                .start();
        admin = Fill.admin(process.bootstrap());
    }

    public KagamiProcess process() {
        return process;
    }

    public Admin admin() {
        return admin;
    }

    public CertificateAuthority ca() {
        return ca;
    }

    public int port(String listener) {
        return listeners.get(listener).port();
    }

    public ClientProperties client(String listener) throws Exception {
        return ClientProperties.of("bootstrap.servers", listeners.get(listener).address())
                .with("security.protocol", listeners.get(listener).securityProtocol())
                .with(ca.root().trustStore("PEM"));
    }

    public ClientProperties scramClient(String user) throws Exception {
        return client(SASL_SSL).with(createUser("SCRAM-SHA-512", user));
    }

    /** Returns the client configs of the new user. */
    public Map<String, String> createUser(String mechanism, String user) {
        Fill.get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        user,
                        new ScramCredentialInfo(ScramMechanism.fromMechanismName(mechanism), 4096),
                        Canary.password(user))))
                .all());
        return Map.of(
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                Jaas.password(Jaas.SCRAM, user, Canary.password(user)));
    }

    /** Allows everything on the topics, groups and transactional IDs with the prefix. */
    public void allowAll(String user, String prefix) {
        TestAcls.create(
                admin,
                Stream.of("TOPIC", "GROUP", "TRANSACTIONAL_ID")
                        .map(type -> "ALLOW " + user + " ALL " + type + " " + prefix + "*")
                        .toArray(String[]::new));
    }

    /** The lines of the audit log for an event, as written. */
    public List<String> audit(String event) throws IOException {
        String text = Files.readString(process.data().resolve("cluster_metadata/audit.log"));
        // The broker may be writing the last line.
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .filter(line -> event.equals(((Map<?, ?>) JsonText.read(line)).get("event")))
                .toList();
    }

    @Override
    public void close() throws IOException {
        if (admin == null) {
            return;
        }
        try (process;
                RawKafka raw = new RawKafka(process.bootstrap())) {
            admin.close(Duration.ZERO);
            DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                    .setIncludeSynonyms(true)
                    .setResources(List.of(new DescribeConfigsResource()
                            .setResourceType(ConfigResource.Type.BROKER.id())
                            .setResourceName("1")
                            .setConfigurationKeys(null)));
            String configs = raw.send(
                            RawKafka.address(process.bootstrap()), ApiKeys.DESCRIBE_CONFIGS, (short) 4, request)
                    .toString();
            assertThat(configs).contains("ssl.keystore.password");
            assertThat(Canary.findIn(configs + process.http("/metrics").body()))
                    .as("secrets in configs and metrics")
                    .isEmpty();
        }
        try (Stream<Path> files = Files.walk(process.dir())) {
            for (Path file : files.filter(each -> Files.isRegularFile(each) && !each.endsWith("kagami.properties"))
                    .toList()) {
                assertThat(Canary.findIn(file)).as("secrets in %s", file).isEmpty();
            }
        }
    }
}
