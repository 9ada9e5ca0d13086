package io.kagami.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who gets in, with built-in mechanisms and with plug-ins, and for how long a right lasts. An anonymous client is a super user. */
class LoginsTest {
    private static final AtomicReference<Throwable> FATAL = new AtomicReference<>();
    private static volatile Supplier<KafkaPrincipal> built;
    private static Broker broker;

    /** Accepts the password "right", and fails after it has accepted "breaks". */
    public static final class Passwords implements AuthenticateCallbackHandler {
        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {}

        @Override
        public void handle(Callback[] callbacks) {
            PlainAuthenticateCallback attempt = (PlainAuthenticateCallback) callbacks[1];
            String password = new String(attempt.password());
            attempt.authenticated(!password.equals("wrong"));
            if (password.equals("breaks")) {
                throw new NoClassDefFoundError("the directory's client");
            }
        }

        @Override
        public void close() {}
    }

    public static final class Principals implements KafkaPrincipalBuilder {
        @Override
        public KafkaPrincipal build(AuthenticationContext context) {
            return built.get();
        }

        @Override
        public byte[] serialize(KafkaPrincipal principal) {
            throw new UnsupportedOperationException();
        }

        @Override
        public KafkaPrincipal deserialize(byte[] bytes) {
            throw new UnsupportedOperationException();
        }
    }

    @BeforeAll
    static void start(@TempDir Path dir) throws IOException {
        String file = """
                log.dirs=%s
                metrics.listener=
                listeners=ADMIN://127.0.0.1:0,SASL://127.0.0.1:0,PLUGIN://127.0.0.1:0,BUILT://127.0.0.1:0,BOTH://127.0.0.1:0
                listener.security.protocol.map=ADMIN:PLAINTEXT,SASL:SASL_PLAINTEXT,PLUGIN:SASL_PLAINTEXT,BUILT:PLAINTEXT,BOTH:SASL_PLAINTEXT
                inter.broker.listener.name=ADMIN
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:ANONYMOUS;Role:admin
                connection.failed.authentication.delay.ms=0
                sasl.enabled.mechanisms=PLAIN
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_app="right";
                listener.name.plugin.plain.sasl.server.callback.handler.class=%s
                listener.name.built.principal.builder.class=%3$s
                listener.name.both.principal.builder.class=%3$s
                """.formatted(dir, Passwords.class.getName(), Principals.class.getName());
        broker = Broker.start(
                BrokerConfigReader.parse(file.lines().toList(), "server"),
                InstantSource.system(),
                (what, cause) -> FATAL.set(cause));
    }

    @AfterAll
    static void stop() {
        broker.close();
        assertThat(FATAL.get()).isNull();
    }

    private static RawClient connect(String listener) throws IOException {
        return new RawClient(broker.addresses().get(listener));
    }

    private static Errors logIn(RawClient client, String user, String password) throws IOException {
        client.call(1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        byte[] token = ("\0" + user + "\0" + password).getBytes(UTF_8);
        return Errors.forCode(
                ((SaslAuthenticateResponseData) client.call(2, new SaslAuthenticateRequestData().setAuthBytes(token)))
                        .errorCode());
    }

    /** UNKNOWN_TOPIC_OR_PARTITION if the client may describe it, and NETWORK_EXCEPTION if the broker ends the connection. */
    private static Errors describe(RawClient client, String topic) throws IOException {
        try {
            MetadataRequestData request = new MetadataRequestData()
                    .setAllowAutoTopicCreation(false)
                    .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(topic)));
            return Errors.forCode(((MetadataResponseData) client.call(12, request))
                    .topics()
                    .find(topic)
                    .errorCode());
        } catch (EOFException | SocketException closed) {
            return Errors.NETWORK_EXCEPTION;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SASL, app, right, true",
        "SASL, app, wrong, false",
        "SASL, app, righ, false",
        "SASL, stranger, right, false",
        "SASL, stranger, unknown, false",
        "PLUGIN, stranger, right, true",
        "PLUGIN, app, wrong, false",
        "PLUGIN, app, breaks, false"
    })
    void onlyTheRightPasswordOpensASession(String listener, String user, String password, boolean admitted)
            throws IOException {
        try (RawClient client = connect(listener)) {
            assertThat(logIn(client, user, password))
                    .isEqualTo(admitted ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED);
            assertThat(describe(client, "t"))
                    .isEqualTo(admitted ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.NETWORK_EXCEPTION);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Role, admin, UNKNOWN_TOPIC_OR_PARTITION",
        "User, admin, TOPIC_AUTHORIZATION_FAILED",
        "User, '', NETWORK_EXCEPTION",
        "Role:a, dmin, NETWORK_EXCEPTION",
        "User, , NETWORK_EXCEPTION",
        ", , NETWORK_EXCEPTION"
    })
    void aClientIsWhoThePrincipalBuilderSaysOrNobody(String type, String name, Errors expected) throws IOException {
        // KafkaPrincipal throws for a null name.
        built = () -> type == null ? null : new KafkaPrincipal(type, name);
        try (RawClient plain = connect("BUILT");
                RawClient sasl = connect("BOTH")) {
            logIn(sasl, "app", "right");
            assertThat(List.of(describe(plain, "t"), describe(sasl, "t"))).containsOnly(expected);
        }
    }

    @Test
    void aClientMaySendOnlyAFewSmallRequestsBeforeItsLogin() throws IOException {
        try (RawClient talkative = connect("SASL");
                RawClient large = connect("SASL");
                RawClient early = connect("SASL")) {
            for (int i = 0; i < 16; i++) {
                talkative.call(0, new ApiVersionsRequestData());
            }
            talkative.send(ApiKeys.API_VERSIONS, 0, new ApiVersionsRequestData());
            large.send(ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("x".repeat(4096)));

            assertThat(List.of(talkative.closedByPeer(), large.closedByPeer())).containsOnly(true);
            assertThat(describe(early, "t")).isEqualTo(Errors.NETWORK_EXCEPTION);
        }
    }

    private static Acl reading(String topic) {
        return new Acl(
                AclResource.TOPIC,
                topic,
                PatternType.LITERAL,
                "User:app",
                "127.0.0.1",
                AclOperation.READ,
                AclPermissionType.ALLOW);
    }

    @Test
    void aChangeOfTheAclsAppliesToOpenConnectionsAndToTheNamedAclsOnly() throws IOException {
        try (RawClient admin = connect("ADMIN");
                RawClient app = connect("SASL")) {
            logIn(app, "app", "right");
            assertThat(describe(app, "a")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
            List<AclCreation> creations = Stream.of("a", "b", "c", "")
                    .map(topic -> AclMessages.creation(reading(topic)))
                    .toList();
            assertThat(((CreateAclsResponseData) admin.call(3, new CreateAclsRequestData().setCreations(creations)))
                            .results())
                    .map(result -> Errors.forCode(result.errorCode()))
                    .containsExactly(Errors.NONE, Errors.NONE, Errors.NONE, Errors.INVALID_REQUEST);
            assertThat(describe(app, "a")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);

            DeleteAclsRequestData deletion = new DeleteAclsRequestData()
                    .setFilters(List.of(
                            AclMessages.deletion(reading("a")),
                            AclMessages.deletion(reading("b")).setHostFilter(null),
                            AclMessages.deletion(reading("c")).setPatternTypeFilter((byte) 99),
                            AclMessages.deletion(reading("d"))));
            assertThat(((DeleteAclsResponseData) admin.call(3, deletion)).filterResults())
                    .map(result -> Errors.forCode(result.errorCode()) + " "
                            + result.matchingAcls().size())
                    .containsExactly("NONE 1", "NONE 1", "INVALID_REQUEST 0", "NONE 0");

            assertThat(List.of(describe(app, "a"), describe(app, "b"), describe(app, "c")))
                    .containsExactly(
                            Errors.TOPIC_AUTHORIZATION_FAILED,
                            Errors.TOPIC_AUTHORIZATION_FAILED,
                            Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
    }
}
