package io.kagami.broker.tools.adopt;

import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each segment has one batch of two records. A name ending in {@code !} is a segment with a flipped bit, and {@code ~} a torn one. */
class LogEvidenceTest {
    @TempDir
    Path directory;

    private void create(String files) throws IOException {
        for (String file : files.split(" ", -1)) {
            long baseOffset = Character.digit(file.charAt(0), 10);
            ByteBuffer batch = batch(baseOffset, 2, 0);
            byte[] bytes = new byte[batch.remaining() - (file.endsWith("~") ? 1 : 0)];
            batch.get(bytes);
            bytes[bytes.length - 2] ^= (byte) (file.endsWith("!") ? 1 : 0);
            Files.write(FileNames.of(directory, baseOffset, file.substring(1).replaceAll("[!~]", "")), bytes);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0.log 2.log,                     true,  4, 0, false",
        "0.log 2.log,                     true,  5, 0, true",
        "0.log 2.log 0.log.swap,          true,  5, 0, false",
        "2.log,                           true,  4, 2, false",
        "2.log,                           true,  4, 1, true",
        "2.log,                           false, 4, 1, false",
        "0.index 2.log,                   true,  4, 0, true",
        "0.index 0.log.deleted 2.log,     true,  4, 0, false",
        "0.index 0.log.swap 2.log,        true,  4, 0, false",
        "0.snapshot,                      true,  0, 0, false",
        "0.snapshot,                      true,  1, 0, true",
        "0.snapshot,                      true,  0, 1, true",
        "2.snapshot,                      true,  0, 0, true",
        "0.timeindex,                     true,  0, 0, true"
    })
    void aSegmentIsMissingIfAnotherFileOrACheckpointTellsOfIt(
            String files, boolean clean, long recoveryPoint, long start, boolean missing) throws IOException {
        create(files);

        assertThat(new LogEvidence(new FileDisk(), directory, clean, recoveryPoint, start).missing() != null)
                .isEqualTo(missing);
    }

    @ParameterizedTest
    @CsvSource({
        "0.log 2.log 4.log 6.log,     1, 6",
        "0.log 2.log! 4.log 6.log,    1, 2",
        "0.log 2.log~ 4.log 6.log,    1, 2",
        "0.log! 2.log 4.log 6.log,    1, 1",
        "0.log! 2.log 4.log 6.log,    2, 6",
        "0.log 0.log.swap 2.log,      1, 1"
    })
    void theRecoveryPointPassesOnlyWholeSealedSegments(String files, long recoveryPoint, long expected)
            throws IOException {
        create(files);

        assertThat(new TailCheck(new FileDisk(), directory).wholeUpTo(recoveryPoint))
                .isEqualTo(expected);
    }
}
