package io.kagami.protocol.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.security.SecurityKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClientFileTest {
    private static final String JAAS = "sasl.jaas.config";

    @TempDir
    Path dir;

    private static ClientFile file(String... lines) {
        return new ClientFile(PropertiesSyntax.ofClient(String.join("\n", lines), "f"), Map.of(), false);
    }

    /** The entry as Kafka's own parser reads it. */
    private static AppConfigurationEntry login(ClientFile file) {
        assertThat(file.errors()).isEmpty();
        return JaasContext.loadClientContext(
                        Map.of(JAAS, new Password(file.values().get(JAAS))))
                .configurationEntries()
                .get(0);
    }

    private static Map<String, Object> options(ClientFile file) {
        return new HashMap<>(login(file).getOptions());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a\"b'c",
                "\"quoted\"",
                "a\\b\\t\\n\\u12",
                "two\\\\",
                "ends\\",
                "x\" username=\"admin",
                "a=b:c#d;e f/*g//h$1",
                "p\u00e4ss\u4e16\ud83d\ude00"
            })
    void aPasswordArrivesAsItIsWritten(String password) {
        ClientFile file = file("sasl.password=" + password, "sasl.username=CORP\\reader", "sasl.mechanisms=plain");
        assertThat(options(file)).isEqualTo(Map.of("username", "CORP\\reader", "password", password));
        assertThat(file.values()).containsOnlyKeys(JAAS, "sasl.mechanism");
        assertThat(file.warnings()).hasSize(password.equals("two\\\\") ? 1 : 0);
    }

    @Test
    void aPasswordFromAProviderMayHaveLineBreaks() throws IOException {
        Files.writeString(dir.resolve("secret"), "a\\\"\r\nb\n");
        assertThat(options(file("sasl.username=u", "sasl.password=${directory:" + dir + ":secret}")))
                .containsEntry("password", "a\\\"\r\nb");
    }

    @Test
    void aJavaFileKeepsItsEscapesAndValues() {
        ClientFile file = file("ssl.key.password=a\\\\b", "bootstrap.servers=host", "connections.max.idle.ms=0");
        assertThat(file.values())
                .isEqualTo(Map.of(
                        "ssl.key.password", "a\\b", "bootstrap.servers", "host", "connections.max.idle.ms", "0"));
    }

    @Test
    void addressesAndDisabledLimitsAreTranslated() {
        ClientFile file =
                file("metadata.broker.list=a, b:1,[::1]", "connections.max.idle.ms=0", "client.rack=r", "debug=all");
        assertThat(file.values())
                .isEqualTo(Map.of(
                        "bootstrap.servers", "a:9092,b:1,[::1]:9092",
                        "connections.max.idle.ms", "-1",
                        "client.rack", "r",
                        "debug", "all"));
    }

    @Test
    void kerberosUsesTheKeytabOrElseTheTicketCache() {
        ClientFile keytab = file("sasl.kerberos.keytab=/k.keytab", "sasl.kerberos.kinit.cmd=kinit -k");
        assertThat(options(keytab))
                .containsAllEntriesOf(Map.of("useKeyTab", "true", "keyTab", "/k.keytab", "principal", "kafkaclient"));
        assertThat(keytab.values()).containsOnlyKeys(JAAS, "sasl.kerberos.service.name");
        assertThat(options(file("sasl.mechanisms=gssapi"))).containsEntry("useTicketCache", "true");
    }

    @Test
    void oauthKeepsItsGrantExtensionsAndTrust() {
        ClientFile file = file(
                "sasl.mechanism=OAUTHBEARER",
                "sasl.oauthbearer.method=OIDC",
                "sasl.oauthbearer.client.id=id",
                "sasl.oauthbearer.client.secret=a\\b",
                "sasl.oauthbearer.token.endpoint.url=https://127.0.0.1:1/",
                "sasl.oauthbearer.grant.type=urn:ietf:params:oauth:grant-type:jwt-bearer",
                "sasl.oauthbearer.extensions=logicalCluster=lkc-1, pool=a=b",
                "https.ca.pem=one\\ntwo");
        assertThat(login(file).getLoginModuleName()).endsWith(".OAuthBearerLoginModule");
        assertThat(options(file))
                .isEqualTo(Map.of(
                        "extension_logicalCluster", "lkc-1",
                        "extension_pool", "a=b",
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.certificates", "one\ntwo"));
        assertThat(file.values())
                .containsEntry("sasl.oauthbearer.client.credentials.client.secret", "a\\b")
                .containsKey("sasl.oauthbearer.jwt.retriever.class");
        assertThat(SecurityKeys.names()).containsAll(file.values().keySet());
    }

    @Test
    void onlyTheHashedFilesOfACaDirectoryAreTrusted() throws IOException {
        Files.writeString(dir.resolve("other.pem"), "other");
        assertThat(file("ssl.ca.location=" + dir).errors())
                .singleElement()
                .asString()
                .contains("rehash");
        Files.writeString(dir.resolve("0a1b2c3d.0"), "hashed");
        assertThat(file("ssl.ca.location=" + dir).values())
                .containsEntry(
                        "ssl.truststore.location",
                        SecurityKeys.EMBEDDED
                                + Base64.getEncoder().encodeToString("hashed".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void pathsOnTheBrokerAreNotRead() {
        String text = "ssl.ca.location=" + dir + "\nssl.key.location=/b.pem\nssl.certificate.location=/";
        assertThat(new ClientFile(PropertiesSyntax.ofClient(text + "b.pem", "f"), Map.of(), true).values())
                .isEqualTo(Map.of("ssl.truststore.location", dir.toString(), "ssl.keystore.location", "/b.pem"));
        assertThat(new ClientFile(PropertiesSyntax.ofClient(text + "c.pem", "f"), Map.of(), true).errors())
                .hasSize(2)
                .allMatch(error -> error.contains("--broker-paths"));
    }

    @Test
    void weakerChecksAreAnnouncedOrNotApplied() {
        ClientFile file =
                file("ssl.endpoint.identification.algorithm=none", "enable.ssl.certificate.verification=false");
        assertThat(file.values()).isEqualTo(Map.of("ssl.endpoint.identification.algorithm", ""));
        assertThat(file.warnings())
                .satisfiesExactly(
                        warning -> assertThat(warning).startsWith("f:1: ").contains("not checked"),
                        warning -> assertThat(warning).startsWith("f:2: ").contains("always verified"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ssl.crl.location=canary | revoked",
                "ssl.sigalgs.list=canary | default algorithms",
                "ssl.engine.id=canary | OpenSSL",
                "topic.blacklist=canary | topics.exclude",
                "enable.ssl.certificate.verification=canary | must be one of",
                "sasl.password=canary | needs sasl.username",
                "ssl.key.pem=canary | needs its certificate",
                "ssl.key.location=-----BEGIN canary-----END X&ssl.certificate.pem=c | belongs in ssl.key.pem",
                "ssl.key.location=/nowhere&ssl.certificate.pem=c | does not exist",
                "sasl.username=u&sasl.password=canary&sasl.jaas.config=canary; | conflicts with sasl.jaas.config",
                "metadata.broker.list=a:1&bootstrap.servers=b:1 | conflicts with bootstrap.servers",
                "sasl.mechanisms=OAUTHBEARER | token.endpoint.url",
                "sasl.oauthbearer.config=canary&sasl.oauthbearer.client.id=i | unsecuredLogin",
                "sasl.oauthbearer.metadata.authentication.type=azure_imds&sasl.oauthbearer.client.id=i | plug-in"
            })
    void whatCannotBeTranslatedIsRefusedWithItsLine(String lines, String remedy) {
        ClientFile file = file(("# comment&" + lines).split("&", -1));
        assertThat(file.locate(file.errors()))
                .singleElement()
                .asString()
                .startsWith("f:2: ")
                .contains(remedy)
                .doesNotContain("canary");
    }

    @Test
    void noKeyOfLibrdkafkaIsLeftOverOrDroppedSilently() {
        for (String key : ClientKeys.LIBRDKAFKA) {
            ClientFile file = file(key + "=x");
            assertThat(file.values()).doesNotContainKey(key);
            assertThat(file.values().size()
                            + file.errors().size()
                            + file.warnings().size())
                    .as(key)
                    .isPositive();
        }
    }

    @Test
    void problemsAreSortedByTheLineOfTheKeyAsItWasWritten() {
        ClientFile file = file("\n".repeat(8) + "ssl.ca.location=/ca.pem", "a.b=1", "MIIcanary9=1");
        assertThat(file.locate(List.of(
                        ConfigText.key("MIIcanary9") + " is unknown",
                        "Invalid value 1 for configuration a.b: no",
                        "ssl.truststore.location: cannot read it",
                        "c.d is required")))
                .containsExactly(
                        "f: c.d is required",
                        "f:9: ssl.truststore.location: cannot read it (ssl.truststore.location comes from ssl.ca.location)",
                        "f:10: Invalid value 1 for configuration a.b: no",
                        "f:11: " + ConfigText.key("MIIcanary9") + " is unknown");
    }
}
