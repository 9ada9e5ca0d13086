package io.kagami.it.vendors;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.CloudMock;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.LoopbackOnly;
import io.kagami.it.support.Operator;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.TokenServer;
import io.kagami.it.vendors.VendorProxy.Login;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The client files and server keys of the manual, with the vendors' own login libraries. Only TLS is left out. */
@FullTier
@ExtendWith(LoopbackOnly.class)
class VendorLoginsIT {
    private static final Guide GUIDE = new Guide("docs/mirror/sources.md");
    private static final String IAM = "Amazon MSK with IAM";
    private static final String CLIENT = "mirror";
    private static final String SECRET = Canary.password(CLIENT);
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private static List<String> jars;

    private Path dir;
    private Path plugins;
    private CloudMock cloud;
    private TokenServer tokens;
    private SourceKafka source;

    @BeforeAll
    static void download() {
        KafkaJars.classPath(Sources.NEWEST, progress -> {});
        jars = Stream.of("msk-iam", "google-login")
                .flatMap(library -> KafkaJars.classPath(library, progress -> {}).stream())
                .toList();
    }

    @BeforeEach
    void start() throws Exception {
        dir = TestDirs.fresh("vendor-logins-" + ProcessHandle.current().pid()).toAbsolutePath();
        plugins = Files.createDirectory(dir.resolve("plugins"));
        for (String jar : jars) {
            Files.createSymbolicLink(plugins.resolve(Path.of(jar).getFileName()), Path.of(jar));
        }
        cloud = new CloudMock();
        tokens = new TokenServer();
        source = SourceKafka.start(name("source"), SourceKafka.Spec.of(Sources.NEWEST));
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        tokens.close();
        cloud.close();
    }

    private String name(String role) {
        return dir.getFileName() + "-" + role;
    }

    private Stream<String> keys(String section) {
        return GUIDE.code(section, "properties").stream()
                .map(line -> line.replace("SASL_SSL", "SASL_PLAINTEXT")
                        .replace("/opt/kagami/plugins", plugins.toString())
                        .replace("ROLE_ARN", CloudMock.ROLE_ARN)
                        .replace("TOKEN_URL", tokens.tokenUrl())
                        .replace("CLIENT_ID", CLIENT)
                        .replace("SECRET", SECRET));
    }

    private String clientFile(String section, VendorProxy proxy, String... more) throws IOException {
        List<String> lines = Stream.of(
                        Stream.of("bootstrap.servers=" + proxy.bootstrap()),
                        keys(section).filter(line -> !line.startsWith("mirror.")),
                        Stream.of(more))
                .flatMap(each -> each)
                .toList();
        return Files.write(Files.createTempFile(dir, "client", ".properties"), lines)
                .toString();
    }

    private KagamiProcess kagamiFor(List<String> sections) {
        // A node without an authorizer does not push with a mirror's login.
        Map<String, String> config = new HashMap<>(Map.of(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users", "User:ANONYMOUS"));
        sections.stream()
                .flatMap(this::keys)
                .filter(line -> line.startsWith("mirror."))
                .map(line -> line.split("=", 2))
                .forEach(pair ->
                        config.merge(pair[0], pair[1], (one, other) -> one.equals(other) ? one : one + "," + other));
        return KagamiProcess.stopped(name("kagami"), config);
    }

    private void fill(String topic) {
        Fill.create(source.bootstrap(), topic, 1, Map.of());
        Fill.batches(source.bootstrap(), topic, 1, 2);
    }

    private static void createMirror(KagamiProcess kagami, String mirror, String file) {
        Cli.kagami("mirrors", "create", mirror, "--mirror-config", file, "--bootstrap-server", kagami.bootstrap())
                .ok();
    }

    private static boolean hasRole(Login login) {
        return login.mechanism().equals("AWS_MSK_IAM") && login.message().contains(CloudMock.ROLE_KEY);
    }

    /** The decoded last part of the token. Amazon's has only one. */
    private static String signedPart(Login login) {
        String part = login.message().replaceFirst("(?s).*auth=Bearer (?:[^.\1]*\\.)*([^\1]*)\1.*", "$1");
        return login.mechanism().equals("OAUTHBEARER")
                ? new String(Base64.getUrlDecoder().decode(part), UTF_8)
                : "";
    }

    @Test
    void everyLoginOfTheManualMirrorsATopic() throws Exception {
        Map<String, Predicate<Login>> expected = new LinkedHashMap<>();
        expected.put(IAM, VendorLoginsIT::hasRole);
        expected.put("Amazon MSK with IAM tokens", login -> signedPart(login).contains(CloudMock.ROLE_KEY));
        expected.put(
                "Google Managed Service for Apache Kafka",
                login -> signedPart(login).equals(GoogleAccount.ACCESS_TOKEN));
        expected.put("Confluent Cloud with an API key", new Login("PLAIN", "\0API_KEY\0" + SECRET)::equals);
        expected.put(
                "Confluent Cloud with OAuth",
                login -> login.message().contains("\1logicalCluster=lkc-12345\1")
                        && login.message().contains("\1identityPoolId=pool-abcd\1"));
        expected.put(
                "Azure Event Hubs",
                login -> login.message().startsWith("\0$ConnectionString\0Endpoint=sb://")
                        && login.message().endsWith(";SharedAccessKey=" + SECRET));

        try (GoogleAccount google = new GoogleAccount();
                KagamiProcess kagami = kagamiFor(List.copyOf(expected.keySet()))) {
            kagami.environment(google.environment(dir)).start();
            for (Map.Entry<String, Predicate<Login>> service : expected.entrySet()) {
                String name = service.getKey().replace(' ', '-');
                fill(name);
                try (VendorProxy proxy = new VendorProxy(source.bootstrap(), Profile.KAFKA);
                        Operator operator = new Operator(kagami)) {
                    proxy.admit(service.getValue(), Duration.ZERO);
                    createMirror(
                            kagami,
                            name,
                            clientFile(service.getKey(), proxy, "topics.include=" + name, "acls.exclude=*"));
                    Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(name));
                    assertThat(proxy.logins()).as(name).isNotEmpty().allMatch(service.getValue());
                    operator.done(PrivateApi.STOP_MIRROR_TOPICS, name, name);
                    operator.delete(name);
                }
            }
            assertThat(tokens.tokensIssuedTo(CLIENT)).isPositive();
            assertThat(kagami.logText()).doesNotContain(SECRET, CloudMock.SECRET, GoogleAccount.ACCESS_TOKEN);
        }
    }

    private void commitAndAwaitSync(KagamiProcess kagami, long offset) {
        TopicPartition orders = new TopicPartition("orders", 0);
        try (Admin atSource = Fill.admin(source.bootstrap());
                Admin atKagami = Fill.admin(kagami.bootstrap())) {
            Eventually.succeeds(
                    PATIENCE,
                    () -> Fill.get(
                            atSource.alterConsumerGroupOffsets("billing", Map.of(orders, new OffsetAndMetadata(offset)))
                                    .all()));
            Eventually.succeeds(
                    PATIENCE,
                    () -> assertThat(Fill.get(atKagami.listConsumerGroupOffsets("billing")
                                            .partitionsToOffsetAndMetadata())
                                    .get(orders))
                            .returns(offset, OffsetAndMetadata::offset));
        }
    }

    @Test
    void aRoleIsAssumedOnceForTheSyncsAndThePushOfAMirror() throws Exception {
        fill("orders");
        try (VendorProxy proxy = new VendorProxy(source.bootstrap(), Profile.KAFKA);
                KagamiProcess kagami = kagamiFor(List.of(IAM))) {
            proxy.admit(VendorLoginsIT::hasRole, Duration.ofSeconds(3));
            kagami.start();
            createMirror(
                    kagami,
                    "m",
                    clientFile(IAM, proxy, "topics.include=orders", "groups.sync.interval.ms=1000", "acls.exclude=*"));
            commitAndAwaitSync(kagami, 3);
            int logins = proxy.logins().size();
            cloud.stopSts();

            proxy.disconnect();
            commitAndAwaitSync(kagami, 7);
            try (Operator operator = new Operator(kagami)) {
                operator.done(PrivateApi.STOP_MIRROR_TOPICS, "m", "orders", "drain");
                Fill.one(kagami.bootstrap(), "orders");
                operator.done(PrivateApi.PUSH_MIRROR_TOPICS, "m", "orders");
            }
            Eventually.mirrored(PATIENCE, kagami.bootstrap(), source.bootstrap(), List.of("orders"));
            assertThat(proxy.logins()).hasSizeGreaterThan(logins).allMatch(VendorLoginsIT::hasRole);
            assertThat(cloud.stsCalls()).isEqualTo(1);

            cloud.restoreSts();
            Cli.kagami(
                            "configs",
                            "alter",
                            "--entity-type=cluster-mirrors",
                            "--entity-name=m",
                            "--add-config=request.timeout.ms=20000",
                            "--bootstrap-server=" + kagami.bootstrap())
                    .ok();
            Eventually.within(PATIENCE).until(() -> cloud.stsCalls() > 1);
        }
    }

    @Test
    void aMoveLoadsTheLibraryForBothSidesFromOneVariable() throws Exception {
        fill("orders");
        try (SourceKafka target = SourceKafka.start(name("target"), SourceKafka.Spec.of(Sources.NEWEST));
                VendorProxy from = new VendorProxy(source.bootstrap(), Profile.KAFKA);
                VendorProxy to = new VendorProxy(target.bootstrap(), Profile.KAFKA)) {
            from.admit(VendorLoginsIT::hasRole, Duration.ZERO);
            to.admit(VendorLoginsIT::hasRole, Duration.ZERO);
            Cli.run(
                            Checkout.distribution().resolve("bin/kagami").toString(),
                            List.of(
                                    "move",
                                    "--from-config=" + clientFile(IAM, from),
                                    "--to-config=" + clientFile(IAM, to),
                                    "--topics=orders",
                                    "--dir=" + dir.resolve("move"),
                                    "--yes",
                                    "--finish"),
                            Map.of("KAGAMI_PLUGIN_PATH", plugins.toString(), "KAGAMI_CDS", "off"),
                            180)
                    .ok();
            assertThat(Eventually.ends(target.bootstrap(), List.of("orders"))).containsEntry("orders-0", 10L);
            assertThat(cloud.stsCalls())
                    .as("the command and its node log in to each side")
                    .isBetween(2, 4);
        }
    }
}
