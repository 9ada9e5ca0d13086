package io.kagami.log.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.DamagedRange;
import io.kagami.log.Removals;
import io.kagami.log.TestBatches;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.Placeholders;
import io.kagami.log.core.Removal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The offsets from 10 up to 16 are damaged. The log knows epoch 3 for them, and continues in epoch 5. */
class RefillTest {
    private static final Removals REMOVALS = new Removals(4, 1);
    private static final long COMMITTED_END = 14;
    private static final Donor DOWN = (from, to) -> {
        throw new Donor.Unavailable("down");
    };

    private final List<Donor> warned = new ArrayList<>();
    private long pacedBytes;

    /** Its batches are words such as {@code 10-12}, with an exclusive end and an optional kind or epoch after a colon. */
    private final class Copy implements Donor {
        private final List<ByteBuffer> batches;

        Copy(String words) {
            batches = Stream.of(words.split(" ")).map(RefillTest::batch).toList();
        }

        @Override
        public Chunk read(long from, long to) {
            ByteBuffer[] read = batches.stream()
                    .filter(batch -> BatchHeader.lastOffset(batch, 0) >= from)
                    .map(ByteBuffer::duplicate)
                    .toArray(ByteBuffer[]::new);
            long start = BatchHeader.baseOffset(batches.get(0), 0);
            long end = BatchHeader.lastOffset(batches.get(batches.size() - 1), 0) + 1;
            return new Chunk(start, TestBatches.join(read), end, COMMITTED_END, REMOVALS);
        }

        @Override
        public void beforeInexactUse() {
            warned.add(this);
        }
    }

    private static ByteBuffer batch(String word) {
        String[] parts = (word + ":3").split("[-:]", -1);
        int from = Integer.parseInt(parts[0]);
        int to = Integer.parseInt(parts[1]);
        return switch (parts[2]) {
            case "placeholder" -> Placeholders.range(from, to, 3);
            case "compacted" ->
                TestBatches.batch()
                        .offset(from)
                        .epoch(3)
                        .lastOffsetDelta(to - from - 1)
                        .build();
            case "empty" -> Placeholders.padding(from, 3);
            case "wrapper" -> TestBatches.message(1, to - 1L, 1, 1, 10);
            default -> TestBatches.batch(from, Integer.parseInt(parts[2]), to - from);
        };
    }

    private Refill refill(long logStartOffset, Donor... donors) {
        return new Refill(
                List.of(donors),
                EpochHistory.EMPTY.assign(3, 0).assign(5, 16),
                logStartOffset,
                offset -> 5,
                bytes -> pacedBytes += bytes);
    }

    private Donor[] copies(String logs) {
        return Stream.of(logs.split("; ")).map(Copy::new).toArray(Donor[]::new);
    }

    /** The end offset of each copied batch, and the missing ranges in parentheses. */
    private static String copy(Refill refill) throws Exception {
        StringJoiner result = new StringJoiner(" ");
        refill.copy(10, 16, new Refill.Sink() {
            @Override
            public void onBatch(ByteBuffer batch) {
                result.add(Long.toString(BatchHeader.lastOffset(batch, 0) + 1));
            }

            @Override
            public void onMissing(long startOffset, long endOffset) {
                result.add("(" + startOffset + "-" + endOffset + ")");
            }
        });
        return result.toString();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            10-12 12-16 16-18:5 | 12 16
            10-12 16-18:5 | 12
            10-12 | 12 (12-16)
            12-16 | (10-12) 16
            12-16; 10-12 | 12 16
            10-12:placeholder 12-16 | (10-12) 16
            8-12 12-14 14-18 | (10-12) 14 (14-16)
            10-14 12-16 | 14 (14-16)
            10-12:2 12-16 | (10-16)
            10-12:6 | (10-16)
            10-12:4 12-14:5 14-16:5 | 12 14 (14-16)
            """)
    void eachBatchMustFitItsOffsetsAndEpochs(String donors, String expected) throws Exception {
        Refill refill = refill(0, copies(donors));
        assertThat(copy(refill)).isEqualTo(expected);
        assertThat(refill.missedAny()).isEqualTo(expected.contains("("));
        assertThat(refill.incomplete()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            # donors | result | loss from | to
            10-16 | 16 | |
            10-12 | 12 (12-16) | |
            10-12 14-16 | 12 (12-14) 16 | 12 | 14
            10-12 16-18 | 12 (12-16) | 12 | 16
            10-12:compacted 12-16 | 12 16 | 10 | 12
            10-11:empty 11-16 | (10-11) 16 | 10 | 11
            0-1 10-14:wrapper 14-16 | 14 16 | 10 | 14
            0-1 12-16; 10-12 12-14:compacted | 12 16 | |
            0-1 12-16; 10-12 | 12 16 | |
            """)
    void aGapThatIsNotAcceptedIsALossUnlessAnotherDonorFillsIt(String donors, String expected, Long from, Long to)
            throws Exception {
        Refill refill = refill(0, copies(donors)).with((donor, chunk) -> false);
        assertThat(copy(refill)).isEqualTo(expected);
        assertThat(refill.incomplete())
                .extracting(DamagedRange::extent)
                .isEqualTo(from == null ? List.of() : List.of(new Removal.Extent(from, to)));
    }

    @Test
    void deletedOffsetsAreNotMissed() throws Exception {
        Refill refill = refill(12, new Copy("12-16"));
        assertThat(copy(refill)).isEqualTo("(10-12) 16");
        assertThat(refill.missedAny()).isFalse();
    }

    @Test
    void aDonorWithoutBatchesBelowItsLogEndHasCompactedThem() throws Exception {
        assertThat(copy(refill(0, (from, to) -> new Donor.Chunk(0, ByteBuffer.allocate(0), 14, 14, REMOVALS))))
                .isEqualTo("(14-16)");
    }

    @ParameterizedTest
    @CsvSource({"14-16, true", "8-16, true", "10-16:placeholder, false", "16-18:5, false", "0-10, false"})
    void aBatchThatOverlapsTheRangeIsAnOffer(String donor, boolean offers) throws Exception {
        assertThat(refill(0, new Copy(donor)).offersAnyOf(10, 16)).isEqualTo(offers);
    }

    @Test
    void anUnavailableDonorIsNamedAndOnlySuppliersAreWarned() throws Exception {
        Copy supplier = new Copy("10-16");
        Refill refill = refill(0, DOWN, supplier, new Copy("10-16"));
        assertThat(copy(refill)).isEqualTo("16");
        refill.beforeInexactUse();
        assertThat(refill.obstacle()).contains("down");
        assertThat(refill.removals()).containsExactly(REMOVALS);
        assertThat(warned).containsExactly(supplier);
        assertThat(pacedBytes).isEqualTo(batch("10-16").remaining());
    }

    private static Donor always(ByteBuffer... batches) {
        return (from, to) -> new Donor.Chunk(0, TestBatches.join(batches), 16, COMMITTED_END, REMOVALS);
    }

    @Test
    void aDonorThatRespondsWithEarlierOrCorruptBatchesOffersNothing() throws Exception {
        assertThat(refill(0, always(batch("8-10"))).offersAnyOf(10, 16)).isFalse();
        assertThat(refill(0, always(batch("10-16").put(70, (byte) 9))).offersAnyOf(10, 16))
                .isFalse();
        assertThat(copy(refill(0, always(batch("10-12"))))).isEqualTo("12 (12-16)");
    }

    @Test
    void anUncompressedLegacyMessageHasNoGap() throws Exception {
        Refill refill = refill(0, always(TestBatches.message(1, 10, 1, 0, 10), batch("11-16")))
                .with((donor, chunk) -> false);
        assertThat(copy(refill)).isEqualTo("11 16");
        assertThat(refill.incomplete()).isEmpty();
    }
}
