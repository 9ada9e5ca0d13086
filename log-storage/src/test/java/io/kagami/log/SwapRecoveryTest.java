package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A compaction of the segments 2 and 4 was interrupted. The log has the segments 0, 2, 4 and 6. */
class SwapRecoveryTest {
    @TempDir
    Path directory;

    private Path segment(long baseOffset) {
        return FileNames.of(directory, baseOffset, FileNames.LOG);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, true,  0 2 6,   true",
        "flipped, true,  0 2 4 6, false",
        "torn,    true,  0 2 4 6, false",
        "empty,   true,  0 2 4 6, false",
        "flipped, false, 0 2 4 6, true"
    })
    void aCompactedSegmentReplacesOthersOnlyIfItIsWhole(
            String damage, boolean originalExists, String segments, boolean swapped) throws IOException {
        for (long offset = 0; offset <= 6; offset += 2) {
            Files.write(segment(offset), batch(offset, 0, 2).array());
        }
        if (!originalExists) {
            Files.delete(segment(2));
        }
        byte[] whole = TestBatches.join(batch(3, 0, 1), batch(5, 0, 1)).array();
        byte[] compacted =
                Arrays.copyOf(whole, damage.equals("empty") ? 0 : whole.length - (damage.equals("torn") ? 1 : 0));
        if (damage.equals("flipped")) {
            compacted[compacted.length - 2] ^= 1;
        }
        Files.write(FileNames.of(directory, 2, FileNames.LOG + FileNames.SWAP), compacted);

        assertThat(new SwapRecovery(new FileDisk(), directory).run())
                .containsExactlyElementsOf(Stream.of(segments.split(" "))
                        .map(base -> segment(Long.parseLong(base)))
                        .toList());
        assertThat(segment(2))
                .hasBinaryContent(swapped ? compacted : batch(2, 0, 2).array());
    }
}
