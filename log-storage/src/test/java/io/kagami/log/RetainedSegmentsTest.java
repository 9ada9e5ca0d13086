package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.RetainedSegments.Span;
import io.kagami.log.RetainedSegments.TailId;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetainedSegmentsTest {
    private static final TailId KEY = new TailId(new UUID(1, 2), 3, 77);
    private static final TailId TAIL = new TailId(new UUID(1, 2), 0, 78);
    private static final int FILES = 3;

    @TempDir
    Path dir;

    private static ByteBuffer recordAt(int offset) {
        return batch().offset(offset).records(1).valueBytes(100).build();
    }

    private static byte[] bytesOf(ByteBuffer batches) {
        byte[] bytes = new byte[batches.remaining()];
        batches.duplicate().get(bytes);
        return bytes;
    }

    /** Format version 8 has left the retained records among the salvage files. */
    private static void writeFormat8(Path root) throws IOException {
        Path old = Files.createDirectories(root.resolve("salvage/handover"));
        Files.write(old.resolve("segment.tmp"), new byte[7]);
        for (int offset = 0; offset < FILES; offset++) {
            byte[] bytes = bytesOf(recordAt(offset));
            Files.write(
                    old.resolve(
                            KEY.topicId() + "-3-77-" + offset + "-" + (offset + 1) + "-" + bytes.length + ".batches"),
                    bytes);
        }
    }

    private static void assertReadable(Disk disk, Path root) throws IOException {
        RetainedSegments files = new RetainedSegments(disk, () -> List.of(root));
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

    private RetainedSegments retained(Disk disk) {
        return new RetainedSegments(disk, () -> List.of(dir));
    }

    /** The base offsets that reads return, up to the first empty one. */
    private static List<Long> kept(RetainedSegments files, long from) throws IOException {
        List<Long> offsets = new ArrayList<>();
        for (ByteBuffer read = files.read(TAIL, from);
                read.hasRemaining();
                read = files.read(TAIL, offsets.getLast() + 1)) {
            offsets.add(BatchHeader.baseOffset(read, 0));
        }
        return offsets;
    }

    private Path writePart(long from, long to, ByteBuffer batches) throws IOException {
        return Files.write(
                Files.createDirectories(dir.resolve("handover"))
                        .resolve(TAIL.topicId() + "-0-78-" + from + "-" + to + "-" + batches.limit() + ".batches"),
                bytesOf(batches));
    }

    @Test
    void aStartDeletesOnlyTheUnfinishedCopy() throws IOException {
        Path part = writePart(0, 1, recordAt(0));
        Path notes = Files.createFile(part.resolveSibling("notes"));
        Files.createFile(part.resolveSibling("segment.tmp"));
        assertThat(retained(new FileDisk()).keys()).containsExactly(TAIL);
        assertThat(new FileDisk().list(part.getParent())).containsExactlyInAnyOrder(part, notes);
    }

    @Test
    void aPinEndsAReadAndAGapEndsTheSpan() throws IOException {
        Path part = writePart(1, 3, TestBatches.join(recordAt(1), recordAt(2)));
        for (String offsets : List.of("3-5", "7-9")) {
            Files.write(part.resolveSibling(TAIL.topicId() + "-0-78-" + offsets + "-4.pinned"), new byte[4]);
        }
        RetainedSegments files = retained(new FileDisk());

        assertThat(kept(files, 1)).containsExactly(1L, 2L);
        assertThat(files.pinned(TAIL)).containsExactly(new Span(3, 5), new Span(7, 9));
        assertThat(files.pinnedFrom(TAIL, 3)).contains(new Span(3, 5));
        assertThat(files.pinnedFrom(TAIL, 5)).isEmpty();
        assertThat(files.span(TAIL)).isEqualTo(new Span(1, 5));
    }

    @Test
    void aReadInACompactionGapContinuesInTheNextFile() throws IOException {
        writePart(0, 5, recordAt(0));
        writePart(5, 6, recordAt(5));
        assertThat(retained(new FileDisk()).read(TAIL, 3)).isEqualTo(recordAt(5));
    }

    @Test
    void aBatchThatIsLargerThanOneReadIsReturnedWhole() throws IOException {
        ByteBuffer large = batch().valueBytes(1 << 20).build();
        writePart(0, 2, TestBatches.join(large, recordAt(1)));
        RetainedSegments files = retained(new FileDisk());
        assertThat(files.read(TAIL, 0)).isEqualTo(large);
        assertThat(files.read(TAIL, 1)).isEqualTo(recordAt(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"torn", "length", "checksum", "order"})
    void aReadReturnsTheBatchesBeforeDamageAndThenFails(String damage) throws IOException {
        ByteBuffer second = switch (damage) {
            case "torn" -> recordAt(2).limit(5);
            case "length" -> recordAt(2).putInt(8, 2 << 20);
            case "checksum" -> recordAt(2).put(100, (byte) 1);
            default -> recordAt(0);
        };
        writePart(1, 3, TestBatches.join(recordAt(1), second));
        RetainedSegments files = retained(new FileDisk());
        assertThat(files.read(TAIL, 1)).isEqualTo(recordAt(1));
        assertThatThrownBy(() -> files.read(TAIL, 2)).isInstanceOf(IOException.class);
    }

    @Test
    void aSalvageListsOnlyTheFilesThatStillExist() throws IOException {
        Path gone = writePart(0, 1, recordAt(0));
        writePart(1, 2, recordAt(1));
        RetainedSegments files = retained(new FileDisk());
        assertThat(files.keys()).containsExactly(TAIL);
        Files.delete(gone);
        assertThat(files.salvage(TAIL, "t", 0))
                .singleElement()
                .satisfies(file -> assertThat(file).hasBinaryContent(bytesOf(recordAt(1))));
        assertThat(files.keys()).isEmpty();
    }
}
