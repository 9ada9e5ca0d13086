package io.kagami.it.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Writes Kafka segments with one 100-byte record per batch. A Produce request carries only one batch per partition, so producing gigabytes
 * of them would take millions of requests.
 */
final class TinyBatches {
    static final int RECORD_BYTES = 100;
    static final int BATCH_BYTES = SegmentWriter.batch(new SimpleRecord(0, new byte[RECORD_BYTES])).length;

    private TinyBatches() {}

    static void write(Path partition, long batches) throws IOException {
        long timestamp = System.currentTimeMillis();
        List<byte[]> templates = Payloads.values(RECORD_BYTES).stream()
                .map(value -> SegmentWriter.batch(new SimpleRecord(timestamp, value)))
                .toList();
        try (SegmentWriter log = new SegmentWriter(partition, SegmentWriter.SEGMENT_BYTES)) {
            for (long i = 0; i < batches; i++) {
                log.append(templates.get((int) (i % templates.size())));
            }
        }
    }
}
