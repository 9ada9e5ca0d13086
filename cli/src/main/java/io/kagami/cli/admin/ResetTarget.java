package io.kagami.cli.admin;

import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code groups reset-offsets} that choose the new offsets, and the offsets that result. */
final class ResetTarget {
    /**
     * @param oldOffset -1 if the group has none
     * @param clamped the log does not have the requested offset or time, so the new offset is its start or end
     */
    record Change(TopicPartition partition, long oldOffset, long newOffset, boolean clamped) {}

    @Option(names = "--to-earliest", description = "Reset to the log start offset.")
    private boolean earliest;

    @Option(names = "--to-latest", description = "Reset to the end offset, which skips all pending records.")
    private boolean latest;

    @Option(names = "--to-offset", paramLabel = "OFFSET", description = "Reset to this offset.")
    private Long offset;

    @Option(
            names = "--to-datetime",
            paramLabel = "TIME",
            converter = TimeConverter.class,
            description =
                    "Reset to the first record at or after a time, such as 2025-01-31T08:00:00. The default zone is UTC.")
    private Long timestamp;

    @Option(names = "--shift-by", paramLabel = "N", description = "Add N, which may be negative, to the old offset.")
    private Long shift;

    boolean isUnambiguous() {
        long valued =
                Stream.of(offset, timestamp, shift).filter(Objects::nonNull).count();
        return valued + (earliest ? 1 : 0) + (latest ? 1 : 0) == 1;
    }

    boolean isNegativeOffset() {
        return offset != null && offset < 0;
    }

    /** @param leaders of the selected partitions, in the order of the result */
    List<Change> changes(Offsets logs, Map<TopicPartition, Integer> leaders, Map<TopicPartition, Long> committed) {
        Map<TopicPartition, Long> starts = logs.require(leaders, OffsetQuery.LOG_START);
        // The ends are read before the time is looked up, so that a record that arrives in between is not skipped.
        Map<TopicPartition, Long> ends = logs.require(leaders, OffsetQuery.HIGH_WATERMARK);
        Map<TopicPartition, Long> atTime = timestamp == null
                ? Map.of()
                : logs.require(leaders, new OffsetQuery(timestamp, IsolationLevel.READ_UNCOMMITTED, -1));
        List<Change> changes = new ArrayList<>();
        for (TopicPartition partition : leaders.keySet()) {
            long old = committed.getOrDefault(partition, -1L);
            long start = starts.get(partition);
            long end = ends.get(partition);
            if (timestamp != null) {
                long found = atTime.get(partition);
                changes.add(new Change(partition, old, found < 0 ? end : found, found < 0));
            } else {
                long wanted = earliest ? start : latest ? end : offset != null ? offset : shifted(partition, old);
                long within = Math.max(start, Math.min(end, wanted));
                changes.add(new Change(partition, old, within, within != wanted));
            }
        }
        return changes;
    }

    private long shifted(TopicPartition partition, long old) {
        if (old < 0) {
            throw new Refused("The group has no committed offset to shift in partition " + partition
                    + ". Leave that partition out, or use --to-offset.");
        }
        return old + Math.min(shift, Long.MAX_VALUE - old);
    }

    /** Converts to epoch milliseconds. ListOffsets gives the negative ones special meanings. */
    static final class TimeConverter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            long epochMs;
            try {
                epochMs = DateTimeFormatter.ISO_OFFSET_DATE_TIME
                        .parse(withOffset(text), Instant::from)
                        .toEpochMilli();
            } catch (DateTimeException | ArithmeticException e) {
                throw new TypeConversionException(
                        "specify a time such as 2025-01-31T08:00:00 (UTC) or 2025-01-31T09:00:00.000+01:00");
            }
            if (epochMs < 0) {
                throw new TypeConversionException("the time must not be before 1970-01-01T00:00:00Z");
            }
            return epochMs;
        }

        /** Kafka's tool takes a time without an offset as UTC, and also accepts an offset such as +0100. */
        private static String withOffset(String text) {
            return text.matches(".*T[0-9:.]+") ? text + "Z" : text.replaceFirst("([+-][0-9]{2})([0-9]{2})$", "$1:$2");
        }
    }
}
