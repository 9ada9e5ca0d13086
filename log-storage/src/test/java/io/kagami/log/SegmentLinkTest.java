package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The original has the offsets 0 to 11, four in each segment, and the leader epoch of each is half its offset. */
class SegmentLinkTest {
    private static final LogOptions OPTIONS = new LogOptions(700, Long.MAX_VALUE, 100, 1 << 12);
    private static final LogName KEPT = new LogName("kept", 0);

    @TempDir
    Path dir;

    private static ByteBuffer record() {
        return batch().records(1).valueBytes(100).build();
    }

    private RepairedLog original(Disk disk) {
        RepairedLog original = new RepairedLog(disk, dir, OPTIONS);
        for (int offset = 0; offset < 12; offset++) {
            original.log().append(record(), offset / 2);
        }
        original.log().force();
        original.directory().create(KEPT, new UUID(3, 4), OPTIONS);
        return original;
    }

    private static PartitionLog kept(RepairedLog original) {
        return original.directory().get(KEPT).orElseThrow();
    }

    private static void assertHas(PartitionLog log, long from, long to) throws IOException {
        List<Long> offsets = new ArrayList<>();
        new LogReader(log.view(), LogReader.Check.ALL, 1)
                .scan(0, log.view().endOffset(), batch -> offsets.add(BatchHeader.baseOffset(batch, 0)));
        assertThat(offsets).isEqualTo(LongStream.range(from, to).boxed().toList());
        RepairedLog.assertIntact(log);
    }

    private Path segment(String log, long baseOffset) {
        return FileNames.of(dir.resolve(log), baseOffset, FileNames.LOG);
    }

    @Test
    void bothLogsHaveTheSameFileAndTheLinkedOneOutlivesTheOriginal() throws IOException {
        try (RepairedLog original = original(new FileDisk())) {
            assertThat(kept(original).appendLinked(original.view(), 4)).isTrue();
            assertThat(Files.isSameFile(segment("t-0", 4), segment("kept-0", 4)))
                    .isTrue();
            assertThat(kept(original).view().epochAt(7)).isEqualTo(3);

            kept(original).append(record(), 9);
            original.log().deleteBelow(12);
            original.crashAndStart();
            assertHas(kept(original), 4, 9);
        }
    }

    @Test
    void onlyASealedSegmentThatContinuesTheLogIsLinked() throws IOException {
        try (RepairedLog original = original(new FileDisk())) {
            PartitionLog kept = kept(original);
            assertThat(kept.appendLinked(original.view(), 8)).isFalse();
            assertThat(kept.appendLinked(original.view(), 1)).isFalse();
            assertThat(kept.appendLinked(original.view(), 0)).isTrue();
            assertThat(kept.appendLinked(original.view(), 0)).isFalse();
            original.integrity().suspect(4);
            assertThat(kept.appendLinked(original.view(), 4)).isFalse();
            assertHas(kept, 0, 4);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 6})
    void aTruncationOfEitherLogLeavesTheOtherWhole(long offset) throws IOException {
        try (RepairedLog original = original(new FileDisk())) {
            PartitionLog kept = kept(original);
            kept.appendLinked(original.view(), 0);
            kept.appendLinked(original.view(), 4);

            original.log().truncateTo(offset);
            original.log().append(record(), 9);
            assertHas(kept, 0, 8);

            kept.truncateTo(offset - 3);
            kept.append(record(), 9);
            original.crashAndStart();
            assertHas(original.log(), 0, offset + 1);
            assertHas(kept(original), 0, offset - 2);
        }
    }

    @Test
    @SuppressWarnings("try") // the log is closed and started again
    void aLogThatHasLostItsRollDoesNotAppendToTheSharedFile() throws IOException {
        try (RepairedLog original = original(new FileDisk())) {
            kept(original).appendLinked(original.view(), 0);
            original.close();
            for (Path file : new FileDisk().list(dir.resolve("kept-0"))) {
                if (file.getFileName().toString().startsWith("00000000000000000004")) {
                    Files.delete(file);
                }
            }
            original.start();
            kept(original).reconfigure(new LogOptions(1 << 20, Long.MAX_VALUE, 100, 1 << 12));
            kept(original).append(record(), 9);

            original.crashAndStart();
            assertHas(original.log(), 0, 12);
            assertHas(kept(original), 0, 5);
        }
    }

    @Test
    void withoutHardLinksTheLogStaysAsItWas() throws IOException {
        Disk plain = new ForwardingDisk();
        try (RepairedLog original = original(plain)) {
            assertThat(kept(original).appendLinked(original.view(), 4)).isFalse();
            assertThat(kept(original).view().endOffset()).isZero();
        }
    }
}
