package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerAlias;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The control batches that a log is given when its mirror becomes writable. */
class PromotionMarksTest {
    private static final LogName NAME = new LogName("orders", 1);
    private static final LogOptions OPTIONS = new LogOptions(700, Long.MAX_VALUE, 0, 1 << 16);
    private static final int EPOCH = 9;

    @TempDir
    Path root;

    private FileLogDirectory directory;
    private SegmentedLog log;

    /** Producers 10, 11, 12 with a transaction open, of which 11 has committed one before; 13 is idempotent only. */
    @BeforeEach
    void mirror() {
        open();
        mirrored(batch().transactional().producer(11, 3, 0));
        mirrored(batch().transactional()
                .control(ControlRecord.COMMIT)
                .coordinatorEpoch(5)
                .producer(11, 3, -1));
        mirrored(batch().transactional().producer(12, 1, 0).records(2));
        mirrored(batch().transactional().producer(10, 0, 0));
        mirrored(batch().producer(13, 0, 0).records(3));
        mirrored(batch().transactional().producer(11, 3, 1));
    }

    private void mirrored(TestBatches.Builder next) {
        log.appendMirrored(next.offset(log.view().endOffset()).epoch(4).build());
    }

    private void open() {
        directory = FileLogDirectory.open(
                new FileDisk(), root, name -> OPTIONS, InstantSource.fixed(Instant.ofEpochMilli(2_000)));
        log = (SegmentedLog) directory.get(NAME).orElseGet(() -> directory.create(NAME, new UUID(3, 4), OPTIONS));
    }

    private void reopen(boolean clean) throws IOException {
        directory.close();
        if (!clean) {
            Files.deleteIfExists(root.resolve(FileLogDirectory.CLEAN));
        }
        open();
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private record Mark(long offset, long producerId, int producerEpoch, int epoch, ControlRecord control) {}

    private List<Mark> marksFrom(long offset) {
        List<Mark> marks = new ArrayList<>();
        for (long at = offset; at < log.view().endOffset(); ) {
            try (LogSlice slice =
                    log.view().read(at, Long.MAX_VALUE, 1 << 20, true).orElseThrow()) {
                ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
                slice.channel().read(bytes, slice.position());
                bytes.flip();
                assertThat(BatchWalker.walk(bytes, true).fault()).isNull();
                for (int p = 0; p < bytes.limit(); p += BatchHeader.sizeInBytes(bytes, p)) {
                    marks.add(new Mark(
                            BatchHeader.baseOffset(bytes, p),
                            BatchHeader.producerId(bytes, p),
                            BatchHeader.producerEpoch(bytes, p),
                            BatchHeader.leaderEpoch(bytes, p),
                            ControlRecord.of(bytes, p)));
                    at = BatchHeader.lastOffset(bytes, p) + 1;
                }
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
        return marks;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void chosenTransactionsAreCommittedOnceAndTheOthersAborted(boolean clean) throws IOException {
        long end = log.view().endOffset();
        log.commitOpen(EPOCH, open -> open.producerId() >= 11);
        log.force();
        reopen(clean);
        log.commitOpen(EPOCH, open -> open.producerId() >= 11);
        log.abortOpen(EPOCH);

        assertThat(marksFrom(end))
                .containsExactly(
                        new Mark(end, 12, 1, EPOCH, new ControlRecord(ControlRecord.COMMIT, 0)),
                        new Mark(end + 1, 11, 3, EPOCH, new ControlRecord(ControlRecord.COMMIT, 5)),
                        new Mark(end + 2, 10, 0, EPOCH, new ControlRecord(ControlRecord.ABORT, 0)));
        assertThat(log.view().abortedIn(0, end))
                .extracting(AbortedTxn::producerId)
                .containsExactly(10L);
        assertThat(log.view().lastStableOffset()).isEqualTo(end + 3);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 1_000, Integer.MAX_VALUE, 1L << 31, (1L << 31) + 1, 100_000_000_000L})
    void aGapIsSkippedOnceAndSurvivesRestartsAndIsTruncated(long offsets) throws IOException {
        long mirroredEnd = log.view().endOffset();
        log.abortOpen(EPOCH);
        long reset = log.view().endOffset();
        assertThatThrownBy(() -> log.skipTo(EPOCH, reset + offsets)).isInstanceOf(IllegalStateException.class);
        for (boolean clean : List.of(true, false, true)) {
            log.resetProducers(EPOCH, 77);
            log.skipTo(EPOCH, reset + offsets);
            log.force();
            reopen(clean);
            assertThat(log.view().endOffset()).isEqualTo(reset + offsets);
            assertThat(log.view().damage()).isEmpty();
        }
        assertThat(marksFrom(reset)).allSatisfy(mark -> assertThat(mark)
                .isEqualTo(
                        new Mark(mark.offset(), -1, -1, EPOCH, new ControlRecord(ControlRecord.MIRROR_PID_RESET, 77))));
        assertThat(marksFrom(reset + offsets / 2))
                .last()
                .extracting(Mark::offset)
                .isEqualTo(reset + offsets - 1);
        assertThat(log.append(batch().build(), EPOCH).baseOffset()).isEqualTo(reset + offsets);

        log.truncateTo(mirroredEnd);
        reopen(false);
        assertThat(log.view().endOffset()).isEqualTo(mirroredEnd);
    }

    @Test
    void everyOpenTransactionIsAbortedOnceAndThenAllProducersAreForgotten() {
        long end = log.view().endOffset();
        assertThat(log.view().lastStableOffset()).isLessThan(end);
        List<ProducerEntry> aborted = log.abortOpen(EPOCH);
        assertThat(aborted).extracting(ProducerEntry::producerId).containsExactly(12L, 10L, 11L);
        assertThat(log.view().lastStableOffset()).isEqualTo(end + 3);
        log.resetProducers(EPOCH);
        assertThat(marksFrom(end))
                .containsExactly(
                        new Mark(end, 12, 1, EPOCH, new ControlRecord(ControlRecord.ABORT, 0)),
                        new Mark(end + 1, 10, 0, EPOCH, new ControlRecord(ControlRecord.ABORT, 0)),
                        new Mark(end + 2, 11, 3, EPOCH, new ControlRecord(ControlRecord.ABORT, 5)),
                        new Mark(end + 3, -1, -1, EPOCH, new ControlRecord(ControlRecord.MIRROR_PID_RESET, -1)));
        assertThat(log.producers().entries()).isEmpty();
        assertThat(log.view().lastStableOffset()).isEqualTo(end + 4);
        assertThat(log.view().maxProducerId()).isEqualTo(13);
        assertThat(log.view().abortedIn(0, end))
                .extracting(AbortedTxn::producerId)
                .containsExactly(12L, 10L, 11L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void askedAgainAfterAStartItAppendsOnlyWhatIsMissing(boolean clean) throws IOException {
        long end = log.view().endOffset();
        log.abortOpen(EPOCH);
        log.truncateTo(end + 1); // the second and third marker were not on disk
        reopen(clean);
        assertThat(log.abortOpen(EPOCH)).extracting(ProducerEntry::producerId).containsExactly(10L, 11L);
        reopen(clean);
        assertThat(log.abortOpen(EPOCH)).isEmpty();
        log.resetProducers(EPOCH);
        reopen(clean);
        assertThat(log.abortOpen(EPOCH)).isEmpty();
        log.resetProducers(EPOCH);
        assertThat(log.view().endOffset()).isEqualTo(end + 4);
        assertThat(log.producers().entries()).isEmpty();
        log.resetProducers(EPOCH + 1); // of another stop
        assertThat(log.view().endOffset()).isEqualTo(end + 5);
    }

    @Test
    void aResetIsRefusedWhileATransactionIsOpen() {
        long end = log.view().endOffset();
        assertThatThrownBy(() -> log.resetProducers(EPOCH)).hasMessageContaining("open transaction");
        assertThat(log.view().endOffset()).isEqualTo(end);
    }

    @Test
    void theResetIsMirroredOnWithTheSameEffect() {
        long end = log.view().endOffset();
        log.abortOpen(EPOCH);
        log.resetProducers(EPOCH);
        SegmentedLog next = (SegmentedLog) directory.create(new LogName("orders", 2), new UUID(5, 6), OPTIONS);
        for (long at = 0; at < log.view().endOffset(); ) {
            try (LogSlice slice =
                    log.view().read(at, Long.MAX_VALUE, 1 << 20, true).orElseThrow()) {
                ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
                slice.channel().read(bytes, slice.position());
                next.appendMirrored(bytes.flip());
                at = next.view().endOffset();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
        assertThat(next.view().endOffset()).isEqualTo(end + 4);
        assertThat(next.view().lastStableOffset()).isEqualTo(end + 4);
        assertThat(next.producers()).isEqualTo(log.producers());
    }

    @Test
    void tenThousandOpenTransactionsAreAborted() {
        log.reconfigure(new LogOptions(1 << 20, Long.MAX_VALUE, 0, 1 << 16));
        for (int i = 0; i < 10_000; i++) {
            mirrored(batch().transactional().producer(100 + i, 0, 0).valueBytes(1));
        }
        long end = log.view().endOffset();
        assertThat(log.abortOpen(EPOCH)).hasSize(10_003);
        assertThat(log.view().endOffset()).isEqualTo(end + 10_003);
        assertThat(log.view().lastStableOffset()).isEqualTo(end + 10_003);
    }

    @Test
    void aProducerThatComesLaterIsNewEvenWithAnIdThatWasMirrored() {
        log.abortOpen(EPOCH);
        log.resetProducers(EPOCH);
        Appended first = log.append(batch().producer(11, 0, 0).records(2).build(), EPOCH);
        assertThat(first.duplicate()).isFalse();
        assertThat(log.append(batch().producer(13, 0, 0).records(3).build(), EPOCH)
                        .duplicate())
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aForwardedProducerContinuesUnderItsOwnIdWhichTheSourceHasUsedToo(boolean clean) throws IOException {
        long offset = log.view().endOffset();
        mirrored(batch().producer(ProducerAlias.of(13, 77), 0, 0).records(2));
        log.abortOpen(EPOCH);
        log.resetProducers(EPOCH, 77);
        log.resetProducers(EPOCH + 1, 77);
        reopen(clean);

        Appended retry = log.append(batch().producer(13, 0, 0).records(2).build(), EPOCH + 1);
        assertThat(retry.duplicate()).isTrue();
        assertThat(retry.baseOffset()).isEqualTo(offset);
        assertThat(log.append(batch().producer(13, 0, 2).build(), EPOCH + 1).duplicate())
                .isFalse();
        assertThat(log.producers().ids()).containsExactlyInAnyOrder(13L, ProducerAlias.of(13, 77));
        assertThat(log.view().maxProducerId()).isEqualTo(13);
    }
}
