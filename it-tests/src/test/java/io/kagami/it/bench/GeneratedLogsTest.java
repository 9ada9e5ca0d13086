package io.kagami.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker trusts these files after a clean stop, so a wrong one would change what is measured without an error. */
class GeneratedLogsTest {
    private static final int SEGMENT_BYTES = 40_000;

    @TempDir
    Path data;

    @Test
    void batchesAreValidAndContinueAcrossSegments() throws IOException {
        assertThat(write(GeneratedLogs.Keys.NONE)).isEqualTo(100);

        List<RecordBatch> batches = batches(0, 40, 80);
        long firstTimestamp = batches.getFirst().maxTimestamp();
        assertThat(batches).hasSize(100);
        for (int i = 0; i < batches.size(); i++) {
            RecordBatch batch = batches.get(i);
            batch.ensureValid();
            assertThat(batch.sizeInBytes()).isEqualTo(1_000);
            assertThat(batch.baseOffset()).isEqualTo(i);
            assertThat(batch.iterator().next().timestamp())
                    .isEqualTo(batch.maxTimestamp())
                    .isEqualTo(firstTimestamp + i);
        }
    }

    @Test
    void theIndexesHaveKafkasEntries() throws IOException {
        write(GeneratedLogs.Keys.NONE);

        long firstTimestamp = batches(80).getFirst().maxTimestamp();
        ByteBuffer offsets = ByteBuffer.allocate(3 * 8);
        ByteBuffer times = ByteBuffer.allocate(4 * 12);
        for (int batch : List.of(5, 10, 15)) {
            offsets.putInt(batch).putInt(batch * 1_000);
            times.putLong(firstTimestamp + batch).putInt(batch);
        }
        times.putLong(firstTimestamp + 19).putInt(19);
        assertThat(file(80, "index")).hasBinaryContent(offsets.array());
        assertThat(file(80, "timeindex")).hasBinaryContent(times.array());
    }

    @Test
    void keysAreDistinctOrOccurTenTimes() throws IOException {
        assertThat(write(GeneratedLogs.Keys.DISTINCT)).isEqualTo(2_000);
        assertThat(keys()).hasSize(2_000);
        assertThat(write(GeneratedLogs.Keys.UPDATED)).isEqualTo(2_000);
        assertThat(keys()).hasSize(200);
    }

    private long write(GeneratedLogs.Keys keys) throws IOException {
        Directories.fresh(data.resolve("stored-0"));
        int segmentBytes = keys == GeneratedLogs.Keys.NONE ? SEGMENT_BYTES : SegmentWriter.SEGMENT_BYTES;
        return new GeneratedLogs("test", 1, 100_000, 1_000, segmentBytes, keys).write(data);
    }

    private Set<Long> keys() throws IOException {
        Set<Long> keys = new HashSet<>();
        batches(0)
                .forEach(batch -> batch.forEach(record -> keys.add(record.key().getLong())));
        return keys;
    }

    private List<RecordBatch> batches(long... baseOffsets) throws IOException {
        List<RecordBatch> batches = new ArrayList<>();
        for (long baseOffset : baseOffsets) {
            MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file(baseOffset, "log"))))
                    .batches()
                    .forEach(batches::add);
        }
        return batches;
    }

    private Path file(long baseOffset, String suffix) {
        return data.resolve("stored-0").resolve(String.format(Locale.ROOT, "%020d.%s", baseOffset, suffix));
    }
}
