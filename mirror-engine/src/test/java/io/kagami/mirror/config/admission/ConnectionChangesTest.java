package io.kagami.mirror.config.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which changes of a mirror's configs need the rights to change ACLs and quotas. */
class ConnectionChangesTest {
    private static final String JAAS = "sasl.jaas.config";

    @TempDir
    Path directory;

    private final Map<String, String> stored = new HashMap<>(Map.of(
            "bootstrap.servers",
            "127.0.0.1:1",
            "security.protocol",
            "SASL_SSL",
            "sasl.mechanism",
            "PLAIN",
            "ssl.keystore.location",
            "a.p12",
            "quotas.sync",
            "true",
            JAAS,
            login("alice", "secret")));

    private MirrorSpec mirror;
    private ConfigAdmission admission;

    private static String login(String user, String password) {
        return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
                .formatted(user, password);
    }

    private void create(String sourceClusterId) {
        MirrorCredentials credentials = new MirrorCredentials(
                new SecurityPolicy.AllowList(
                        List.of(directory), directory.resolve("key"), List.of(), List.of(), List.of()),
                List.of(),
                OptionalInt::empty);
        mirror = new MirrorSpec("m", sourceClusterId, credentials.encrypt("m", stored));
        admission = new ConfigAdmission(credentials, feature -> true, false);
    }

    private void assertAffects(String key, String value, boolean acls, boolean quotas) {
        Map<String, String> change = Collections.singletonMap(key, value);
        assertThat(admission.affectsAclSync(mirror, change)).as("ACLs").isEqualTo(acls);
        assertThat(admission.affectsQuotaSync(mirror, change)).as("quotas").isEqualTo(quotas);
    }

    @ParameterizedTest
    @CsvSource({"alice, rotated, false", "bob, secret, true"})
    void anotherUserDoesAndAnotherPasswordDoesNot(String user, String password, boolean expected) {
        create("source");
        assertAffects(JAAS, login(user, password), expected, expected);
    }

    @ParameterizedTest
    @CsvSource({
        JAAS + ", , true, true",
        "ssl.keystore.location, a.p12, false, false",
        "ssl.keystore.location, b.p12, true, true",
        "ssl.keystore.certificate.chain, other, true, true",
        "ssl.keystore.password, other, false, false",
        "bootstrap.servers, 127.0.0.1:01, false, false",
        "bootstrap.servers, '127.0.0.1:1,127.0.0.1:2', true, true",
        "security.protocol, SASL_PLAINTEXT, true, true",
        "acls.include, 'TOPIC;t', true, false",
        "acls.exclude, 'TOPIC;t', true, false",
        "acls.exclude, , false, false",
        "acls.principal.map, User:a=User:b, true, false",
        "quotas.sync, false, false, true",
        "topics.include, t, false, false"
    })
    void soDoesAnotherCertificateConnectionOrFilter(String key, String value, boolean acls, boolean quotas) {
        create("source");
        assertAffects(key, value, acls, quotas);
    }

    @ParameterizedTest
    @CsvSource({", true", "source, false"})
    void theExpectedClusterMattersOnlyBeforeTheFirstContact(String pinned, boolean expected) {
        create(pinned);
        assertAffects(MirrorKey.SOURCE_CLUSTER_ID.key(), "other", expected, expected);
    }

    @Test
    void aLoginThatCannotBeDecryptedCountsAsChanged() throws IOException {
        create("source");
        Files.delete(directory.resolve("key"));
        assertAffects(JAAS, stored.get(JAAS), true, true);
    }

    @Test
    void theSourceOfAMirrorThatSyncsNeitherMayChange() {
        stored.putAll(Map.of("topics.prefix", "eu.", "quotas.sync", "false"));
        create("source");
        assertAffects(JAAS, login("bob", "secret"), false, false);
        assertAffects("topics.prefix", null, true, false);
    }
}
