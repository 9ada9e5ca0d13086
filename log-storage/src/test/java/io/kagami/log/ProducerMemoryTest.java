package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProducerMemoryTest {
    private static final int LIMIT = 100;

    private final ProducerMemory memory = new ProducerMemory(LIMIT);
    private final ProducerTable table = memory.newTable();
    private final AtomicLong offset = new AtomicLong();

    private void write(ProducerTable into, long fromId, int count) {
        for (long id = fromId; id < fromId + count; id++) {
            ByteBuffer bytes =
                    batch().offset(offset.getAndIncrement()).producer(id, 0, 0).build();
            into.onBatch(bytes, 0, null);
        }
    }

    @Test
    void theLongestIdleProducersAreEvicted() {
        for (int id = 1; id <= 1_000; id++) {
            write(table, id, 1);
            assertThat(memory.used()).isLessThanOrEqualTo(LIMIT);
            assertThat(table.ids().contains(0L)).isEqualTo(id > 1);
            write(table, 0, 1);
        }
        assertThat(table.ids()).contains(920L, 1_000L).doesNotContain(1L, 900L);
        assertThat(memory.evictions() + memory.used()).isEqualTo(1_001);
        assertThat(table.maxProducerId()).isEqualTo(1_000);
    }

    @Test
    void theLargestTablesAreTrimmedEvenIfAnotherOneGrows() {
        ProducerTable quiet = memory.newTable();
        write(quiet, 0, 10);
        write(table, 0, 1_000);
        ProducerTable late = memory.newTable();
        write(late, 0, 35);
        assertThat(quiet.ids()).hasSize(10);
        assertThat(late.ids()).hasSize(35);
        assertThat(table.ids()).hasSizeBetween(45, 55);
    }

    @Test
    void anOpenTransactionIsNeverEvicted() {
        table.onBatch(
                batch().offset(offset.getAndIncrement())
                        .producer(0, 0, 0)
                        .transactional()
                        .build(),
                0,
                null);
        write(table, 1, 1_000);
        assertThat(table.open()).containsOnlyKeys(0L);
        assertThat(table.lastStableOffset(offset.get())).isZero();
    }

    @Test
    void producersThatHaveOnlyAMarkerAreEvictedToo() {
        for (int id = 0; id < 1_000; id++) {
            ByteBuffer marker = batch().offset(id)
                    .producer(id, 1, -1)
                    .transactional()
                    .control(ControlRecord.COMMIT)
                    .build();
            table.onBatch(marker, 0, ControlRecord.of(marker, 0));
        }
        assertThat(table.ids()).hasSizeBetween(90, LIMIT);
    }

    @Test
    void aSnapshotAboveTheLimitLoadsItsNewestProducers() throws ProducerSnapshot.Unreadable {
        ProducerTable unlimited = new ProducerTable();
        write(unlimited, 1, 1_000);
        write(unlimited, 0, 1);
        ProducerSnapshot.read(ProducerSnapshot.write(unlimited), offset.get(), table);
        assertThat(table.ids()).hasSizeBetween(90, LIMIT).contains(0L, 1_000L);
    }

    @Test
    void aDiscardedTableFreesItsPart() {
        ProducerTable old = memory.newTable();
        write(old, 0, 80);
        old.discard();
        write(table, 0, 80);
        assertThat(memory.evictions()).isZero();
        assertThat(memory.used()).isEqualTo(80);
    }

    @Test
    void writersEvictFromEachOthersTables() {
        List<ProducerTable> tables = Stream.generate(memory::newTable).limit(4).toList();
        tables.stream()
                .map(each -> CompletableFuture.runAsync(() -> write(each, 0, 20_000)))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(memory.evictions() + memory.used()).isEqualTo(80_000);
        assertThat(memory.used()).isLessThanOrEqualTo(LIMIT + tables.size());
    }
}
