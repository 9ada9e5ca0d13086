package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.ShellRun;
import io.kagami.cli.view.Keyboard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeleteTopicsCommandTest {
    private static final Uuid ID = new Uuid(7, 7);

    private final ShellRun shell = new ShellRun();
    private final List<DeleteTopicsRequestData> deletions = new ArrayList<>();
    private final List<Errors> errors = new ArrayList<>();
    private final List<String> prompts = new ArrayList<>();

    @BeforeEach
    void respond() {
        shell.cluster.serve(FakeCluster.topic("t", ID, true), FakeCluster.topic("old", Uuid.ZERO_UUID, true));
        shell.cluster.kafka = request -> {
            if (request instanceof ListGroupsRequestData) {
                return new ListGroupsResponseData().setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
            }
            deletions.add((DeleteTopicsRequestData) request);
            DeleteTopicsResponseData response = new DeleteTopicsResponseData();
            response.responses()
                    .add(new DeletableTopicResult()
                            .setName("t")
                            .setErrorCode((errors.isEmpty() ? Errors.NONE : errors.remove(0)).code()));
            return response;
        };
    }

    private int run(String options) {
        return shell.run(("topics delete " + options).split(" "));
    }

    private void reply(String reply) {
        shell.keyboard = new Keyboard() {
            @Override
            public String readLine(String prompt) {
                prompts.add(prompt);
                return reply;
            }

            @Override
            public String readPassword(String prompt) {
                throw new AssertionError(prompt);
            }
        };
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --topic t,old,t         | y | 0 | 1 | 2
            --topic t,old           | n | 1 | 1 | 0
            --topic t --yes         | n | 0 | 0 | 1
            --topic t --dry-run     | y | 0 | 0 | 0
            --topic t,absent --yes  | y | 1 | 0 | 0
            --topic t.* --yes       | y | 2 | 0 | 0
            --yes                   | y | 2 | 0 | 0
            """)
    void oneConfirmationCoversAllTopics(String options, String reply, int exitCode, int prompted, int deleted) {
        reply(reply);

        assertThat(run(options)).as(shell.err()).isEqualTo(exitCode);

        assertThat(prompts).hasSize(prompted);
        assertThat(deletions).hasSize(deleted);
    }

    @Test
    void withoutATerminalNothingIsDeletedUnlessConfirmed() {
        assertThat(run("--topic t")).isOne();
        assertThat(run("--topic t --json")).isOne();
        assertThat(run("--topic t --dry-run")).isZero();

        assertThat(deletions).isEmpty();
    }

    @Test
    void aTopicIsDeletedByItsIdIfItHasOne() {
        assertThat(run("--topic t,old --yes")).isZero();

        assertThat(deletions.get(0).topics())
                .singleElement()
                .matches(topic -> topic.topicId().equals(ID) && topic.name() == null);
        assertThat(deletions.get(1).topicNames()).containsExactly("old");
    }

    @Test
    void aRefusedTopicDoesNotKeepTheOthersAndUnknownCountsAreNull() {
        errors.add(Errors.TOPIC_AUTHORIZATION_FAILED);

        assertThat(run("--topic t,old --json --yes")).isOne();

        assertThat(shell.out().replaceAll("\\s", "").replace('"', '\''))
                .contains("'offsets':null,'groups':null")
                .containsSubsequence(
                        "'topic':'t'",
                        "'deleted':false,'error':'TOPIC_AUTHORIZATION_FAILED'",
                        "'topic':'old'",
                        "'deleted':true,'error':null");
    }
}
