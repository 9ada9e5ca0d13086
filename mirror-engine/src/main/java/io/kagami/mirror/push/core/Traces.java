package io.kagami.mirror.push.core;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How a partition on the target differs from one that applications have written. A buffer drops its records, so only this is left for the handover.
 * It is stored from format 11.
 *
 * @param continued whether the target has only records of earlier pushes below the push's first offset
 * @param marked whether the push has written a marker
 * @param transactions whether a marker stands for more than the offset of a stop
 * @param appendTimes whether records have lost the timestamp type {@code LogAppendTime}
 * @param surplusBytes what the markers take beyond the batches that they stand for; it can be negative
 */
public record Traces(boolean continued, boolean marked, boolean transactions, boolean appendTimes, long surplusBytes) {
    public static final Traces NONE = new Traces(false, false, false, false, 0);

    /** Kafka keeps up to a segment more than its limit, so it is no more exact itself. */
    private static final int TOLERATED_DIVISOR = 100;

    /** Kafka's default limit of a follower's fetch response. A follower refuses a fetch above {@code segment.bytes}. */
    private static final long FETCH_BYTES_MAX = 10 << 20;

    private static final int PARTITIONS_NAMED = 20;

    public Traces plus(Traces other) {
        return new Traces(
                continued || other.continued,
                marked || other.marked,
                transactions || other.transactions,
                appendTimes || other.appendTimes,
                surplusBytes + other.surplusBytes);
    }

    public Traces continuing(boolean pushedAll) {
        return new Traces(pushedAll, marked, transactions, appendTimes, surplusBytes);
    }

    public Traces scaled(double factor) {
        return new Traces(continued, marked, transactions, appendTimes, Math.round(surplusBytes * factor));
    }

    /** Whether the markers take a part of this limit that the source has for records. */
    public boolean inflate(long limit) {
        return surplusBytes > limit / TOLERATED_DIVISOR;
    }

    /**
     * Names a compacted partition whose markers roll a segment that its records would not, which gives the cleaner their updates. Also one with so small
     * segments that a follower fetches a whole one, because the cleaner makes each marker larger, and a full segment too large.
     *
     * @param bytes the partition's size on the target
     */
    public Optional<Notice> overflow(int partition, long bytes, FinalConfigs last) {
        long limit = last.segmentBytes();
        boolean rolls = bytes - surplusBytes <= limit;
        return last.isCompacted() && inflate(limit) && bytes > limit && (rolls || limit < FETCH_BYTES_MAX)
                ? Optional.of(StatusCode.PUSH_EXCEEDS_SEGMENT.of(
                        partition, limit, rolls || bytes < FETCH_BYTES_MAX ? bytes : FETCH_BYTES_MAX))
                : Optional.empty();
    }

    /** The differences that no push can avoid, given the traces of each partition. */
    public static List<Notice> notices(List<Traces> partitions) {
        return Stream.concat(
                        naming(StatusCode.PUSH_HAS_MARKERS, partitions, Traces::transactions),
                        naming(StatusCode.PUSH_TIMESTAMP_TYPE, partitions, Traces::appendTimes))
                .toList();
    }

    private static Stream<Notice> naming(StatusCode code, List<Traces> partitions, Predicate<Traces> test) {
        List<Integer> numbers = IntStream.range(0, partitions.size())
                .filter(number -> test.test(partitions.get(number)))
                .boxed()
                .toList();
        return numbers.isEmpty()
                ? Stream.empty()
                : Stream.of(code.of(Printable.list(numbers, String::valueOf, PARTITIONS_NAMED)));
    }
}
