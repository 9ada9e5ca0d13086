package io.kagami.protocol.use;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each test writes logs with real batches, and reads them as a command does. */
class WriteHistoryTest {
    private static final long WALL_MS = 1_700_000_000_000L;
    private static final long PLAIN = -1;

    private final List<List<BatchView>> logs = List.of(new ArrayList<>(), new ArrayList<>());
    private long fetchedBytes;

    private void write(int partition, long producerId, long agoMs) {
        SimpleRecord record = new SimpleRecord(WALL_MS - agoMs, null, new byte[1_000]);
        long offset = logs.get(partition).size();
        append(
                partition,
                producerId < 0
                        ? MemoryRecords.withRecords(offset, Compression.NONE, record)
                        : MemoryRecords.withIdempotentRecords(
                                offset, Compression.NONE, producerId, (short) 0, 0, 0, record));
    }

    private void append(int partition, MemoryRecords records) {
        logs.get(partition).addAll(RecordBatches.of(records.buffer()));
    }

    /** One write in each millisecond, which is more than is read. */
    private void writeBusily(int partition, long producerId, long fromAgoMs, long toAgoMs) {
        for (long agoMs = fromAgoMs; agoMs >= toAgoMs; agoMs--) {
            write(partition, producerId, agoMs);
        }
    }

    private WriteHistory read() {
        WriteHistory history = new WriteHistory(WALL_MS);
        for (int partition = 0; partition < logs.size(); partition++) {
            List<BatchView> log = logs.get(partition);
            Map<Long, ProducerState> states = new HashMap<>();
            log.stream()
                    .filter(batch -> batch.producerId() >= 0)
                    .forEach(batch -> states.put(
                            batch.producerId(),
                            new ProducerState()
                                    .setProducerId(batch.producerId())
                                    .setLastTimestamp(batch.maxTimestamp())));
            history.onProducers(partition, List.copyOf(states.values()));
            for (LogTail tail = new LogTail(history, partition, 0, log.size(), logs.size()); !tail.isComplete(); ) {
                List<BatchView> fetched = log.stream()
                        .skip(tail.next())
                        .limit(tail.fetchBytes() / 1_100)
                        .toList();
                fetchedBytes +=
                        fetched.stream().mapToLong(BatchView::sizeInBytes).sum();
                tail.add(fetched);
            }
        }
        return history;
    }

    private long remainingMs() {
        return read().silence().remainingMs();
    }

    @ParameterizedTest
    @CsvSource({
        "7, 13 7 1, 11",
        "-1, 13 7 1, 11",
        // A single pause is a weaker sign, and none without a producer ID.
        "7, 7 1, 11",
        "7, 101 1, 19",
        "-1, 7 1, 0",
        "7, 1, 0",
        "7, 33 27 21, 0",
        "7, 410 210 10, 290",
        "7, 810 410 10, 0",
        // The producer's clock is ahead, or the timestamps are those of events.
        "7, 2 -4 -10, 12",
        "7, -100 -106 -112, 0",
        "7, 172800 86400 0, 0"
    })
    void aProducerMustMissTwoOfItsWrites(long producerId, String secondsAgo, long remainingSeconds) {
        Stream.of(secondsAgo.split(" ")).forEach(seconds -> write(0, producerId, 1_000 * Long.parseLong(seconds)));
        assertThat(remainingMs()).isEqualTo(1_000 * remainingSeconds);
    }

    @Test
    void aJobWithANewIdForEachBurstHasARhythm() {
        for (int run = 2; run >= 0; run--) {
            writeBusily(run % 2, 10 + run, 60_000L * run + 20, 60_000L * run);
        }
        assertThat(remainingMs()).isBetween(119_000L, 120_000L);
    }

    @Test
    void thePartitionsOfABusyProducerMayEachPause() {
        LongStream.iterate(30_000, ms -> ms >= 0, ms -> ms - 100).forEach(ms -> write(ms % 10_000 == 0 ? 1 : 0, 7, ms));
        assertThat(remainingMs()).isEqualTo(200);
    }

    @Test
    void anIncidentIsForgotten() {
        write(0, 7, 70_000);
        LongStream.iterate(60_000, ms -> ms >= 0, ms -> ms - 500).forEach(ms -> write(0, 7, ms));
        assertThat(remainingMs()).isEqualTo(1_000);
    }

    @Test
    void aBusyLogIsReadOnlyInPartAndItsUnreadPartIsNoPause() {
        List.of(25_000, 15_000).forEach(ms -> write(1, 7, ms));
        writeBusily(0, 7, 5_000, 0);
        assertThat(remainingMs()).isLessThan(10);
        assertThat(fetchedBytes).isLessThan(3 << 20);
    }

    @Test
    void aSlowProducerShowsBesideABusyOne() {
        List.of(61_000, 31_000, 1_000).forEach(ms -> write(1, 8, ms));
        writeBusily(0, 7, 5_000, 0);
        assertThat(remainingMs()).isEqualTo(59_000);
    }

    @Test
    void aProducerThatABusyOneHidesGetsSomeTime() {
        write(0, 8, 5_001);
        writeBusily(0, 7, 5_000, 0);
        assertThat(remainingMs()).isEqualTo(Rhythm.UNPROVEN_MS - 5_001);

        write(1, 8, 5_002);
        assertThat(remainingMs())
                .as("its last writes show that it was busy too")
                .isLessThan(10);
    }

    @Test
    void theMarkerOfAnExpiredTransactionIsNoWrite() {
        writeBusily(0, 7, 10_010, 10_000);
        append(
                0,
                MemoryRecords.withEndTransactionMarker(
                        11, WALL_MS, 0, 7, (short) 1, new EndTransactionMarker(ControlRecordType.ABORT, 0)));
        assertThat(remainingMs()).isZero();
    }

    @Test
    void aTailEndsAtTheLogStartAndWhenAFetchIsEmpty() {
        WriteHistory history = new WriteHistory(WALL_MS);
        LogTail deleted = new LogTail(history, 0, 0, 10, 2);
        deleted.onLogStart(10);
        LogTail throttled = new LogTail(history, 1, 0, 10, 2);
        throttled.add(List.of());
        assertThat(List.of(deleted, throttled)).allMatch(LogTail::isComplete);
    }

    @Test
    void theWritersOmitOldAndOwnOnes() {
        write(0, 6, 400_000);
        List.of(PLAIN, 7L, 8L).forEach(id -> write(0, id, 1_000));
        WriteHistory history = read();
        history.ignore(id -> id == 8);
        assertThat(history.writers(300_000)).containsExactly(PLAIN, 7L);
    }
}
