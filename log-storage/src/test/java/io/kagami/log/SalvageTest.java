package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static io.kagami.log.TestBatches.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.FaultyDisk.Op;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies of what is about to be cut: whole batches, byte for byte, durable, and never at the cost of the log. */
class SalvageTest {
    private static final LogName NAME = new LogName("orders", 3);
    private static final LogOptions OPTIONS = new LogOptions(700, Long.MAX_VALUE, 0, 4096);

    @TempDir
    Path root;

    private FileLogDirectory open(Disk disk) {
        FileLogDirectory directory =
                FileLogDirectory.open(disk, root, name -> OPTIONS, InstantSource.fixed(Instant.ofEpochMilli(0)));
        if (directory.get(NAME).isEmpty()) {
            directory.create(NAME, new UUID(1, 2), OPTIONS);
        }
        return directory;
    }

    /** Twenty batches of two records, several segments. */
    private static void fill(FileLogDirectory directory) {
        for (int i = 0; i < 20; i++) {
            directory.get(NAME).orElseThrow().appendMirrored(two(i));
        }
    }

    private static ByteBuffer two(int number) {
        return batch().offset(2L * number).epoch(5).records(2).valueBytes(100).build();
    }

    private static byte[] bytes(int fromBatch, int toBatch) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = fromBatch; i < toBatch; i++) {
            ByteBuffer one = two(i);
            byte[] copy = new byte[one.remaining()];
            one.get(copy);
            all.writeBytes(copy);
        }
        return all.toByteArray();
    }

    private static String sha256(byte[] bytes) throws Exception {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    }

    @ParameterizedTest
    @CsvSource({"0, 40, 0, 20", "10, 40, 5, 20", "11, 40, 5, 20", "10, 12, 5, 6", "10, 13, 5, 7", "39, 99, 19, 20"})
    void wholeBatchesOfTheRangeAreCopiedByteForByte(long from, long to, int first, int end) throws Exception {
        try (FileLogDirectory directory = open(new FileDisk())) {
            fill(directory);
            SalvageFile file = directory.salvage(NAME, from, to).orElseThrow();
            byte[] expected = bytes(first, end);
            assertThat(file.path())
                    .isEqualTo(root.toAbsolutePath()
                            .resolve("salvage/orders-3/AAAAAAAAAAEAAAAAAAAAAg-" + from + "-" + to + ".batches"))
                    .hasBinaryContent(expected);
            assertThat(file.bytes()).isEqualTo(expected.length);
            assertThat(file.sha256()).isEqualTo(sha256(expected));
            assertThat(directory.get(NAME).orElseThrow().view().endOffset()).isEqualTo(40);
        }
    }

    @Test
    void whatRetentionTookIsLeftOutAndNothingIsEmpty() {
        try (FileLogDirectory directory = open(new FileDisk())) {
            assertThat(directory.salvage(NAME, 0, 10)).isEmpty();
            fill(directory);
            directory.get(NAME).orElseThrow().advanceStart(20);
            assertThat(directory.salvage(NAME, 0, 24).orElseThrow().path()).hasBinaryContent(bytes(10, 12));
            assertThat(directory.salvage(NAME, 0, 20)).isEmpty();
            assertThat(directory.salvage(NAME, 40, 50)).isEmpty();
        }
    }

    @Test
    void theMarkersOfItsOpenTransactionsFollowTheRange() {
        List<ByteBuffer> batches = List.of(
                transactional(0, 1).build(),
                transactional(1, 1).control(1).build(),
                transactional(2, 2).build(),
                transactional(3, 3).build(),
                transactional(4, 1).build(),
                transactional(5, 1).control(0).build(),
                transactional(6, 2).control(0).build(),
                transactional(7, 2).build(),
                transactional(8, 2).control(1).build(),
                transactional(9, 3).control(1).build());
        try (FileLogDirectory directory = open(new FileDisk())) {
            batches.forEach(each -> directory.get(NAME).orElseThrow().appendMirrored(each.duplicate()));

            assertThat(directory.salvage(NAME, 0, 4).orElseThrow().path())
                    .hasBinaryContent(TestBatches.join(Stream.of(0, 1, 2, 3, 6, 9)
                                    .map(batches::get)
                                    .toArray(ByteBuffer[]::new))
                            .array());
        }
    }

    private static TestBatches.Builder transactional(long offset, long producerId) {
        return batch().offset(offset).producer(producerId, 0, 0).transactional();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void oldFormatsAreCopiedAsTheyAre(int magic) throws IOException {
        try (FileLogDirectory directory = open(new FileDisk())) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            for (int i = 0; i < 20; i++) {
                ByteBuffer one = message(magic, i, 1_000, 0, 100);
                if (i >= 5) {
                    all.write(one.array(), one.arrayOffset() + one.position(), one.remaining());
                }
                directory.get(NAME).orElseThrow().appendMirrored(one);
            }
            assertThat(directory.salvage(NAME, 5, 20).orElseThrow().path()).hasBinaryContent(all.toByteArray());
        }
    }

    @Test
    void bytesThatWereNeverInTheLogAreKeptTheSameWay() throws Exception {
        byte[] damaged = {1, 2, 3, 4, 5};
        try (FileLogDirectory directory = open(new FileDisk())) {
            fill(directory);
            SalvageFile file = directory.keep(NAME, 40, 42, "", ByteBuffer.wrap(damaged));
            assertThat(file.path())
                    .hasBinaryContent(damaged)
                    .hasParentRaw(root.toAbsolutePath().resolve("salvage/orders-3"));
            assertThat(file.sha256()).isEqualTo(sha256(damaged));
            assertThat(directory.keep(NAME, 40, 42, "", ByteBuffer.wrap(damaged)))
                    .isEqualTo(file);
            assertThat(directory.get(NAME).orElseThrow().view().endOffset()).isEqualTo(40);
        }
    }

    @Test
    void askedAgainThereIsOneFileAndAfterARestartToo() throws IOException {
        SalvageFile first;
        try (FileLogDirectory directory = open(new FileDisk())) {
            fill(directory);
            first = directory.salvage(NAME, 10, 40).orElseThrow();
            assertThat(directory.salvage(NAME, 10, 40)).contains(first);
        }
        try (FileLogDirectory directory = open(new FileDisk())) {
            assertThat(directory.logs()).as("salvaged batches are no log").hasSize(1);
            assertThat(directory.salvage(NAME, 10, 40)).contains(first);
            assertThat(files()).containsExactly(first.path());
        }
    }

    @Test
    void otherBytesAtTheSameOffsetsNeverReplaceTheFirst() throws IOException {
        try (FileLogDirectory directory = open(new FileDisk())) {
            fill(directory);
            SalvageFile first = directory.salvage(NAME, 36, 40).orElseThrow();
            PartitionLog log = directory.get(NAME).orElseThrow();
            log.truncateTo(36);
            log.appendMirrored(
                    batch().offset(36).epoch(6).records(4).valueBytes(7).build());
            SalvageFile second = directory.salvage(NAME, 36, 40).orElseThrow();
            assertThat(second.path()).isNotEqualTo(first.path());
            assertThat(first.path()).hasBinaryContent(bytes(18, 20));
            assertThat(directory.salvage(NAME, 36, 40)).contains(second);
            assertThat(files()).containsExactlyInAnyOrder(first.path(), second.path());
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Op.class,
            names = {"OPEN", "RENAME", "CREATE_DIRECTORY", "FORCE_DIRECTORY", "WRITE", "FORCE"})
    void aDiskFaultSaysWhatCouldNotBeKeptAndTouchesNoLog(Op op) {
        FaultyDisk disk = new FaultyDisk();
        try (FileLogDirectory directory = open(disk)) {
            fill(directory);
            disk.broken = (tried, path) -> tried == op && path.toString().contains("salvage");
            assertThatThrownBy(() -> directory.salvage(NAME, 10, 40))
                    .isInstanceOf(StorageFault.class)
                    .hasMessageContainingAll("orders-3", "from offset 10 to 40", "salvage", "Input/output error");
            disk.broken = (tried, path) -> false;
            PartitionLog log = directory.get(NAME).orElseThrow();
            assertThat(log.offline()).isFalse();
            assertThat(log.view().endOffset()).isEqualTo(40);
            assertThat(directory.salvage(NAME, 10, 40).orElseThrow().path()).hasBinaryContent(bytes(5, 20));
        }
    }

    @Test
    void aFullDiskIsNamed() {
        FaultyDisk disk = new FaultyDisk();
        try (FileLogDirectory directory = open(disk)) {
            fill(directory);
            disk.bytesLeft = 1_000;
            assertThatThrownBy(() -> directory.salvage(NAME, 10, 40))
                    .isInstanceOf(StorageFault.class)
                    .hasMessageContaining("No space left on device");
            disk.bytesLeft = Integer.MAX_VALUE;
            assertThat(directory.get(NAME).orElseThrow().view().endOffset()).isEqualTo(40);
        }
    }

    @Test
    void aLogThatIsNotThereIsNamed() {
        try (FileLogDirectory directory = open(new FileDisk())) {
            assertThatThrownBy(() -> directory.salvage(new LogName("x", 0), 0, 1))
                    .isInstanceOf(StorageFault.class)
                    .hasMessageContaining("no log x-0");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../x", "a/b", "/etc/x", "a/../../x"})
    void noNameLeadsOutOfTheDirectory(String topic) {

        assertThatThrownBy(() -> SavedRange.in(root, new LogName(topic, 0), new UUID(1, 2), 0, 1, ".batches"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("outside");
    }

    @Test
    void theDirectoryIsFoundAmongSeveral() {
        List<Path> paths = List.of(root.resolve("a"), root.resolve("b"));
        try (LogDirectories all = LogDirectories.open(
                new FileDisk(), paths, name -> OPTIONS, InstantSource.fixed(Instant.ofEpochMilli(0)), 1)) {
            for (int i = 0; i < 2; i++) {
                LogName name = new LogName("t", i);
                all.create(name, new UUID(1, i), OPTIONS).appendMirrored(two(0));
                Optional<SalvageFile> file = all.salvage(name, 0, 2);
                assertThat(file.orElseThrow()
                                .path()
                                .getParent()
                                .getParent()
                                .getParent()
                                .resolve(name.toString()))
                        .as("beside its log")
                        .isDirectory();
            }
        }
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> found = Files.list(root.toAbsolutePath().resolve("salvage/orders-3"))) {
            return found.toList();
        }
    }
}
