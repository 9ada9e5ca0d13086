package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.ReadCommitted;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The batches of a log whose last offsets lie in {@code [start, end)}. */
record Contents(long start, long end, List<RecordBatch> batches) {
    static boolean isCompacted(TopicImage topic) {
        return topic.configs().getOrDefault("cleanup.policy", "").contains("compact");
    }

    /** What a {@code read_committed} consumer gets once the open transactions are aborted. */
    List<Record> visible() {
        return ReadCommitted.visible(batches).stream()
                .filter(record -> record.offset() >= start)
                .toList();
    }

    List<RecordBatch> withMarkersBelow(long offset) {
        return batches.stream()
                .filter(batch -> !batch.isControlBatch() || batch.baseOffset() < offset)
                .toList();
    }

    /** The state that an application restores, which no compaction changes. */
    Map<ByteBuffer, Record> table() {
        Map<ByteBuffer, Record> table = new HashMap<>();
        visible().forEach(record -> table.compute(record.key(), (key, before) -> record.hasValue() ? record : null));
        return table;
    }

    /** Compaction can change the size of a record, but none of these fields. */
    Set<List<?>> rows() {
        return table().values().stream()
                .<List<?>>map(row -> List.of(row.offset(), row.timestamp(), row.key(), row.value()))
                .collect(Collectors.toSet());
    }

    @Override
    public String toString() {
        return "[" + start + ", " + end + ") with batches at "
                + batches.stream().map(RecordBatch::baseOffset).toList();
    }
}
