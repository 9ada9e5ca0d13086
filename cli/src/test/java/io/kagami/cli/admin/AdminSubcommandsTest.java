package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.cli.view.Keyboard;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdminSubcommandsTest {
    private final ShellRun shell = new ShellRun();
    private final List<ApiMessage> changes = new ArrayList<>();
    private final List<String> prompts = new ArrayList<>();

    /** The cluster has the user app, and a topic whose partition 1 has no leader. Every election fails. */
    @BeforeEach
    void respond() {
        shell.cluster.kafka = request -> {
            if (request instanceof MetadataRequestData) {
                MetadataResponseData metadata = new MetadataResponseData();
                metadata.topics()
                        .add(new MetadataResponseTopic()
                                .setName("t")
                                .setPartitions(List.of(
                                        new MetadataResponsePartition()
                                                .setPartitionIndex(0)
                                                .setLeaderId(1)
                                                .setReplicaNodes(List.of(1, 2)),
                                        new MetadataResponsePartition()
                                                .setPartitionIndex(1)
                                                .setLeaderId(-1)
                                                .setReplicaNodes(List.of(2, 3)))));
                return metadata;
            }
            if (request instanceof DescribeUserScramCredentialsRequestData) {
                return new DescribeUserScramCredentialsResponseData()
                        .setResults(List.of(new DescribeUserScramCredentialsResult()
                                .setUser("app")
                                .setCredentialInfos(List.of(new CredentialInfo().setMechanism((byte) 2)))));
            }
            changes.add(request);
            return request instanceof ElectLeadersRequestData
                    ? new ElectLeadersResponseData()
                            .setReplicaElectionResults(List.of(new ReplicaElectionResult()
                                    .setTopic("t")
                                    .setPartitionResult(List.of(new PartitionResult()
                                            .setPartitionId(1)
                                            .setErrorCode(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE.code())))))
                    : new AlterUserScramCredentialsResponseData()
                            .setResults(List.of(new AlterUserScramCredentialsResult()));
        };
    }

    private int run(String line, String... replies) {
        Iterator<String> next = List.of(replies).iterator();
        shell.keyboard = replies.length == 0
                ? null
                : new Keyboard() {
                    @Override
                    public String readLine(String prompt) {
                        prompts.add(prompt);
                        return next.next();
                    }

                    @Override
                    public String readPassword(String prompt) {
                        return readLine("hidden: " + prompt);
                    }
                };
        return shell.run(line.split(" "));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            topics --bootstrap-server other:1 elect --type unclean | options must come after
            acls --remove list                                     | options must come after
            configs --topic t                                      | Missing command
            configs describe --topic t --add-config a=b            | require alter
            topics elect --type unclean --partition 0              | requires --topic
            topics elect                                           | --type
            users                                                  | Missing command
            users create app                                       | --password-file is required
            users create User:app                                  | without the prefix
            users create app hunter2                               | not shown
            users create app --password hunter2                    | not shown
            mirrors status                                         | kagami mirrors describe
            mirrors failover --all                                 | --topics all
            mirrors failover prod --all                            | --topics all
            """)
    void wrongUsageIsExplainedAndChangesNothing(String line, String hint) {
        assertThat(run(line)).isEqualTo(2);
        assertThat(shell.err()).contains(hint).doesNotContain("hunter2");
        assertThat(changes).isEmpty();
    }

    @Test
    void aTopicMayBeNamedLikeASubcommand() {
        assertThat(run("topics --describe --topic list")).isEqualTo(1);
        assertThat(shell.err()).contains("There is no topic list");
    }

    @Test
    void anUncleanElectionAsksAndCoversOnlyWhatItShowed() {
        String line = "topics elect --type unclean --topic t --bootstrap-server dr:1";
        assertThat(run(line, "n")).isEqualTo(1);
        assertThat(shell.err()).contains("Without a leader: 1 partition", "[2, 3]", "are lost");
        assertThat(prompts).singleElement().asString().contains("dr:1");
        assertThat(run(line + " --dry-run")).isZero();
        assertThat(changes).isEmpty();

        assertThat(run(line, "y")).isEqualTo(1);
        assertThat(shell.err()).contains("t-1", "ELIGIBLE_LEADERS_NOT_AVAILABLE");
        assertThat(((ElectLeadersRequestData) changes.get(0))
                        .topicPartitions()
                        .find("t")
                        .partitions())
                .containsExactly(1);
    }

    @Test
    void aPasswordIsTypedTwiceWithoutEcho() {
        assertThat(run("users create app", "hunter2", "hunter3")).isEqualTo(1);
        assertThat(run("users create app", "", "")).isEqualTo(1);
        assertThat(changes).isEmpty();
        assertThat(run("users create app", "hunter2", "hunter2")).isZero();
        assertThat(changes).hasSize(1);
        assertThat(prompts).allMatch(prompt -> prompt.startsWith("hidden: "));
        assertThat(shell.out() + shell.err()).contains("Replaced").doesNotContain("hunter2");
    }

    @Test
    void aNewPasswordReplacesEveryMechanismOfTheUser() {
        var others = shell.cluster.kafka;
        shell.cluster.kafka = request -> {
            var response = others.apply(request);
            if (response instanceof DescribeUserScramCredentialsResponseData users) {
                users.results()
                        .get(0)
                        .setCredentialInfos(List.of(
                                new CredentialInfo().setMechanism((byte) 1),
                                new CredentialInfo().setMechanism((byte) 2)));
            }
            return response;
        };
        assertThat(run("users create app", "new", "new")).isZero();
        assertThat(changes)
                .extracting(change -> ((AlterUserScramCredentialsRequestData) change)
                        .upsertions()
                        .get(0)
                        .mechanism())
                .containsExactly((byte) 1, (byte) 2);
        assertThat(run("users create app --mechanism SCRAM-SHA-512", "new", "new"))
                .isZero();
        assertThat(shell.err()).contains("SCRAM-SHA-256");
    }

    @Test
    void deletingAUserAsks() {
        assertThat(run("users delete app", "n")).isEqualTo(1);
        assertThat(run("users delete app --mechanism SCRAM-SHA-256")).isEqualTo(1);
        assertThat(changes).isEmpty();
        assertThat(run("users delete app", "y")).isZero();
        assertThat(changes).hasSize(1);
    }
}
