package io.kagami.it.support.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.tools.attach.VirtualMachine;
import io.kagami.cli.demo.ForkedKafka;
import io.kagami.cli.demo.ForkedKafka.Listener;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.TestDirs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Apache Kafka, by default one broker, with secured listeners and, from version 3, an authorizer. Tests administer, fill and compare it through a
 * PLAINTEXT listener as a super user. Mirrors are given only the secured addresses.
 */
public final class SecuredKafka implements AutoCloseable {
    /** A second name in the broker's certificate. It resolves only through a hosts file that a test writes. */
    public static final String ALIAS = "source.kagami.test";

    private static final Duration PROPAGATION = Duration.ofMinutes(1);

    private final String version;
    private final Path dir;
    private final CertificateAuthority ca;
    private final Map<String, Listener> listeners = new LinkedHashMap<>();
    private final Map<String, String> props = new HashMap<>();
    /** By listener, with those of all brokers. */
    private final Map<String, String> addresses = new HashMap<>();

    private int brokers = 1;
    private String heap = "512m";
    private ForkedKafka kafka;
    private Admin admin;

    /** Prepares a broker. Add listeners, then call {@link #start}. */
    public SecuredKafka(String name, String version) throws Exception {
        this.version = version;
        dir = TestDirs.fresh("source-" + name);
        ca = new CertificateAuthority(dir.resolve("stores"), "source-ca");
        props.putAll(ca.issue("broker", "localhost", ALIAS).keyStore("PKCS12"));
        props.putAll(ca.root().trustStore("PKCS12"));
        props.put("log.retention.ms", "-1");
        props.put("num.network.threads", "1");
        props.put("auto.create.topics.enable", "false");
        if (!version.startsWith("2.")) {
            props.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
            props.put("super.users", "User:ANONYMOUS;User:admin");
        }
    }

    /** Adds a listener. The configs are given without the listener's prefix. */
    public void listener(String name, String securityProtocol, Map<String, String> configs) {
        listeners.put(name, new Listener(name, securityProtocol, Ports.free()));
        addresses.put(name, listeners.get(name).address());
        configs.forEach((key, value) -> props.put(prefix(name) + key, value));
    }

    /** Adds a SASL_SSL listener with SCRAM-SHA-512 as its only mechanism. */
    public void scramListener(String name) {
        listener(
                name,
                "SASL_SSL",
                Map.of(
                        "sasl.enabled.mechanisms",
                        "SCRAM-SHA-512",
                        "scram-sha-512.sasl.jaas.config",
                        Jaas.of(Jaas.SCRAM, Map.of())));
    }

    public void start() {
        start(List.of(), List.of());
    }

    public void start(List<String> jvmOptions, List<Path> jars) {
        List<String> options = new ArrayList<>(jvmOptions);
        options.add("-Djava.rmi.server.hostname=127.0.0.1");
        List<Listener> all = new ArrayList<>(listeners.values());
        for (int node = 2; node <= brokers; node++) {
            for (Listener first : listeners.values()) {
                Listener other = new Listener(node, first.name(), first.securityProtocol(), Ports.free());
                all.add(other);
                addresses.put(first.name(), addresses.get(first.name()) + "," + other.address());
            }
        }
        kafka = ForkedKafka.start(new ForkedKafka.Options(
                version, brokers, dir, props, heap, new ForkedKafka.Extensions(all, options, jars)));
        admin = Fill.admin(plaintext());
    }

    /** Starts several brokers, each with all listeners. */
    public void startCluster(int count) {
        brokers = count;
        heap = "320m";
        props.putIfAbsent("log.cleaner.dedupe.buffer.size", "8388608");
        start();
    }

    /** Kills the broker that leads the topic's first partition, and returns its number. */
    public int killLeader(String topic) {
        int leader = Fill.get(admin.describeTopics(List.of(topic)).allTopicNames())
                .get(topic)
                .partitions()
                .getFirst()
                .leader()
                .id();
        Announce.say("Killing broker " + leader + " of " + dir.getFileName());
        kafka.kill(leader);
        return leader;
    }

    public ForkedKafka process() {
        return kafka;
    }

    public Admin admin() {
        return admin;
    }

    public CertificateAuthority ca() {
        return ca;
    }

    public Path dir() {
        return dir;
    }

    public String plaintext() {
        return kafka.bootstrap();
    }

    public int port(String listener) {
        return listeners.get(listener).port();
    }

    /** The address and security protocol of a listener. */
    public ClientProperties endpoint(String name) {
        Listener listener = listeners.get(name);
        return ClientProperties.of("bootstrap.servers", addresses.get(name))
                .with("security.protocol", listener.securityProtocol());
    }

    /** The endpoint of a listener with a PEM trust store. */
    public ClientProperties client(String listener) throws Exception {
        return endpoint(listener).with(ca.root().trustStore("PEM"));
    }

    /** Creates a SCRAM-SHA-512 user and returns its client configuration. */
    public ClientProperties scramClient(String listener, String user) throws Exception {
        return client(listener).with(setPassword("SCRAM-SHA-512", user, Canary.password(user)));
    }

    /** Creates or replaces a SCRAM credential and returns the {@code sasl.*} configs that use it. */
    public Map<String, String> setPassword(String mechanism, String user, String password) {
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.fromMechanismName(mechanism), 4096);
        Fill.get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, info, password)))
                .all());
        awaitMetadata();
        return Map.of("sasl.mechanism", mechanism, "sasl.jaas.config", Jaas.password(Jaas.SCRAM, user, password));
    }

    /** Creates a topic with one record and lets the user mirror it. */
    public void topicFor(String user, String topic) {
        Fill.create(plaintext(), topic, 1, Map.of());
        Fill.one(plaintext(), topic);
        allow(user, topic);
    }

    public void allow(String user, String topic) {
        Fill.get(admin.createAcls(
                        List.of(acl(user, topic, AclOperation.READ), acl(user, topic, AclOperation.DESCRIBE_CONFIGS)))
                .all());
        awaitMetadata();
    }

    public void grant(String user, String topic, AclOperation operation) {
        Fill.get(admin.createAcls(List.of(acl(user, topic, operation))).all());
        awaitMetadata();
    }

    public void revoke(String user, String topic, AclOperation operation) {
        Fill.get(admin.deleteAcls(List.of(acl(user, topic, operation).toFilter()))
                .all());
        awaitMetadata();
    }

    /** Waits until each broker has applied all committed changes. It applies them in order, so a marker ACL proves that. */
    public void awaitMetadata() {
        AclBinding marker = acl("marker", UUID.randomUUID().toString(), AclOperation.DESCRIBE);
        Fill.get(admin.createAcls(List.of(marker)).all());
        DescribeAclsRequestData request =
                new DescribeAclsRequest.Builder(marker.toFilter()).build().data();
        try (RawKafka raw = new RawKafka(plaintext())) {
            for (String broker : plaintext().split(",", -1)) {
                Eventually.within(PROPAGATION)
                        .until(
                                () -> (DescribeAclsResponseData)
                                        raw.send(RawKafka.address(broker), ApiKeys.DESCRIBE_ACLS, (short) 1, request),
                                response -> !response.resources().isEmpty());
            }
        }
    }

    /** Replaces the PKCS12 key store of a running listener. */
    public void replaceCertificate(String listener, KeyMaterial certificate) throws Exception {
        String key = "ssl.keystore.location";
        ConfigEntry entry = new ConfigEntry(
                prefix(listener) + key, certificate.keyStore("PKCS12").get(key));
        Fill.get(admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.BROKER, "1"),
                        List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                .all());
    }

    /** Reads one of a listener's {@code socket-server-metrics} over JMX. */
    @SuppressWarnings("BanJNDI") // The address is that of the test's own child process.
    public double metric(String listener, String attribute) throws Exception {
        VirtualMachine broker =
                VirtualMachine.attach(Long.toString(kafka.process(1).pid()));
        try (JMXConnector connector =
                JMXConnectorFactory.connect(new JMXServiceURL(broker.startLocalManagementAgent()))) {
            MBeanServerConnection beans = connector.getMBeanServerConnection();
            Set<ObjectName> processors = beans.queryNames(
                    new ObjectName("kafka.server:type=socket-server-metrics,networkProcessor=*,listener=" + listener),
                    null);
            assertThat(processors)
                    .as("network threads of listener %s", listener)
                    .hasSize(1);
            return (Double) beans.getAttribute(processors.iterator().next(), attribute);
        } finally {
            broker.detach();
        }
    }

    private static AclBinding acl(String user, String topic, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    }

    private static String prefix(String listener) {
        return "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
    }

    @Override
    public void close() {
        if (kafka != null) {
            admin.close(Duration.ZERO);
            IntStream.rangeClosed(1, brokers).forEach(kafka::kill);
            kafka.close();
        }
    }

    /** Sets broker configs. Call it before {@link #start}. */
    public void configure(Map<String, String> configs) {
        props.putAll(configs);
    }
}
