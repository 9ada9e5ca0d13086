package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The logs have two segments of four batches, whose values are zeros, and no recovery point. */
class UnflushedDamageTest {
    private static final int BATCH_BYTES = batch(0).build().limit();

    @TempDir
    Path root;

    private static TestBatches.Builder batch(long offset) {
        return TestBatches.batch().offset(offset).epoch(1).records(2).valueBytes(1_200);
    }

    private RepairedLog filled(String name) throws IOException {
        RepairedLog log = new RepairedLog(
                Files.createDirectory(root.resolve(name)), new LogOptions(4 * BATCH_BYTES, Long.MAX_VALUE, 0, 4096));
        LongStream.range(0, 8)
                .forEach(i -> log.log().appendMirrored(batch(2 * i).build()));
        return log;
    }

    private static void crashWith(RepairedLog log, int base, UnaryOperator<byte[]> change) throws IOException {
        Path file = log.files("0+" + base + "\\.log").get(0);
        log.close();
        Files.write(file, change.apply(Files.readAllBytes(file)));
        log.start();
    }

    @ParameterizedTest
    @CsvSource({
        "0, 900", "2, 0", "2, 6", "2, 8", "2, 11", "2, 16", "2, 18", "2, 26", "6, 8", "6, 900", "10, 0", "10, 900",
        "14, 18", "14, 24", "14, 900"
    })
    void aFlippedBitCostsOnlyItsBatchUntilADonorRepairsIt(long offset, int byteOfBatch) throws Exception {
        try (RepairedLog log = filled("log");
                RepairedLog donor = filled("donor")) {
            log.flip(offset, byteOfBatch);
            for (int crashes = 0; crashes < 2; crashes++) {
                log.crashAndStart();
                assertThat(log.view().endOffset()).isEqualTo(16);
                assertThat(log.view().damage()).containsExactly(DamagedRange.pending(offset, offset + 2));
            }
            log.repair(donor);
            RepairedLog.assertIntact(log.log());
            assertThat(LogModel.offsets(log.view())).isEqualTo(LogModel.offsets(donor.view()));
        }
    }

    @ParameterizedTest
    @CsvSource({"10", "12"})
    void aRaisedBaseOffsetAlsoPutsTheNextBatchInDoubt(long offset) throws IOException {
        try (RepairedLog log = filled("log")) {
            log.flip(offset, 6);
            log.crashAndStart();
            assertThat(log.view().endOffset()).isEqualTo(16);
            assertThat(log.view().damage()).containsExactly(DamagedRange.pending(offset, offset + 4));
        }
    }

    /** A tombstone ends with the bytes 1 and 0, so one cleared bit makes its end look unwritten. */
    @Test
    void aClearedLastBitIsDamageIfItsSectorContinues() throws IOException {
        try (RepairedLog log = filled("log")) {
            crashWith(log, 0, bytes -> {
                int crcEnd = BatchHeader.MAGIC_END + Integer.BYTES;
                bytes[BATCH_BYTES - 2] = 1;
                CRC32C original = new CRC32C();
                original.update(bytes, crcEnd, BATCH_BYTES - crcEnd);
                ByteBuffer.wrap(bytes).putInt(BatchHeader.MAGIC_END, (int) original.getValue());
                bytes[BATCH_BYTES - 2] = 0;
                return bytes;
            });

            assertThat(log.view().endOffset()).isEqualTo(16);
            assertThat(log.view().damage()).containsExactly(DamagedRange.pending(0, 2));
        }
    }

    @Test
    void anOverwrittenBatchIsDamage() throws IOException {
        try (RepairedLog log = filled("log")) {
            byte[] noise = new byte[BATCH_BYTES];
            new Random(1).nextBytes(noise);
            crashWith(log, 8, bytes -> {
                System.arraycopy(noise, 0, bytes, BATCH_BYTES, BATCH_BYTES);
                return bytes;
            });
            assertThat(log.view().endOffset()).isEqualTo(16);
            assertThat(log.view().damage()).containsExactly(DamagedRange.pending(10, 12));
        }
    }

    @Test
    void anUnwrittenSectorBeforeValidBatchesIsATornWrite() throws IOException {
        try (RepairedLog log = filled("log")) {
            int sector = (BATCH_BYTES + 1_275) / 512 * 512;
            crashWith(log, 0, bytes -> {
                Arrays.fill(bytes, sector, sector + 512, (byte) 0);
                return bytes;
            });
            assertThat(log.view().endOffset()).isEqualTo(2);
            RepairedLog.assertIntact(log.log());
        }
    }

    private byte[] saved(String ending) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Stream<Path> files = Files.list(root.resolve("log/salvage/t-0"))) {
            for (Path file : files.filter(each -> each.toString().endsWith(ending))
                    .sorted()
                    .toList()) {
                bytes.write(Files.readAllBytes(file));
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] zeroThirdBatch(byte[] bytes) {
        Arrays.fill(bytes, 2 * BATCH_BYTES, 3 * BATCH_BYTES, (byte) 0);
        return bytes;
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void theValidBatchesAfterZerosAreSalvaged(boolean rescued) throws IOException {
        try (RepairedLog log = filled("log")) {
            if (rescued) {
                log.flip(0, 900);
            }
            crashWith(log, 0, UnflushedDamageTest::zeroThirdBatch);
            assertThat(log.view().endOffset()).isEqualTo(4);
            assertThat(log.view().damage()).hasSize(rescued ? 1 : 0);
            ByteBuffer batches = ByteBuffer.wrap(saved(".batches"));
            assertThat(IntStream.range(0, batches.limit() / BATCH_BYTES)
                            .mapToObj(i -> batches.slice(i * BATCH_BYTES, BATCH_BYTES)))
                    .containsExactlyInAnyOrderElementsOf(LongStream.range(3, 8)
                            .mapToObj(i -> batch(2 * i).build())
                            .toList());

            log.crashAndStart();
            assertThat(log.directory().savedByRecovery()).isNotEmpty();
            for (Path file : log.directory().savedByRecovery()) {
                Files.delete(file);
            }
            log.directory().checkpoint();
            assertThat(log.directory().savedByRecovery()).isEmpty();
        }
    }

    /** The cases are two bits in the last batch, a length before a zeroed tail, and an interrupted append. */
    @ParameterizedTest
    @CsvSource({"3, 900, 3, 0", "2, 9, 1, 600", "3, 0, 0, -9"})
    void invalidBytesAreSavedAndReportedUnlessOnlyAnAppendWasInterrupted(int index, int at, byte bits, int growth)
            throws IOException {
        try (RepairedLog log = filled("log")) {
            byte[] bytes =
                    Arrays.copyOf(Files.readAllBytes(log.files("0+8[.]log").get(0)), 4 * BATCH_BYTES + growth);
            bytes[index * BATCH_BYTES + at] ^= bits;
            crashWith(log, 8, original -> bytes);
            RepairedLog.assertIntact(log.log());
            assertThat(saved(".torn")).isEqualTo(Arrays.copyOfRange(bytes, index * BATCH_BYTES, bytes.length));
            assertThat(log.directory().savedByRecovery()).hasSize(bits == 0 ? 0 : 1);
        }
    }

    @Test
    void validBatchesStayInTheLogUntilTheyCanBeSalvaged() throws IOException {
        try (RepairedLog log = filled("log")) {
            Path obstacle = Files.createFile(root.resolve("log/salvage"));
            crashWith(log, 0, UnflushedDamageTest::zeroThirdBatch);
            assertThat(log.log().offline()).isTrue();
            Files.delete(obstacle);
            log.directory().heal(3_600_000);
            assertThat(log.view().endOffset()).isEqualTo(4);
            assertThat(saved(".batches")).hasSize(5 * BATCH_BYTES);
        }
    }

    @Test
    void aTornWriteAfterDamageIsStillTruncated() throws IOException {
        try (RepairedLog log = filled("log")) {
            log.flip(10, 900);
            log.flip(2, 900);
            crashWith(log, 8, bytes -> Arrays.copyOf(bytes, bytes.length - 1));
            assertThat(log.view().endOffset()).isEqualTo(14);
            assertThat(log.view().damage()).containsExactly(DamagedRange.pending(2, 4), DamagedRange.pending(10, 12));
        }
    }
}
