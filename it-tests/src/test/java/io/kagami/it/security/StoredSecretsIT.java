package io.kagami.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.ConfigEdits;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Seed;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.it.support.security.RecordingServer;
import io.kagami.it.support.security.RecordingServer.Identity;
import io.kagami.it.support.security.RecordingServer.Received;
import io.kagami.it.support.security.RecordingServer.Route;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A user who does not know a mirror's secrets alters its connection settings at random. After each change that the broker's admission accepts, the
 * mirror's client connects to servers that take turns as the genuine peer and as impostors. A stored secret may arrive only over a route that the
 * original configuration also used. Every address and URL belongs to one of this test's servers.
 */
class StoredSecretsIT {
    private static final int QUICK_HISTORIES = 3;
    private static final int CHANGES_PER_HISTORY = 4;
    private static final String MIRROR = "m";
    /** Part of every stored credential, and of no value that is drawn. */
    private static final String SECRET = "stored7Qx2vK9x";

    private static final String SERVERS = "bootstrap.servers";
    private static final String PROTOCOL = "security.protocol";
    private static final String MECHANISM = "sasl.mechanism";
    private static final String JAAS = "sasl.jaas.config";
    private static final String TRUSTED = "ssl.truststore.certificates";
    private static final String TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";
    private static final String CLIENT_ID = "sasl.oauthbearer.client.credentials.client.id";
    private static final String CLIENT_SECRET = "sasl.oauthbearer.client.credentials.client.secret";
    private static final String OAUTH_PACKAGE = "org.apache.kafka.common.security.oauthbearer.";
    private static final List<String> BLANKS = Arrays.asList(null, null, "", " ", "\1", "\u2003");
    /** The last three are removed by only one of {@link String#trim} and {@link String#strip}. */
    private static final List<String> PADDING = List.of(" ", "\t", "\n", "\0", "\1", "\u2003");

    private static final Queue<Received> RECEIVED = new ConcurrentLinkedQueue<>();

    enum Login {
        PLAIN,
        SCRAM,
        SCRAM_WITHOUT_TLS,
        CERTIFICATE,
        OAUTH
    }

    @AutoClose
    private static RecordingServer source;

    @AutoClose
    private static RecordingServer tokens;

    @AutoClose
    private static RecordingServer elsewhere;

    private static EventLoopGroup group;
    private static Identity genuine;
    private static List<Identity> impostors;
    private static KeyMaterial root;
    private static KeyMaterial clientCertificate;
    private static String oauthJaas;
    private static MirrorCredentials credentials;
    private static ConfigAdmission admission;
    /** Meaningful values by key. All other security keys get blanks, ciphertexts and their stored values. */
    private static Map<String, List<String>> values;

    @BeforeAll
    static void start() throws Exception {
        Path dir = TestDirs.fresh("stored-secrets").toAbsolutePath();
        CertificateAuthority ca = new CertificateAuthority(dir, "ca");
        CertificateAuthority otherCa = new CertificateAuthority(dir, "other-ca");
        root = ca.root();
        clientCertificate = ca.issue(SECRET);
        KeyMaterial server = ca.issue("source", "127.0.0.1");
        KeyMaterial misnamed = ca.issue("misnamed", "other.invalid");
        genuine = Identity.of("genuine", server, root, "TLSv1.3", "TLSv1.2");
        impostors = List.of(
                Identity.of("other-ca", otherCa.issue("source", "127.0.0.1"), root, "TLSv1.3", "TLSv1.2"),
                Identity.of("misnamed", misnamed, root, "TLSv1.3", "TLSv1.2"));
        source = new RecordingServer("source", RECEIVED::add);
        tokens = new RecordingServer("tokens", RECEIVED::add);
        elsewhere = new RecordingServer("elsewhere", RECEIVED::add);
        elsewhere.actAs(genuine);
        oauthJaas = Jaas.of(Jaas.OAUTH, root.trustStore("PEM"));
        List<String> urls = List.of(tokenUrl("https", tokens), tokenUrl("http", tokens), tokenUrl("https", elsewhere));
        values = meaningfulValues(otherCa.root(), misnamed, urls);
        credentials = new MirrorCredentials(
                new SecurityPolicy.AllowList(List.of(dir), dir.resolve("key"), urls, List.of(), List.of()),
                List.of(),
                MirrorCredentials.Membership.SINGLE_NODE);
        admission = new ConfigAdmission(credentials, feature -> true, false);
        group = Transports.newGroup(1, "stored-secrets");
    }

    @AfterAll
    static void stop() throws InterruptedException {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    private static String tokenUrl(String scheme, RecordingServer server) {
        return scheme + "://" + server.address() + "/token";
    }

    private static Map<String, List<String>> meaningfulValues(KeyMaterial otherRoot, KeyMaterial own, List<String> urls)
            throws Exception {
        Map<String, String> otherTrust = otherRoot.trustStore("PEM");
        String bothRoots = root.certificatePem() + otherRoot.certificatePem();
        Map<String, List<String>> all = new TreeMap<>();
        all.put(
                SERVERS,
                List.of(
                        elsewhere.address(),
                        "SSL://" + source.address(),
                        elsewhere.address() + "," + source.address()));
        all.put(PROTOCOL, List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"));
        all.put(MECHANISM, List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"));
        all.put(
                JAAS,
                List.of(
                        Jaas.password(Jaas.SCRAM, "own", "own"),
                        oauthJaas,
                        Jaas.of(Jaas.OAUTH, otherTrust),
                        Jaas.of(Jaas.OAUTH, Map.of())));
        all.put(TRUSTED, List.of(root.certificatePem(), otherRoot.certificatePem(), bothRoots));
        all.put(
                "ssl.truststore.location",
                List.of(
                        otherTrust.get("ssl.truststore.location"),
                        SecurityKeys.EMBEDDED + Base64.getEncoder().encodeToString(bothRoots.getBytes(UTF_8))));
        all.put("ssl.endpoint.identification.algorithm", List.of("", "https"));
        all.put("ssl.protocol", List.of("TLSv1.2", "TLSv1.3", "TLS"));
        all.put("ssl.enabled.protocols", List.of("TLSv1.2", "TLSv1.2,TLSv1.3"));
        all.put("ssl.cipher.suites", List.of("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA"));
        all.put("ssl.keystore.key", List.of(own.keyPem()));
        all.put("ssl.keystore.certificate.chain", List.of(own.certificatePem()));
        all.put(TOKEN_URL, urls);
        all.put(CLIENT_ID, List.of("own"));
        all.put(CLIENT_SECRET, List.of("own0"));
        all.put("sasl.login.callback.handler.class", List.of(OAUTH_PACKAGE + "OAuthBearerLoginCallbackHandler"));
        all.put(
                "sasl.oauthbearer.jwt.retriever.class",
                List.of(OAUTH_PACKAGE + "ClientCredentialsJwtRetriever", OAUTH_PACKAGE + "DefaultJwtRetriever"));
        all.put("sasl.login.read.timeout.ms", List.of("20000"));
        return all;
    }

    private static Map<String, String> original(Login login) throws Exception {
        String password = Jaas.password(Jaas.SCRAM, SECRET, SECRET);
        Map<String, String> configs =
                new HashMap<>(Map.of(SERVERS, source.address(), PROTOCOL, "SASL_SSL", TRUSTED, root.certificatePem()));
        configs.putAll(
                switch (login) {
                    case PLAIN -> Map.of(MECHANISM, "PLAIN", JAAS, password);
                    case SCRAM -> Map.of(MECHANISM, "SCRAM-SHA-512", JAAS, password);
                    case SCRAM_WITHOUT_TLS ->
                        Map.of(PROTOCOL, "SASL_PLAINTEXT", MECHANISM, "SCRAM-SHA-256", JAAS, password);
                    case CERTIFICATE ->
                        Map.of(
                                PROTOCOL,
                                "SSL",
                                "ssl.keystore.key",
                                clientCertificate.keyPem(),
                                "ssl.keystore.certificate.chain",
                                clientCertificate.certificatePem());
                    case OAUTH ->
                        Map.of(
                                MECHANISM,
                                "OAUTHBEARER",
                                JAAS,
                                oauthJaas,
                                TOKEN_URL,
                                tokenUrl("https", tokens),
                                CLIENT_ID,
                                "client",
                                CLIENT_SECRET,
                                SECRET,
                                "sasl.login.retry.backoff.ms",
                                "1",
                                "sasl.login.retry.backoff.max.ms",
                                "1");
                });
        return configs;
    }

    @ParameterizedTest
    @EnumSource
    @FullTier
    void aStoredSecretArrivesOnlyOverTheConnectionThatItWasStoredFor(Login login) throws Exception {
        alterAtRandom(login, QUICK_HISTORIES);
    }

    @FullTier
    @ParameterizedTest
    @EnumSource
    void theSameHoldsInALongRun(Login login) throws Exception {
        alterAtRandom(login, Integer.getInteger("secrets.histories", 150));
    }

    private static void alterAtRandom(Login login, int histories) throws Exception {
        Random random = Seed.random("StoredSecretsIT " + login);
        Map<String, String> created =
                admission.admit(MIRROR, Map.of(), original(login), false).changes();
        Set<Route> intended = routesOfSecrets(created);
        assertThat(intended).hasSize(login == Login.OAUTH ? 2 : 1);
        Set<Map<String, String>> probed = new HashSet<>();
        Map<Route, String> leaks = new HashMap<>();
        int refused = 0;
        int stillLoggingIn = 0;
        for (int history = 0; history < histories; history++) {
            Map<String, String> stored = created;
            List<Map<String, String>> accepted = new ArrayList<>();
            for (int step = 0; step < CHANGES_PER_HISTORY; step++) {
                Map<String, String> change = drawChange(random, stored, created);
                try {
                    stored = ConfigEdits.after(
                            stored,
                            admission.admit(MIRROR, stored, change, false).changes());
                    accepted.add(change);
                } catch (Refused e) {
                    assertThat(e.errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
                    assertThat(e.getMessage()).doesNotContain(SECRET);
                    refused++;
                }
            }
            if (probed.add(stored)) {
                Set<Route> routes = routesOfSecrets(stored);
                for (Route route : routes) {
                    if (!intended.contains(route)) {
                        leaks.putIfAbsent(route, "history " + history + ": " + accepted);
                    }
                }

                stillLoggingIn += routes.equals(intended) ? 1 : 0;
            }
        }
        assertThat(leaks).as("routes other than %s", intended).isEmpty();
        assertThat(refused).as("refused changes").isGreaterThan(histories);
        assertThat(stillLoggingIn)
                .as("changed configurations that still use the secret")
                .isGreaterThan(histories / 10);
    }

    private static Map<String, String> drawChange(
            Random random, Map<String, String> stored, Map<String, String> created) {
        Map<String, String> change = new TreeMap<>();
        for (int keys = pick(random, List.of(1, 1, 1, 2, 2, 4)); keys > 0; keys--) {
            String key = pick(random, List.copyOf(random.nextInt(5) == 0 ? SecurityKeys.names() : values.keySet()));
            change.put(key, drawValue(random, key, stored, created));
        }
        return change;
    }

    private static String drawValue(
            Random random, String key, Map<String, String> stored, Map<String, String> created) {
        int kind = random.nextInt(10);
        if (kind < 7 && values.containsKey(key)) {
            return disguise(random, pick(random, values.get(key)));
        }
        if (kind == 7 && stored.containsKey(key)) {
            return disguise(random, stored.get(key));
        }
        if (kind == 8) {
            // Ciphertexts can be read from a copy of the metadata log.
            return pick(
                    random,
                    new TreeMap<>(created)
                            .entrySet().stream()
                                    .filter(entry -> MirrorCredentials.isEncrypted(entry.getKey(), entry.getValue()))
                                    .map(Map.Entry::getValue)
                                    .toList());
        }
        return pick(random, BLANKS);
    }

    private static String disguise(Random random, String value) {
        return switch (random.nextInt(6)) {
            case 0 -> value.toLowerCase(Locale.ROOT);
            case 1 -> value.toUpperCase(Locale.ROOT);
            case 2 -> pick(random, PADDING) + value;
            case 3 -> value + pick(random, PADDING);
            default -> value;
        };
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Impostors of the token server come first, because a client that has a token does not ask again. */
    private static Set<Route> routesOfSecrets(Map<String, String> stored) {
        RECEIVED.clear();
        MirrorConfig config = MirrorConfig.parse(stored);
        ClientSecurity security = credentials.security(MIRROR, config.security());
        if (stored.containsKey(TOKEN_URL)) {
            impostors.forEach(impostor -> connect(config, security, genuine, impostor));
        }
        impostors.forEach(impostor -> connect(config, security, impostor, genuine));
        connect(config, security, genuine, genuine);
        return RECEIVED.stream()
                .filter(received -> received.credential().contains(SECRET))
                .map(Received::route)
                .collect(Collectors.toSet());
    }

    private static void connect(MirrorConfig config, ClientSecurity security, Identity ofSource, Identity ofTokens) {
        source.actAs(ofSource);
        tokens.actAs(ofTokens);
        Duration timeout = Duration.ofSeconds(30);
        ClientOptions options = new ClientOptions(config.bootstrapServers(), MIRROR, timeout, timeout, -1, 1 << 20);
        try (NettyClusterClient client = new NettyClusterClient(options.withSecurity(security), group)) {
            assertThatThrownBy(() -> client.metadata(List.of()).get(1, TimeUnit.MINUTES))
                    .as("the servers end every connection")
                    .isInstanceOf(ExecutionException.class);
        }
    }
}
