package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.RetainedSegments.TailId;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The retained records that format version 8 has left among the salvage files. */
class RetainedSegmentsTest {
    private static final TailId KEY = new TailId(new UUID(1, 2), 3, 77);
    private static final int FILES = 3;

    @TempDir
    Path dir;

    private static ByteBuffer recordAt(int offset) {
        return batch().offset(offset).records(1).valueBytes(100).build();
    }

    private static void writeFormat8(Path root) throws IOException {
        Path old = Files.createDirectories(root.resolve("salvage/handover"));
        Files.write(old.resolve("segment.tmp"), new byte[7]);
        for (int offset = 0; offset < FILES; offset++) {
            byte[] bytes = new byte[recordAt(offset).remaining()];
            recordAt(offset).get(bytes);
            Files.write(
                    old.resolve(
                            KEY.topicId() + "-3-77-" + offset + "-" + (offset + 1) + "-" + bytes.length + ".batches"),
                    bytes);
        }
    }

    private static void assertReadable(Disk disk, Path root) throws IOException {
        RetainedSegments files = new RetainedSegments(disk, () -> List.of(root), null);
        assertThat(files.keys()).containsExactly(KEY);
        for (int offset = 0; offset < FILES; offset++) {
            assertThat(files.read(KEY, offset)).isEqualTo(recordAt(offset));
        }
    }

    private static void assertMovedAtStart(Path root) throws IOException {
        assertReadable(new FileDisk(), root);
        assertThat(root.resolve("salvage/handover")).doesNotExist();
        assertThat(new FileDisk().list(root.resolve("handover"))).hasSize(FILES);
    }

    @Test
    void theyLeaveTheSalvageDirectoryWheneverThePowerFails() throws IOException {
        int cuts = 0;
        for (int changes = 0; changes == cuts; changes++) {
            Path root = dir.resolve("before-" + changes);
            writeFormat8(root);
            SimDisk disk = new SimDisk(root, new Random(changes));
            disk.cutAfter(changes);
            try {
                assertReadable(disk, root);
            } catch (SimDisk.PowerCut e) {
                cuts++;
            }
            Path after = dir.resolve("after-" + changes);
            disk.crash(after);
            assertMovedAtStart(after);
            // A killed process keeps what it has not flushed.
            assertMovedAtStart(root);
        }
        assertThat(cuts).isGreaterThan(FILES);
    }

    @Test
    void thoseThatCannotBeMovedAreReadInPlace() throws IOException {
        writeFormat8(dir);
        FaultyDisk disk = new FaultyDisk();
        disk.broken =
                (op, path) -> op == FaultyDisk.Op.RENAME && path.toString().contains("-77-1-");

        assertReadable(disk, dir);

        assertThat(dir.resolve("salvage/handover")).isNotEmptyDirectory();
        assertMovedAtStart(dir);
    }
}
