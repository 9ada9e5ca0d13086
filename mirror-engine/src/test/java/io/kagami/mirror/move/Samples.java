package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.Notice;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** Source topics for tests. */
final class Samples {
    static final long NOW_MS = 1_700_000_000_000L;

    private Samples() {}

    /** A batch that takes the offsets from {@code base} on, with a record at every {@code step}th. */
    static BatchView batch(long base, int records, int step, long timeMs) {
        BatchBuilder builder = new BatchBuilder(Codec.NONE);
        for (int i = 0; i < records; i++) {
            builder.append(timeMs, null, new byte[1_000]);
        }
        ByteBuffer bytes = builder.build();
        bytes.putLong(0, base).putInt(23, records * step - 1);
        return RecordBatches.of(bytes).get(0);
    }

    /** @param error null unless it has failed for good */
    static MirrorPartitionDescription row(String state, long start, long offset, Notice error, Notice... notes) {
        return new MirrorPartitionDescription(
                0,
                state,
                start,
                offset,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                error == null ? 0 : -1,
                null,
                null,
                error,
                List.of(notes));
    }

    static Receipt receipt(String topic, int partitions, long end, String... groups) {
        return new Receipt(
                "target",
                topic,
                Uuid.ZERO_UUID,
                1,
                "new-id",
                NOW_MS,
                true,
                false,
                IntStream.range(0, partitions)
                        .mapToObj(number -> new Receipt.PartitionReceipt(
                                number, 0, end, 0, end, end, 0, 0, 0, 0, false, List.of(), null, null))
                        .toList(),
                Stream.of(groups)
                        .map(group -> new Receipt.GroupReceipt(group, 0, end, 0, null))
                        .toList(),
                List.of(),
                0);
    }

    static LogSample log(long start, long end, int step, long ageMs) {
        LogSample log = new LogSample(start, end, -1);
        log.add(List.of(batch(start, 10, step, NOW_MS - ageMs)), new CommitFilter(List.of()), 1);
        return log;
    }

    static SourceTopic topic(String name, int partitions, LogSample log, Map<String, String> configs) {
        return new SourceTopic(name, 3, configs, configs.keySet(), Collections.nCopies(partitions, log));
    }
}
