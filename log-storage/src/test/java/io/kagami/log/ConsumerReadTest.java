package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Keyed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Decay that keeps the file's modification time shows which CRCs a consumer's read checks. */
class ConsumerReadTest {
    private static final int BATCHES = 8;
    private static final int BASE_OFFSET = 6;
    private static final int LEADER_EPOCH = 15;
    private static final int LAST_OFFSET_DELTA = 26;
    private static final int RECORD = 5_000;

    @AutoClose
    private RepairedLog replica;

    private Path segment;
    private int batchBytes;

    @BeforeEach
    void writeColdBatches(@TempDir Path temp) throws IOException {
        replica = new RepairedLog(temp, LogOptions.DEFAULT);
        for (int i = 0; i < BATCHES; i++) {
            append();
        }
        replica.directory().checkpoint();
        segment = replica.files(".*\\.log").get(0);
        batchBytes = (int) (Files.size(segment) / BATCHES);
    }

    private void append() {
        replica.log().append(Keyed.batch().put("k", "x".repeat(10_000)).build(), 2);
    }

    private void decay(int batch, int byteOfBatch) throws IOException {
        FileTime modified = Files.getLastModifiedTime(segment);
        RepairedLog.flip(segment, (long) batch * batchBytes + byteOfBatch, 0);
        Files.setLastModifiedTime(segment, modified);
    }

    private LogSlice slice(int from, int to) {
        return replica.view().readForConsumer(from, to, Integer.MAX_VALUE, true).orElseThrow();
    }

    /** Returns the number of batches that are served. */
    private int consume(int from, int to) {
        try (LogSlice slice = slice(from, to)) {
            return slice.sizeInBytes() / batchBytes;
        }
    }

    private void consumeAndReadAhead(int from, int to) {
        int bytes = consume(from, to) * batchBytes;
        LogLoad ahead = replica.view()
                .fetches(Runnable::run)
                .load(new LogFetch(LogFetch.Kind.CONSUMER, to, Long.MAX_VALUE, bytes, true));
        assertThat(ahead.loadPiece()).isFalse();
        ahead.checkAhead();
    }

    @Test
    void aCrcIsCheckedOnceBetweenTwoCheckpoints() throws IOException {
        consume(0, 4);
        decay(2, RECORD);
        append();
        assertThat(consume(0, 4)).isEqualTo(4);

        replica.directory().checkpoint();
        assertThat(consume(0, 4)).isEqualTo(2);
    }

    @Test
    void aReadChecksWhatAnEarlierOneHasNotReached() throws IOException {
        consume(0, 2);
        consume(3, 6);
        decay(2, RECORD);

        assertThat(consume(0, 6)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {BASE_OFFSET, LEADER_EPOCH})
    void fieldsThatNoCrcCoversAreAlwaysVerified(int field) throws IOException {
        consume(0, BATCHES);
        decay(2, field);

        assertThat(consume(0, BATCHES)).isEqualTo(2);
    }

    @Test
    void aGapThatDecayHasOpenedIsNotSkipped() throws IOException {
        replica.log().append(Keyed.batch().put("a", "x").put("b", "x").build(), 2);
        append();
        replica.directory().checkpoint();
        consume(0, BATCHES + 3);
        decay(BATCHES, LAST_OFFSET_DELTA);

        assertThatThrownBy(() -> consume(BATCHES + 1, BATCHES + 3)).isInstanceOf(StorageFault.class);
    }

    @Test
    void aWriteByAnotherProcessEndsTheTrust() throws IOException {
        consume(0, 4);
        decay(2, RECORD);
        Files.setLastModifiedTime(segment, FileTime.fromMillis(1));

        assertThat(consume(0, 4)).isEqualTo(2);
    }

    @Test
    void otherReadersTrustNothingAndTheirFindingCountsForConsumers() throws IOException {
        consume(0, 4);
        decay(2, RECORD);

        assertThatThrownBy(() -> replica.view().read(2, 4, Integer.MAX_VALUE, true))
                .isInstanceOfSatisfying(
                        StorageFault.class,
                        fault -> assertThat(fault.isDamage()).isTrue());
        assertThat(consume(0, 4)).isEqualTo(2);
    }

    @Test
    void aReadAheadChecksAsManyBytesAsWereRead() throws IOException {
        consumeAndReadAhead(0, 2);
        decay(3, RECORD);
        decay(4, RECORD);

        assertThat(consume(2, BATCHES)).isEqualTo(2);
    }

    @Test
    void aReadAheadLeavesDamageForTheNextRead() throws IOException {
        decay(3, RECORD);
        consumeAndReadAhead(0, 3);

        assertThatThrownBy(() -> consume(3, BATCHES)).isInstanceOf(StorageFault.class);
    }
}
