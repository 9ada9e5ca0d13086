package io.kagami.mirror.inspect.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MissingRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MissingRecordsTest {
    /** One batch for each word: a key, followed by "-" for a tombstone or "t" for a transactional record. */
    private static ByteBuffer log(String words) {
        ByteBuffer log = ByteBuffer.allocate(4096);
        long offset = 0;
        for (String word : words.split(" ")) {
            SimpleRecord record =
                    new SimpleRecord(1, new byte[] {(byte) word.charAt(0)}, word.endsWith("-") ? null : new byte[1]);
            MemoryRecords batch = word.endsWith("t")
                    ? MemoryRecords.withTransactionalRecords(offset, Compression.NONE, 1, (short) 0, 0, 0, record)
                    : MemoryRecords.withRecords(offset, Compression.NONE, record);
            log.put(batch.buffer());
            offset++;
        }
        return log.flip();
    }

    @ParameterizedTest
    @CsvSource({
        "a b c, 0, 1, 0 1",
        "a b a, 0, 1, 1",
        "a b a b-, 0, 1, ''",
        "a a b, 0, 1, 1",
        "a- bt c, 0, 1, ''",
        "a b c, 2, 2, 2"
    })
    void onlyRecordsThatNothingReplacesStayMissing(String source, long firstLacking, long lastLacking, String offsets) {
        SortedMap<Integer, NavigableMap<Long, Long>> lacking =
                new TreeMap<>(Map.of(7, new TreeMap<>(Map.of(firstLacking, lastLacking))));
        for (long split = 0; split <= 4; split++) {
            List<MissingRecord> first = MissingRecords.after(List.of(), log(source), 0, split, lacking);
            List<MissingRecord> missing = MissingRecords.after(first, log(source), split, 4, lacking);

            assertThat(missing.stream()
                            .map(record -> Long.toString(record.offset()))
                            .collect(Collectors.joining(" ")))
                    .as("split at %d", split)
                    .isEqualTo(offsets);
            assertThat(missing).allMatch(record -> record.broker() == 7);
        }
    }
}
