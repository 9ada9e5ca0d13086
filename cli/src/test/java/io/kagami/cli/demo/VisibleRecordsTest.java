package io.kagami.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VisibleRecordsTest {
    private static ByteBuffer plain(long offset, long timestamp, byte[] value) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .append(timestamp, null, value)
                .build();
    }

    private static ByteBuffer transactional(long offset, long producer) {
        return new BatchBuilder(Codec.GZIP)
                .baseOffset(offset)
                .producer(producer, (short) 0, 0)
                .transactional()
                .append(5, null, new byte[0])
                .build();
    }

    private static ByteBuffer marker(long offset, long producer, boolean commit) {
        return BatchBuilder.endTxnMarker(offset, 9, 0, producer, (short) 0, commit, 0);
    }

    private static VisibleRecords read(ByteBuffer... batches) {
        return VisibleRecords.of(new ArrayDeque<>(List.of(batches))::poll, 0, 4);
    }

    @Test
    void onlyCommittedRecordsCountWithTheirOffsetsTimestampsAndNulls() {
        VisibleRecords original =
                read(transactional(0, 1), transactional(1, 2), marker(2, 1, false), marker(3, 2, true));

        assertThat(original.count()).isOne();
        assertThat(read(plain(1, 5, new byte[0]), marker(3, 7, false))).isEqualTo(original);
        assertThat(Stream.of(plain(2, 5, new byte[0]), plain(1, 6, new byte[0]), plain(1, 5, null))
                        .map(batch -> read(batch, marker(3, 7, false))))
                .doesNotContain(original);
    }
}
