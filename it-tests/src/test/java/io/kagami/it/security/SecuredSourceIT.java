package io.kagami.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Seed;
import io.kagami.it.support.security.AuditedKagami;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.Kdc;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.it.support.security.PluginJar;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TokenServer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kagami, its command line and its demo connect to Apache Kafka 4.4.0 with every store format and SASL mechanism. */
@FullTier
class SecuredSourceIT {
    private static final String OAUTH_PACKAGE = "org.apache.kafka.common.security.oauthbearer.";
    private static final String TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";
    private static final String PLUGIN_JAAS =
            Jaas.of(PluginJar.LOGIN_MODULE, Map.of("accessKey", "plugin", "secretKey", Canary.password("plugin")));

    @AutoClose
    private static TokenServer tokens;

    @AutoClose
    private static Kdc kdc;

    @AutoClose
    private static SecuredKafka source;

    @AutoClose
    private static AuditedKagami kagami;

    private static Path brokerFiles;
    private static Path plugins;
    private static KeyMaterial clientCertificate;
    private static String kerberosJaas;

    @BeforeAll
    static void start() throws Exception {
        source = new SecuredKafka("secured", "4.4.0");
        brokerFiles = source.dir().resolve("broker-files");
        plugins = source.dir().resolve("plugins");
        tokens = new TokenServer();
        kdc = new Kdc(brokerFiles);
        kerberosJaas = kdc.addPrincipal("kerberos");
        clientCertificate = source.ca().issue("client");
        CertificateAuthority publicCa = new CertificateAuthority(source.dir(), "public-ca");
        Map<String, String> sasl = everyMechanism();
        source.listener("SSL", "SSL", Map.of());
        source.listener(
                "EDDSA", "SSL", source.ca().issueEd25519("broker", "localhost").keyStore("PKCS12"));
        source.listener("PUBLIC", "SSL", publicCa.issue("broker", "localhost").keyStore("PKCS12"));
        source.listener("MTLS", "SSL", Map.of("ssl.client.auth", "required"));
        source.listener("SASL_SSL", "SASL_SSL", sasl);
        source.listener("SASL_PLAINTEXT", "SASL_PLAINTEXT", sasl);
        sasl.put("connections.max.reauth.ms", "8000");
        source.listener("REAUTH", "SASL_SSL", sasl);
        source.listener("REFRESH", "SASL_SSL", sasl);
        source.start(
                List.of(kdc.jvmOption(), "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + tokens.jwksUrl()),
                List.of(PluginJar.write(plugins)));
        Path hosts =
                Files.writeString(source.dir().resolve("hosts"), "127.0.0.1 localhost " + SecuredKafka.ALIAS + "\n");
        kagami = new AuditedKagami(
                "secured",
                source,
                Map.of(
                        "mirror.allowed.paths", brokerFiles.toString(),
                        "mirror.sasl.allowed.urls", tokens.tokenUrl(),
                        "mirror.sasl.allowed.classes",
                                String.join(",", Jaas.KERBEROS, PluginJar.LOGIN_MODULE, PluginJar.CALLBACK_HANDLER),
                        "mirror.sasl.allowed.jaas.options", "accessKey,secretKey",
                        "mirror.sasl.plugin.path", plugins.toString()),
                kdc.jvmOption(),
                "-Djdk.net.hosts.file=" + hosts,
                "-Djavax.net.ssl.trustStore="
                        + publicCa.root().trustStore("JKS").get("ssl.truststore.location"));
    }

    private static Map<String, String> everyMechanism() throws Exception {
        Map<String, String> configs = new HashMap<>();
        configs.put(
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI," + PluginJar.MECHANISM);
        configs.put("plain.sasl.jaas.config", Jaas.of(Jaas.PLAIN, Map.of("user_plain", Canary.password("plain"))));
        configs.put("scram-sha-256.sasl.jaas.config", Jaas.of(Jaas.SCRAM, Map.of()));
        configs.put("scram-sha-512.sasl.jaas.config", Jaas.of(Jaas.SCRAM, Map.of()));
        configs.put("oauthbearer.sasl.jaas.config", Jaas.of(Jaas.OAUTH, Map.of()));
        configs.put(
                "oauthbearer.sasl.server.callback.handler.class",
                OAUTH_PACKAGE + "OAuthBearerValidatorCallbackHandler");
        configs.put("sasl.oauthbearer.jwks.endpoint.url", tokens.jwksUrl());
        configs.put("sasl.oauthbearer.expected.audience", TokenServer.AUDIENCE);
        configs.put("sasl.oauthbearer.expected.issuer", TokenServer.ISSUER);
        configs.put("sasl.oauthbearer.clock.skew.seconds", "0");
        configs.put("gssapi.sasl.jaas.config", kdc.addPrincipal("kafka/localhost"));
        configs.put("sasl.kerberos.service.name", "kafka");
        configs.put("test_access_key.sasl.jaas.config", PLUGIN_JAAS);
        configs.put("test_access_key.sasl.server.callback.handler.class", PluginJar.CALLBACK_HANDLER);
        return configs;
    }

    @Test
    void tlsCarriesEveryKindOfBatch() throws Exception {
        kagami.mirrorAs("ANONYMOUS", "tls", source.client("SSL"));
        Fill.everyKindOfBatch(source.plaintext(), "tls", 1, Seed.random("tls"));
        kagami.assertMirrors("tls");
    }

    @Test
    void ed25519CertificatesFallBackToTheJdk() throws Exception {
        kagami.mirrorAs(
                "CN=ed",
                "ed-client",
                source.client("MTLS").with(source.ca().issueEd25519("ed").keyStore("PKCS12")));
        kagami.mirrorAs("ANONYMOUS", "ed-broker", source.client("EDDSA"));
    }

    @Test
    void restrictedCipherSuitesWork() throws Exception {
        kagami.mirrorAs(
                "CN=client",
                "ciphers",
                source.client("MTLS")
                        .with(clientCertificate.keyStore("PEM"))
                        .with("ssl.cipher.suites", "TLS_AES_256_GCM_SHA384"));
    }

    @Test
    void theHostNameIsSentBySni() throws Exception {
        try (ServerSocket server = new ServerSocket(Ports.free(), 1, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout((int) AuditedKagami.PATIENCE.toMillis());
            kagami.process()
                    .createMirror(
                            "sni",
                            SecuredKafka.ALIAS + ":" + server.getLocalPort(),
                            "security.protocol=SSL",
                            "topics.include=sni");
            try (Socket client = server.accept()) {
                DataInputStream record = new DataInputStream(client.getInputStream());
                // A TLS record starts with its type and version, then its length.
                record.skipNBytes(3);
                String clientHello = new String(record.readNBytes(record.readUnsignedShort()), ISO_8859_1);
                assertThat(clientHello).contains(SecuredKafka.ALIAS);
            }
            try (Operator operator = new Operator(kagami.process())) {
                operator.delete("sni");
            }
        }
    }

    @Test
    void theSystemTrustStoreIsTheDefault() throws Exception {
        kagami.mirrorAs("ANONYMOUS", "system-trust", source.endpoint("PUBLIC"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PEM", "JKS", "PKCS12"})
    void mutualTlsWithStoreFiles(String type) throws Exception {
        kagami.mirrorAs(
                "CN=client",
                "mtls-" + type,
                source.endpoint("MTLS")
                        .with(source.ca().root().trustStore(type))
                        .with(clientCertificate.keyStore(type)));
    }

    @Test
    void mutualTlsWithInlinePem() throws Exception {
        kagami.mirrorAs(
                "CN=client",
                "mtls-inline",
                source.endpoint("MTLS")
                        .with("ssl.truststore.type", "PEM")
                        .with("ssl.truststore.certificates", source.ca().root().certificatePem())
                        .with("ssl.keystore.type", "PEM")
                        .with("ssl.keystore.key", clientCertificate.keyPem())
                        .with("ssl.keystore.certificate.chain", clientCertificate.certificatePem()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "scram256", "scram512", "oauth", "oauth-jaas", "token-file", "kerberos", "plugin"})
    void saslOverTls(String user) throws Exception {
        kagami.mirrorAs(user, "tls-" + user, login(source.client("SASL_SSL"), user));
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "kerberos"})
    void saslWithoutTls(String user) throws Exception {
        kagami.mirrorAs(user, "plaintext-" + user, login(source.endpoint("SASL_PLAINTEXT"), user));
    }

    @Test
    void sessionsAreReauthenticatedBeforeTheyExpire() throws Exception {
        kagami.mirrorAs("reauth", "reauth", source.scramClient("REAUTH", "reauth"));
        Eventually.within(AuditedKagami.PATIENCE)
                .pollInterval(Duration.ofSeconds(2))
                .until(() -> source.metric("REAUTH", "successful-reauthentication-total") >= 4);
        kagami.assertMirrors("reauth");
        assertThat(source.metric("REAUTH", "expired-connections-killed-count")).isZero();
        assertThat(source.metric("REAUTH", "failed-reauthentication-total")).isZero();
    }

    @Test
    void mirroringOutlivesTheFirstToken() throws Exception {
        String client = TokenServer.SHORT_LIVED_CLIENT;
        kagami.mirrorAs(client, "refresh", login(source.client("REFRESH"), client));
        int issued = tokens.tokensIssuedTo(client);
        Eventually.within(AuditedKagami.PATIENCE).until(() -> tokens.tokensIssuedTo(client) >= issued + 2);
        kagami.assertMirrors("refresh");
    }

    @Test
    void aWrongClientSecretIsReportedAndCanBeCorrected() throws Exception {
        String key = "sasl.oauthbearer.client.credentials.client.secret";
        source.topicFor("oauth", "wrong-secret");
        ClientProperties config = login(source.client("SASL_SSL"), "oauth").with(key, Canary.password("wrong"));
        assertThat(kagami.create("wrong-secret", config).ok().err())
                .containsIgnoringCase("authentication failed")
                .contains("401");
        kagami.alter("wrong-secret", Map.of(key, Canary.password("oauth"))).ok();
        kagami.assertMirrors("wrong-secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "oauth", "kerberos", "plugin"})
    void theCommandLineTakesACommandConfig(String user) throws Exception {
        source.topicFor(user, "listed-" + user);
        ClientProperties config = login(source.client("SASL_SSL"), user);
        Cli.Result listed = cli(
                "topics",
                "--list",
                "--bootstrap-server",
                config.address(),
                "--command-config",
                config.write(source.dir()).toString());
        assertThat(listed.ok().out()).contains("listed-" + user);
    }

    @ParameterizedTest
    @ValueSource(strings = {"oauth", "kerberos", "plugin"})
    void theDemoMirrorsASecuredSource(String user) throws Exception {
        source.topicFor(user, "demo-" + user);
        ClientProperties config = login(source.client("SASL_SSL"), user);
        Cli.Result demo = cli(
                "demo",
                "--once",
                "--source",
                config.address(),
                "--command-config",
                config.write(source.dir()).toString());
        assertThat(demo.ok().out())
                .contains("demo-" + user, "Every record batch is identical on source and destination");
    }

    @ParameterizedTest
    @ValueSource(strings = {"rd-scram", "plain", "oauth", "rd-kerberos", "rd-files", "rd-pem"})
    void aLibrdkafkaFileServesTheMirrorAndTheCommandLine(String user) throws Exception {
        String name = "librdkafka-" + user;
        boolean mutualTls = user.equals("rd-files") || user.equals("rd-pem");
        source.topicFor(mutualTls ? "CN=client" : user, name);
        String text = "metadata.broker.list="
                + source.endpoint(mutualTls ? "MTLS" : "SASL_SSL").address()
                + "\nsecurity.protocol=" + (mutualTls ? "ssl" : "sasl_ssl")
                + "\nqueued.min.messages=1000\n"
                + (user.equals("rd-pem")
                        ? "ssl.ca.pem=" + source.ca().root().certificatePem().replace("\n", "\\n")
                        : "ssl.ca.location=" + file(source.ca().root().certificatePem()))
                + "\n" + librdkafkaLogin(user) + "\n";

        assertThat(cli("topics", "--list", "--command-config", file(text)).ok().out())
                .contains(name);
        kagami.run(
                        "mirrors --create --mirror " + name,
                        "--mirror-config",
                        file(text + "acls.exclude=*\ntopics.include=" + name))
                .ok();
        kagami.run(
                        "configs --alter --entity-type cluster-mirrors --entity-name " + name,
                        "--add-config-file",
                        file(text))
                .ok();
        kagami.assertMirrors(name);
    }

    private static String librdkafkaLogin(String user) throws Exception {
        String password = Canary.password(user);
        return switch (user) {
            case "plain" -> "sasl.mechanisms=plain\nsasl.username=plain\nsasl.password=" + password;
            case "rd-scram" -> {
                password += "\"a' \\t;\\";
                source.setPassword("SCRAM-SHA-512", user, password);
                yield "sasl.password=" + password + "\nsasl.mechanisms=SCRAM-SHA-512\nsasl.username=" + user;
            }
            case "oauth" ->
                "sasl.mechanisms=OAUTHBEARER\nsasl.oauthbearer.method=oidc\nsasl.oauthbearer.client.id=oauth\n"
                        + "sasl.oauthbearer.extensions=cluster=a\nsasl.oauthbearer.client.secret=" + password + "\n"
                        + TOKEN_URL + "=" + tokens.tokenUrl();
            case "rd-kerberos" -> {
                kdc.addPrincipal(user);
                yield "sasl.kerberos.principal=" + user + "\nsasl.kerberos.keytab="
                        + brokerFiles.resolve(user + ".keytab");
            }
            case "rd-files" ->
                "ssl.key.location=" + file(clientCertificate.keyPem()) + "\nssl.certificate.location="
                        + file(clientCertificate.certificatePem());
            default ->
                "ssl.key.pem=" + clientCertificate.keyPem().replace("\n", "\\n") + "\nssl.certificate.pem="
                        + clientCertificate.certificatePem().replace("\n", "\\n");
        };
    }

    @Test
    void theFilePrintedForMirrorMakerLogsIn() throws Exception {
        source.topicFor("plain", "mm2");
        Map<String, String> configs = new HashMap<>(Map.of(
                "clusters",
                "a,b",
                "a->b.enabled",
                "true",
                "topics",
                "mm2",
                "replication.policy.class",
                "IdentityReplicationPolicy"));
        login(source.client("SASL_SSL"), "plain").values().forEach((key, value) -> configs.put("a." + key, value));
        String original = new ClientProperties(configs).write(source.dir()).toString();
        String printed = kagami.run("mirrors --plan --mirror mm2", "--mirror-config", original)
                .out();
        kagami.run("mirrors --create --mirror mm2", "--mirror-config", file(printed + "\nacls.exclude=*"))
                .ok();
        kagami.assertMirrors("mm2");
    }

    private static String file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(source.dir(), "client", ".txt"), text)
                .toString();
    }

    private static Cli.Result cli(String... args) {
        return AuditedKagami.cli(
                Map.of(
                        "KAGAMI_DEBUG",
                        "1",
                        "KAGAMI_PLUGIN_PATH",
                        plugins.toString(),
                        "KAGAMI_JVM_OPTS",
                        kdc.jvmOption() + " -XX:TieredStopAtLevel=1"),
                List.of(args));
    }

    /** Adds the credentials of a user. Each user is named after the way it authenticates. */
    private static ClientProperties login(ClientProperties client, String user) throws IOException {
        String password = Canary.password(user);
        ClientProperties oauth = client.sasl("OAUTHBEARER", Jaas.of(Jaas.OAUTH, Map.of()))
                .with("sasl.login.callback.handler.class", OAUTH_PACKAGE + "OAuthBearerLoginCallbackHandler")
                .with(TOKEN_URL, tokens.tokenUrl());
        return switch (user) {
            case "plain" -> client.sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, password));
            case "scram256" -> client.with(source.setPassword("SCRAM-SHA-256", user, password));
            case "scram512" -> client.with(source.setPassword("SCRAM-SHA-512", user, password));
            case "oauth", TokenServer.SHORT_LIVED_CLIENT ->
                oauth.with("sasl.oauthbearer.client.credentials.client.id", user)
                        .with("sasl.oauthbearer.client.credentials.client.secret", password);
            case "oauth-jaas" ->
                oauth.with("sasl.jaas.config", Jaas.of(Jaas.OAUTH, Map.of("clientId", user, "clientSecret", password)));
            case "token-file" ->
                oauth.with(
                        TOKEN_URL,
                        Files.writeString(brokerFiles.resolve("token"), tokens.issue(user))
                                .toUri()
                                .toString());
            case "kerberos" -> client.sasl("GSSAPI", kerberosJaas).with("sasl.kerberos.service.name", "kafka");
            case "plugin" ->
                client.sasl(PluginJar.MECHANISM, PLUGIN_JAAS)
                        .with("sasl.client.callback.handler.class", PluginJar.CALLBACK_HANDLER);
            default -> throw new IllegalArgumentException("Unknown user " + user);
        };
    }
}
