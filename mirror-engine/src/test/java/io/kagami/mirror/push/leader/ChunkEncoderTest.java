package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PlainBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class ChunkEncoderTest {
    private static final Filling MARKERS = Filling.markersBelow(Long.MAX_VALUE);

    private final ChunkEncoder encoder = new ChunkEncoder(() -> ByteBuffer.allocateDirect(ChunkEncoder.SLAB_BYTES));

    /** Kafka's classes write the log, and read what a broker would append. */
    @Test
    void everyOffsetIsWrittenOnceAndTheVisibleRecordsKeepTheirs() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            ByteBuffer log = ByteBuffer.allocate(1 << 20);
            List<AbortedTransaction> aborted = new ArrayList<>();
            NavigableMap<Long, SimpleRecord> visible = new TreeMap<>();
            long end = 0;
            CompressionType codec = CompressionType.forId(seed % 5);
            for (int i = random.nextInt(40); i >= 0; i--) {
                end = appendBatch(random, codec, end, log, aborted, visible);
            }
            long from = random.nextBoolean() ? 0 : random.nextLong(end);

            assertThat(push(Batches.of(log.flip(), next -> aborted, end), from, 100 << random.nextInt(8)))
                    .as("seed %d", seed)
                    .isEqualTo(visible.tailMap(from));
        }
    }

    @Test
    void aBatchThatIsLargeOnlyAfterDecompressionIsNotMerged() {
        ByteBuffer log = ByteBuffer.allocate(1 << 20);
        Map<Long, SimpleRecord> visible = new TreeMap<>();
        for (long offset = 0; offset < 14; offset += 2) {
            SimpleRecord record = new SimpleRecord(offset, new byte[offset == 6 ? InflationLimit.bytesMax() / 30 : 1]);
            log.put(MemoryRecords.withRecords(offset, Compression.zstd().build(), record, record)
                    .buffer());
            visible.putAll(Map.of(offset, record, offset + 1, record));
        }
        Batches batches = Batches.of(log.flip(), next -> List.of(), 14);

        assertThat(encoder.encode(batches, 0, upTo(100_000), MARKERS).writes())
                .map(Write::count)
                .containsExactly(6L, 2L, 6L);
        assertThat(push(batches, 0, 100_000)).isEqualTo(visible);
    }

    /** Each read sees only a few batches, and each chunk may be the first of a new leader. */
    @Test
    void fillersTakeEveryHoleAndTheLastIsFollowedByASegment() {
        int sealBytes = 200_000;
        for (int seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            ByteBuffer bytes = ByteBuffer.allocate(1 << 20);
            List<AbortedTransaction> aborted = new ArrayList<>();
            TreeMap<Long, SimpleRecord> visible = new TreeMap<>();
            long end = 0;
            for (int i = 0; i < 30; i++) {
                end = appendBatch(random, CompressionType.forId(seed % 5), end, bytes, aborted, visible);
            }
            Batches log = Batches.of(bytes.flip(), next -> aborted, end);
            long lastHole = Holes.last(log, 0, end);
            Holes.Neighbor before = Holes.lastRecord(log, 0, lastHole);
            assertThat(before.offset()).isEqualTo(visible.lowerKey(lastHole));
            Padding padding = seed % 3 == 0
                            && Padding.fits(lastHole - before.offset(), before.contentBytes(), sealBytes)
                    ? new Padding(before.offset(), lastHole, before.offset(), false)
                    : new Padding(lastHole, lastHole, seed % 2 == 0 && lastHole + 1 < end ? lastHole + 1 : -1, false);
            Filling filling = new Filling(lastHole + 1, sealBytes, 0, padding);
            Map<Long, SimpleRecord> target = new TreeMap<>();
            long offset = 0;
            long afterFiller = sealBytes;
            while (offset <= lastHole) {
                long from = offset;
                List<Batches.Batch> read = log.all().stream()
                        .filter(batch -> batch.view().lastOffset() >= filling.readOffset(from))
                        .limit(random.nextInt(1, 12))
                        .toList();
                for (Write write : encoder.encode(
                                new Batches(
                                        read, read.get(read.size() - 1).view().lastOffset() + 1),
                                from,
                                upTo(20_000),
                                filling)
                        .writes()) {
                    assertThat(write.offset()).isEqualTo(offset);
                    assertThat(write.isMarkers()).as("seed %d", seed).isFalse();
                    assertThat(write.sizeInBytes())
                            .isLessThanOrEqualTo(write.kind() == Write.Kind.PADDING ? sealBytes : 30_000);
                    offset += append(write, target);
                    afterFiller = (write.fillers() > 0 ? 0 : afterFiller) + write.sizeInBytes();
                    target.values()
                            .removeIf(record -> record.headers().length == 1
                                    && record.headers()[0].key().equals("kagami.filler")
                                    && record.key() == null);
                }
                assertThat(offset).as("seed %d", seed).isGreaterThan(from).isLessThanOrEqualTo(padding.endOffset());
            }

            assertThat(target).as("seed %d", seed).isEqualTo(visible.headMap(offset));
            assertThat(afterFiller + DefaultRecordBatch.RECORD_BATCH_OVERHEAD)
                    .as("seed %d", seed)
                    .isGreaterThan(sealBytes);
        }
    }

    @Test
    void aPaddingFillsItsSegmentWithAnyGapAndRecordThatFit() {
        Random random = new Random(1);
        for (int round = 0; round < 60; round++) {
            int sealBytes = 1024 << (round % 11);
            byte[] value = new byte[random.nextInt(sealBytes / 2)];
            random.nextBytes(value);
            int fillers = sealBytes / 4;
            while (!Padding.fits(fillers, value.length + 8, sealBytes)) {
                fillers--;
            }
            fillers = round % 2 == 0 ? fillers : 1 + random.nextInt(fillers);
            SimpleRecord record = new SimpleRecord(7, new byte[1], value);
            Batches log = Batches.of(
                    MemoryRecords.withRecords(Compression.NONE, record).buffer(), next -> List.of(), 1);
            Filling filling = new Filling(fillers + 1, sealBytes, 0, new Padding(0, fillers, 0, false));
            Map<Long, SimpleRecord> target = new TreeMap<>();

            Write write = encoder.encode(log, 0, upTo(20_000), filling).writes().get(0);

            assertThat(write.sizeInBytes())
                    .isBetween(sealBytes + 1 - DefaultRecordBatch.RECORD_BATCH_OVERHEAD, sealBytes);
            assertThat(append(write, target)).isEqualTo(fillers + 1);
            assertThat(target.get(0L)).isEqualTo(record);
        }
    }

    private static long appendBatch(
            Random random,
            CompressionType codec,
            long from,
            ByteBuffer log,
            List<AbortedTransaction> aborted,
            Map<Long, SimpleRecord> visible) {
        int kind = random.nextInt(16);
        byte magic = (byte) (codec == CompressionType.ZSTD ? 2 : Math.min(kind, 2));
        boolean transactional = kind == 2 || kind == 3;
        long offset = from + (kind == 4 ? random.nextInt(60_000) : 0);
        MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1024),
                magic,
                Compression.of(codec).build(),
                kind == 5 ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                offset,
                77,
                transactional ? 9 : -1,
                (short) (transactional ? 3 : -1),
                transactional ? 0 : -1,
                transactional,
                11);
        for (int i = random.nextInt(kind == 6 ? 80 : 6); i >= 0; i--) {
            offset += kind == 6 ? random.nextInt(3) : 0;
            Header[] headers = magic == 2 && random.nextBoolean()
                    ? new Header[] {new RecordHeader("h", bytes(random))}
                    : new Header[0];
            builder.appendWithOffset(
                    offset++, new SimpleRecord(random.nextLong(1L << 42), bytes(random), bytes(random), headers));
        }
        MemoryRecords batch = builder.build();
        log.put(batch.buffer());
        if (kind == 2) {
            aborted.add(new AbortedTransaction().setProducerId(9).setFirstOffset(from));
        } else {
            batch.records().forEach(record -> visible.put(record.offset(), new SimpleRecord(record)));
        }
        if (transactional) {
            log.put(BatchBuilder.endTxnMarker(offset++, 0, 11, 9, (short) 3, kind == 3, 0));
        }
        return offset;
    }

    private static byte[] bytes(Random random) {
        byte[] bytes = new byte[random.nextInt(30)];
        random.nextBytes(bytes);
        return random.nextInt(5) == 0 ? null : bytes;
    }

    private Map<Long, SimpleRecord> push(Batches log, long from, int batchBytes) {
        Map<Long, SimpleRecord> target = new TreeMap<>();
        long end = from;
        while (end < log.nextOffset()) {
            long position = end;
            Batches read = new Batches(
                    log.all().stream()
                            .filter(batch -> batch.view().lastOffset() >= position)
                            .toList(),
                    log.nextOffset());
            for (Write write :
                    encoder.encode(read, end, upTo(batchBytes), MARKERS).writes()) {
                assertThat(write.offset()).isEqualTo(end);
                end += write.isMarkers() ? write.count() : append(write, target);
            }
            assertThat(end).isGreaterThan(position).isLessThanOrEqualTo(log.nextOffset());
        }
        return target;
    }

    private static long append(Write write, Map<Long, SimpleRecord> target) {
        RecordBatch batch = MemoryRecords.readableRecords(PlainBatches.stamp(write.batch(), 5, (short) 0, 8))
                .firstBatch();
        batch.ensureValid();
        assertThat(List.<Object>of(
                        batch.producerId(),
                        batch.producerEpoch(),
                        batch.baseSequence(),
                        batch.isTransactional(),
                        batch.timestampType(),
                        batch.nextOffset()))
                .containsExactly(5L, (short) 0, 8, false, TimestampType.CREATE_TIME, write.count());
        batch.forEach(record -> target.put(write.offset() + record.offset(), new SimpleRecord(record)));
        return batch.countOrNull();
    }

    @Test
    void smallBatchesOfABacklogAreMerged() {
        ByteBuffer log = ByteBuffer.allocate(1 << 20);
        IntStream.range(0, 50)
                .forEach(offset -> log.put(new BatchBuilder(Codec.NONE)
                        .baseOffset(offset)
                        .append(1, null, new byte[16_000])
                        .build()));

        assertThat(encoder.encode(Batches.of(log.flip(), next -> List.of(), 50), 0, upTo(500_000), MARKERS)
                        .writes())
                .extracting(Write::count)
                .containsExactly(31L, 19L);
    }

    private static Batching upTo(int bytes) {
        return new Batching(bytes, Integer.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** Each batch has one record, whose timestamp is its offset. */
    private List<Long> counts(int batches, Batching limits) {
        ByteBuffer log = ByteBuffer.allocate(1 << 20);
        IntStream.range(0, batches)
                .forEach(offset -> log.put(new BatchBuilder(Codec.NONE)
                        .baseOffset(offset)
                        .append(offset, null, new byte[1])
                        .build()));
        return encoder.encode(Batches.of(log.flip(), next -> List.of(), batches), 0, limits, MARKERS).writes().stream()
                .map(Write::count)
                .toList();
    }

    @Test
    void aMergeEndsAtAShareGroupAtALimitOfRecordsAndAtALimitOfTime() {
        assertThat(counts(8, upTo(500_000).sharedFrom(5))).containsExactly(5L, 1L, 1L, 1L);
        assertThat(counts(2_100, upTo(500_000))).containsExactly(1_000L, 1_000L, 100L);
        assertThat(counts(8, new Batching(500_000, 500_000, 2, Long.MAX_VALUE))).containsExactly(3L, 3L, 2L);
    }

    @Test
    void aBatchThatTheTopicWouldRejectIsSplit() {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .append(1, null, new byte[600])
                .append(1, null, new byte[600])
                .build();

        assertThat(encoder.encode(Batches.of(batch, next -> List.of(), 2), 0, new Batching(1_000, 1_000, 0, 0), MARKERS)
                        .writes())
                .hasSize(2);
    }

    @Test
    void theLastGapIsNoMarkerAndNoAbortedRecord() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            ByteBuffer bytes = ByteBuffer.allocate(1 << 20);
            List<AbortedTransaction> aborted = new ArrayList<>();
            long end = 0;
            for (int i = 0; i < 20; i++) {
                end = appendBatch(random, CompressionType.forId(seed % 5), end, bytes, aborted, new TreeMap<>());
            }
            Set<Long> taken = new HashSet<>();
            MemoryRecords.readableRecords(bytes.flip().duplicate())
                    .records()
                    .forEach(record -> taken.add(record.offset()));
            long from = random.nextLong(end);
            long to = random.nextLong(from, end + 1);

            assertThat(Holes.lastGap(Batches.of(bytes, next -> aborted, end), from, to))
                    .as("seed %d", seed)
                    .isEqualTo(LongStream.range(from, to)
                            .filter(offset -> !taken.contains(offset))
                            .max()
                            .orElse(-1));
        }
    }

    @Test
    void aCorruptBatchGetsNoNewChecksum() {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .append(1, null, new byte[100])
                .build()
                .put(100, (byte) 1);

        assertThatThrownBy(() -> Batches.of(batch, next -> List.of(), 1)).isInstanceOf(MalformedRecords.class);
    }

    @Test
    void anAdvanceEndsAtTheLogStartOffset() {
        Map<Long, SimpleRecord> target = new TreeMap<>();

        assertThat(append(encoder.advance(7, 10, 1_000_000, 0).writes().get(0), target))
                .isEqualTo(3);
        assertThat(target).containsOnlyKeys(7L, 8L, 9L);
    }

    @Test
    void aCorruptBaseOffsetHidesNoRecord() {
        ByteBuffer log = ByteBuffer.allocate(1024);
        IntStream.of(4, 1, 6)
                .forEach(offset -> log.put(new BatchBuilder(Codec.NONE)
                        .baseOffset(offset)
                        .append(1, null, new byte[1])
                        .build()));

        assertThatThrownBy(() -> Batches.of(log.flip(), next -> List.of(), 7)).isInstanceOf(MalformedRecords.class);
    }
}
