package io.kagami.protocol.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PropertiesFileTest {
    @TempDir
    Path dir;

    private static PropertiesFile parse(String... lines) {
        return PropertiesFile.parse(String.join("\n", lines), "f");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void everyEncodingGivesTheSameValues(Charset charset, boolean bom) throws IOException {
        String text = (bom ? "\ufeff" : "") + "a.b = caf\u00e9 \r\n# comment \\\r\nc.d: 1,\\\r\n  2\r\ne.f=";
        Path path = Files.writeString(dir.resolve("f"), text, charset);
        PropertiesFile file = PropertiesFile.read(path);
        assertThat(file.values()).isEqualTo(Map.of("a.b", "caf\u00e9", "c.d", "1,2", "e.f", ""));
        assertThat(file.where("e.f")).isEqualTo(path + ":5");
        assertThat(file.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1, caf\u00e9", "UTF-16LE, a", "UTF-16BE, a", "UTF-32LE, a", "UTF-8, a\ufeffb"})
    void otherBytesAreRefusedAndNotGuessed(Charset charset, String value) throws IOException {
        Path path = Files.writeString(dir.resolve("f"), "a.b=" + value, charset);
        assertThatThrownBy(() -> PropertiesFile.read(path))
                .isInstanceOf(InvalidConfig.class)
                .hasMessageContaining(path.toString());
    }

    @Test
    void aNoBreakSpaceMayBePartOfAPassword() {
        String entry = "M required password=\"a\u00a0b\";";
        assertThat(parse("sasl.jaas.config=" + entry).values()).containsEntry("sasl.jaas.config", entry);
    }

    @Test
    void theRefusalOfAQuotedValueNamesTheQuotes() {
        ClientFile file = new ClientFile(PropertiesSyntax.ofClient("a.b=\"1\"\nc.d=x", "f"), Map.of(), false);
        assertThat(file.locate(List.of("a.b is wrong", "c.d is wrong")))
                .containsExactly(
                        "f:1: a.b is wrong; remove the quotes, which are part of the value", "f:2: c.d is wrong");
    }

    @Test
    void unusableFilesAreRefused() throws IOException {
        Path binary = Files.write(dir.resolve("store"), new byte[] {48, 1, 0, 0});
        assertThatThrownBy(() -> PropertiesFile.read(binary)).hasMessageContaining("binary");
        assertThatThrownBy(() -> PropertiesFile.read(dir)).hasMessageContaining("cannot be read");
    }

    @Test
    void warningsShowPatternsButNoSecrets() {
        PropertiesFile file = parse(
                "topics.include=shard\\d+",
                "topics.exclude=a\\\\d",
                "ssl.key.password=can\\ary",
                "ssl.key.password=last");
        assertThat(file.values()).containsEntry("ssl.key.password", "last").containsEntry("topics.exclude", "a\\d");
        assertThat(file.warnings())
                .containsExactly(
                        "f:1: topics.include is read as shardd+; write \\\\d to keep the backslash",
                        "f:3: ssl.key.password has a backslash that properties syntax drops; write \\\\ to keep it",
                        "f:4: ssl.key.password is also set at f:3; the last value is used");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sasl.jaas.config=M required\n password=\"canary\";",
                "sasl.jaas.config=M required \\ \n password=\"canary\";",
                "ssl.keystore.key=-----BEGIN KEY-----\ncanary==\n-----END KEY-----",
                "ssl.keystore.key=\n-----BEGIN KEY-----\ncanary==\n-----END KEY-----",
                "sasl.jaas.config=M\u00a0required password=\"canary\";",
                "ssl.key.password=\ncanary",
                "ssl.key.password=\\ucanary",
                "ssl.key.password=${canary:canary}",
                "ssl.key.password=${env:NAME:-canary}"
            })
    void aBrokenSecretIsRefusedWithoutBeingShown(String text) {
        assertThatThrownBy(() -> parse(text))
                .isInstanceOf(InvalidConfig.class)
                .hasMessageStartingWith("f:")
                .hasMessageNotContaining("canary");
    }

    @Test
    void providersResolveOnceWithOrWithoutADeclaration() throws IOException {
        Path values = Files.writeString(dir.resolve("values"), "k=$1${env:PATH}");
        Files.writeString(dir.resolve("token"), "secret\n");
        assertThat(parse(
                                "config.providers=vars",
                                "config.providers.vars.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
                                "a=${vars:PATH}",
                                "b=${file:" + values + ":k}",
                                "c=<${directory:" + dir + ":token}>")
                        .values())
                .isEqualTo(Map.of("a", System.getenv("PATH"), "b", "$1${env:PATH}", "c", "<secret>"));
        assertThat(PropertiesFile.resolve(Map.of("a", "${env:PATH}"))).isEqualTo(Map.of("a", System.getenv("PATH")));
    }

    @Test
    void allowListsApplyAndEveryUnresolvedReferenceIsReported() throws IOException {
        Path values = Files.writeString(dir.resolve("values"), "k=v");
        Path allowed = Files.createDirectory(dir.resolve("allowed"));
        assertThatThrownBy(() -> parse(
                        "a=${env:PATH}",
                        "b=${file:" + values + ":k}",
                        "c=${vault:p:k}",
                        "config.providers.env.param.allowlist.pattern=MIRROR_.*",
                        "config.providers.file.param.allowed.paths=" + allowed,
                        "config.providers.vault.class=a.Vault"))
                .hasMessageContainingAll(
                        "f:1: a: cannot resolve",
                        "f:2: b: cannot resolve",
                        "does not allow it",
                        "f:3: c: config provider a.Vault");
    }
}
