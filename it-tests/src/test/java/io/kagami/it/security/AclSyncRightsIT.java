package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityPolicy;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a user with AlterConfigs on a mirror, but without Alter on the cluster, can change through each of the three APIs. */
class AclSyncRightsIT {
    private static final String ADDRESS = "127.0.0.1:" + Ports.free();
    private static final String JAAS = "sasl.jaas.config";
    private static final String TRUSTED = "ssl.truststore.certificates";
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte APPEND = 2;

    private static EmbeddedBroker kagami;

    private static EventLoopGroup group;
    private static Map<String, String> original;
    private static String otherRoot;

    @BeforeAll
    static void start() throws Exception {
        group = Transports.newGroup(1, "acl-sync-rights");
        kagami = new EmbeddedBroker(
                "acl-sync-rights",
                "listeners=SASL_PLAINTEXT://" + ADDRESS,
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config="
                        + Jaas.of(Jaas.PLAIN, Map.of("user_admin", "admin", "user_team", "team")),
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:admin");
        CreateAclsRequestData grant = new CreateAclsRequestData()
                .setCreations(List.of(new CreateAclsRequestData.AclCreation()
                        .setResourceType(MirrorResource.TYPE)
                        .setResourceName("*")
                        .setResourcePatternType(PatternType.LITERAL.code())
                        .setPrincipal("User:team")
                        .setHost("*")
                        .setOperation(AclOperation.ALTER_CONFIGS.code())
                        .setPermissionType(AclPermissionType.ALLOW.code())));
        assertThat(((CreateAclsResponseData) send("admin", grant))
                        .results()
                        .get(0)
                        .errorCode())
                .isZero();
        otherRoot = new CertificateAuthority(TestDirs.fresh("other-root"), "other")
                .root()
                .certificatePem();
        original = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + Ports.free(),
                "security.protocol",
                "SASL_SSL",
                "sasl.mechanism",
                "SCRAM-SHA-512",
                TRUSTED,
                new CertificateAuthority(TestDirs.fresh("root"), "ca").root().certificatePem(),
                JAAS,
                Jaas.password(Jaas.SCRAM, "mirror", "first"));
        create("synced", original);
        create("unsynced", with("acls.exclude", "*"));
    }

    @AfterAll
    static void stop() throws InterruptedException {
        kagami.close();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ssl.truststore.certificates | OTHER_ROOT",
                "ssl.truststore.certificates |",
                "ssl.endpoint.identification.algorithm | ''",
                "ssl.enabled.protocols | TLSv1.2",
                "security.protocol | SASL_PLAINTEXT",
                "sasl.mechanism | PLAIN",
                "source.cluster.id | other",
                JAAS + " | " + Jaas.SCRAM + " required username=\"team\" password=\"first\";",
                JAAS + " | " + Jaas.SCRAM + " required username=\"mirror\" password=\"first\" tokenauth=\"true\";"
            })
    void anotherConnectionNeedsAlterOnTheClusterEvenWithTheSecrets(String key, String value) {
        Map<String, String> configs = with(key, "OTHER_ROOT".equals(value) ? otherRoot : value);
        assertThat(throughEachApi("team", "synced", configs)).containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alterIncrementally("admin", "synced", configs, SET)).isEqualTo(Errors.NONE);
        assertThat(alterIncrementally("team", "unsynced", configs, SET)).isEqualTo(Errors.NONE);
    }

    @Test
    void aPasswordIsRotatedAloneOrWithTheUnchangedFile() {
        String rotated = Jaas.password(Jaas.SCRAM, "mirror", "second");
        assertThat(throughEachApi("team", "synced", with(JAAS, rotated))).containsOnly(Errors.NONE);
        assertThat(alter("team", "synced", Map.of(JAAS, original.get(JAAS)))).isEqualTo(Errors.NONE);
        assertThat(alter("team", "synced", Map.of("security.protocol", " sasl_ssl", "acls.include", "*")))
                .isEqualTo(Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"ssl.keystore.location, ssl.keystore.password", "ssl.truststore.location, ssl.truststore.password"})
    void aStoredStoreOrItsPasswordCannotBeTestedWithAGuess(String location, String password) throws Exception {
        Map<String, String> store = new CertificateAuthority(TestDirs.fresh(location), "ca")
                .issue("client")
                .keyStore("PKCS12");
        byte[] content = Files.readAllBytes(Path.of(store.get("ssl.keystore.location")));
        Map<String, String> both = Map.of(
                location,
                "base64:" + Base64.getEncoder().encodeToString(content),
                password,
                store.get("ssl.keystore.password"));
        Map<String, String> configs = with("acls.exclude", "*");
        configs.remove(TRUSTED);
        configs.putAll(both);
        create(location, configs);

        for (Map<String, String> guess : List.of(
                Map.of(password, "wrong"),
                Map.of(password, both.get(password)),
                Map.of(location, both.get(location), JAAS, original.get(JAAS)))) {
            assertThat(List.of(alter("team", location, guess), alterIncrementally("team", location, guess, SET)))
                    .containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED);
        }
        assertThat(throughEachApi("team", location, configs)).containsOnly(Errors.NONE);
        assertThat(alter("admin", location, Map.of(password, "wrong"))).isEqualTo(Errors.INVALID_CONFIG);
        assertThat(alter("admin", location, Map.of(password, both.get(password))))
                .isEqualTo(Errors.NONE);
    }

    @Test
    void aQuotaSyncNeedsTheRightToAlterQuotas() {
        Map<String, String> configs = with("acls.exclude", "*");
        create("quotas", configs);
        configs.put("quotas.sync", " TRUE");
        assertThat(throughEachApi("team", "quotas", configs)).containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alter("admin", "quotas", configs)).isEqualTo(Errors.NONE);
        assertThat(throughEachApi("team", "quotas", configs)).containsOnly(Errors.NONE);

        configs.put("bootstrap.servers", "127.0.0.1:" + Ports.free());
        assertThat(throughEachApi("team", "quotas", configs)).containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    @Test
    void noOperationStartsOrRedirectsASync() {
        Map<String, String> address = Map.of("bootstrap.servers", "127.0.0.1:" + Ports.free());
        assertThat(List.of(
                        alterIncrementally("team", "synced", address, APPEND),
                        alter("team", "unsynced", Collections.singletonMap("acls.exclude", null)),
                        replace("team", "unsynced", original)))
                .containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(alterIncrementally("team", "unsynced", address, APPEND))
                .as("without the secrets")
                .isEqualTo(Errors.INVALID_CONFIG);
    }

    private static Map<String, String> with(String key, String value) {
        Map<String, String> configs = new HashMap<>(original);
        configs.put(key, value);
        return configs;
    }

    private static List<Errors> throughEachApi(String user, String mirror, Map<String, String> configs) {
        return List.of(
                alter(user, mirror, configs),
                alterIncrementally(user, mirror, configs, SET),
                replace(user, mirror, configs));
    }

    private static void create(String mirror, Map<String, String> configs) {
        try (Operator admin = new Operator(client("admin"))) {
            assertThat(admin.ask(
                                    PrivateApi.CREATE_CLUSTER_MIRROR,
                                    new CreateClusterMirrorRequest(mirror, configs),
                                    MirrorResponse.class)
                            .errorCode())
                    .isZero();
        }
    }

    private static Errors alter(String user, String mirror, Map<String, String> changes) {
        try (Operator operator = new Operator(client(user))) {
            return Errors.forCode(operator.ask(
                            PrivateApi.ALTER_CLUSTER_MIRROR,
                            new AlterClusterMirrorRequest(mirror, changes),
                            MirrorResponse.class)
                    .errorCode());
        }
    }

    /** Only validates, so that the mirrors keep their connections for the other tests. */
    private static Errors alterIncrementally(String user, String mirror, Map<String, String> changes, byte operation) {
        IncrementalAlterConfigsRequestData.AlterConfigsResource resource =
                new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(MirrorResource.TYPE)
                        .setResourceName(mirror);
        changes.forEach((key, value) -> resource.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(key)
                        .setValue(value)
                        .setConfigOperation(value == null ? DELETE : operation)));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
        request.resources().add(resource);
        return Errors.forCode(((IncrementalAlterConfigsResponseData) send(user, request))
                .responses()
                .get(0)
                .errorCode());
    }

    private static Errors replace(String user, String mirror, Map<String, String> configs) {
        AlterConfigsRequestData.AlterConfigsResource resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(MirrorResource.TYPE)
                .setResourceName(mirror);
        configs.forEach((key, value) -> {
            if (value != null) {
                resource.configs()
                        .add(new AlterConfigsRequestData.AlterableConfig()
                                .setName(key)
                                .setValue(value));
            }
        });
        AlterConfigsRequestData request = new AlterConfigsRequestData();
        request.resources().add(resource);
        return Errors.forCode(((AlterConfigsResponseData) send(user, request))
                .responses()
                .get(0)
                .errorCode());
    }

    private static ClientProperties client(String user) {
        return ClientProperties.of("bootstrap.servers", ADDRESS)
                .with("security.protocol", "SASL_PLAINTEXT")
                .sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, user));
    }

    private static ApiMessage send(String user, ApiMessage request) {
        Duration timeout = Duration.ofSeconds(30);
        ClientOptions options = new ClientOptions(List.of(ADDRESS), user, timeout, timeout, -1, 1 << 20)
                .withSecurity(ClientSecurity.of(client(user).values(), SecurityPolicy.local()));
        try (NettyClusterClient client = new NettyClusterClient(options, group);
                Reply reply = Fill.get(client.sendToAny(request))) {
            return reply.body();
        }
    }
}
