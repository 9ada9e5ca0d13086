package io.kagami.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogView;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The command exits its process and measures the real disk, so this calls its steps. */
class FreeSpaceCommandTest {
    @TempDir
    Path directory;

    private static FreeSpaceCommand.Arguments parse(String options) {
        return FreeSpaceCommand.parse(("--config server.properties " + options).split(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--yes",
                "--topic __consumer_offsets",
                "--topic __mirror_ledger --yes",
                "--topic __mirror_kept_1 --yes"
            })
    void onlyANamedTopicOfAnApplicationLosesRecords(String options) {
        assertThatThrownBy(() -> parse(options)).isInstanceOf(IllegalArgumentException.class);
    }

    /** @param missingBytes 0 for the real disk, which is not full */
    @ParameterizedTest
    @CsvSource({
        "--topic t --yes, 1, 2",
        "--topic t --yes, 9999, 6",
        "--topic t --yes, 0, 0",
        "--topic t, 9999, 0",
        "--topic u --yes, 9999, 0",
        "'', 9999, 0"
    })
    void recordsGoOnlyWithConsentAndAsFarAsSpaceIsMissing(String options, long missingBytes, long startOffset)
            throws IOException {
        new HostedReplica(directory, HostedReplica.PLAIN, null, 1).close();
        FreeSpaceCommand command = new FreeSpaceCommand(
                parse(options), new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));

        if (missingBytes > 0) {
            command.free(directory, missingBytes);
        } else {
            command.free(BrokerConfigReader.parse(
                    List.of("log.dirs=" + directory, "metadata.log.dir=" + directory.resolve("metadata")),
                    "server.properties"));
        }

        try (LogDirectory logs =
                FileLogDirectory.open(directory, name -> HostedReplica.PLAIN, InstantSource.system())) {
            assertThat(logs.get(new LogName("t", 0)).orElseThrow().view())
                    .returns(startOffset, LogView::startOffset)
                    .returns(6L, LogView::endOffset);
        }
    }
}
