package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.RetainedSegments.Span;
import io.kagami.log.RetainedSegments.TailId;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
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

    /** Twelve batches, four in each segment. */
    private RepairedLog filledLog(Disk disk) {
        RepairedLog log = new RepairedLog(disk, dir, new LogOptions(700, Long.MAX_VALUE, 100, 1 << 12));
        for (int offset = 0; offset < 12; offset++) {
            log.log().append(recordAt(offset), 0);
        }
        return log;
    }

    private RetainedSegments retained(Disk disk, RepairedLog log) {
        return new RetainedSegments(disk, () -> List.of(dir), log == null ? null : log.directory());
    }

    /** The base offsets that reads return, up to the first empty one. */
    private static List<Long> kept(RetainedSegments files, long from) throws IOException {
        List<Long> offsets = new ArrayList<>();
        for (ByteBuffer read = files.read(TAIL, from);
                read.hasRemaining();
                read = files.read(TAIL, BatchHeader.lastOffset(read, 0) + 1)) {
            offsets.add(BatchHeader.baseOffset(read, 0));
        }
        return offsets;
    }

    private boolean isLinked(long baseOffset) throws IOException {
        for (Path file : new FileDisk().list(dir.resolve("handover"))) {
            if (Files.isSameFile(file, dir.resolve("t-0/%020d.log".formatted(baseOffset)))) {
                return true;
            }
        }
        return false;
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
        assertThat(retained(new FileDisk(), null).keys()).containsExactly(TAIL);
        assertThat(new FileDisk().list(part.getParent())).containsExactlyInAnyOrder(part, notes);
    }

    @Test
    void theShortenedSegmentIsCopiedAheadAndADeletedOneIsLinkedLater() throws IOException {
        try (RepairedLog log = filledLog(new FileDisk())) {
            RetainedSegments files = retained(new FileDisk(), log);
            files.retain(TAIL, "t", 5, 12, true);
            assertThat(files.firstGap(TAIL, 5, 12)).isEqualTo(new Span(8, 12));
            files.retain(TAIL, "t", 5, 12, false);
            assertThat(isLinked(4)).isFalse();
            assertThat(isLinked(8)).isTrue();
            log.log().truncateTo(5);
            assertThat(kept(files, 5)).containsExactly(5L, 6L, 7L, 8L, 9L, 10L, 11L);
            assertThat(kept(files, 10)).containsExactly(10L, 11L);
        }
    }

    @Test
    void aLowerTruncationAddsOnlyTheOffsetsThatAreNotKeptYet() throws IOException {
        try (RepairedLog log = filledLog(new FileDisk())) {
            RetainedSegments files = retained(new FileDisk(), log);
            files.retain(TAIL, "t", 7, 10, false);
            assertThat(isLinked(8)).as("it has records above the range").isFalse();
            assertThat(files.firstGap(TAIL, 5, 10)).isEqualTo(new Span(5, 7));
            files.retain(TAIL, "t", 5, 10, false);
            assertThat(files.firstEndOffset(TAIL)).isEqualTo(7);
            assertThat(kept(files, 5)).containsExactly(5L, 6L, 7L, 8L, 9L);
        }
    }

    @Test
    void theSegmentsOfADamagedLogAreCopied() throws Exception {
        try (RepairedLog log = filledLog(new FileDisk())) {
            log.flip(1, 70);
            assertThat(log.scrub()).isTrue();
            assertThat(log.repair(RepairedLog.DOWN).obstacle()).isPresent();
            RetainedSegments files = retained(new FileDisk(), log);
            files.retain(TAIL, "t", 7, 12, false);
            assertThat(isLinked(8)).isFalse();
            assertThat(kept(files, 7)).containsExactly(7L, 8L, 9L, 10L, 11L);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentIsCopiedIfItsLinkFailsOrNamesAnotherFile(boolean links) throws IOException {
        Disk disk = new ForwardingDisk() {
            @Override
            public boolean link(Path file, Path link) throws IOException {
                Files.write(link, bytesOf(recordAt(8)));
                return links;
            }
        };
        try (RepairedLog log = filledLog(new FileDisk())) {
            RetainedSegments files = retained(disk, log);
            files.retain(TAIL, "t", 7, 12, false);
            assertThat(kept(files, 7)).containsExactly(7L, 8L, 9L, 10L, 11L);
        }
    }

    @Test
    void nothingIsKeptOfAnotherTopicOrOfALogThatIsTooShort() throws IOException {
        try (RepairedLog log = filledLog(new FileDisk())) {
            RetainedSegments files = retained(new FileDisk(), log);
            assertThatThrownBy(() -> files.retain(new TailId(new UUID(9, 9), 0, 78), "t", 5, 12, false))
                    .isInstanceOf(IOException.class);
            assertThatThrownBy(() -> files.retain(TAIL, "t", 5, 13, false)).isInstanceOf(IOException.class);
            assertThat(files.keys()).isEmpty();
        }
    }

    @Test
    void aTruncationBetweenTwoSegmentsLeavesTheRestAsAGap() throws IOException {
        try (RepairedLog log = filledLog(new FileDisk())) {
            Disk disk = new ForwardingDisk() {
                @Override
                public void rename(Path from, Path to) throws IOException {
                    super.rename(from, to);
                    log.log().truncateTo(8);
                }
            };
            RetainedSegments files = retained(disk, log);
            assertThatThrownBy(() -> files.retain(TAIL, "t", 5, 12, false)).isInstanceOf(IOException.class);
            assertThat(files.firstGap(TAIL, 5, 12)).isEqualTo(new Span(8, 12));
        }
    }

    @Test
    void aFullDiskGetsNoCopyUntilItHasRoom() throws IOException {
        AtomicLong freeBytes = new AtomicLong();
        DiskSpace space =
                new DiskSpace(dir, () -> new DiskSpace.Measurement(freeBytes.get(), 1 << 30), () -> 1 << 20, () -> {});
        try (RepairedLog log = filledLog(new FileDisk(FileDisk.filesMax(), path -> space))) {
            RetainedSegments files = retained(new FileDisk(), log);
            assertThatThrownBy(() -> files.retain(TAIL, "t", 5, 8, false)).isInstanceOf(IOException.class);
            assertThat(dir.resolve("handover")).isEmptyDirectory();
            freeBytes.set(1 << 29);
            space.refresh();
            files.retain(TAIL, "t", 5, 8, false);
            assertThat(kept(files, 5)).containsExactly(5L, 6L, 7L);
        }
    }

    @Test
    void aPinFillsOnlyAGapAndEndsARead() throws IOException {
        try (RepairedLog log = filledLog(new FileDisk())) {
            RetainedSegments files = retained(new FileDisk(), log);
            files.retain(TAIL, "t", 1, 3, false);
            for (Span span : List.of(new Span(2, 5), new Span(3, 5), new Span(7, 9))) {
                files.addPinned(TAIL, "t", span, ByteBuffer.allocate(4));
            }
            assertThat(files.pinned(TAIL)).containsExactly(new Span(3, 5), new Span(7, 9));
            assertThat(kept(files, 1)).containsExactly(1L, 2L);
            assertThat(files.pinnedFrom(TAIL, 3)).contains(new Span(3, 5));
            assertThat(files.pinnedFrom(TAIL, 5)).isEmpty();
            assertThat(files.pinnedFrom(TAIL, 8)).contains(new Span(7, 9));
        }
    }

    @Test
    void aReadInACompactionGapContinuesInTheNextFile() throws IOException {
        writePart(0, 5, recordAt(0));
        writePart(5, 6, recordAt(5));
        assertThat(retained(new FileDisk(), null).read(TAIL, 3)).isEqualTo(recordAt(5));
    }

    @Test
    void aBatchThatIsLargerThanOneReadIsReturnedWhole() throws IOException {
        ByteBuffer large = batch().valueBytes(1 << 20).build();
        writePart(0, 2, TestBatches.join(large, recordAt(1)));
        RetainedSegments files = retained(new FileDisk(), null);
        assertThat(files.read(TAIL, 0)).isEqualTo(large);
        assertThat(files.read(TAIL, 1)).isEqualTo(recordAt(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"torn", "length", "checksum", "order"})
    void aReadReturnsTheBatchesBeforeDamageAndThenFails(String damage) throws IOException {
        ByteBuffer second =
                switch (damage) {
                    case "torn" -> recordAt(2).limit(5);
                    case "length" -> recordAt(2).putInt(8, 2 << 20);
                    case "checksum" -> recordAt(2).put(100, (byte) 1);
                    default -> recordAt(0);
                };
        writePart(1, 3, TestBatches.join(recordAt(1), second));
        RetainedSegments files = retained(new FileDisk(), null);
        assertThat(files.read(TAIL, 1)).isEqualTo(recordAt(1));
        assertThatThrownBy(() -> files.read(TAIL, 2)).isInstanceOf(IOException.class);
    }

    @Test
    void aSalvageListsOnlyTheFilesThatStillExist() throws IOException {
        Path gone = writePart(0, 1, recordAt(0));
        writePart(1, 2, recordAt(1));
        RetainedSegments files = retained(new FileDisk(), null);
        assertThat(files.keys()).containsExactly(TAIL);
        Files.delete(gone);
        assertThat(files.salvage(TAIL, "t", 0)).singleElement().satisfies(file -> assertThat(file)
                .hasBinaryContent(bytesOf(recordAt(1))));
        assertThat(files.keys()).isEmpty();
    }
}
