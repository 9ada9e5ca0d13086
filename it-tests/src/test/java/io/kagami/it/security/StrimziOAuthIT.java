package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.PluginJar;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.it.support.security.TokenServer;
import io.kagami.it.support.security.plugin.ServiceBuilder;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Strimzi's unmodified OAuth plug-ins, with the listener keys that its operator writes. */
@FullTier
class StrimziOAuthIT {
    private static final String STRIMZI = "io.strimzi.kafka.oauth.";
    private static final String VALIDATOR = STRIMZI + "server.JaasServerOauthValidatorCallbackHandler";
    private static final String JWKS = "JWKS-9093";
    private static final String INTROSPECTION = "INTROSPECTION-9094";

    private final List<String> jars = KafkaJars.classPath("strimzi-oauth", progress -> {});

    @AutoClose
    private final TokenServer provider;

    StrimziOAuthIT() throws Exception {
        provider = new TokenServer();
    }

    private Map<String, String> options(String listener) {
        return new HashMap<>(Map.of(
                "oauth.config.id",
                listener,
                "oauth.client.id",
                TokenServer.AUDIENCE,
                "oauth.client.secret",
                Canary.password(TokenServer.AUDIENCE),
                "oauth.valid.issuer.uri",
                TokenServer.ISSUER,
                "oauth.check.audience",
                "true",
                "oauth.check.access.token.type",
                "false",
                "oauth.custom.claim.check",
                "@.sub != 'outsider'",
                "oauth.token.endpoint.uri",
                provider.tokenUrl(),
                listener.equals(JWKS) ? "oauth.jwks.endpoint.uri" : "oauth.introspection.endpoint.uri",
                listener.equals(JWKS) ? provider.jwksUrl() : provider.introspectionUrl()));
    }

    private Map<String, String> listener(String name) {
        Map<String, String> bearer = options(name);
        bearer.put("unsecuredLoginStringClaim_sub", "thePrincipalName");
        return Map.of(
                "sasl.enabled.mechanisms",
                "OAUTHBEARER,PLAIN",
                "connections.max.reauth.ms",
                "3600000",
                "oauthbearer.sasl.server.callback.handler.class",
                VALIDATOR,
                "oauthbearer.sasl.jaas.config",
                Jaas.of(Jaas.OAUTH, bearer),
                "plain.sasl.server.callback.handler.class",
                STRIMZI + "server.plain.JaasServerOauthOverPlainValidatorCallbackHandler",
                "plain.sasl.jaas.config",
                Jaas.of(Jaas.PLAIN, options(name)));
    }

    /** By their subject. */
    private Map<String, String> tokens() throws Exception {
        Map<String, String> tokens = new TreeMap<>();
        Stream.of("valid", "outsider", "revoked").forEach(name -> tokens.put(name, provider.issue(name)));
        provider.revoke(tokens.get("revoked"));
        tokens.put("expired", provider.issue("expired", -600));
        tokens.put("audience", provider.issue("audience", 3600, "other", TokenServer.ISSUER));
        tokens.put("issuer", provider.issue("issuer", 3600, TokenServer.AUDIENCE, "other"));
        tokens.put(
                "unsigned", "eyJhbGciOiJub25lIn0." + provider.issue("unsigned").split("\\.", -1)[1] + ".");
        tokens.put("malformed", "text");
        try (TokenServer other = new TokenServer()) {
            tokens.put("foreign", other.issue("foreign"));
        }
        return tokens;
    }

    private static List<String> accepted(int port, Map<String, String> tokens) {
        Map<String, Consumer<RawSasl>> logins = new TreeMap<>();
        tokens.forEach((name, token) -> {
            logins.put("bearer " + name, connection -> {
                assertThat(connection.handshake("OAUTHBEARER")).isEqualTo(Errors.NONE);
                connection.token("n,,\1auth=Bearer " + token + "\1\1");
            });
            logins.put("plain " + name, connection -> connection.plain(name, "$accessToken:" + token));
        });
        Stream.of("valid", "outsider")
                .forEach(name ->
                        logins.put("secret " + name, connection -> connection.plain(name, Canary.password(name))));
        logins.put("secret wrong", connection -> connection.plain("valid", "wrong"));
        return logins.keySet().stream()
                .filter(name -> {
                    try (RawSasl connection = new RawSasl(port)) {
                        logins.get(name).accept(connection);
                        return connection.isServed();
                    } catch (UncheckedIOException closed) {
                        return false;
                    }
                })
                .toList();
    }

    @Test
    void kagamiAcceptsAndRefusesTheSameTokensAsKafka() throws Exception {
        Map<String, String> common = Map.of(
                "principal.builder.class",
                STRIMZI + "server.OAuthKafkaPrincipalBuilder",
                "sasl.enabled.mechanisms",
                "",
                "ssl.endpoint.identification.algorithm",
                "HTTPS");
        try (SecuredKafka kafka = new SecuredKafka("strimzi", Sources.NEWEST);
                SecuredKagami kagami = new SecuredKagami("strimzi")) {
            for (String name : List.of(JWKS, INTROSPECTION)) {
                kafka.listener(name, "SASL_PLAINTEXT", listener(name));
                kagami.listener(name, "SASL_PLAINTEXT", listener(name));
            }
            kagami.listener(
                    "TLS-9095",
                    "SSL",
                    Map.of("ssl.client.auth", "required", "ssl.principal.mapping.rules", "RULE:^CN=([^,]*).*$/$1/"));
            common.forEach(kagami.process()::configure);
            kagami.process().configure("sasl.plugin.path", String.join(",", jars));
            kagami.start();
            kafka.configure(common);
            kafka.start(List.of(), jars.stream().map(Path::of).toList());

            Map<String, String> tokens = tokens();
            assertThat(accepted(kagami.port(JWKS), tokens))
                    .isEqualTo(accepted(kafka.port(JWKS), tokens))
                    .containsExactly("bearer revoked", "bearer valid", "plain revoked", "plain valid", "secret valid");
            assertThat(accepted(kagami.port(INTROSPECTION), tokens))
                    .isEqualTo(accepted(kafka.port(INTROSPECTION), tokens))
                    .containsExactly("bearer valid", "plain valid", "secret valid");
            try (Admin admin = Admin.create(kagami.client("TLS-9095")
                    .with(kagami.ca().issue("admin", "localhost").keyStore("PKCS12"))
                    .configs())) {
                assertThat(TestAcls.list(admin))
                        .as("the builder maps the certificate to a super user")
                        .isEmpty();
            }
        }
    }

    @Test
    void nodesLogInToEachOtherAndAuthorizeTheWholePrincipal() throws Exception {
        Path dir = TestDirs.fresh("strimzi-cluster-files").toAbsolutePath();
        Map<String, String> config = new HashMap<>(Map.of(
                "sasl.plugin.path",
                String.join(",", jars) + "," + PluginJar.write(dir),
                "principal.builder.class",
                ServiceBuilder.class.getName(),
                "super.users",
                "Service:kafka;Service:admin;User:app",
                "sasl.enabled.mechanisms",
                "OAUTHBEARER,PLAIN"));
        for (String listener : List.of("sasl_ssl", "controller")) {
            String prefix = "listener.name." + listener + ".oauthbearer.sasl.";
            config.put(prefix + "server.callback.handler.class", VALIDATOR);
            config.put(prefix + "login.callback.handler.class", STRIMZI + "client.JaasClientOauthLoginCallbackHandler");
            config.put(prefix + "jaas.config", Jaas.of(Jaas.OAUTH, options(JWKS)));
        }
        SecuredCluster cluster = SecuredCluster.stopped("strimzi-cluster", new CertificateAuthority(dir, "ca"), config);
        try (KagamiCluster nodes = cluster.nodes()) {
            nodes.start();
            nodes.createTopic("orders", 3, 3);
            nodes.awaitInSync();
            assertThat(provider.tokensIssuedTo(TokenServer.AUDIENCE)).isPositive();
            try (Admin app = Admin.create(cluster.client("app").configs())) {
                assertThatThrownBy(
                                () -> app.deleteTopics(List.of("orders")).all().get())
                        .hasCauseInstanceOf(TopicAuthorizationException.class);
            }
        }
    }
}
