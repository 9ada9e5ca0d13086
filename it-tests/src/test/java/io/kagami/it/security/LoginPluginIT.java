package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.PluginJar;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.it.support.security.plugin.DirectoryHandler;
import io.kagami.it.support.security.plugin.ServiceBuilder;
import java.io.EOFException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Callback handlers and a principal builder from a jar, with default settings. No secret in their exceptions may reach a log. */
@FullTier
class LoginPluginIT {
    private static final String PASSWORD = Canary.password("directory");
    private static final String BUILDER = "principal.builder.class";
    private static final Duration SOON = Duration.ofSeconds(60);

    @AutoClose
    private static SecuredKagami kagami;

    @AutoClose("shutdownNow")
    private final ExecutorService clients = Executors.newCachedThreadPool();

    @BeforeAll
    static void start() throws Exception {
        String builder = ServiceBuilder.class.getName();
        Map<String, String> sasl = Map.of(
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                "plain.sasl.server.callback.handler.class",
                DirectoryHandler.class.getName(),
                "scram-sha-256.sasl.server.callback.handler.class",
                DirectoryHandler.class.getName(),
                "connections.max.reauth.ms",
                "600000",
                BUILDER,
                builder);
        kagami = new SecuredKagami("login-plugins")
                .listener("APPS", "SASL_PLAINTEXT", sasl)
                .listener("OTHER", "SASL_PLAINTEXT", sasl)
                .listener("MUTUAL", "SSL", Map.of("ssl.client.auth", "required", BUILDER, builder))
                .listener("OPEN", "PLAINTEXT", Map.of(BUILDER, builder));
        Map.of(
                        "sasl.plugin.path",
                        PluginJar.write(TestDirs.fresh("login-plugin-jar"))
                                .getParent()
                                .toAbsolutePath()
                                .toString(),
                        "sasl.plugin.config.directory.Password",
                        PASSWORD,
                        "super.users",
                        "User:ANONYMOUS;Service:root")
                .forEach(kagami.process()::configure);
        kagami.start();
    }

    private static Errors logIn(String listener, String user) {
        try (RawSasl connection = new RawSasl(kagami.port(listener))) {
            return Errors.forCode(connection.plain(user, PASSWORD).errorCode());
        }
    }

    private static ClientProperties scram(String user) throws Exception {
        return kagami.client("APPS").sasl("SCRAM-SHA-256", Jaas.password(Jaas.SCRAM, user, PASSWORD));
    }

    private static ClientProperties certificate(String name) throws Exception {
        return kagami.client("MUTUAL").with(kagami.ca().issue(name, "localhost").keyStore("PKCS12"));
    }

    private static void create(ClientProperties client, String topic) throws Exception {
        try (Admin admin = Admin.create(client.configs())) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
    }

    private static void awaitAudit(String event, String... values) {
        Eventually.succeeds(SOON, () -> assertThat(kagami.audit(event))
                .anySatisfy(line -> assertThat(line).contains(values)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"throws", "error", "unknown", "no-principal", "builder-error"})
    void aFailingPluginDeniesOnlyThatLogin(String user) {
        assertThat(logIn("APPS", user)).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
        assertThatThrownBy(() -> create(scram(user), "never")).hasCauseInstanceOf(SaslAuthenticationException.class);
        awaitAudit("login.failed", "User:" + user);
        assertThat(logIn("APPS", "app")).isEqualTo(Errors.NONE);
    }

    @Test
    void aCertificateWithoutAPrincipalIsNotServed() throws Exception {
        try (Admin admin = Admin.create(certificate("no-principal").configs())) {
            Future<?> topics = admin.listTopics().names();
            awaitAudit("login.failed", "MUTUAL", "ServiceBuilder");
            assertThat(topics.isDone()).isFalse();
            admin.close(Duration.ZERO);
        }
    }

    @Test
    void theTypeCountsInAclsSuperUsersAndTheAuditLog() throws Exception {
        Fill.get(kagami.admin()
                .createAcls(List.of(new AclBinding(
                        TestAcls.parse("ALLOW app ALL TOPIC app*").pattern(),
                        new AccessControlEntry("Service:app", "*", AclOperation.ALL, AclPermissionType.ALLOW))))
                .all());
        create(scram("app"), "app-scram");
        create(certificate("app"), "app-tls");
        create(scram("root"), "any");
        for (ClientProperties other : List.of(scram("user-app"), scram("user-root"), kagami.client("OPEN"))) {
            assertThatThrownBy(() -> create(other, "app-denied")).hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        awaitAudit("access.denied", "Service:ANONYMOUS");
    }

    @Test
    void reauthenticationCannotChangeTheType() {
        try (RawSasl connection = new RawSasl(kagami.port("APPS"))) {
            assertThat(Stream.of("app", "app", "user-app")
                            .map(user -> Errors.forCode(
                                    connection.plain(user, PASSWORD).errorCode())))
                    .containsExactly(Errors.NONE, Errors.NONE, Errors.SASL_AUTHENTICATION_FAILED);
        }
    }

    @Test
    void hungLoginsAreDisconnectedWhileSixHundredSlowOnesGetIn() throws Exception {
        List<Future<?>> hung = new ArrayList<>();
        try (RawSasl session = new RawSasl(kagami.port("OTHER"))) {
            assertThat(session.plain("app", PASSWORD).errorCode()).isZero();
            hung.add(clients.submit(() -> session.plain("hangs", PASSWORD)));
            IntStream.range(0, 80).forEach(i -> hung.add(clients.submit(() -> logIn("OTHER", "hangs"))));
            create(kagami.client("OTHER").with(kagami.createUser("SCRAM-SHA-512", "root")), "built-in");
            List<Callable<Errors>> slow = Collections.nCopies(600, () -> retry("APPS", "slow"));
            for (Future<Errors> login : clients.invokeAll(slow)) {
                assertThat(login.get()).isEqualTo(Errors.NONE);
            }
            assertThat(hung)
                    .allSatisfy(login -> assertThatThrownBy(login::get).hasRootCauseInstanceOf(EOFException.class));
        }
        assertThat(retry("OTHER", "app")).isEqualTo(Errors.NONE);
    }

    private static Errors retry(String listener, String user) {
        return Eventually.within(SOON)
                .pollInSameThread()
                .ignoreException(UncheckedIOException.class)
                .until(() -> logIn(listener, user), Objects::nonNull);
    }
}
