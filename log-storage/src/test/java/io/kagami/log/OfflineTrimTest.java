package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.OfflineTrim.Cut;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OfflineTrimTest {
    private static final LogName NAME = new LogName("t", 0);
    private static final LogName OTHER = new LogName("u", 0);
    private static final LogOptions OPTIONS = new LogOptions(700, Long.MAX_VALUE, 0, 4096);

    @TempDir
    Path root;

    private FileLogDirectory open() {
        return FileLogDirectory.open(new FileDisk(), root, name -> OPTIONS, InstantSource.system());
    }

    private static void append(PartitionLog log, long offset) {
        log.appendMirrored(
                batch().offset(offset).epoch(1).records(2).valueBytes(100).build());
    }

    /** Both logs have segments at 0, 4, 8 and 12, and end at 14. */
    private void fill(boolean clean) throws IOException {
        try (FileLogDirectory directory = open()) {
            for (LogName name : List.of(NAME, OTHER)) {
                PartitionLog log = directory.create(name, new UUID(1, name.hashCode()), OPTIONS);
                for (int i = 0; i < 7; i++) {
                    append(log, 2L * i);
                }
            }
        }
        if (!clean) {
            Files.delete(root.resolve(FileLogDirectory.CLEAN));
            Files.write(FileNames.of(root.resolve("t-0"), 12, FileNames.LOG), new byte[30], StandardOpenOption.APPEND);
        }
    }

    private List<Cut> trim(Disk disk, long bytes) throws IOException {
        try (OfflineTrim trim = new OfflineTrim(disk, root)) {
            List<Cut> cuts = trim.plan("t", bytes);
            trim.apply(cuts);
            return cuts;
        }
    }

    /** Returns the start offset. */
    private long assertContinues() {
        try (FileLogDirectory directory = open()) {
            PartitionLog log = directory.get(NAME).orElseThrow();
            assertThat(log.fault()).isEmpty();
            assertThat(log.view().endOffset()).isEqualTo(14);
            assertThat(directory.get(OTHER).orElseThrow().view().startOffset()).isZero();
            append(log, 14);
            return log.view().startOffset();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1, 4", "false, 1, 4", "true, 700, 8", "true, 100000, 14", "false, 100000, 14"})
    void theOldestSegmentsAreDeletedAndTheEndOffsetStays(boolean clean, long bytes, long start) throws IOException {
        fill(clean);

        assertThat(trim(new FileDisk(), bytes)).singleElement().satisfies(cut -> {
            assertThat(cut.fromOffset()).isZero();
            assertThat(cut.toOffset()).isEqualTo(start);
        });
        assertThat(assertContinues()).isEqualTo(start);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void anInterruptedTrimLeavesALogThatOpens(int syncs) throws IOException {
        fill(true);
        Disk failing = new ForwardingDisk() {
            private int left = syncs;

            @Override
            public void forceDirectory(Path directory) throws IOException {
                if (--left == 0) {
                    throw new IOException("interrupted");
                }
            }
        };

        assertThatThrownBy(() -> trim(failing, Long.MAX_VALUE)).isInstanceOf(IOException.class);
        assertThat(assertContinues()).isIn(0L, 4L, 8L, 12L, 14L);
    }

    @Test
    void missingSegmentsOfOtherLogsAreStillDetected() throws IOException {
        fill(true);
        trim(new FileDisk(), 1);
        Files.delete(FileNames.of(root.resolve("u-0"), 0, FileNames.LOG));

        try (FileLogDirectory directory = open()) {
            assertThat(directory.get(OTHER).orElseThrow().view().damage())
                    .extracting(DamagedRange::startOffset)
                    .containsExactly(0L);
        }
    }

    @Test
    void aLogWithAnUnfinishedCompactionIsLeftAlone() throws IOException {
        fill(true);
        Files.createFile(FileNames.of(root.resolve("t-0"), 0, FileNames.LOG + FileNames.SWAP));

        assertThat(trim(new FileDisk(), 1)).isEmpty();
    }

    @Test
    void aDirectoryInUseIsRefused() {
        try (FileLogDirectory directory = open()) {
            directory.create(NAME, new UUID(1, 1), OPTIONS);
            assertThatThrownBy(() -> trim(new FileDisk(), 1)).isInstanceOf(IOException.class);
        }
    }
}
