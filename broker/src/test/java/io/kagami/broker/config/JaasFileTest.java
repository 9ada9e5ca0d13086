package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JaasFileTest {
    private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required ";

    @TempDir
    Path dir;

    private final List<String> warnings = new ArrayList<>();

    /** The options that Kafka's parser reads from each entry, by listener and mechanism. */
    private Map<String, Map<String, ?>> options(String location, String... settings) {
        BrokerConfig config = BrokerConfigReader.parse(
                List.of(
                        "log.dirs=/data",
                        "listeners=IN://127.0.0.1:1,OUT://127.0.0.1:2",
                        "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT",
                        "sasl.enabled.mechanisms=PLAIN",
                        String.join("\n", settings)),
                "f");
        Map<String, Map<String, ?>> options = new HashMap<>();
        JaasFile.entries(location, config, warnings::add)
                .forEach((key, entry) -> options.put(
                        key.replace("listener.name.", "").replace(".sasl.jaas.config", ""),
                        JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(entry.value())))
                                .configurationEntries()
                                .get(0)
                                .getOptions()));
        return options;
    }

    private String file(String text) throws IOException {
        return Files.writeString(dir.resolve("jaas.conf"), text).toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "=", "file:", "file://"})
    void aListenersOwnSectionTakesPrecedence(String prefix) throws IOException {
        String file = file(
                "// users\r\nKafkaServer { " + PLAIN + "user_a=\"1\"; " + PLAIN + "user_a=\"2\" user_b=\"3\"; };\r\n"
                        + "in.KafkaServer { " + PLAIN + "user_c=\"4\"; };\r\nClient { a.B required; };");
        assertThat(options(prefix + file))
                .isEqualTo(
                        Map.of("in.plain", Map.of("user_c", "4"), "out.plain", Map.of("user_a", "1", "user_b", "3")));
    }

    @Test
    void noRestrictionInTheFileIsDropped() throws Exception {
        Path custom = Files.writeString(
                dir.resolve("custom"), "KafkaServer { " + PLAIN + "user_a=b; com.example.Ldap required group=c; };");
        assertThatThrownBy(() -> options(custom.toString())).isInstanceOf(ConfigFault.class);
        assertThatThrownBy(() -> options(dir.resolve("missing").toString(), "sasl.enabled.mechanisms=OAUTHBEARER"))
                .isInstanceOf(ConfigFault.class);
    }

    @Test
    void anEntryOfTheServerFileTakesPrecedence() throws IOException {
        String file = file("KafkaServer { " + PLAIN + "user_a=\"1\"; };");
        assertThat(options(file, "listener.name.in.plain.sasl.jaas.config=" + PLAIN + "user_b=\"2\";"))
                .containsOnlyKeys("out.plain");
        assertThat(options("/missing", "sasl.jaas.config=" + PLAIN + "user_b=\"2\";"))
                .isEmpty();
        assertThat(warnings).isEmpty();
    }

    @Test
    void everyCharacterOfAPasswordIsKept() throws IOException {
        String file = file("KafkaServer { " + PLAIN + "user_a.b=\"q\\\"\\\\n;//\\n \u00e9\u65e5\"; };");
        assertThat(options(file).get("in.plain")).isEqualTo(Map.of("user_a.b", "q\"\\n;//\n \u00e9\u65e5"));
    }

    @Test
    void theNodesOwnCredentialsCanBeInAnotherModule() throws IOException {
        String file =
                file("KafkaServer { " + PLAIN + "username=\"node\" password=\"1\" user_a=\"2\"; " + SCRAM + "; };");
        assertThat(options(file, "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512").get("in.scram-sha-512"))
                .isEqualTo(Map.of("username", "node", "password", "1"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KafkaServer {\n" + PLAIN + "user_a=\"x\" canary;\n};",
                "KafkaServer {\n" + PLAIN + "user_a=\"canary\"\n};",
                "KafkaServer {\na.B canary;\n};",
                "KafkaServer { " + SCRAM + "username=\"a\" password=\"canary\"; };",
                "KafkaClient { " + PLAIN + "username=\"a\" password=\"canary\"; };",
                ""
            })
    void anUnusableFileIsNamedButNotQuoted(String text) throws IOException {
        String file = file(text);
        assertThatThrownBy(() -> options(file))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(file)
                .hasMessageNotContaining("canary")
                .hasNoCause();
    }

    @Test
    void aMissingFileStopsOnlyAListenerThatNeedsIt() {
        assertThatThrownBy(() -> options("/missing"))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining("/missing");
        assertThat(options("/missing", "sasl.enabled.mechanisms=SCRAM-SHA-256")).isEmpty();
        assertThat(warnings).singleElement().asString().contains("/missing");
    }
}
