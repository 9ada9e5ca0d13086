package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.PrivateApi;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log of t-0 has the offsets 10 to 19, and offset 14 is the first since the year 2000. The group has committed 15. */
class ResetOffsetsCommandTest {
    private static final long YEAR_2000_MS = 946_684_800_000L;

    private final ShellRun shell = new ShellRun();
    private long committed = 15;
    private int members;
    private Errors commitError = Errors.NONE;

    @BeforeEach
    void respond() {
        shell.cluster.serve(
                FakeCluster.topic("t", Uuid.ONE_UUID, false), FakeCluster.topic("offline", Uuid.ZERO_UUID, true));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(), List.of(), List.of()));
        shell.cluster.kafka = request -> switch (request) {
            case DescribeGroupsRequestData _ ->
                new DescribeGroupsResponseData()
                        .setGroups(List.of(new DescribeGroupsResponseData.DescribedGroup()
                                .setGroupId("g")
                                .setGroupState("Empty")
                                .setMembers(Collections.nCopies(
                                        members, new DescribeGroupsResponseData.DescribedGroupMember()))));
            case OffsetFetchRequestData _ ->
                new OffsetFetchResponseData()
                        .setTopics(List.of(new OffsetFetchResponseData.OffsetFetchResponseTopic()
                                .setName("t")
                                .setPartitions(List.of(new OffsetFetchResponseData.OffsetFetchResponsePartition()
                                        .setCommittedOffset(committed)))));
            case ListOffsetsRequestData list ->
                listOffsets(list.topics().getFirst().partitions().getFirst().timestamp());
            case OffsetCommitRequestData commit ->
                commit(commit.topics().getFirst().partitions().getFirst().committedOffset());
            default -> throw new AssertionError(request);
        };
    }

    private static ApiMessage listOffsets(long timestamp) {
        long offset = Map.of(-2L, 10L, -1L, 20L, YEAR_2000_MS, 14L).getOrDefault(timestamp, -1L);
        return new ListOffsetsResponseData()
                .setTopics(List.of(new ListOffsetsResponseData.ListOffsetsTopicResponse()
                        .setName("t")
                        .setPartitions(List.of(
                                new ListOffsetsResponseData.ListOffsetsPartitionResponse().setOffset(offset)))));
    }

    private ApiMessage commit(long offset) {
        committed = commitError == Errors.NONE ? offset : committed;
        return new OffsetCommitResponseData()
                .setTopics(List.of(new OffsetCommitResponseData.OffsetCommitResponseTopic()
                        .setName("t")
                        .setPartitions(List.of(new OffsetCommitResponseData.OffsetCommitResponsePartition()
                                .setErrorCode(commitError.code())))));
    }

    private int run(String options) {
        return shell.run(("groups reset-offsets --group g " + options).split(" +"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --all-topics --to-earliest                        | 0 | 10
            --topic t --to-latest                             | 0 | 20
            --topic t:0 --to-offset 12                        | 0 | 12
            --topic t --to-offset 9                           | 0 | 10
            --topic t --to-offset 21                          | 0 | 20
            --topic t --shift-by -2                           | 0 | 13
            --topic t --shift-by 9223372036854775807          | 0 | 20
            --topic t --to-datetime 2000-01-01T00:00:00       | 0 | 14
            --topic t --to-datetime 2000-01-01T01:00:00+0100  | 0 | 14
            --topic t --to-datetime 2001-01-01T00:00:00       | 0 | 20
            --topic t --to-latest --dry-run                   | 0 | 15
            --topic t:1 --to-latest                           | 1 | 15
            --topic t --topic absent --to-latest              | 1 | 15
            --topic t --topic offline --to-latest             | 1 | 15
            --topic t --to-datetime 1969-12-31T23:59:59.999   | 2 | 15
            --topic t --to-offset -1                          | 2 | 15
            --topic t --to-latest --to-offset 12              | 2 | 15
            --topic t --all-topics --to-latest                | 2 | 15
            --topic t                                         | 2 | 15
            """)
    void theNewOffsetLiesWithinTheLog(String options, int exitCode, long expected) {
        assertThat(run(options)).as(shell.err()).isEqualTo(exitCode);
        assertThat(committed).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "n, 0, NONE, 15, 1",
        "y, 1, NONE, 15, 1",
        "y, 0, TOPIC_AUTHORIZATION_FAILED, 15, 1",
        "y, 0, NONE, -1, 1",
        "y, 0, NONE, 15, 0"
    })
    void itSucceedsOnlyIfItIsConfirmedAndCommitted(String reply, int running, Errors error, long before, int exitCode) {
        shell.keyboard = prompt -> reply;
        members = running;
        commitError = error;
        committed = before;
        assertThat(run("--topic t --shift-by 1")).as(shell.err()).isEqualTo(exitCode);
        assertThat(committed).isEqualTo(exitCode == 0 ? 16 : before);
    }
}
