package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.TokenServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Signing keys are rotated and tokens expire while OAUTHBEARER listeners, and a mirror that logs in to one, keep running. */
class OAuthSessionsIT {
    private static final Duration SOON = Duration.ofSeconds(45);
    private static final int REAUTH_MS = 600_000;
    /** The port of a listener that uses Kafka's defaults, so it refreshes its keys once an hour and has no connections.max.reauth.ms. */
    private static final int HOURLY = Ports.free();
    /** The port of a listener that refreshes its keys twice a second, and has connections.max.reauth.ms. */
    private static final int FREQUENT = Ports.free();

    private static final int FILE = Ports.free();
    private static final int PLAINTEXT = Ports.free();

    private static EmbeddedBroker kagami;

    @AutoClose
    private static TokenServer hourly;

    @AutoClose
    private static TokenServer frequent;

    @AutoClose
    private static TokenServer copied;

    private static Path jwksFile;

    @BeforeAll
    static void start() throws Exception {
        hourly = new TokenServer();
        frequent = new TokenServer();
        copied = new TokenServer();
        jwksFile = Files.writeString(
                TestDirs.fresh("oauth-jwks").resolve("jwks.json").toAbsolutePath(), copied.jwks());
        kagami = new EmbeddedBroker(
                "oauth-sessions",
                "listeners=PLAINTEXT://127.0.0.1:%d,HOURLY://127.0.0.1:%d,FREQUENT://127.0.0.1:%d,FILE://127.0.0.1:%d"
                        .formatted(PLAINTEXT, HOURLY, FREQUENT, FILE),
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOURLY:SASL_PLAINTEXT,FREQUENT:SASL_PLAINTEXT,FILE:SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=OAUTHBEARER",
                "sasl.oauthbearer.expected.audience=" + TokenServer.AUDIENCE,
                "sasl.oauthbearer.expected.issuer=" + TokenServer.ISSUER,
                "listener.name.hourly.sasl.oauthbearer.jwks.endpoint.url=" + hourly.jwksUrl(),
                "listener.name.frequent.sasl.oauthbearer.jwks.endpoint.url=" + frequent.jwksUrl(),
                "listener.name.frequent.sasl.oauthbearer.jwks.endpoint.refresh.ms=500",
                "listener.name.frequent.sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms=200",
                "listener.name.frequent.connections.max.reauth.ms=" + REAUTH_MS,
                "listener.name.file.sasl.oauthbearer.jwks.endpoint.url=file:" + jwksFile);
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    private static SaslAuthenticateResponseData logIn(RawSasl connection, String token) {
        assertThat(connection.handshake("OAUTHBEARER")).isEqualTo(Errors.NONE);
        return connection.token("n,,\1auth=Bearer " + token + "\1\1");
    }

    private static boolean accepts(int port, String token) {
        try (RawSasl connection = new RawSasl(port)) {
            logIn(connection, token);
            return connection.isServed();
        }
    }

    @Test
    void anUnknownKeyIdRefreshesTheKeysAndOpenSessionsContinue() throws Exception {
        String old = hourly.issue("app");
        try (RawSasl open = new RawSasl(HOURLY)) {
            logIn(open, old);
            // The JWKS library skips a refresh within 300 ms of the previous one, which was at the broker's start.
            Eventually.within(SOON).during(Duration.ofMillis(500)).until(open::isServed);
            int requests = hourly.jwksRequests();
            hourly.rotateKey();
            String rotated = hourly.issue("app");

            assertThat(accepts(HOURLY, rotated))
                    .as("the login that starts the refresh")
                    .isFalse();
            Eventually.within(SOON).until(() -> accepts(HOURLY, rotated));
            assertThat(hourly.jwksRequests()).isEqualTo(requests + 1);
            assertThat(accepts(HOURLY, old)).isFalse();
            assertThat(open.isServed()).isTrue();
            logIn(open, rotated);
            assertThat(open.isServed()).isTrue();
        }
    }

    @Test
    void knownKeysOutlastAJwksOutageAndAWithdrawnKeyIsDroppedAfterIt() throws Exception {
        String old = frequent.issue("app");
        Eventually.within(SOON).until(() -> accepts(FREQUENT, old));
        frequent.setJwksAvailable(false);
        try {
            frequent.rotateKey();
            int requests = frequent.jwksRequests();
            Eventually.within(SOON).until(() -> frequent.jwksRequests() > requests + 4);
            assertThat(accepts(FREQUENT, old)).isTrue();
        } finally {
            frequent.setJwksAvailable(true);
        }
        Eventually.within(SOON).until(() -> !accepts(FREQUENT, old));
        assertThat(accepts(FREQUENT, frequent.issue("app"))).isTrue();
    }

    @Test
    void aReplacedJwksFileIsUsedWithoutARestart() throws Exception {
        String old = copied.issue("app");
        assertThat(accepts(FILE, old)).isTrue();
        copied.rotateKey();
        Files.move(
                Files.writeString(jwksFile.resolveSibling("next.json"), copied.jwks()),
                jwksFile,
                StandardCopyOption.ATOMIC_MOVE);
        Eventually.within(SOON).until(() -> accepts(FILE, copied.issue("app")));
        assertThat(accepts(FILE, old)).isFalse();
    }

    @Test
    void aSessionEndsWithItsTokenUnlessTheSameUserPresentsANewOne() {
        String brief = hourly.issue("app", 2);
        try (RawSasl renewing = new RawSasl(HOURLY);
                RawSasl repeating = new RawSasl(HOURLY);
                RawSasl changing = new RawSasl(HOURLY);
                RawSasl idle = new RawSasl(HOURLY)) {
            for (RawSasl connection : List.of(renewing, repeating, changing, idle)) {
                assertThat(logIn(connection, brief).sessionLifetimeMs()).isBetween(1L, 2_000L);
            }
            assertThat(logIn(renewing, hourly.issue("app")).sessionLifetimeMs()).isGreaterThan(REAUTH_MS);
            Eventually.within(SOON).until(() -> !idle.isServed());
            assertThat(renewing.isServed()).isTrue();

            // The token is still within the allowed clock skew, which must not give a session without an end.
            assertThat(logIn(repeating, brief).sessionLifetimeMs()).isEqualTo(1);
            Eventually.within(SOON).until(() -> !repeating.isServed());
            assertThat(logIn(changing, hourly.issue("other")).errorCode())
                    .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
        }
        assertThat(accepts(HOURLY, hourly.issue("app", -60))).isFalse();
    }

    @Test
    void theEarlierOfTheTokenExpiryAndTheReauthenticationLimitEndsASession() {
        Eventually.within(SOON).until(() -> accepts(FREQUENT, frequent.issue("app")));
        try (RawSasl connection = new RawSasl(FREQUENT)) {
            assertThat(logIn(connection, frequent.issue("app")).sessionLifetimeMs())
                    .isEqualTo(REAUTH_MS);
            assertThat(logIn(connection, frequent.issue("app", 60)).sessionLifetimeMs())
                    .isBetween(1L, 60_000L);
        }
    }

    @Test
    @FullTier
    void aMirrorOutlivesItsTokensAndARotationOfTheirKey() throws Exception {
        String client = TokenServer.SHORT_LIVED_CLIENT;
        String source = "127.0.0.1:" + PLAINTEXT;
        frequent.setShortLifetime(3);
        Fill.create(source, "orders", 1, Map.of());
        Fill.one(source, "orders");
        try (EmbeddedBroker destination = new EmbeddedBroker(
                        "oauth-mirror",
                        "mirror.metadata.refresh.interval.ms=500",
                        "mirror.sasl.allowed.urls=" + frequent.tokenUrl());
                Operator operator = new Operator(destination.bootstrap())) {
            operator.create(
                    "m",
                    "127.0.0.1:" + FREQUENT,
                    "topics.include=orders",
                    "acls.exclude=*",
                    "security.protocol=SASL_PLAINTEXT",
                    "sasl.mechanism=OAUTHBEARER",
                    "sasl.oauthbearer.token.endpoint.url=" + frequent.tokenUrl(),
                    "sasl.jaas.config="
                            + Jaas.of(Jaas.OAUTH, Map.of("clientId", client, "clientSecret", Canary.password(client))));
            Eventually.mirrored(SOON, source, destination.bootstrap(), List.of("orders"));

            try (RawSasl lastOfOldKey = new RawSasl(FREQUENT)) {
                logIn(lastOfOldKey, frequent.issue("app", 4));
                frequent.rotateKey();
                // This session outlasts every token that the mirror has from the old key.
                Eventually.within(SOON).until(() -> !lastOfOldKey.isServed());
            }
            Fill.one(source, "orders");
            Eventually.mirrored(SOON, source, destination.bootstrap(), List.of("orders"));
            assertThat(frequent.tokensIssuedTo(client)).isGreaterThan(1);
        }
    }
}
