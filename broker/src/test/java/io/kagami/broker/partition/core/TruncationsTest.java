package io.kagami.broker.partition.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Truncation;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.FileDisk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TruncationsTest {
    private static final long START = 10;

    @AutoClose
    private LogDirectories directory;

    @BeforeEach
    void open(@TempDir Path path) {
        directory = LogDirectories.open(
                new FileDisk(), List.of(path), name -> LogOptions.DEFAULT, InstantSource.system(), 1);
    }

    /** One batch for each epoch, from offset {@link #START}. */
    private LogView log(String epochs) {
        PartitionLog log = directory.create(new LogName("t", 0), new UUID(1, 1), LogOptions.DEFAULT);
        log.restartAt(START);
        for (String epoch : epochs.isEmpty() ? new String[0] : epochs.split(" ", -1)) {
            MemoryRecords batch = MemoryRecords.withRecords(
                    log.view().endOffset(), Compression.NONE, Integer.valueOf(epoch), new SimpleRecord(1, new byte[1]));
            assertThat(log.appendMirroredUpTo(Integer.MAX_VALUE, batch.buffer()))
                    .isPresent();
        }
        return log.view();
    }

    @ParameterizedTest
    @CsvSource({"3 3 5 5, 14, 5", "3 3 5 5, 13, 5", "3 3 5 5, 12, 3", "-1 -1 4, 12, -1"})
    void aTruncationNamesTheEpochOfTheLastBatchThatStays(String epochs, long endOffset, int lastEpoch) {
        assertThat(Truncations.at(log(epochs), endOffset)).isEqualTo(new Truncation(endOffset, lastEpoch));
    }

    @ParameterizedTest
    @CsvSource({"'', 10", "3 3, 10", "3 3, 4"})
    void aTruncationThatLeavesNothingIsARestart(String epochs, long endOffset) {
        assertThat(Truncations.at(log(epochs), endOffset)).isEqualTo(Truncation.restartAt(endOffset));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the same epoch, 3 3 3 3, 12, 3, 12",
        "a shorter log, 3 3, 20, 5, 20",
        "an empty log, '', 20, 5, 20",
        "a higher epoch below the offset, 3 3 7 7, 14, 5, 12",
        "a higher epoch above the offset, 3 3 3 7, 12, 3, 12",
        "only higher epochs, 7 7 8, 12, 5, 10",
        "no epochs on either side, -1 -1 -1, 12, -1, 12",
        "epoch 0 where the leader has none, -1 -1 0 0 4, 15, -1, 12",
        "a later epoch where the leader has none, -1 -1 4 4, 14, -1, 12",
        "only epochs where the leader has none, 0 0, 12, -1, 10",
        "no epoch and then a higher one, -1 4 4, 13, 2, 11"
    })
    void aReplicaDropsTheOffsetsAndEpochsAboveATruncation(
            String name, String epochs, long offset, int lastEpoch, long expected) {
        assertThat(Truncations.offsetIn(log(epochs), new Truncation(offset, lastEpoch)))
                .as(name)
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "3 3 5 5, 14, 5, ,",
        "3 3 5 5, 12, 3, ,",
        "3 3 5 5, 13, 3, 3, 12",
        "3 3 5 5, 11, 4, 3, 12",
        "3 3, 11, 9, 3, 12",
        "0 0, 13, 0, 0, 12",
        "0 0, 11, 1, 0, 12",
        "3 3, 99, -1, ,",
        "'', 11, 2, 2, 10"
    })
    void aLeaderNamesTheEndOfTheLastEpochThatAFollowerCanShare(
            String epochs, long fetchOffset, int lastEpoch, Integer epoch, Long endOffset) {
        assertThat(Divergence.find(log(epochs), fetchOffset, lastEpoch))
                .isEqualTo(Optional.ofNullable(epoch).map(known -> new LogView.EpochEnd(known, endOffset)));
    }

    @ParameterizedTest
    @CsvSource({"3, 11, 11", "3, 13, 12", "4, 14, 12"})
    void aFollowerTruncatesWhereThatEpochEndsFirst(int epoch, long leaderEnd, long expected) {
        assertThat(Divergence.truncationOffset(log("3 3 5 5"), new LogView.EpochEnd(epoch, leaderEnd)))
                .isEqualTo(expected);
    }
}
