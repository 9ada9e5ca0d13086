package io.kagami.it.vendors;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rights that a managed source keeps outside its ACLs, gives to groups, or gives to accounts whose names no login has. */
@FullTier
class ManagedRightsIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String SCRAM = "SCRAM-SHA-512";
    private static final String APPS = "127.0.0.1:" + Ports.free();

    private static SecuredKafka source;
    private static KagamiProcess node;
    private static Commands kagami;

    @BeforeAll
    static void start() throws Exception {
        source = new SecuredKafka("managed-rights", Sources.NEWEST);
        source.start();
        node = KagamiProcess.stopped(
                "managed-rights",
                Map.of(
                        "sasl.enabled.mechanisms", SCRAM,
                        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users", "User:ANONYMOUS",
                        "mirror.metadata.refresh.interval.ms", "1000"));
        node.configure("listeners", "PLAINTEXT://" + node.bootstrap() + ",SASL_PLAINTEXT://" + APPS);
        node.start();
        kagami = new Commands(node.bootstrap());
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
        try (Admin admin = Fill.admin(node.bootstrap())) {
            Fill.get(admin.alterUserScramCredentials(Stream.of("billing", "contractor")
                            .<UserScramCredentialAlteration>map(
                                    user -> new UserScramCredentialUpsertion(user, info, Canary.password(user)))
                            .toList())
                    .all());
        }
    }

    @AfterAll
    static void stop() {
        node.close();
        source.close();
    }

    private static boolean mayRead(String user, String topic) {
        Map<String, Object> login = Map.of(
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                SCRAM,
                "sasl.jaas.config",
                Jaas.password(Jaas.SCRAM, user, Canary.password(user)));
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(APPS, login)) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return !Reading.poll(consumer, 1).isEmpty();
        } catch (TopicAuthorizationException denied) {
            return false;
        }
    }

    /** Creates the topic and its ACLs, and a mirror of the same name. Returns the plan. */
    private static Commands.Output mirror(VendorProxy proxy, String topic, String... acls) throws IOException {
        Fill.create(source.plaintext(), topic, 1, Map.of());
        Fill.one(source.plaintext(), topic);
        TestAcls.create(source.admin(), acls);
        Eventually.succeeds(
                SOON,
                () -> assertThat(TestAcls.list(source.admin()))
                        .containsAll(Stream.of(acls).map(TestAcls::parse).toList()));
        Path file = Commands.mirrorFile(
                proxy,
                "topics.include=" + topic,
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config=" + Jaas.password(Jaas.PLAIN, "mirror", Canary.password("mirror")));
        Commands.Output plan = kagami.mirrors("plan " + topic + " --mirror-config " + file);
        kagami.mirrors("create " + topic + " --mirror-config " + file).exitsWith(0);
        return plan.exitsWith(0);
    }

    private static void awaitErrors(String mirror, StatusCode... codes) {
        Eventually.succeeds(SOON, () -> {
            Commands.Output check = kagami.mirrors("check " + mirror).exitsWith(codes.length == 0 ? 0 : 1);
            assertThat(check.findings("ERROR"))
                    .as(check.text())
                    .containsExactlyInAnyOrderElementsOf(
                            Stream.of(codes).map(Enum::name).toList());
        });
    }

    private static void end(String mirror) {
        kagami.mirrors("failover " + mirror + " --topics all --yes").exitsWith(0);
        kagami.mirrors("delete " + mirror + " --yes").exitsWith(0);
    }

    /** The first has an empty listing, and the second none. The mirror's own right and a right to describe help no application. */
    @ParameterizedTest
    @EnumSource(names = {"KAFKA", "MSK_SERVERLESS"})
    void rightsOutsideAclsFailTheCheckUntilTheDestinationHasThem(Profile profile) throws IOException {
        String topic = "outside-" + profile;
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), profile)) {
            Commands.Output plan =
                    mirror(proxy, topic, "ALLOW mirror READ TOPIC " + topic, "ALLOW billing DESCRIBE TOPIC " + topic);
            assertThat(plan.findings("WARNING")).contains(StatusCode.TOPICS_WITHOUT_RIGHTS.name());
            awaitErrors(topic, StatusCode.TOPICS_WITHOUT_RIGHTS);
            assertThat(mayRead("billing", topic)).isFalse();

            kagami.run("acls add --allow-principal User:billing --operation Read --topic " + topic)
                    .exitsWith(0);
            awaitErrors(topic);
            kagami.mirrors("verify " + topic).exitsWith(0);
            end(topic);
            assertThat(mayRead("billing", topic)).isTrue();
        }
    }

    @Test
    void theAclsOfGroupsFailTheCheckUntilTheirMembersAreMapped() throws IOException {
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.REDPANDA)) {
            Commands.Output plan = mirror(
                    proxy,
                    "payroll",
                    "ALLOW * READ TOPIC payroll",
                    "ALLOW Group:finance WRITE TOPIC payroll",
                    "DENY RedpandaRole:contractors ALL TOPIC payroll");
            assertThat(plan.findings("WARNING")).contains(StatusCode.ACLS_WITHOUT_EFFECT.name());
            awaitErrors("payroll", StatusCode.ACLS_WITHOUT_EFFECT, StatusCode.LOGIN_IMPOSSIBLE);
            assertThat(kagami.mirrors("verify payroll").exitsWith(1).findings("ERROR"))
                    .containsExactly(StatusCode.ACLS_WITHOUT_EFFECT.name());

            kagami.alter("payroll", "acls.principal.map=RedpandaRole:contractors -> contractor")
                    .exitsWith(1);
            kagami.alter(
                            "payroll",
                            "acls.principal.map=RedpandaRole:contractors -> User:mistyped; Group:finance -> User:billing")
                    .exitsWith(0);
            awaitErrors("payroll", StatusCode.DENY_WITHOUT_LOGIN);
            kagami.alter(
                            "payroll",
                            "acls.principal.map=RedpandaRole:contractors -> User:contractor; Group:finance -> User:billing")
                    .exitsWith(0);
            awaitErrors("payroll");
            kagami.mirrors("verify payroll").exitsWith(0);
            end("payroll");
            assertThat(mayRead("contractor", "payroll")).isFalse();
            assertThat(mayRead("billing", "payroll")).isTrue();
        }
    }

    @Test
    void anAccountThatIsOnlyDeniedFailsTheCheckUntilItIsMapped() throws IOException {
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.WARPSTREAM)) {
            mirror(proxy, "open", "ALLOW * READ TOPIC open", "DENY sa-999 READ TOPIC open");
            awaitErrors("open", StatusCode.DENY_WITHOUT_LOGIN);

            kagami.alter("open", "acls.principal.map=User:sa-999 -> User:contractor")
                    .exitsWith(0);
            awaitErrors("open");
            end("open");
            assertThat(mayRead("contractor", "open")).isFalse();
            assertThat(mayRead("billing", "open")).isTrue();
        }
    }

    @Test
    void aMoveRefusesToCopyTheAclsOfGroupsAndNamesTheTopicsThatNobodyMayUse() throws IOException {
        List.of("of-group", "of-nobody").forEach(topic -> Fill.create(source.plaintext(), topic, 1, Map.of()));
        TestAcls.create(source.admin(), "ALLOW * READ TOPIC of-group", "DENY Group:interns ALL TOPIC of-group");
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.REDPANDA)) {
            assertThat(MoveRun.fresh("of-group")
                            .begin(proxy.bootstrap(), node.bootstrap(), "of-group", "--acls", "--dry-run")
                            .refused())
                    .containsExactly("ACLS_MISSING");
        }
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.MSK_SERVERLESS)) {
            assertThat(MoveRun.fresh("of-nobody")
                            .begin(proxy.bootstrap(), node.bootstrap(), "of-nobody", "--dry-run")
                            .values("warnings", "code"))
                    .contains("ACLS_MISSING");
        }
    }

    @Test
    void theOffsetsOfMskConnectAreNamedUntilTheyAreMirrored() throws IOException {
        String topic = "__amazon_msk_connect_offsets_orders_1";
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.KAFKA)) {
            Fill.create(source.plaintext(), topic, 1, Map.of());
            Fill.one(source.plaintext(), topic);
            Path file =
                    Commands.mirrorFile(proxy, "topics.include=__amazon.*", "topics.exclude=__.*", "logins.exclude=.*");
            String warning = StatusCode.CONNECT_OFFSETS_EXCLUDED.name();
            assertThat(kagami.mirrors("plan connect --mirror-config " + file).findings("WARNING"))
                    .contains(warning);
            kagami.mirrors("create connect --mirror-config " + file).exitsWith(0);
            assertThat(kagami.mirrors("check connect").findings("ERROR")).contains(warning);
            kagami.alter("connect", "topics.exclude=__amazon_msk_canary.*").exitsWith(0);
            awaitErrors("connect");
            assertThat(kagami.mirrors("check connect").findings("WARNING")).doesNotContain(warning);
            Eventually.mirrored(SOON, source.plaintext(), node.bootstrap(), List.of(topic));
            end("connect");
        }
    }

    @Test
    void accountsAreListedByTheirResourceIdsAndMappedToLogins() throws IOException {
        try (VendorProxy proxy = new VendorProxy(source.plaintext(), Profile.CONFLUENT_CLOUD)) {
            mirror(proxy, "invoices", "ALLOW sa-4711 ALL TOPIC invoices");
            MoveRun.commit(source.plaintext(), "invoicing", "invoices", 1);
            assertThat(kagami.mirrors("plan invoices").exitsWith(0).supported())
                    .contains("forwarding")
                    .doesNotContain("cut");
            awaitErrors("invoices", StatusCode.LOGIN_IMPOSSIBLE);

            kagami.alter("invoices", "acls.principal.map=User:sa-4711 -> User:billing")
                    .exitsWith(0);
            awaitErrors("invoices");
            kagami.mirrors("verify invoices").exitsWith(0);
            end("invoices");
            assertThat(mayRead("billing", "invoices")).isTrue();
            assertThat(mayRead("contractor", "invoices")).isFalse();
            assertThat(MoveRun.committed(node.bootstrap(), "invoicing")).hasSize(1);
        }
    }
}
