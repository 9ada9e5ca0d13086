package io.kagami.mirror.config.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.config.CutPolicy;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigAdmissionTest {
    private static final String SECRET = "canary-4711";
    private static final String JAAS = "sasl.jaas.config";
    private static final String SCRAM =
            "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"u\" password=\"" + SECRET
                    + "\";";
    private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ";
    private static final String KERBEROS = "com.sun.security.auth.module.Krb5LoginModule";
    private static final String TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";

    @TempDir
    Path directory;

    private Path keyFile;
    private OptionalInt clusterNodeId = OptionalInt.empty();
    private MirrorCredentials credentials;
    private ConfigAdmission admission;
    private Map<String, String> stored;

    @BeforeEach
    void createMirror() throws IOException {
        Path allowed = Files.createDirectory(directory.resolve("allowed"));
        Files.createSymbolicLink(allowed.resolve("link"), Files.writeString(directory.resolve("private"), SECRET));
        keyFile = allowed.resolve("key");
        credentials = new MirrorCredentials(
                new SecurityPolicy.AllowList(
                        List.of(allowed), keyFile, List.of("http://127.0.0.1:1/token"), List.of(KERBEROS), List.of()),
                List.of(),
                () -> clusterNodeId);
        admission = new ConfigAdmission(credentials, feature -> true, false);
        stored = admission
                .admit(
                        "m",
                        Map.of(),
                        Map.of(
                                "bootstrap.servers",
                                "SASL_SSL://127.0.0.1:1",
                                "security.protocol",
                                "sasl_ssl",
                                "sasl.mechanism",
                                "SCRAM-SHA-512",
                                JAAS,
                                SCRAM),
                        false)
                .changes();
    }

    @Test
    void aStoredSecretThatAClientPresentsInAPlanIsNotDecrypted() {
        Map<String, String> copied = MirrorConfig.read(stored).security();

        assertThat(credentials.security("m", copied).prepare().usesTls()).isTrue();
        // As given, the ciphertext is no JAAS configuration.
        assertThatThrownBy(credentials.securityAsGiven(copied)::prepare).isInstanceOf(SecurityFault.class);
    }

    private ConfigAdmission.Admitted alter(Map<String, String> changes) {
        return admission.admit("m", stored, changes, false);
    }

    @Test
    void secretsAreEncryptedForOneMirrorWithAPrivateKey() throws IOException {
        assertThat(stored.toString()).doesNotContain(SECRET);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(keyFile)))
                .isEqualTo("rw-------");
        assertThat(credentials.decrypt("m", stored)).containsEntry(JAAS, SCRAM);
        assertThatThrownBy(() -> credentials.decrypt("other", stored)).hasMessageContaining("does not have the key");
        assertThatThrownBy(() -> alter(Map.of("bootstrap.servers", "127.0.0.1:2", JAAS, stored.get(JAAS))))
                .hasMessageContaining("malformed");
    }

    @Test
    void aFilterThatBeginsWithThePrefixIsRefusedUnlessItIsInParentheses() {
        for (String key : List.of("topics.include", "topics.exclude", "priority.topics", "kept.exempt")) {
            for (String value : List.of("a,eu.logs", "eu\\..*", "eu[.]logs")) {
                assertThatThrownBy(() -> admission.admit("m", stored, Map.of("topics.prefix", "eu.", key, value), true))
                        .isInstanceOf(Refused.class)
                        .hasMessageStartingWith(key);
            }
            assertThat(admission
                            .admit("m", stored, Map.of("topics.prefix", "eu.", key, "logs,(eu.logs)"), true)
                            .config()
                            .problems())
                    .isEmpty();
        }
    }

    @Test
    void anExemptionThatNoTopicNameCanMatchIsRefused() {
        assertThatThrownBy(() -> alter(Map.of("kept.exempt", "\"orders\"")))
                .isInstanceOf(Refused.class)
                .hasMessageStartingWith("kept.exempt");
    }

    @Test
    void aNewKeyIsRefusedUntilAllNodesAreUpgraded() {
        ConfigAdmission mixed = new ConfigAdmission(credentials, feature -> false, false);
        Map<String, String> change = Map.of("topics.started", "orders.*");
        assertThat(admission.admit("m", stored, change, false).changes()).containsAllEntriesOf(change);
        assertThatThrownBy(() -> mixed.admit("m", stored, change, false)).isInstanceOf(Refused.class);
    }

    @Test
    void aStoredFailoverMustBeValidAndAgreeWithTheCut() {
        Map<String, String> typed = Map.of("failover.mode", " Consistent ", "failover.offset.gap", "AUTO ");
        MirrorConfig config = admission.admit("m", stored, typed, false).config();
        assertThat(config.failover()).isEqualTo(new FailoverChoice(FailoverChoice.Mode.CONSISTENT, OffsetGap.AUTO));
        assertThat(List.of(config.cutPolicy(), CutPolicy.of(typed))).containsOnly(CutPolicy.ALWAYS);

        for (String key : typed.keySet()) {
            for (String value : List.of("0", "-1", "true", "1,000", "1e6", "100000000001", "9".repeat(30))) {
                assertThatThrownBy(() -> alter(Map.of(key, value)))
                        .isInstanceOf(Refused.class)
                        .hasMessageStartingWith(key);
            }
        }
        assertThatThrownBy(() -> alter(Map.of("failover.mode", "consistent", "failover.consistent", "FALSE")))
                .isInstanceOf(Refused.class)
                .hasMessageStartingWith("failover.consistent");
    }

    @Test
    void aNodeOfAClusterCreatesNoKeyAndIsNamedInFaults() throws IOException {
        clusterNodeId = OptionalInt.of(2);
        Files.delete(keyFile);
        for (boolean validateOnly : List.of(true, false)) {
            assertThatThrownBy(() -> admission.admit("m", stored, Map.of(JAAS, SCRAM), validateOnly))
                    .hasMessageContainingAll("of node 2 is missing", "openssl rand -base64 32", "every node");
        }
        assertThat(alter(Map.of("topics.include", "a")).changes()).containsOnlyKeys("topics.include");
        assertThat(keyFile).doesNotExist();

        Files.writeString(keyFile, "A".repeat(43) + "=\n");
        assertThatThrownBy(() -> credentials.decrypt("m", stored))
                .hasMessageContaining("of node 2 does not have the key");
        assertThat(credentials.decrypt("m", alter(Map.of(JAAS, SCRAM)).changes()))
                .containsEntry(JAAS, SCRAM);
    }

    @Test
    void aMissingKeyFailsConnectionsUntilItIsRestored() throws IOException {
        String key = Files.readString(keyFile);
        Files.delete(keyFile);
        ClientSecurity security = credentials.security("m", stored);
        assertThatThrownBy(security::prepare).hasMessageContaining(keyFile + " (mirror.secrets.key.file) is missing");
        assertThat(alter(Map.of("topics.include", "a")).changes()).containsOnlyKeys("topics.include");
        admission.admit("m", stored, Map.of(JAAS, SCRAM), true);
        assertThat(keyFile).doesNotExist();

        Map<String, String> again = alter(Map.of(JAAS, SCRAM)).changes();
        Files.writeString(keyFile, key, StandardOpenOption.APPEND);
        assertThat(security.prepare().usesSasl()).isTrue();
        assertThat(credentials.decrypt("m", again)).containsEntry(JAAS, SCRAM);
    }

    @ParameterizedTest
    @CsvSource({
        "bootstrap.servers, 127.0.0.1:2",
        "security.protocol, SASL_PLAINTEXT",
        "sasl.mechanism, plain",
        "sasl.mechanism, SCRAM-SHA-256",
        "ssl.endpoint.identification.algorithm, ''",
        "ssl.enabled.protocols, TLSv1.2",
        "ssl.trustmanager.algorithm, SunX509",
        "sasl.login.callback.handler.class, org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
        TOKEN_URL + ", http://127.0.0.1:1/token"
    })
    void redirectingSecretsRequiresThemAgain(String key, String value) {
        assertThatThrownBy(() -> alter(Map.of(key, value))).hasMessageContainingAll(key, "secrets again", JAAS);
        assertThat(alter(Map.of(key, value, JAAS, SCRAM)).changes()).containsEntry(key, value);
    }

    @Test
    void valuesAreComparedAsTheClientParsesThem() {
        assertThatThrownBy(() -> alter(Map.of("sasl.mechanism", "\1PLAIN"))).isInstanceOf(Refused.class);
        Map<String, String> equivalent = Map.of(
                "bootstrap.servers", "127.0.0.1:01, 127.0.0.1:1",
                "security.protocol", " SASL_SSL",
                "sasl.mechanism", "\1scram-sha-512",
                "ssl.endpoint.identification.algorithm", "HTTPS",
                "ssl.cipher.suites", " ",
                "sasl.login.read.timeout.ms", "9000");
        assertThat(alter(equivalent).changes()).containsAllEntriesOf(equivalent);
    }

    @Test
    void oneSecretIsRotatedAloneButJaasTrustOptionsNeedTheOthers() {
        String clientSecret = "sasl.oauthbearer.client.credentials.client.secret";
        stored = applied(
                stored,
                alter(Map.of("sasl.mechanism", "OAUTHBEARER", JAAS, OAUTH + "scope=\"a\";", clientSecret, SECRET)));

        assertThat(credentials.decrypt("m", alter(Map.of(clientSecret, "new")).changes()))
                .containsEntry(clientSecret, "new");
        assertThat(alter(Map.of(JAAS, OAUTH + " scope=a ;")).changes())
                .containsEntry(clientSecret, stored.get(clientSecret));
        String otherTrust = OAUTH + "scope=\"a\" ssl.truststore.certificates=\"other\";";
        assertThatThrownBy(() -> alter(Map.of(JAAS, otherTrust))).isInstanceOf(Refused.class);
        assertThat(credentials.decrypt(
                        "m",
                        alter(Map.of(JAAS, otherTrust, clientSecret, "own")).changes()))
                .containsEntry(JAAS, otherTrust);
    }

    @Test
    void changesThatTwoNodesAdmitAtOnceDoNotCombine() {
        String own = SCRAM.replace(SECRET, "own");
        ConfigAdmission.Admitted redirection = alter(
                Map.of("bootstrap.servers", "127.0.0.1:2", "ssl.endpoint.identification.algorithm", "", JAAS, own));
        ConfigAdmission.Admitted rotation = alter(Map.of(JAAS, SCRAM));

        assertThat(credentials.decrypt("m", applied(applied(stored, redirection), rotation)))
                .isEqualTo(credentials.decrypt("m", stored));
        assertThat(credentials.decrypt("m", applied(applied(stored, rotation), redirection)))
                .containsEntry(JAAS, own);
    }

    private static Map<String, String> applied(Map<String, String> before, ConfigAdmission.Admitted admitted) {
        Map<String, String> after = new HashMap<>(before);
        after.putAll(admitted.changes());
        after.values().removeIf(Objects::isNull);
        return after;
    }

    @Test
    void aCiphertextInARequestIsReadBackAsItWasGivenUnderEveryKey() {
        for (String key : MirrorKey.allNames()) {
            String secret = SecurityKeys.EMBEDDED + SECRET;
            String ciphertext = credentials.encrypt("m", Map.of(key, secret)).get(key);
            for (String value : List.of(ciphertext, " " + ciphertext, stored.get(JAAS), "aes-gcm:")) {
                Map<String, String> requested = Map.of(key, value);
                assertThat(credentials.decrypt("m", credentials.encrypt("m", requested)))
                        .isEqualTo(requested);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ssl.truststore.location | DIR/private | mirror.allowed.paths",
                "ssl.keystore.location | DIR/allowed/../private | mirror.allowed.paths",
                "ssl.keystore.location | base64:AAAA | ssl.keystore.password",
                "ssl.truststore.location | base64:AAAA | not a JKS",
                TOKEN_URL + "| file:DIR/allowed/link | mirror.allowed.paths",
                TOKEN_URL + "| file:DIR/allowed/key | mirror.allowed.paths",
                TOKEN_URL + "| file:DIR/allowed/%2e%2e/private | without escapes",
                TOKEN_URL + "| http://127.0.0.1:2/ | mirror.sasl.allowed.urls",
                "sasl.oauthbearer.assertion.file | DIR/private | mirror.allowed.paths",
                "sasl.login.class | java.lang.Thread | mirror.sasl.allowed.classes",
                "ssl.engine.factory.class | java.lang.Thread | mirror.sasl.allowed.classes",
                "security.providers | java.lang.Thread | security.providers",
                "sasl.kerberos.kinit.cmd | DIR/private | runs no programs",
                "ssl.key.password | ${env:HOME} | config provider",
                "ssl.cipher.suites | NONE | ssl.cipher.suites",
                "ssl.enabled.protocols | TLSv1 | older versions",
                "sasl.mechanism | SCRAM | does not fit",
                "bootstrap.servers | u:" + SECRET + "@127.0.0.1:1 | credentials belong",
                "topics.exclude | pii-.* # note | a space or #",
                "topic.properties.exclude | * | did you mean .*?",
                JAAS + "| com.sun.security.auth.module.UnixLoginModule required; | mirror.sasl.allowed.classes",
                JAAS + "|" + OAUTH + "password=a " + SECRET + "; | malformed",
                JAAS + "| 1 required; | malformed",
                JAAS + "|" + OAUTH + "ssl.keystore.location=\"DIR/private\"; | mirror.allowed.paths",
                JAAS + "|" + OAUTH + "ssl.engine.factory.class=\"java.lang.Thread\"; | mirror.sasl.allowed.classes",
                JAAS + "|" + OAUTH + "config.providers=\"file\"; | not supported",
                JAAS + "|" + KERBEROS + " required useKeyTab=true keyTab=\"DIR/private\"; | mirror.allowed.paths",
                JAAS + "|" + KERBEROS + " required useTicketCache=true; | without ticketCache"
            })
    void anUnsafeOrUnusableValueIsRefusedWithoutQuotingSecrets(String key, String value, String message) {
        assertThatThrownBy(() -> alter(Map.of(key, value.replace("DIR", directory.toString()))))
                .isInstanceOf(Refused.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void oneRefusalNamesEveryBrokerSettingThatAPluginNeeds() {
        Map<String, String> plugin = Map.of(
                "sasl.client.callback.handler.class", "a.Handler", JAAS, "a.Module required role=\"" + SECRET + "\";");
        assertThatThrownBy(() -> alter(plugin))
                .hasMessageNotContaining(SECRET)
                .satisfies(refusal -> assertThat(refusal.getMessage().lines())
                        .satisfiesExactly(
                                line -> assertThat(line)
                                        .contains(
                                                "a.Handler,a.Module",
                                                "mirror.sasl.allowed.classes",
                                                "mirror.sasl.plugin.path"),
                                line -> assertThat(line).contains("role", "mirror.sasl.allowed.jaas.options")));
    }

    @Test
    void manyErrorsGiveABoundedMessage() {
        Map<String, String> unknown = new HashMap<>();
        for (int i = 0; i < 1000; i++) {
            unknown.put("key." + i, "v");
        }
        assertThatThrownBy(() -> alter(unknown))
                .hasMessageContaining("more errors are not shown")
                .satisfies(refusal -> assertThat(refusal.getMessage()).hasSizeLessThan(8_000));
    }

    @Test
    void aReplicationFactorPointsToTheBrokerSetting() {
        ConfigAdmission.Admitted admitted = alter(Map.of("replication.factor", "3"));
        assertThat(admitted.changes()).isEmpty();
        assertThat(admitted.warnings()).singleElement().asString().contains("default.replication.factor");
    }

    @Test
    void unusedKeysAreDroppedWithOneWarningAndUnknownOnesCannotBeDeleted() {
        ConfigAdmission.Admitted admitted = alter(Map.of("group.id", "g", "acks", "all"));
        assertThat(admitted.changes()).isEmpty();
        assertThat(admitted.warnings()).singleElement().asString().contains("group.id", "acks");
        assertThatThrownBy(() -> alter(Collections.singletonMap("nope", null))).hasMessageContaining("nope");
    }

    @Test
    void aChangeStartsOnlyAfterTheOneBeforeItEvenIfThatFails() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        admission.inOrder(() -> first);
        CompletableFuture<Boolean> second = admission.inOrder(() -> CompletableFuture.completedFuture(first.isDone()));
        assertThat(second).isNotDone();
        first.completeExceptionally(new IllegalStateException());
        assertThat(second.join()).isTrue();
    }
}
