package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Logs that Apache Kafka or an early release has left, which have few of the files that tell damage from retention. */
class LogLoaderTest {
    private static final LogOptions OPTIONS = new LogOptions(1 << 20, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path root;

    private Path home() {
        return root.resolve("t-0");
    }

    private Path file(String name) {
        return switch (name) {
            case "0.checksum" -> FileNames.of(home(), 0, FileNames.CHECKSUM);
            case "4.checksum" -> FileNames.of(home(), 4, FileNames.CHECKSUM);
            case "0.deleted" -> FileNames.of(home(), 0, FileNames.LOG + FileNames.DELETED);
            default -> home().resolve(name);
        };
    }

    @ParameterizedTest
    @CsvSource({
        "0.checksum,            false, 0, 3, -1, 0",
        "0.checksum,            false, 0, 4, -1, -1",
        "0.checksum 0.deleted,  false, 0, 0, -1, -1",
        "nothing,               true,  0, 0, 3,  3",
        "nothing,               true,  0, 0, 4,  -1",
        "nothing,               true,  0, 0, -1, -1",
        "nothing,               false, 4, 0, 0,  -1",
        "first-segment-missing, false, 0, 0, 0,  0",
        "4.checksum,            false, 4, 3, 0,  0",
        "4.checksum,            false, 3, 3, 0,  -1",
        "4.checksum,            false, 4, 4, 0,  -1",
        "4.checksum 0.deleted,  false, 4, 3, 0,  -1"
    })
    void aLogThatBeginsAt4HasLostASegmentUnlessRetentionMayHaveTakenIt(
            String files, boolean clean, long recoveryPoint, long startOffset, long unbrokenFrom, long missingFrom) {
        List<Path> listing = Stream.of(files.split(" ")).map(this::file).toList();
        LogLoader.Before before = new LogLoader.Before(clean, recoveryPoint, startOffset, unbrokenFrom, 0);
        assertThat(LogLoader.missingFirstSegment(home(), listing, 4, before).orElse(-1))
                .isEqualTo(missingFrom);
    }

    /** Each batch has two records. */
    private Path segment(long... baseOffsets) throws IOException {
        Files.createDirectories(home());
        Path file = FileNames.of(home(), baseOffsets[0], FileNames.LOG);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long offset : baseOffsets) {
                channel.write(batch(offset, 0, 2));
            }
        }
        return file;
    }

    private void stoppedCleanly() throws IOException {
        Files.createFile(root.resolve(FileLogDirectory.CLEAN));
    }

    private static List<Long> baseOffsets(LogView view) throws IOException {
        List<Long> found = new ArrayList<>();
        new LogReader(view, LogReader.Check.ALL, 1)
                .scan(0, view.endOffset(), batch -> found.add(BatchHeader.baseOffset(batch, 0)));
        return found;
    }

    @Test
    void aGapThatTheLogCameWithIsNoDamageAlsoAfterACrash() throws IOException {
        segment(0);
        segment(4);
        stoppedCleanly();
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            replica.directory().close();
            for (int start = 0; start < 2; start++) {
                replica.crashAndStart();
                assertThat(replica.view().damage()).isEmpty();
                assertThat(baseOffsets(replica.view())).containsExactly(0L, 4L);
            }
        }
    }

    @Test
    void aGapAboveTheRecoveryPointEndsTheLogAndWhatFollowsIsSalvaged() throws IOException {
        segment(0);
        segment(4);
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            assertThat(replica.view().endOffset()).isEqualTo(2);
            assertThat(RecoverySalvage.find(new FileDisk(), root)).hasSize(1);
        }
    }

    @Test
    void segmentsThatOverlapServeEachOffsetOnce() throws IOException {
        segment(0, 2);
        segment(2, 4);
        stoppedCleanly();
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            assertThat(replica.log().fault()).isEmpty();
            assertThat(replica.view().sizeInBytes())
                    .isEqualTo(3L * batch(0, 0, 2).remaining());
            assertThat(baseOffsets(replica.view())).containsExactly(0L, 2L, 4L);
        }
    }

    @Test
    void aDamagedEndIsNotCutAfterACleanStopThatLeftNoEndOffset() throws IOException {
        Path file = segment(0, 2);
        RepairedLog.flip(file, batch(0, 0, 2).remaining() + BatchHeader.MAGIC_END - 1, 2);
        byte[] damaged = Files.readAllBytes(file);
        stoppedCleanly();
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            assertThat(replica.log().fault()).isPresent();
            assertThat(file).hasBinaryContent(damaged);
        }
    }
}
