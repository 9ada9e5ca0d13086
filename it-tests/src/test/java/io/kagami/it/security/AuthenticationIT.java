package io.kagami.it.security;

import static io.kagami.it.support.security.SecuredClients.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Seed;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.Kdc;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TokenServer;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Logins to Kagami's listeners with every mechanism and with certificates, and what clients can do without one. The heap is 256 MiB. */
class AuthenticationIT {
    private static final String RAW = "SASL_PLAINTEXT";
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

    @AutoClose
    private static TokenServer tokens;

    @AutoClose
    private static Kdc kdc;

    @AutoClose
    private static SecuredKagami kagami;

    private static Path renewedStore;

    @BeforeAll
    static void start() throws Exception {
        tokens = new TokenServer();
        kdc = new Kdc(TestDirs.fresh("authentication-kdc"));
        System.setProperty("java.security.krb5.conf", kdc.jvmOption().split("=", 2)[1]);
        System.setProperty(ALLOWED_URLS, tokens.tokenUrl());
        Map<String, String> sasl = new HashMap<>(Map.of(
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI",
                "plain.sasl.jaas.config",
                Jaas.of(
                        Jaas.PLAIN,
                        Map.of("user_plain", Canary.password("plain"), "user_admin", Canary.password("admin"))),
                "gssapi.sasl.jaas.config",
                kdc.addPrincipal("kafka/localhost"),
                "sasl.oauthbearer.jwks.endpoint.url",
                tokens.jwksUrl(),
                "sasl.oauthbearer.expected.audience",
                TokenServer.AUDIENCE,
                "sasl.oauthbearer.expected.issuer",
                TokenServer.ISSUER));
        kagami = new SecuredKagami("authentication")
                .listener("SASL_SSL", "SASL_SSL", sasl)
                .listener(RAW, RAW, sasl);
        sasl.put("connections.max.reauth.ms", "3000");
        Map<String, String> pem = kagami.ca().issue("first", "localhost").keyStore("PEM");
        renewedStore = Path.of(pem.get("ssl.keystore.location"));
        String rules = "RULE:^CN=(.*)-app$/$1/L";
        kagami.listener("REAUTH", RAW, sasl)
                .listener("RENEWED", "SSL", pem)
                .listener("MTLS", "SSL", Map.of("ssl.client.auth", "required", "ssl.principal.mapping.rules", rules))
                .listener(
                        "OPTIONAL", "SSL", Map.of("ssl.client.auth", "requested", "ssl.principal.mapping.rules", rules))
                .listener(
                        "JDK",
                        "SSL",
                        new ClientProperties(
                                        kagami.ca().issue("jks", "localhost").keyStore("JKS"))
                                .with(Map.of(
                                        "ssl.client.auth",
                                        "required",
                                        "ssl.principal.mapping.rules",
                                        rules,
                                        "ssl.cipher.suites",
                                        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                                        "ssl.protocol",
                                        "TLSv1.2"))
                                .values())
                .start(kdc.jvmOption());
        kagami.createUser("SCRAM-SHA-256", "known");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"})
    void theJavaClientRunsTransactionsOverSaslSsl(String mechanism) throws Exception {
        String user = mechanism.toLowerCase(Locale.ROOT);
        ClientProperties client = kagami.client("SASL_SSL");
        assertActsAs(
                user,
                switch (mechanism) {
                    case "PLAIN" -> client.sasl(mechanism, Jaas.password(Jaas.PLAIN, user, Canary.password(user)));
                    case "GSSAPI" ->
                        client.sasl(mechanism, kdc.addPrincipal(user).replace(";", " refreshKrb5Config=true;"))
                                .with("sasl.kerberos.service.name", "kafka");
                    case "OAUTHBEARER" ->
                        client.sasl(
                                        mechanism,
                                        Jaas.of(
                                                Jaas.OAUTH,
                                                Map.of("clientId", user, "clientSecret", Canary.password(user))))
                                .with("sasl.oauthbearer.token.endpoint.url", tokens.tokenUrl())
                                .with(
                                        "sasl.login.callback.handler.class",
                                        OAuthBearerLoginCallbackHandler.class.getName());
                    default -> client.with(kagami.createUser(mechanism, user));
                });
    }

    @Test
    @FullTier
    void aClientIdOfTheMaximumLengthCanLogIn() throws Exception {
        ClientProperties client = kagami.client("SASL_SSL").with(kagami.createUser("SCRAM-SHA-512", "long-id"));
        kagami.allowAll("long-id", "long-id");
        SecuredClients.write(client, "long-id", Fill.bytes("value"));

        assertThat(SecuredClients.read(client.with("client.id", "c".repeat(Short.MAX_VALUE)), "long-id", "long-id"))
                .isEqualTo(Fill.bytes("value"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"MTLS", "OPTIONAL", "JDK"})
    void aClientCertificateIsMappedToAUser(String listener) throws Exception {
        assertActsAs(
                listener.toLowerCase(Locale.ROOT),
                kagami.client(listener)
                        .with(kagami.ca().issue(listener + "-app").keyStore("PKCS12")));
    }

    /** The record is larger than the frame limit before authentication, and than a TLS chunk. */
    private static void assertActsAs(String user, ClientProperties client) {
        kagami.allowAll(user, user);
        byte[] value = Fill.text(Seed.random(user), 700_000);
        SecuredClients.write(client.with("transactional.id", user), user, value);
        assertThat(SecuredClients.read(client, user, user)).isEqualTo(value);
        assertThat(SecuredClients.outcome(() -> SecuredClients.read(client, "foreign", user)))
                .isEqualTo("GroupAuthorizationException");
    }

    @ParameterizedTest
    @CsvSource({"MTLS,absent", "MTLS,forged", "MTLS,expired", "MTLS,unmapped", "OPTIONAL,forged", "JDK,forged"})
    void aBadCertificateIsRejectedAndAudited(String listener, String kind) throws Exception {
        Map<String, String> store =
                switch (kind) {
                    case "forged" ->
                        new CertificateAuthority(TestDirs.fresh("forged-ca"), "ca")
                                .issue("admin-app")
                                .keyStore("PEM");
                    case "expired" -> kagami.ca().issueExpired("admin-app").keyStore("PEM");
                    case "unmapped" -> kagami.ca().issue("admin").keyStore("PEM");
                    default -> Map.of();
                };
        int before = kagami.audit("login.failed").size();
        try (Operator operator = new Operator(kagami.client(listener).with(store))) {
            assertThatThrownBy(() -> operator.describe("any")).hasMessageContaining("No response");
        }
        Eventually.succeeds(
                SOON, () -> assertThat(kagami.audit("login.failed").stream().skip(before))
                        .anyMatch(line -> line.contains(listener)));
    }

    @Test
    @FullTier
    void aRenewedCertificateIsServedAndAMismatchedOneIsNot() throws Exception {
        KeyMaterial second = kagami.ca().issue("second", "localhost");
        Files.writeString(renewedStore, kagami.ca().root().keyPem() + second.certificatePem());
        Eventually.within(SOON).until(() -> kagami.process().logText().contains("keeps its previous certificates"));
        assertThat(servedSubject()).isEqualTo("CN=first");
        Files.writeString(renewedStore, second.keyPem() + second.certificatePem());
        Eventually.succeeds(SOON, () -> assertThat(servedSubject()).isEqualTo("CN=second"));
    }

    private static String servedSubject() throws Exception {
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(KeyStore.getInstance(
                new File(kagami.ca().root().trustStore("JKS").get("ssl.truststore.location")),
                KeyMaterial.STORE_PASSWORD.toCharArray()));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket("localhost", kagami.port("RENEWED"))) {
            return socket.getSession().getPeerPrincipal().getName();
        }
    }

    @Test
    void anUnknownUserAndAWrongPasswordGetTheSameResponses() throws IOException {
        try (RawSasl unknown = new RawSasl(kagami.port(RAW));
                RawSasl known = new RawSasl(kagami.port(RAW))) {
            SaslAuthenticateResponseData response = unknown.plain("no\nbody", "unknown");
            assertThat(response.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
            assertThat(known.plain("plain", Canary.password("wrong"))).isEqualTo(response);
            assertThat(known.isServed()).isFalse();
        }
        assertThat(saltOfFailedScramLogin("stranger"))
                .isEqualTo(saltOfFailedScramLogin("stranger"))
                .isNotEqualTo(saltOfFailedScramLogin("other"))
                .isNotEqualTo(saltOfFailedScramLogin("known"));
        Eventually.succeeds(SOON, () -> assertThat(kagami.audit("login.failed"))
                .filteredOn(line -> line.contains("User:no\\nbody"))
                .hasSize(1));
    }

    private static String saltOfFailedScramLogin(String user) {
        try (RawSasl sasl = new RawSasl(kagami.port(RAW))) {
            sasl.handshake("SCRAM-SHA-256");
            String[] challenge =
                    new String(sasl.token("n,,n=" + user + ",r=nonce").authBytes(), UTF_8).split(",");
            String salt = new String(Base64.getDecoder().decode(challenge[1].substring(2)), UTF_8);
            assertThat(salt + "," + challenge[2]).matches("[0-9a-z]{20,26},i=4096");
            assertThat(sasl.token("c=biws," + challenge[0] + ",p="
                                    + Base64.getEncoder().encodeToString(new byte[32]))
                            .errorMessage())
                    .isEqualTo("Authentication failed: invalid credentials for SASL mechanism SCRAM-SHA-256");
            return salt;
        }
    }

    @Test
    void forgedUnsignedAndImpersonatingLoginsFail() throws Exception {
        String unsigned = Base64.getUrlEncoder().withoutPadding().encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8))
                + "." + tokens.issue("admin").split("\\.")[1] + ".";
        try (TokenServer forger = new TokenServer()) {
            assertThat(isServedAfter("OAUTHBEARER", "n,,\1auth=Bearer " + forger.issue("admin") + "\1\1"))
                    .isFalse();
        }
        assertThat(isServedAfter("OAUTHBEARER", "n,,\1auth=Bearer " + unsigned + "\1\1"))
                .isFalse();
        assertThat(isServedAfter("OAUTHBEARER", "n,a=admin,\1auth=Bearer " + tokens.issue("app") + "\1\1"))
                .isFalse();
        assertThat(isServedAfter("OAUTHBEARER", "n,,\1auth=Bearer " + tokens.issue("app") + "\1\1"))
                .isTrue();
        assertThat(isServedAfter("PLAIN", "admin\0plain\0" + Canary.password("plain")))
                .isFalse();
        assertThat(isServedAfter("SCRAM-SHA-256", "n,,n=known,r=nonce")).isFalse();
        assertThat(isServedAfter("SCRAM-SHA-256", "n,,n=" + "a=2C".repeat(1000) + ",r=nonce"))
                .isFalse();
        assertThat(isServedAfter("GSSAPI", "not a ticket")).isFalse();
    }

    private static boolean isServedAfter(String mechanism, String token) {
        try (RawSasl sasl = new RawSasl(kagami.port(RAW))) {
            sasl.handshake(mechanism);
            sasl.token(token);
            return sasl.isServed();
        }
    }

    @Test
    void requestsOutOfOrderEndTheConnection() {
        try (RawSasl early = new RawSasl(kagami.port(RAW));
                RawSasl twice = new RawSasl(kagami.port(RAW));
                RawSasl none = new RawSasl(kagami.port(RAW));
                RawSasl unknown = new RawSasl(kagami.port(RAW))) {
            assertThat(early.isServed()).isFalse();
            assertThat(List.of(twice.handshake("PLAIN"), twice.handshake("PLAIN")))
                    .containsExactly(Errors.NONE, Errors.ILLEGAL_SASL_STATE);
            assertThat(none.token("x").errorCode()).isEqualTo(Errors.ILLEGAL_SASL_STATE.code());
            assertThat(unknown.handshake("ANONYMOUS")).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
        }
    }

    @Test
    void aSessionEndsUnlessTheSameUserReauthenticates() throws Exception {
        ClientProperties client =
                kagami.client("REAUTH").sasl("PLAIN", Jaas.password(Jaas.PLAIN, "admin", Canary.password("admin")));
        try (RawSasl idle = new RawSasl(kagami.port("REAUTH"));
                RawSasl changing = new RawSasl(kagami.port("REAUTH"));
                Admin admin = Admin.create(client.configs())) {
            assertThat(idle.plain("plain", Canary.password("plain")).sessionLifetimeMs())
                    .isEqualTo(3000);
            changing.plain("plain", Canary.password("plain"));
            assertThat(changing.plain("admin", Canary.password("admin")).errorCode())
                    .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
            Eventually.within(SOON).until(() -> {
                Fill.get(admin.listTopics().names());
                return admin.metrics().values().stream()
                        .anyMatch(metric -> metric.metricName().name().equals("successful-reauthentication-total")
                                && (Double) metric.metricValue() >= 1);
            });
            Eventually.within(SOON).until(() -> !idle.isServed());
        }
    }

    @Test
    @FullTier
    void aThousandSlowOrOversizedConnectionsAreClosedWhileClientsAreServed() throws Exception {
        byte[] almostWhole = ByteBuffer.allocate(65_000).putInt(65_536).array();
        byte[] huge = ByteBuffer.allocate(8).putInt(100 << 20).array();
        byte[] partOfClientHello = {0x16, 3, 1, 0x3f, 0, 1, 0, 0x3e};
        List<byte[]> openings = List.of(almostWhole, huge, new byte[1], partOfClientHello);
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 1000; i++) {
                sockets.add(new Socket(InetAddress.getLoopbackAddress(), kagami.port(i % 4 == 3 ? "SASL_SSL" : RAW)));
                sockets.get(i).getOutputStream().write(openings.get(i % 4));
            }
            assertActsAs("crowded", kagami.scramClient("crowded"));
            for (Socket socket : sockets) {
                socket.setSoTimeout((int) SOON.toMillis());
                assertThat(socket.getInputStream().readAllBytes())
                        .as("at most a TLS alert before the close")
                        .hasSizeLessThan(16);
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }
}
