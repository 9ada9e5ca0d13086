package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.TestAcls;
import io.kagami.it.support.security.plugin.ServiceBuilder;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Checks the logins between two brokers in this JVM. Their plaintext listeners serve the operator. */
class LoginCheckIT {
    private static final String SCRAM = "SCRAM-SHA-512";

    private final Clusters clusters = Clusters.overNetty();
    private final Path dir = TestDirs.fresh("login-check");
    private CertificateAuthority ca;
    private Side source;
    private Side destination;
    private String output;

    private final class Side implements AutoCloseable {
        final String plaintext = "127.0.0.1:" + Ports.free();
        final String sasl = "127.0.0.1:" + Ports.free();
        final String tls = "127.0.0.1:" + Ports.free();
        final EmbeddedBroker broker;
        final Admin admin;

        Side(String name) throws Exception {
            this(name, Map.of());
        }

        Side(String name, Map<String, String> overrides) throws Exception {
            Map<String, String> configs =
                    new HashMap<>(ca.issue(name, "localhost", "127.0.0.1").keyStore("PKCS12"));
            configs.putAll(ca.root().trustStore("JKS"));
            configs.putAll(Map.of(
                    "listeners", "PLAINTEXT://" + plaintext + ",SASL_PLAINTEXT://" + sasl + ",SSL://" + tls,
                    "sasl.enabled.mechanisms", SCRAM,
                    "ssl.client.auth", "required",
                    "ssl.principal.mapping.rules", "RULE:^CN=([^,]*).*$/$1/",
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users", "User:ANONYMOUS"));
            configs.putAll(overrides);
            broker = new EmbeddedBroker(
                    name, configs.entrySet().stream().map(Object::toString).toArray(String[]::new));
            admin = Fill.admin(plaintext);
        }

        void setPassword(String user, String seed) {
            Fill.get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                            user, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096), Canary.password(seed))))
                    .all());
        }

        @Override
        public void close() {
            admin.close(Duration.ZERO);
            broker.close();
        }
    }

    @Test
    void theCheckTellsWhoCanLogInAndNeverBlocksTheFailover() throws Exception {
        ca = new CertificateAuthority(dir, "ca");
        try (Side kagami = new Side("login-destination")) {
            destination = kagami;
            try (Side other = new Side("login-source")) {
                source = other;
                startMirror();
                checkUsers();
                tryFiles();
                turnAclSyncOff();
            }
            assertThat(check("--as", scramFile("app")))
                    .containsEntry("User:app", "UNPROVEN")
                    .containsEntry("User:late", "LOCKED_OUT");
            assertThat(codes())
                    .contains("LOGINS_UNKNOWN", "CLIENT_NOT_COMPARED")
                    .doesNotContain("CLIENT_LOGIN_FAILED");
            assertThat(mirrors("failover", "--topics", "all", "--yes"))
                    .as(output)
                    .isZero();
        }
    }

    @Test
    void aPrincipalBuilderLeavesTheCredentialsVisible() throws Exception {
        ca = new CertificateAuthority(dir, "ca");
        try (Side kagami = new Side(
                        "builder-destination",
                        Map.of(
                                "listener.name.sasl_plaintext.principal.builder.class",
                                ServiceBuilder.class.getName()));
                Side other = new Side("builder-source")) {
            destination = kagami;
            source = other;
            startMirror();
            source.setPassword("idle", "idle");
            assertThat(check()).containsEntry("User:app", "LOCKED_OUT");
            importUser("prod", "app");
            destination.setPassword("idle", "idle");
            assertThat(check()).containsEntry("User:app", "UNPROVEN");
            assertThat(codes()).doesNotContain("MISSING_CREDENTIALS");
            importUser("elsewhere", "device");
            check();
            assertThat(codes()).as("with a user of another source").doesNotContain("EXTRA_CREDENTIALS");
        }
    }

    @Test
    @FullTier
    void anImportedUserIsCheckedThroughAnOutageARestartAndAFailover() throws Exception {
        ca = new CertificateAuthority(dir, "ca");
        try (Side kagami = new Side("outage-destination", Map.of("ssl.principal.mapping.rules", "DEFAULT"))) {
            destination = kagami;
            try (Side other = new Side("outage-source")) {
                source = other;
                startMirror();
                importUser("prod", "app");
                compareRights();
                tryDuringTransaction(source);
            }
            assertThat(check("--as", scramFile("app"))).as(output).containsEntry("User:app", "PROVEN");
            assertThat(check("--as", scramFile("wrong"))).containsEntry("User:app", "LOCKED_OUT");
            destination.broker.restart();
            Eventually.succeeds(
                    SecuredClients.SOON, () -> assertThat(check()).containsEntry("User:device", "LOCKED_OUT"));
            assertThat(mirrors("failover", "--topics", "all", "--yes"))
                    .as(output)
                    .isZero();
            mirrors("receipt");
            assertThat(output).contains("CREDENTIALS_UNKNOWN");
            assertThat(check()).as(output).containsEntry("User:device", "LOCKED_OUT");
            tryDuringTransaction(destination);
            assertThat(mirrors("check", "--as", scramFile("app"))).as(output).isZero();
            TestAcls.create(destination.admin, "DENY app WRITE TRANSACTIONAL_ID t1");
            assertThat(mirrors("check", "--as", scramFile("app"))).isOne();
            assertThat(codes()).contains("CLIENT_RIGHTS_DENIED");
        }
    }

    @Test
    @FullTier
    void aFileIsTriedUnderThePrincipalMapAndThePrefix() throws Exception {
        ca = new CertificateAuthority(dir, "ca");
        try (Side kagami = new Side("renames-destination");
                Side other = new Side("renames-source")) {
            destination = kagami;
            source = other;
            startMirror("acls.principal.map", "User:app -> User:billing");
            destination.setPassword("billing", "billing");
            String billing = scram("billing").write(dir).toString();
            assertThat(check("--as", billing)).as(output).containsEntry("User:billing", "PROVEN");
            destination.setPassword("billing", "changed");
            assertThat(check("--as", billing)).as(output).containsEntry("User:billing", "LOCKED_OUT");
        }
        try (Side kagami = new Side("prefix-destination");
                Side other = new Side("prefix-source")) {
            destination = kagami;
            source = other;
            startMirror("topics.prefix", "eu.");
            destination.setPassword("app", "app");
            String app = scram("app").write(dir).toString();
            TestAcls.create(destination.admin, "ALLOW app READ TOPIC eu.orders");
            assertThat(check("--as", app)).as(output).containsEntry("User:app", "LOCKED_OUT");
            assertThat(codes()).containsExactly("CLIENT_RIGHTS_MISSING");
            TestAcls.create(destination.admin, "ALLOW app WRITE TOPIC eu.orders");
            assertThat(check("--as", app)).as(output).containsEntry("User:app", "PROVEN");
            assertThat(codes()).isEmpty();
        }
    }

    private void compareRights() throws IOException {
        String bare = scram("app").write(dir).toString();
        for (String deny : List.of(
                "DENY app READ GROUP billing", "DENY * READ GROUP *", "DENY app DESCRIBE TRANSACTIONAL_ID t1")) {
            TestAcls.create(destination.admin, deny);
            assertThat(check()).as(deny).containsEntry("User:app", "UNPROVEN");
            assertThat(output)
                    .contains(deny.endsWith("t1") ? "DESCRIBE on TRANSACTIONAL_ID t1" : "READ on GROUP billing");
            assertThat(check("--as", bare)).as(deny).containsEntry("User:app", "UNPROVEN");
            assertThat(codes()).contains("LOGIN_RIGHTS_MISSING");
            TestAcls.delete(destination.admin, deny);
        }
        TestAcls.create(destination.admin, "DENY app ALL GROUP foreign");
        assertThat(check()).as(output).containsEntry("User:app", "PROVEN");
    }

    private void tryDuringTransaction(Side side) throws IOException {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", side.plaintext, "transactional.id", "t1"),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", "open"));
            producer.flush();
            assertThat(check("--as", scramFile("app"))).as(output).containsEntry("User:app", "PROVEN");
            producer.commitTransaction();
        }
    }

    private void importUser(String cluster, String user) throws IOException {
        Path secret = Files.write(
                dir.resolve(user + ".yaml"),
                List.of(
                        "kind: Secret",
                        "data:",
                        "  password: "
                                + Base64.getEncoder()
                                        .encodeToString(Canary.password(user).getBytes(StandardCharsets.UTF_8)),
                        "metadata:",
                        "  labels: {strimzi.io/cluster: " + cluster + ", strimzi.io/kind: KafkaUser}",
                        "  name: " + user,
                        "  namespace: kafka",
                        "  ownerReferences: [{kind: KafkaUser, name: " + user + "}]",
                        "  resourceVersion: \"7\""));
        assertThat(run("users import", "--secrets", secret.toString()))
                .as(output)
                .isZero();
    }

    private void startMirror() throws IOException {
        startMirror(scram("mirror"));
    }

    private void startMirror(String key, String value) throws IOException {
        startMirror(scram("mirror").with(key, value));
    }

    private void startMirror(ClientProperties config) throws IOException {
        Fill.create(source.plaintext, "orders", 1, Map.of());
        source.setPassword("mirror", "mirror");
        source.setPassword("app", "app");
        TestAcls.create(
                source.admin,
                "ALLOW mirror ALL TOPIC *",
                "ALLOW mirror ALL GROUP *",
                "ALLOW mirror DESCRIBE CLUSTER kafka-cluster",
                "ALLOW app READ TOPIC orders",
                "ALLOW app WRITE TOPIC orders",
                "ALLOW app READ GROUP billing",
                "ALLOW app WRITE TRANSACTIONAL_ID t1",
                "ALLOW device READ TOPIC orders",
                "ALLOW stranger READ TOPIC other",
                "ALLOW banned READ TOPIC orders",
                "DENY banned ALL TOPIC *");
        assertThat(mirrors("create", "--mirror-config", config.write(dir).toString()))
                .as(output)
                .isZero();
        assertThat(mirrors("start", "--topics", ".*orders")).as(output).isZero();
    }

    private void checkUsers() {
        assertThat(check()).isEqualTo(Map.of("User:app", "LOCKED_OUT", "User:device", "UNPROVEN"));
        assertThat(codes()).containsExactlyInAnyOrder("MISSING_CREDENTIALS", "LOGIN_UNPROVEN", "LOGINS_UNKNOWN");
        assertThat(mirrors("check")).isEqualTo(ExitCode.FAILED);
        TestAcls.create(source.admin, "ALLOW mirror DESCRIBE_CONFIGS CLUSTER kafka-cluster");
        destination.setPassword("app", "outdated");
        assertThat(check()).containsEntry("User:app", "UNPROVEN");
        assertThat(codes()).containsOnly("LOGIN_UNPROVEN");
        Eventually.succeeds(
                SecuredClients.SOON,
                () -> assertThat(mirrors("check")).as(output).isZero());
    }

    private void tryFiles() throws Exception {
        assertThat(check("--as", scramFile("app"))).as(output).containsEntry("User:app", "LOCKED_OUT");
        assertThat(check("--as", scramFile("outdated")))
                .as("a file that the source refuses")
                .containsEntry("User:app", "UNPROVEN");
        destination.setPassword("app", "app");
        try (ServerSocketChannel third = ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.free()))) {
            Path librdkafka = Files.write(
                    dir.resolve("kcat.conf"),
                    List.of(
                            "metadata.broker.list=127.0.0.1:" + third.socket().getLocalPort(),
                            "security.protocol=sasl_plaintext",
                            "sasl.mechanisms=" + SCRAM,
                            "sasl.username=app",
                            "sasl.password=" + Canary.password("app")));
            Path device = ClientProperties.of("security.protocol", "SSL")
                    .with(ca.root().trustStore("PEM"))
                    .with(ca.issue("device").keyStore("PKCS12"))
                    .write(dir);
            assertThat(check("--as", scramFile("app"), "--as", librdkafka.toString(), "--as", device.toString()))
                    .as(output)
                    .isEqualTo(Map.of("User:app", "PROVEN", "User:device", "PROVEN"));
            assertThat(codes()).isEmpty();
            third.configureBlocking(false);
            assertThat(third.accept())
                    .as("a connection to the file's own address")
                    .isNull();
        }
        for (String deny : List.of(
                "DENY app WRITE TOPIC orders", "DENY app ALL GROUP billing", "DENY app WRITE TRANSACTIONAL_ID t1")) {
            TestAcls.create(destination.admin, deny);
            assertThat(check("--as", scramFile("app"))).as(output).containsEntry("User:app", "LOCKED_OUT");
            assertThat(codes()).contains("CLIENT_RIGHTS_MISSING");
            TestAcls.delete(destination.admin, deny);
        }
        assertThat(mirrors("check", "--as", scramFile("app"), "--listener", "typo"))
                .isEqualTo(ExitCode.WRONG_USAGE);
    }

    private void turnAclSyncOff() {
        assertThat(run(
                        "configs alter --entity-type cluster-mirrors --entity-name m",
                        "--add-config",
                        "acls.exclude=*,logins.exclude=dev.*"))
                .as(output)
                .isZero();
        source.setPassword("late", "late");
        TestAcls.create(source.admin, "ALLOW late READ TOPIC orders");
        assertThat(check()).isEqualTo(Map.of("User:app", "UNPROVEN", "User:late", "LOCKED_OUT"));
        assertThat(codes()).contains("MISSING_CREDENTIALS");
        destination.setPassword("late", "late");
        assertThat(check()).containsEntry("User:late", "LOCKED_OUT");
        assertThat(codes()).contains("LOGIN_WITHOUT_RIGHTS");
    }

    private ClientProperties scram(String user) {
        return ClientProperties.of("bootstrap.servers", source.sasl)
                .with("security.protocol", "SASL_PLAINTEXT")
                .sasl(SCRAM, Jaas.password(Jaas.SCRAM, user, Canary.password(user)));
    }

    private String scramFile(String seed) throws IOException {
        return scram("app")
                .sasl(SCRAM, Jaas.password(Jaas.SCRAM, "app", Canary.password(seed)))
                .with("group.id", "billing")
                .with("transactional.id", "t1")
                .with("billing.currency", "EUR")
                .write(dir)
                .toString();
    }

    private int mirrors(String action, String... options) {
        return run("mirrors " + action + " m --json", options);
    }

    private int run(String command, String... options) {
        String[] arguments = Stream.concat(
                        Stream.of((command + " --bootstrap-server " + destination.plaintext).split(" ")),
                        Stream.of(options))
                .toArray(String[]::new);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = Shell.commandLine(
                        Screen.plain(new PrintWriter(out, true), new PrintWriter(err, true)), clusters, arguments)
                .execute(arguments);
        assertThat(Canary.findIn(out + "\n" + err)).isEmpty();
        output = (out.toString().isEmpty() ? err : out).toString();
        return exitCode;
    }

    /** Returns the state of each principal. */
    private Map<Object, Object> check(String... options) {
        mirrors("check", options);
        assertThat(output).startsWith("{");
        return rows(((Map<?, ?>) JsonText.read(output)).get("logins"), "principals")
                .collect(Collectors.toMap(row -> row.get("principal"), row -> row.get("state")));
    }

    private List<String> codes() {
        return rows(JsonText.read(output), "findings")
                .filter(row -> row.get("kind").equals("LOGINS"))
                .map(row -> (String) row.get("code"))
                .toList();
    }

    private static Stream<Map<?, ?>> rows(Object parent, String key) {
        return ((List<?>) ((Map<?, ?>) parent).get(key)).stream().map(row -> (Map<?, ?>) row);
    }
}
