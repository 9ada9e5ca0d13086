package io.kagami.log.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.TestBatches;
import io.kagami.log.clean.Keyed;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.repair.LostOutcomes.Outcome;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.AbortedTxnIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A transaction has begun at offset 5, and the offsets from 10 up to 20 are lost. */
class LostOutcomesTest {
    @TempDir
    Path directory;

    private static ProducerEntry open(long producerId) {
        return new ProducerEntry(producerId, (short) 0, 0, 0, 5, List.of(), null);
    }

    private Path index(long producerId, long firstOffset, long markerOffset) throws IOException {
        ByteBuffer entry = ByteBuffer.allocate(AbortedTxnIndex.ENTRY_BYTES)
                .putShort((short) 0)
                .putLong(producerId)
                .putLong(firstOffset)
                .putLong(markerOffset)
                .putLong(markerOffset + 1);
        return Files.write(directory.resolve("0.txnindex"), entry.array());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            # abort in the index: from | to | type of the marker at 20 | open at the end since | placeholder | outcome
            5 | 19 | | | 0 | ABORTED
            5 | 20 | 0 | | 0 |
            15 | 20 | 0 | | 0 | COMMITTED
            1 | 2 | 1 | | 0 |
            1 | 2 | | | 0 | UNKNOWN
            1 | 2 | | 5 | 0 |
            1 | 2 | | 15 | 4 | COMMITTED
            1 | 2 | | 15 | 6 | COMMITTED
            1 | 2 | | 15 | 5 | UNKNOWN
            | | 1 | 21 | 0 | UNKNOWN
            """)
    void aTransactionIsCommittedOnlyIfItHasEndedAndTheIndexWouldShowItsAbort(
            Long from, Long to, Integer marker, Long openSince, long placeholder, Outcome expected) throws IOException {
        ByteBuffer next = marker == null ? TestBatches.batch(20, 0, 1) : Keyed.marker(20, 0, 1, 1, 0, marker);
        LostOutcomes outcomes = new LostOutcomes(
                new FileDisk(),
                new MemoryFile(next),
                List.of(
                        new Part(Kind.PLACEHOLDER, 0, 0, placeholder, placeholder + 1),
                        new Part(Kind.INTACT, 0, next.limit(), 20, 21)),
                from == null ? Optional.empty() : Optional.of(index(1, from, to)),
                Optional.ofNullable(openSince).map(offset -> Map.of(1L, offset)));
        assertThat(outcomes.endedBelow(20, List.of(open(1))))
                .extracting(Map.Entry::getValue)
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @Test
    void abortsGetTheFirstOffsetsForTheirMarkers() throws IOException {
        LostOutcomes outcomes = new LostOutcomes(
                new FileDisk(),
                new MemoryFile(ByteBuffer.allocate(0)),
                List.of(),
                Optional.of(index(2, 5, 12)),
                Optional.of(Map.of()));
        assertThat(outcomes.endedBelow(20, List.of(open(1), open(2))))
                .containsExactly(Map.entry(open(2), Outcome.ABORTED), Map.entry(open(1), Outcome.COMMITTED));
    }
}
