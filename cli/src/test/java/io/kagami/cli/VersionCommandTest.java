package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.ExitCode;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.NodeVersionsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.NodeVersion;
import io.kagami.protocol.status.NodeVersion.State;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class VersionCommandTest {
    private final ShellRun shell = new ShellRun();

    private void respond(Errors error, NodeVersion... nodes) {
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_NODE_VERSIONS,
                new NodeVersionsResponse(error.code(), null, List.of(nodes), List.of()));
    }

    @Test
    void printsTheReleaseTheCommitAndTheFormatVersion() {
        assertThat(shell.run("version")).isZero();
        assertThat(shell.out()).matches("kagami \\d\\S+\ncommit ([0-9a-f]{8}|unknown)\nformat version 11\n");

        assertThat(shell.run("version", "--json")).isZero();
        assertThat(JsonText.read(shell.out()))
                .isEqualTo(Map.of(
                        "version",
                        BuildInfo.CURRENT.version(),
                        "commit",
                        BuildInfo.CURRENT.commit(),
                        "formatVersion",
                        11L));
        assertThat(shell.cluster.asked).isEmpty();
    }

    @Test
    void aServerWithoutClusterIsAUsageError() {
        assertThat(shell.run("version", "--bootstrap-server", "127.0.0.1:1")).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(shell.out()).isEmpty();
    }

    @Test
    void namesNodesThatAreDown() {
        respond(
                Errors.NONE,
                NodeVersion.of(1, new BuildInfo("0.8.0", "1a2b3c4d", 8)),
                new NodeVersion(2, State.REPORTED, "0.10.0", "5e6f7a8b", 10, null),
                new NodeVersion(3, State.UNREACHABLE, null, null, -1, "it is fenced"));

        assertThat(shell.run("version", "--cluster")).isEqualTo(ExitCode.FAILED);
        assertThat(shell.out()).isEqualTo("""
                        NODE  RELEASE      COMMIT    FORMAT
                           1  0.8.0        1a2b3c4d       8
                           2  0.10.0       5e6f7a8b      10
                           3  unreachable  -              ?
                        """);
        assertThat(shell.err()).isEqualTo("Node 3 is down or unreachable: it is fenced\n");
    }

    @Test
    void aDeniedRequestPrintsNoTable() {
        respond(Errors.CLUSTER_AUTHORIZATION_FAILED);

        assertThat(shell.run("version", "--cluster")).isEqualTo(ExitCode.FAILED);
        assertThat(shell.out()).isEmpty();
    }
}
