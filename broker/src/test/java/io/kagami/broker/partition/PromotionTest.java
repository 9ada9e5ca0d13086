package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.PartitionTableTest.Image;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.disk.DiskWatch;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mirrored partition between its mirror and its clients: what is appended then, as Apache Kafka's record classes see it. */
class PromotionTest {
    private static final long NOW_MS = 5_000;

    @TempDir
    Path dir;

    private LogDirectory logs;
    private PartitionLoops loops;
    private PartitionTable table;
    private Image image = Image.EMPTY;
    private Partition partition;

    @BeforeEach
    void mirror() throws Exception {
        LogOptions options = new LogOptions(1 << 20, Long.MAX_VALUE, 100, 1 << 12);
        logs = FileLogDirectory.open(dir, name -> options, InstantSource.fixed(Instant.ofEpochMilli(NOW_MS)));
        loops = new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        table = new PartitionTable(logs, loops, (topic, overrides) -> options, Map::of, TestNodes.UNREGISTERED);
        follow("m", Desired.MIRRORING);
        partition = table.get("t", 0).orElseThrow();
        assertThat(get(partition.appendMirrored(0, data(0))).result()).isEqualTo(Result.APPENDED);
    }

    private void follow(String mirror, Desired desired) {
        Image before = image;
        image = Image.EMPTY.with(new TopicImage(
                "t", new Uuid(1, 2), 1, List.of(7), Map.of(), mirror, desired, Uuid.ZERO_UUID, 0, Set.of()));
        table.follow(before, image);
    }

    @AfterEach
    void close() {
        loops.close();
        logs.close();
    }

    private static ByteBuffer data(long offset) {
        return MemoryRecords.withTransactionalRecords(
                        (byte) 2,
                        offset,
                        Compression.NONE,
                        4_711L,
                        (short) 3,
                        0,
                        5,
                        new SimpleRecord(1_000, new byte[] {1}, new byte[] {2}))
                .buffer();
    }

    private static <T> T get(java.util.concurrent.CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private List<MutableRecordBatch> batchesFrom(long offset) throws IOException {
        try (LogSlice slice =
                partition.view().read(offset, Long.MAX_VALUE, 1 << 20, true).orElseThrow()) {
            ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
            slice.channel().read(bytes, slice.position());
            List<MutableRecordBatch> batches = new java.util.ArrayList<>();
            MemoryRecords.readableRecords(bytes.flip()).batches().forEach(batches::add);
            return batches;
        }
    }

    @Test
    void theMarkerIsKafkasOwnAndTheResetIsAControlBatchOfNoProducer() throws Exception {
        get(partition.closeMirror());
        assertThat(get(partition.abortOpen(7))).containsExactly(new AbortedTransaction(4_711, 3, 0));
        Reset reset = get(partition.resetProducers(7, 0));
        assertThat(reset.maxProducerId()).isEqualTo(4_711);
        assertThat(reset.position().endOffset()).isEqualTo(3);
        assertThat(partition.view().lastStableOffset()).isEqualTo(3);

        List<MutableRecordBatch> batches = batchesFrom(1);
        MemoryRecords kafkas = MemoryRecords.withEndTransactionMarker(
                1, NOW_MS, 7, 4_711, (short) 3, new EndTransactionMarker(ControlRecordType.ABORT, 0));
        assertThat(batches.get(0)).isEqualTo(kafkas.batches().iterator().next());
        MutableRecordBatch last = batches.get(1);
        last.ensureValid();
        assertThat(last.isControlBatch()).isTrue();
        assertThat(last.isTransactional()).isFalse();
        assertThat(last.hasProducerId()).isFalse();
        assertThat(last.producerEpoch()).isEqualTo((short) -1);
        assertThat(last.baseSequence()).isEqualTo(-1);
        assertThat(last.partitionLeaderEpoch()).isEqualTo(7);
        assertThat(last.countOrNull()).isEqualTo(1);
        Record record = last.iterator().next();
        assertThat(ControlRecordType.parse(record.key())).isEqualTo(ControlRecordType.UNKNOWN);
    }

    @Test
    void betweenMirrorAndClientsOnlyTheStopAppends() throws Exception {
        assertThatThrownBy(() -> get(partition.abortOpen(7))).hasMessageContaining("is not being stopped");
        get(partition.closeMirror());
        assertThat(get(partition.appendMirrored(1, data(1))).result()).isEqualTo(Result.NOT_MIRRORED);
        assertThatThrownBy(() -> get(partition.append(data(0)))).hasMessageContaining("read-only");
        assertThatThrownBy(() -> get(partition.abortOpen(8))).hasMessageContaining("leader epoch 7, below 8");
        get(partition.abortOpen(7));
        get(partition.resetProducers(7, 0));
        follow(null, null);
        assertThatThrownBy(() -> get(partition.resetProducers(7, 0))).hasMessageContaining("is not being stopped");
        follow("m", Desired.MIRRORING);
        assertThat(get(partition.appendMirrored(3, data(3))).result()).isEqualTo(Result.APPENDED);
    }
}
