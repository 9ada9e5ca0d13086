package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorResource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigsCommandTest {
    private static final String MIRROR = "configs --entity-type cluster-mirrors --entity-name m ";

    private final ShellRun shell = new ShellRun();
    private final List<String> changes = new ArrayList<>();

    @TempDir
    Path dir;

    private void answerAlter(int error, String message) {
        shell.cluster.kafka = request -> {
            IncrementalAlterConfigsRequestData.AlterConfigsResource resource = ((IncrementalAlterConfigsRequestData)
                            request)
                    .resources()
                    .iterator()
                    .next();
            assertThat(resource.resourceType()).isEqualTo(MirrorResource.TYPE);
            resource.configs().forEach(c -> changes.add(c.configOperation() + " " + c.name() + "=" + c.value()));
            return new IncrementalAlterConfigsResponseData()
                    .setResponses(List.of(new AlterConfigsResourceResponse()
                            .setErrorCode((short) error)
                            .setErrorMessage(message)));
        };
    }

    private static DescribeConfigsResourceResult config(String key, String value, int source) {
        return new DescribeConfigsResourceResult().setName(key).setValue(value).setConfigSource((byte) source);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "configs --describe",
                "configs --describe --entity-type users --entity-name u",
                "configs --describe --entity-type topics",
                "configs --describe --entity-type topics --entity-default",
                "configs --describe --entity-type brokers --entity-default --entity-name 1",
                "configs --alter --entity-type topics --entity-name t",
                "configs --alter --entity-type topics --entity-name t --add-config nothing",
                "configs --alter --entity-type topics --entity-name t --add-config k=[a",
                "configs --describe --entity-type topics --entity-name t --delete-config k",
                "configs --alter --entity-type topics --entity-name t --delete-config k --all",
            })
    void wrongUsageEndsWithTwo(String line) {
        assertThat(shell.run(line.split(" "))).as(line).isEqualTo(2);
        assertThat(shell.err()).contains("--help");
    }

    @Test
    void valuesWithCommasStandInBracketsAsForKafkasTool() throws Exception {
        answerAlter(0, null);
        Path file = Files.writeString(dir.resolve("add.properties"), "fetch.min.bytes=5\n");
        String line = MIRROR + "--alter --add-config topics.exclude=[a,b.*],throttle.rate=10 --delete-config salvage"
                + " --add-config-file " + file;
        assertThat(shell.run(line.split(" "))).as(shell.err()).isZero();
        assertThat(changes)
                .containsExactly(
                        "0 fetch.min.bytes=5", "0 throttle.rate=10", "0 topics.exclude=a,b.*", "1 salvage=null");
        assertThat(shell.out()).isEqualTo("Completed updating config for mirror m.\n");
    }

    @Test
    void whatFollowsFromAChangeIsSaidAndARefusalIsAnError() {
        answerAlter(0, "topics.exclude matches running topics, which are paused: a");
        String line = MIRROR + "--alter --add-config topics.exclude=a";
        assertThat(shell.run(line.split(" "))).isZero();
        assertThat(shell.out()).contains("\n  topics.exclude matches running topics, which are paused: a\n");
        answerAlter(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror 'm'.");
        assertThat(shell.run(line.split(" "))).isEqualTo(1);
        assertThat(shell.err()).contains("Cannot alter mirror m", "There is no mirror", "UNKNOWN_CLUSTER_MIRROR");
    }

    @Test
    void describeShowsWhatIsSetAndWithAllTheDefaults() {
        shell.cluster.kafka = request -> {
            assertThat(((DescribeConfigsRequestData) request).resources().get(0).configurationKeys())
                    .isNull();
            return new DescribeConfigsResponseData()
                    .setResults(List.of(new DescribeConfigsResult()
                            .setResourceName(((DescribeConfigsRequestData) request)
                                    .resources()
                                    .get(0)
                                    .resourceName())
                            .setConfigs(List.of(
                                    config("salvage", "true", 5),
                                    config("bootstrap.servers", "a:1", MirrorResource.SOURCE)))));
        };
        assertThat(shell.run((MIRROR + "--describe").split(" "))).isZero();
        assertThat(shell.out()).contains("bootstrap.servers", "a:1", "mirror").doesNotContain("salvage");
        assertThat(shell.run((MIRROR + "--describe --all --json").split(" "))).isZero();
        assertThat(shell.out()).contains("salvage", "default");
    }
}
