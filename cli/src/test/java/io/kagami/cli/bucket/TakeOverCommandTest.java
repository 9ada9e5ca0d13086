package io.kagami.cli.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.status.FrozenMark;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TakeOverCommandTest {
    private final ShellRun shell = new ShellRun();
    private int takeOvers;

    @ParameterizedTest
    @CsvSource({
        "1000, '', , 1, 0",
        "1000, '', n, 1, 0",
        "1000, '', y, 0, 1",
        "1000, --yes, n, 0, 1",
        "1000, --dry-run, y, 0, 0",
        ", --yes, , 0, 0"
    })
    void onlyAConfirmedCommandEndsTheFreeze(String frozenAt, String option, String reply, int exitCode, int expected) {
        shell.cluster.serve();
        shell.cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS, new ListClusterMirrorsResponse((short) 0, null, List.of()));
        shell.cluster.kafka = request -> {
            if (request instanceof IncrementalAlterConfigsRequestData alter) {
                takeOvers += alter.validateOnly() ? 0 : 1;
                return new IncrementalAlterConfigsResponseData()
                        .setResponses(List.of(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(ConfigCalls.BROKER)
                                .setResourceName("")));
            }
            var mark = new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                    .setName(FrozenMark.KEY)
                    .setValue(frozenAt);
            return new DescribeConfigsResponseData()
                    .setResults(List.of(new DescribeConfigsResponseData.DescribeConfigsResult()
                            .setResourceType(ConfigCalls.BROKER)
                            .setResourceName("1")
                            .setConfigs(List.of(mark))));
        };
        shell.keyboard = reply == null ? null : prompt -> reply;
        assertThat(shell.run(("bucket take-over " + option).split(" ")))
                .as(shell.err())
                .isEqualTo(exitCode);
        assertThat(takeOvers).isEqualTo(expected);
    }
}
