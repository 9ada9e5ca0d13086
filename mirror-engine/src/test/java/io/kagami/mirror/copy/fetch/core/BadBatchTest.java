package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class BadBatchTest {
    private static final int EPOCH = 7;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    private int batch(long base, int records) {
        SimpleRecord[] all = new SimpleRecord[records];
        for (int i = 0; i < records; i++) {
            all[i] = new SimpleRecord(1000, null, new byte[20]);
        }
        return add(MemoryRecords.withRecords(base, Compression.NONE, EPOCH, all).buffer());
    }

    /** The header of a v1 message, which is all that counts here. */
    private int oldMessage(long offset) {
        ByteBuffer made = ByteBuffer.allocate(50);
        made.putLong(0, offset).putInt(8, 38).put(16, (byte) 1);
        return add(made);
    }

    private int add(ByteBuffer made) {
        byte[] copy = new byte[made.remaining()];
        made.get(copy);
        bytes.writeBytes(copy);
        return copy.length;
    }

    private ByteBuffer seen() {
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    @Test
    void theNextBatchVouchesForWhereItEnds() {
        int size = batch(10, 3);
        batch(13, 2);
        assertThat(BadBatch.of(seen(), 10, 100)).contains(new BadBatch(size, 10, 13, EPOCH));
        ByteBuffer damaged = seen();
        damaged.putInt(23, 1 << 20); // last offset delta
        assertThat(BadBatch.of(damaged, 10, 100)).contains(new BadBatch(size, 10, 13, EPOCH));
        damaged.putInt(23, -5);
        assertThat(BadBatch.of(damaged, 10, 100)).contains(new BadBatch(size, 10, 13, EPOCH));
    }

    @Test
    void aHoleBehindItIsNotPartOfIt() {
        int size = batch(10, 3);
        batch(50, 2);
        assertThat(BadBatch.of(seen(), 10, 100)).contains(new BadBatch(size, 10, 13, EPOCH));
        assertThat(BadBatch.of(seen(), 5, 100)).as("nor is one before it").contains(new BadBatch(size, 10, 13, EPOCH));
        ByteBuffer damaged = seen();
        damaged.putLong(0, 77);
        assertThat(BadBatch.of(damaged, 10, 100)).contains(new BadBatch(size, 10, 50, EPOCH));
    }

    @Test
    void theLastOneMustReachTheHighWatermark() {
        int size = batch(10, 3);
        assertThat(BadBatch.of(seen(), 10, 13)).contains(new BadBatch(size, 10, 13, EPOCH));
        assertThat(BadBatch.of(seen(), 10, 14)).isEmpty();
        assertThat(BadBatch.of(seen(), 10, -1)).isEmpty();
    }

    @Test
    void withoutASizeOrWithASenselessNeighbourNothingIsTold() {
        batch(10, 3);
        int all = bytes.size();
        batch(13, 2);
        ByteBuffer damaged = seen();
        damaged.putInt(8, -1);
        assertThat(BadBatch.of(damaged, 10, 100)).isEmpty();
        assertThat(BadBatch.bytesToSee(damaged)).isZero();
        damaged.putInt(8, Integer.MAX_VALUE);
        assertThat(BadBatch.of(damaged, 10, 100)).isEmpty();
        assertThat(BadBatch.bytesToSee(damaged)).isZero();
        ByteBuffer neighbour = seen();
        neighbour.putLong(all, 5);
        assertThat(BadBatch.of(neighbour, 10, 100)).isEmpty();
        neighbour.putLong(all, 500);
        assertThat(BadBatch.of(neighbour, 10, 100)).isEmpty();
        for (int length = 0; length < all; length++) {
            assertThat(BadBatch.of(seen().limit(length), 10, 13))
                    .as("%d bytes", length)
                    .isEmpty();
        }
        assertThat(BadBatch.bytesToSee(seen())).isEqualTo(all + 61);
    }

    @Test
    void oldMessagesCarryTheirLastOffset() {
        int size = oldMessage(12);
        oldMessage(14);
        assertThat(BadBatch.of(seen(), 10, 100)).contains(new BadBatch(size, 10, 13, -1));
        ByteBuffer damaged = seen();
        damaged.putLong(0, 999);
        assertThat(BadBatch.of(damaged, 10, 100)).as("both may be wrong").isEmpty();
    }
}
