package io.kagami.mirror.copy.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogHeadersTest {
    private static final int WINDOW_BYTES = 16 << 10;
    private static final LogOptions OPTIONS = new LogOptions(1 << 20, Long.MAX_VALUE, 4096, 1 << 16);

    private record Batch(long offset, int bytes, int control) {}

    @TempDir
    Path root;

    private final List<Batch> written = new ArrayList<>();
    private final List<Batch> seen = new ArrayList<>();
    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void open() {
        directory = FileLogDirectory.open(root, name -> OPTIONS, InstantSource.system());
        log = directory.create(new LogName("t", 0), new UUID(1, 2), OPTIONS);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private void append(ByteBuffer batch, int control) {
        written.add(new Batch(BatchHeader.baseOffset(batch, 0), batch.remaining(), control));
        log.appendMirrored(batch);
    }

    private void records(int valueBytes) {
        append(
                new BatchBuilder(Codec.NONE)
                        .baseOffset(log.view().endOffset())
                        .leaderEpoch(0)
                        .append(1, new byte[0], new byte[valueBytes])
                        .build(),
                ControlRecord.UNKNOWN);
    }

    private void marker(boolean commit) {
        append(
                BatchBuilder.endTxnMarker(log.view().endOffset(), 1, 0, 7, (short) 0, commit, 0),
                commit ? ControlRecord.COMMIT : ControlRecord.ABORT);
    }

    private long read(long fromOffset, long toOffset, long bytesMax, int batchesMax) {
        seen.clear();
        return new LogHeaders().read(log.view(), fromOffset, toOffset, bytesMax, (header, at, control) -> {
            seen.add(
                    new Batch(BatchHeader.baseOffset(header, at), BatchHeader.sizeInBytes(header, at), control.type()));
            return seen.size() < batchesMax;
        });
    }

    @Test
    void aMarkerIsReadWhereverItCrossesTheEdgeOfTheWindow() {
        for (int valueBytes = WINDOW_BYTES - 170; valueBytes < WINDOW_BYTES - 60; valueBytes++) {
            int from = written.size();
            records(valueBytes);
            marker(valueBytes % 2 == 0);
            records(0);

            assertThat(read(from, from + 3, Long.MAX_VALUE, 9)).isEqualTo(from + 3);
            assertThat(seen).isEqualTo(written.subList(from, from + 3));
        }
    }

    @Test
    void largeAndSmallBatchesAreReadAcrossSegments() {
        for (int i = 0; i < 600; i++) {
            records(i % 100 < 3 ? 100_000 : i);
            marker(i % 3 > 0);
        }
        assertThat(log.view().sizeInBytes()).isGreaterThan(1 << 20);

        assertThat(read(0, 1200, Long.MAX_VALUE, 9999)).isEqualTo(1200);
        assertThat(seen).isEqualTo(written);

        long firstSegmentEnd = read(0, 1200, 1, 9999);
        assertThat(firstSegmentEnd).isBetween(1L, 1199L);
        assertThat(seen).isEqualTo(written.subList(0, (int) firstSegmentEnd));
    }

    @Test
    void theRangeAndTheReaderEndTheScan() {
        for (int i = 0; i < 6; i++) {
            records(10);
        }
        assertThat(read(1, 4, Long.MAX_VALUE, 9)).isEqualTo(4);
        assertThat(seen).isEqualTo(written.subList(1, 4));
        assertThat(read(1, 6, Long.MAX_VALUE, 2)).isEqualTo(3);
        assertThat(read(6, 6, Long.MAX_VALUE, 9)).isEqualTo(6);
        assertThat(seen).isEmpty();
    }
}
