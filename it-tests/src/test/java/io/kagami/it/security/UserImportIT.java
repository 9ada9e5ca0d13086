package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users come from a running Kafka to three secured nodes without their passwords, and log in after a failover. */
@FullTier
class UserImportIT {
    private static final int USERS = 200;
    private static final String TOPIC = "orders";
    private static final String MECHANISMS = "SCRAM-SHA-256,SCRAM-SHA-512";
    private static final int DELETED = 0;
    private static final int ROTATED = 1;

    private SecuredKafka kafka;
    private SecuredCluster kagami;

    private static String name(int user) {
        return "app" + user + "@corp";
    }

    private static ScramMechanism mechanism(int user) {
        return user % 2 == 0 ? ScramMechanism.SCRAM_SHA_256 : ScramMechanism.SCRAM_SHA_512;
    }

    private static UserScramCredentialAlteration credential(int user, String password) {
        return new UserScramCredentialUpsertion(
                name(user), new ScramCredentialInfo(mechanism(user), 4096), password + user);
    }

    private ClientProperties onSource(int user, String password) throws Exception {
        return kafka.client("APPS")
                .sasl(mechanism(user).mechanismName(), Jaas.password(Jaas.SCRAM, name(user), password + user));
    }

    private ClientProperties onKagami(int user, String password) throws Exception {
        return onSource(user, password)
                .with("bootstrap.servers", kagami.addresses().get(user % 3 + 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.4.0", "2.8.2"})
    void applicationsChangeOnlyTheAddress(String version) throws Exception {
        Assumptions.assumeTrue(Cli.works("kcat", "-V"), "kcat is not installed");
        try (SecuredKafka source = new SecuredKafka("user-import-" + version, version)) {
            kafka = source;
            startSource(version);
            kagami = SecuredCluster.stopped(
                    "user-import-" + version, kafka.ca(), Map.of("sasl.enabled.mechanisms", "PLAIN," + MECHANISMS));
            try (KagamiCluster nodes = kagami.nodes()) {
                nodes.start();
                nodes.awaitBrokers();
                importAndFailOver();
                assertLogins();
                assertThat(nodes.node(1).http("/metrics").body())
                        .doesNotContain("kagami_user_import_age_seconds{source=");
            }
        }
    }

    private void startSource(String version) throws Exception {
        String jaas = Jaas.of(Jaas.SCRAM, Map.of());
        kafka.listener(
                "APPS",
                "SASL_SSL",
                Map.of(
                        "sasl.enabled.mechanisms",
                        MECHANISMS,
                        "scram-sha-256.sasl.jaas.config",
                        jaas,
                        "scram-sha-512.sasl.jaas.config",
                        jaas));
        kafka.configure(
                version.startsWith("2.")
                        ? Map.of(
                                "authorizer.class.name",
                                "kafka.security.authorizer.AclAuthorizer",
                                "super.users",
                                "User:ANONYMOUS",
                                "zookeeper.session.timeout.ms",
                                "18000")
                        : Map.of("metadata.log.max.record.bytes.between.snapshots", "20000"));
        kafka.start();
        Fill.get(kafka.admin()
                .alterUserScramCredentials(IntStream.range(0, USERS)
                        .mapToObj(user -> credential(user, "first"))
                        .toList())
                .all());
        kafka.setPassword("SCRAM-SHA-512", "admin", "of the source");
        // This creates a znode without data, and children below it.
        Fill.get(kafka.admin()
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of("user", "CN=tls user", "client-id", "c")),
                        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e9)))))
                .all());
        kafka.topicFor("*", TOPIC);
        kafka.grant("*", TOPIC, AclOperation.WRITE);
        TestAcls.create(kafka.admin(), "ALLOW * WRITE TRANSACTIONAL_ID billing");
    }

    private void importAndFailOver() throws Exception {
        try (Operator operator = new Operator(kagami.client("admin", 1))) {
            operator.create("m", kafka.plaintext());
            operator.done(PrivateApi.START_MIRROR_TOPICS, "m", TOPIC);
            String old = kafka.dir().resolve("old.json").toString();
            Cli.kagami("users", "export", input(), "--output", old).ok();
            assertThat(importAs("app", "--file=" + old).err()).contains(Errors.CLUSTER_AUTHORIZATION_FAILED.name());
            assertThat(outcomes(importAs("admin", "--file=" + old)))
                    .isEqualTo(Map.of("CREATED", 200L, "SKIPPED_RESERVED", 1L));
            for (int user : List.of(DELETED, ROTATED)) {
                assertThat(logIn(onSource(user, "first"))).isEqualTo("ok");
                assertThat(logIn(onKagami(user, "first"))).isEqualTo("ok");
            }

            Fill.get(kafka.admin()
                    .alterUserScramCredentials(List.of(
                            new UserScramCredentialDeletion(name(DELETED), mechanism(DELETED)),
                            credential(ROTATED, "second")))
                    .all());
            assertThat(outcomes(importAs("admin", input())))
                    .isEqualTo(Map.of("DELETED", 1L, "UPDATED", 1L, "UNCHANGED", 198L, "SKIPPED_RESERVED", 1L));
            assertThat(importAs("admin", "--file=" + old).err()).contains(Errors.POLICY_VIOLATION.name());
            checkDuringTransaction();
            assertThat(kagami.nodes().node(1).http("/metrics").body())
                    .contains("kagami_user_import_age_seconds{source=");
            operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", TOPIC, "drain");
            kafka.process().kill(1);
        }
    }

    /** The check tries the transactional ID on Kafka, which must not end the running transaction. */
    private void checkDuringTransaction() throws Exception {
        ClientProperties application = onSource(2, "first").with("transactional.id", "billing");
        try (var producer = SecuredClients.producer(application)) {
            producer.initTransactions();
            producer.beginTransaction();
            Fill.get(producer.send(new ProducerRecord<>(TOPIC, Fill.bytes("open"))));
            Cli.Result check = Cli.kagami(
                    "mirrors",
                    "check",
                    "m",
                    "--json",
                    "--as",
                    application
                            .write(Files.createDirectory(kafka.dir().resolve("application")))
                            .toString(),
                    "--command-config",
                    kagami.client("admin").write(kafka.dir()).toString());
            assertThat(check.out())
                    .as(check.err())
                    .contains("PROVEN")
                    .doesNotContain("CLIENT_NOT_COMPARED", "CLIENT_LOGIN_FAILED", "CLIENT_RIGHTS_MISSING");
            producer.commitTransaction();
        }
    }

    /** For ZooKeeper, it runs the guide's command. */
    private String input() throws IOException {
        if (!kafka.process().version().startsWith("2.")) {
            return "--kafka-metadata=" + kafka.process().dataOf(1);
        }
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        String zooKeeper = Fill.get(
                        kafka.admin().describeConfigs(List.of(broker)).all())
                .get(broker)
                .get("zookeeper.connect")
                .value();
        KafkaTools.install(
                kafka.dir().resolve("zookeeper-shell.sh"),
                kafka.process().classPath(),
                "org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server");
        String script = new Guide("docs/mirror/logins.md")
                .code("Import users", "sh").stream()
                        .dropWhile(line -> !line.startsWith("zk()"))
                        .takeWhile(line -> !line.startsWith("kagami"))
                        .collect(Collectors.joining("\n"));
        assertThat(script).contains("zk1:2181");
        Cli.run(
                        "sh",
                        List.of(
                                "-c",
                                "cd \"$0\"; PATH=$PWD:$PATH\n" + script.replace("zk1:2181", zooKeeper),
                                kafka.dir().toString()))
                .ok();
        return "--zookeeper-export=" + kafka.dir().resolve("users.txt");
    }

    private Cli.Result importAs(String user, String input) throws IOException {
        Cli.Result result = Cli.kagami(
                "users",
                "import",
                input,
                "--prune",
                "--json",
                "--command-config",
                kagami.client(user).write(kafka.dir()).toString());
        assertThat(result.out() + result.err()).doesNotContain("stored_key");
        return result;
    }

    private static Map<Object, Long> outcomes(Cli.Result result) {
        List<?> users = (List<?>) ((Map<?, ?>) JsonText.read(result.ok().out())).get("users");
        return users.stream()
                .collect(Collectors.groupingBy(user -> ((Map<?, ?>) user).get("outcome"), Collectors.counting()));
    }

    private void assertLogins() throws Exception {
        for (int user = ROTATED; user < USERS; user++) {
            assertThat(logIn(onKagami(user, user == ROTATED ? "second" : "first")))
                    .as(name(user))
                    .isEqualTo("ok");
        }
        SecuredClients.write(onKagami(ROTATED, "second"), TOPIC, Fill.bytes("after the failover"));
        for (int user : List.of(2, 3, 4)) {
            assertThat(kcat(user).ok().out()).contains("after the failover");
        }
        for (int user : List.of(DELETED, ROTATED)) {
            assertThat(logIn(onKagami(user, "first"))).isEqualTo("SaslAuthenticationException");
            assertThat(kcat(user).exitCode()).isNotZero();
        }
    }

    private static String logIn(ClientProperties client) {
        try (var consumer = SecuredClients.consumer(client)) {
            return SecuredClients.outcome(consumer::listTopics);
        }
    }

    private Cli.Result kcat(int user) throws Exception {
        ClientProperties client = onKagami(user, "first");
        String arguments =
                "-C -e -o -1 -t %s -b %s -Xsecurity.protocol=SASL_SSL -Xsasl.mechanisms=%s -Xsasl.username=%s -Xsasl.password=first%d"
                        .formatted(TOPIC, client.address(), mechanism(user).mechanismName(), name(user), user);
        return Cli.run(
                "kcat",
                Stream.concat(
                                Stream.of(arguments.split(" ")),
                                Stream.of("-Xssl.ca.location=" + client.values().get("ssl.truststore.location")))
                        .toList());
    }
}
