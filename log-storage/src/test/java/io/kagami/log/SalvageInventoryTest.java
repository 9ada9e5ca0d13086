package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.SavedRange.Reason;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SalvageInventoryTest {
    private static final LogName LOG = new LogName("a-1", 2);
    private static final UUID TOPIC_ID = new UUID(1, 2);
    private static final String ID = "AAAAAAAAAAEAAAAAAAAAAg";

    @TempDir
    Path dir;

    private final List<Path> offline = new ArrayList<>();

    private SalvageInventory inventory() {
        List<Path> roots = List.of(dir.resolve("one"), dir.resolve("two"));
        return new SalvageInventory(
                new FileDisk(),
                () -> roots.stream()
                        .map(root -> new LogDirectory.State(root, 0, 0, Optional.empty()))
                        .toList(),
                () -> roots.stream().filter(root -> !offline.contains(root)).toList());
    }

    private Path create(String path) throws IOException {
        Path file = dir.resolve(path.replace("ID", ID));
        Files.createDirectories(file.getParent());
        return Files.createFile(file);
    }

    /** Each batch has two records, and about 100 kB. */
    private SavedRange createWithBatches(int batches) throws IOException {
        Path file = create("one/salvage/a-1-2/ID-0-" + 2 * batches + ".batches");
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (int i = 0; i < batches; i++) {
                out.write(batch().offset(2L * i).records(2).valueBytes(50_000).build());
            }
        }
        return SavedRange.parse(file).orElseThrow();
    }

    private static void damageStart(SavedRange range) throws IOException {
        try (FileChannel out = FileChannel.open(range.file(), StandardOpenOption.WRITE)) {
            out.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 100);
        }
    }

    @ParameterizedTest
    @CsvSource({
        ".batches, SALVAGE",
        "-0123456789abcdef.batches, SALVAGE",
        "-tailbackup.batches, DUPLICATE",
        "-tailbackup-0123456789abcdef.batches, DUPLICATE",
        "-handover77.batches, HANDOVER",
        "-recovery.batches, RECOVERY",
        "-recovery-0123456789abcdef.torn, RECOVERY",
        ".torn, SALVAGE"
    })
    void everyStoredNameIsListedAndWrittenAlike(String tail, Reason reason) throws IOException {
        Path file = create("two/salvage/a-1-2/ID-10-16" + tail);
        SavedRange range = new SavedRange(LOG, TOPIC_ID, 10, 16, reason, file);

        assertThat(inventory().list()).containsExactly(range);
        assertThat(inventory().locate(file.toString())).contains(range);
        assertThat(SavedRange.in(dir.resolve("two"), LOG, TOPIC_ID, 10, 16, tail))
                .isEqualTo(range);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "one/a-1-2/00000000000000000000.log",
                "one/a-1-2/ID-0-1.batches",
                "one/salvage/../a-1-2/ID-0-1.batches",
                "one/salvage/ID-0-1.batches",
                "one/salvage/handover/ID-0-1.batches",
                "one/salvage/a-1-2/ID-0-1.batches.tmp",
                "one/salvage/a-1-2/.produced-1.2",
                "one/salvage/a-1-2/b-0/ID-0-1.batches",
                "original/salvage/a-1-2/ID-0-1.batches"
            })
    void otherFilesAreNeitherListedNorLocated(String path) throws IOException {
        Files.createDirectories(dir.resolve("one/salvage"));
        Path file = create(path);

        assertThat(inventory().list()).isEmpty();
        assertThat(inventory().locate(file.toString())).isEmpty();
    }

    @Test
    void aFileOfAnOfflineDirectoryIsNotTakenForAbsent() throws IOException {
        Path file = create("two/salvage/a-1-2/ID-0-1.batches");
        assertThat(inventory().isComplete()).isTrue();

        offline.add(dir.resolve("two"));

        assertThat(inventory().isComplete()).isFalse();
        assertThatThrownBy(() -> inventory().locate(file.toString())).isInstanceOf(IOException.class);
    }

    @Test
    void sequentialReadsAreBoundedAndDoNotReturnToTheStart() throws IOException {
        SavedRange range = createWithBatches(40);
        SalvageInventory inventory = inventory();
        long offset = BatchWalker.walk(inventory.read(range, 0, 0), true).nextOffset();
        damageStart(range);

        while (offset < range.to()) {
            ByteBuffer batches = inventory.read(range, 0, offset);
            assertThat(batches.remaining()).isBetween(1, 1 << 20);
            assertThat(BatchWalker.walk(batches, true).firstOffset()).isEqualTo(offset);
            assertThat(inventory.read(range, 0, offset + 1))
                    .as("a repeated read")
                    .isEqualTo(batches);
            offset = BatchWalker.walk(batches, true).nextOffset();
        }

        assertThat(inventory.read(range, 0, offset).hasRemaining()).isFalse();
        assertThatThrownBy(() -> inventory.read(range, 0, 0)).isInstanceOf(IOException.class);
    }

    @Test
    void aReadCanGoBack() throws IOException {
        SavedRange range = createWithBatches(40);
        SalvageInventory inventory = inventory();

        for (long offset : new long[] {70, 4, 30, 28, 78}) {
            assertThat(BatchWalker.walk(inventory.read(range, 0, offset), true).firstOffset())
                    .isEqualTo(offset);
        }
    }

    @Test
    void theJournalsGoWithTheLastBatchesAndTheDirectoryWithItsLastFile() throws IOException {
        SavedRange first =
                SavedRange.parse(create("one/salvage/a-1-2/ID-0-1.batches")).orElseThrow();
        SavedRange second =
                SavedRange.parse(create("one/salvage/a-1-2/ID-1-2.batches")).orElseThrow();
        SavedRange torn =
                SavedRange.parse(create("one/salvage/a-1-2/ID-2-2.torn")).orElseThrow();
        Path journal = create("one/salvage/a-1-2/.produced-1.2");
        SalvageInventory inventory = inventory();

        inventory.delete(first);
        assertThat(journal).exists();
        inventory.delete(second);
        assertThat(journal).doesNotExist();
        assertThat(inventory.list()).containsExactly(torn);
        inventory.delete(torn);
        inventory.delete(torn);

        assertThat(dir.resolve("one/salvage")).isEmptyDirectory();
    }

    @Test
    void aSalvageSurvivesTheDeletionOfItsEmptyDirectory() throws IOException {
        SavedRange range = SavedRange.in(dir, LOG, TOPIC_ID, 0, 1, ".batches");
        List<Boolean> deleted = new ArrayList<>();
        FaultyDisk disk = new FaultyDisk();
        disk.broken = (op, path) -> {
            if (op == FaultyDisk.Op.OPEN && deleted.isEmpty()) {
                deleted.add(path.getParent().toFile().delete());
            }
            return false;
        };

        new SalvageFiles(disk, dir).store(range, out -> out.append(ByteBuffer.allocate(7)));

        assertThat(deleted).containsExactly(true);
        assertThat(range.file()).hasSize(7);
    }

    @Test
    void theFilesOfHandoversAndOfRunningSalvagesMayNamePins() throws IOException {
        List<Path> files = List.of(
                create("one/handover/x.pinned"),
                create("one/salvage/handover/y.pinned"),
                create("two/salvage/a-1-2/ID-0-1.batches.remote.tmp"),
                create("two/salvage/a-1-2/ID-1-2-handover7.batches"));
        create("two/salvage/a-1-3/ID-1-2.batches");

        assertThat(inventory().mayNamePins(LOG)).containsExactlyInAnyOrderElementsOf(files);
    }
}
