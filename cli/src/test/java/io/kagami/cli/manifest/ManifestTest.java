package io.kagami.cli.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.config.TextFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManifestTest {
    private static final String HEAD = "mirrors:\n- name: m\n  source: a:1\n";

    private static Map<String, String> values(ManifestReader.Mirror mirror) {
        Map<String, String> values = new HashMap<>();
        mirror.configs().forEach((key, entry) -> values.put(key, mirror.kept().contains(key) ? null : entry.value()));
        return values;
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void aFileAsPeopleWriteIt(String charset, @TempDir Path dir) throws IOException {
        String text = """
                \ufeff# Production
                ---
                x-common: &common {fetch.min.bytes: 010, salvage: true}
                mirrors:
                  - name: no  # Norway
                    source: [a:1, b:2]
                    topics: orders, pay.*
                    groups:
                      include: [on, 1e3, 2025-01-31, 'g{1,3}']
                      exclude: a\tb
                    acls: [TOPIC, GROUP]
                    configs:
                      <<: *common
                      salvage: false
                      sasl.jaas.config: >
                        a.B required tokenauth=true
                        password="${env:P}";
                ---
                """;
        Path file = Files.write(dir.resolve("f"), text.replace("\n", "\r\n").getBytes(Charset.forName(charset)));
        ManifestReader.Mirror mirror =
                ManifestReader.read(TextFile.read(file), "f").get(0);

        assertThat(mirror.name()).isEqualTo("no");
        assertThat(mirror.configs().get("salvage").where()).isEqualTo("f:14");
        assertThat(values(mirror))
                .isEqualTo(Map.of(
                        "bootstrap.servers", "a:1,b:2",
                        "topics.include", "orders, pay.*",
                        "groups.include", "on,1e3,2025-01-31,g{1,3}",
                        "groups.exclude", "a\tb",
                        "acls.include", "TOPIC||GROUP",
                        "fetch.min.bytes", "010",
                        "salvage", "false",
                        "sasl.jaas.config", "a.B required tokenauth=true password=\"${env:P}\";"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "  topic: a",
                "  topics: {includes: a}",
                "  topics:",
                "  topics: *",
                "  topics: *-eu",
                "  topics: \"a\\.b\"",
                "  topics: [[a]]",
                "  topics: a\1",
                "\ttopics: a",
                "  source: b:1",
                "  salvage: false",
                "  brokerPaths: yes",
                "- name: m",
                "- source: a:1",
                "--- a",
                "  configs: {bootstrap.servers: 'b:1'}",
                "  configs: &a {<<: *a}",
                "  configs: sasl.password=canary",
                "  configs: {sasl.password: canary}",
                "  configs: {sasl.password: *canary }",
                "  configs: {sasl.password: !canary }",
                "  configs: {sasl.password: 'canary}",
                "  configs: {sasl.password: '${stored}'}",
                "  configs: {sasl.password=canary.1}",
                "  configs: {sasl.password:canary.1}",
                "  configs: {ssl.key.password: 'canary${env:P}'}",
                "  configs: {ssl.keystore.location: 'base64:canary'}",
                "  configs: {sasl.jaas.config: a.B required password=canary;}",
                "  configs: {sasl.jaas.config: 'a.B required clientSecret = \"canary\";'}"
            })
    void aMistakeIsReportedWithItsLineAndWithoutItsValue(String line) {
        assertThatThrownBy(() -> ManifestReader.read(HEAD + line, "f"))
                .isInstanceOf(InvalidConfig.class)
                .hasMessageStartingWith("f:4: ")
                .hasMessageNotContaining("canary");
    }

    @Test
    void aNoBreakSpaceIsLocatedAlthoughTheParserFailsLater() {
        assertThatThrownBy(() -> ManifestReader.read(HEAD.replace("name: ", "name:\u00a0"), "f"))
                .hasMessageContaining("line 2 ");
    }

    @Test
    void emptyAndOversizedFilesGetShortErrors() {
        String aliases = "x-a: &a " + "a".repeat(10_000) + "\n" + HEAD + "  topics: [" + "*a,".repeat(500) + "]";
        for (String text : List.of("", "# nothing", "mirrors:", "[".repeat(200), aliases, HEAD + "- a\n".repeat(500))) {
            assertThatThrownBy(() -> ManifestReader.read(text, "f"))
                    .isInstanceOf(InvalidConfig.class)
                    .message()
                    .hasSizeLessThan(5000);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "no",
                "010",
                "*",
                "null",
                "~",
                "",
                "<<",
                "a\\.b,c{1,3}",
                "a #b: 'c'",
                "gr\u00fc\u00df\tx\33y",
                "a\nb"
            })
    void whatIsWrittenIsReadBack(String value) {
        Map<String, String> configs =
                new HashMap<>(Map.of("bootstrap.servers", "[::1]:1", "ssl.truststore.location", "/ca.pem"));
        List.of("groups.include", "acls.exclude", "priority.topics").forEach(key -> configs.put(key, value));
        configs.put("sasl.jaas.config", null);
        String text = ManifestWriter.write(Map.of("null", configs));
        ManifestReader.Mirror mirror = ManifestReader.read(text, "f").get(0);

        assertThat(text).matches("[ -~\n]+");
        assertThat(mirror.name()).isEqualTo("null");
        assertThat(mirror.brokerPaths()).isTrue();
        assertThat(values(mirror)).isEqualTo(configs);
    }

    @Test
    void aClusterWithoutMirrorsGivesAValidFile() {
        assertThat(ManifestReader.read(ManifestWriter.write(Map.of()), "f")).isEmpty();
    }

    @Test
    void aLongListIsReadAndAHugeOneIsRefusedWhereItReachesTheLimit() {
        String list = HEAD + "  topics:\n";
        assertThat(values(ManifestReader.read(list + "  - t\n".repeat(20_000), "f")
                                .getFirst())
                        .get("topics.include"))
                .hasSize(39_999);
        assertThatThrownBy(() -> ManifestReader.read(
                        HEAD + "  topics: [\n" + ("t,".repeat(50_000) + "\n").repeat(40) + "]", "f"))
                .isInstanceOf(InvalidConfig.class)
                .hasMessageStartingWith("f:8: ");
    }

    @Test
    void aHugeWordIsRefusedWithItsLine() {
        assertThatThrownBy(() -> ManifestReader.read(HEAD + "  topics: " + "t,".repeat(2_000_000), "f"))
                .isInstanceOf(InvalidConfig.class)
                .hasMessageStartingWith("f:4: ");
    }
}
