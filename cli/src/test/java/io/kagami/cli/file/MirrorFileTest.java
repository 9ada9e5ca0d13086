package io.kagami.cli.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PatternList;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.config.MirrorMakerFile;
import io.kagami.protocol.config.PropertiesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorFileTest {
    private static final String TWO_FLOWS =
            """
            clusters = east, west
            east.bootstrap.servers = 127.0.0.1:1
            west.bootstrap.servers = 127.0.0.1:2
            east->west.enabled = true
            west->east.enabled = True
            security.protocol = SSL
            east.security.protocol = SASL_SSL
            east.sasl.jaas.config = a.BLoginModule required username="u" \\
              password="canary\\\\"1";
            west.ssl.key.password = canary2
            topics = all-.*
            east->west.topics = shard\\\\d+
            east.consumer.client.rack = zone-a
            sync.topic.acls.enabled = false
            replication.factor = 3
            """;

    private final ShellRun shell = new ShellRun();

    @TempDir
    Path dir;

    private void refuse(String command, String text) throws IOException {
        Path file = Files.writeString(dir.resolve("f"), text);
        assertThat(shell.run((command + " " + file).split(" "))).isEqualTo(1);
        assertThat(shell.out() + shell.err()).doesNotContain("canary", "please report");
    }

    private Map<String, String> printed(String mirror, String text) throws IOException {
        refuse("mirrors --plan --mirror " + mirror + " --mirror-config", text);
        assertThat(shell.cluster.asked).isEmpty();
        return PropertiesFile.parse(shell.out(), "printed").values();
    }

    @Test
    void theFirstFlowIsPrintedWithReferencesToItsSecrets() throws IOException {
        assertThat(printed("m", TWO_FLOWS))
                .containsAllEntriesOf(Map.of(
                        "bootstrap.servers", "127.0.0.1:1",
                        "security.protocol", "SASL_SSL",
                        "sasl.jaas.config", "a.BLoginModule required username=\"u\" password=\"canary\\\"1\";",
                        "topics.include", "shard\\d+",
                        "topics.prefix", "east.",
                        "client.rack", "zone-a",
                        "acls.exclude", "*"))
                .doesNotContainKey("ssl.key.password");
        assertThat(shell.out()).contains("west-east", "default.replication.factor");
        assertThat(shell.err().lines().filter(line -> line.matches(".*/f:\\d+: .*")))
                .hasSize(14);
    }

    @Test
    void theNameOfTheMirrorSelectsAFlow() throws IOException {
        assertThat(printed("west", TWO_FLOWS))
                .containsAllEntriesOf(Map.of(
                        "bootstrap.servers", "127.0.0.1:2",
                        "security.protocol", "SSL",
                        "ssl.key.password", "canary2",
                        "topics.include", "all-.*"))
                .doesNotContainKeys("sasl.jaas.config", "client.rack");
    }

    @Test
    void theTargetsTopicsAreExcludedAtAnyDepth() throws IOException {
        List<String> excluded = PatternList.split(printed("a", "clusters=a,b").get("topics.exclude"));
        assertThat(List.of("b.orders", "c.b.orders", "d.c.b.orders", "c.orders", "web.orders", "c.b"))
                .filteredOn(topic -> excluded.stream().anyMatch(topic::matches))
                .containsExactly("b.orders", "c.b.orders", "d.c.b.orders");
    }

    @Test
    void onlyTheDefaultPolicyBecomesAPrefix() throws IOException {
        assertThat(printed("m", "clusters=a,b\nreplication.policy.separator=_")).containsEntry("topics.prefix", "a_");
        for (String policy :
                List.of("org.apache.kafka.connect.mirror.IdentityReplicationPolicy", "com.example.Custom")) {
            assertThat(printed("m", "clusters=a,b\nreplication.policy.class=" + policy))
                    .doesNotContainKey("topics.prefix");
        }
    }

    @Test
    void aFilterThatRe2CannotExpressSelectsNothing() throws IOException {
        assertThat(printed("m", "clusters=a,b\ntopics.exclude=(?!public).*"))
                .containsEntry("topics.include", "")
                .hasEntrySatisfying(
                        "topics.exclude", excluded -> assertThat(excluded).startsWith("__.*,"));
    }

    @Test
    void aConnectorInJsonGetsAVariableForItsSecret() throws IOException {
        refuse(
                "mirrors --plan --mirror m --mirror-config",
                """
                {"name": "mm", "config": {
                  "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
                  "source.cluster.bootstrap.servers": "127.0.0.1:1",
                  "source.cluster.ssl.key.password": "canary",
                  "target.cluster.bootstrap.servers": "127.0.0.1:2",
                  "transforms": "mask", "tasks.max": 4}}
                """);
        assertThat(shell.out().lines())
                .contains(
                        "bootstrap.servers=127.0.0.1:1",
                        "ssl.key.password=${env:SOURCE_SSL_KEY_PASSWORD}",
                        "topics.include=.*")
                .anyMatch(line -> line.contains("transforms; it has no equivalent"));
        assertThat(shell.err()).contains("f:3: source.cluster.bootstrap.servers");
    }

    @Test
    void referencesAreKeptWithTheirProviders() throws IOException {
        Files.writeString(dir.resolve("password"), "canary");
        assertThat(printed(
                        "m",
                        """
                clusters=a,b
                config.providers.d.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
                a.sasl.jaas.config=a.BLoginModule required username="u" password="${d:%s:password}";
                """
                                .formatted(dir)))
                .containsEntry("sasl.jaas.config", "a.BLoginModule required username=\"u\" password=\"canary\";");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "clusters=a,b\na.sasl.jaas.config=a.BLoginModule required username=\"${env:U}\" password=\"canary\";",
                "clusters=a,b\na.ssl.key.password=${env:P:-canary}",
                "clusters=a,b\na.bootstrap.servers=u:canary@127.0.0.1:1\na.basic.auth.user.info=canary",
                "clusters=a,b\na.sasl.jaas.config=a.B required\ncanary=1;",
                "{\"source.cluster.ssl.key.password\": canary}",
                "{\"password\": \"canary\"}"
            })
    void noSecretIsPrinted(String text) throws IOException {
        refuse("mirrors --plan --mirror m --mirror-config", text);
    }

    @Test
    void theBrokersErrorsGetTheirLinesAndJsonKeepsItsForm() throws IOException {
        shell.cluster.answers.put(
                PrivateApi.CREATE_CLUSTER_MIRROR,
                new MirrorResponse(Errors.INVALID_CONFIG.code(), "a.b is wrong\nc.d too", List.of(), List.of()));
        refuse("mirrors --create --json --source k:1 --mirror m --mirror-config", "c.d=1\na.b=2");
        assertThat(shell.err().lines().skip(1)).containsExactly(dir + "/f:1: c.d too", dir + "/f:2: a.b is wrong");
        refuse("mirrors --create --json --mirror m --mirror-config", TWO_FLOWS);
        assertThat(shell.out()).startsWith("{").contains("INVALID_CONFIG").doesNotContain("topics.include=");
    }

    @Test
    void aCommandConfigReportsAllItsErrors() throws IOException {
        refuse("mirrors --list --command-config", "request.timeout.ms=0\nsasl.password=canary\nclient.idd=1");
        assertThat(shell.err().lines().skip(1).map(line -> line.split(" ")[0]))
                .containsExactly(dir + "/f:1:", dir + "/f:2:", dir + "/f:3:");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--list --command-config", "--create --mirror m --source k:1 --mirror-config"})
    void aMistypedKeyIsReportedWithTheErrorThatItCauses(String command) throws IOException {
        refuse("mirrors " + command, "sasl.username=u\nsasl.pasword=canary");
        assertThat(shell.err().lines().skip(1))
                .satisfiesExactly(
                        line -> assertThat(line).startsWith(dir + "/f:1:"),
                        line -> assertThat(line).startsWith(dir + "/f:2:").contains("sasl.password"));
    }

    @Test
    void theErrorsOfTheLoginAndOfAStoreAreReportedTogether() throws IOException {
        refuse(
                "mirrors --list --command-config",
                "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nssl.truststore.certificates=none");
        assertThat(shell.err()).contains("sasl.jaas.config", dir + "/f:3:");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topics", "groups"})
    void theExclusionsThatAConversionAddsAreStandard(String kind) throws IOException {
        String added = printed("m", "clusters=a,b\nreplication.policy.class=IdentityReplicationPolicy")
                .get(kind + ".exclude");
        assertThat(added.split(","))
                .allMatch(pattern -> MirrorMakerFile.isStandardExclusion(kind + ".exclude", pattern))
                .noneMatch(pattern -> MirrorMakerFile.isStandardExclusion(kind + ".include", pattern));
    }
}
