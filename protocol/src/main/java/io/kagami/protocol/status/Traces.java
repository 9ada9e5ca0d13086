package io.kagami.protocol.status;

import io.kagami.protocol.Printable;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;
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

    public static final int MARKER_BYTES = 78;

    /** Why gaps become markers although the target's cleaner works. */
    public static final String YOUNG_GAPS = "the records beside them are younger than min.compaction.lag.ms";

    /** Kafka keeps up to a segment more than its limit, so it is no more exact itself. */
    private static final int TOLERATED_DIVISOR = 100;

    /** Kafka's default limit of a follower's fetch response. A follower refuses a fetch above {@code segment.bytes}. */
    private static final long FETCH_BYTES_MAX = 10 << 20;

    private static final int PARTITIONS_NAMED = 20;

    /** Compares a partition's size on the target with one of its limits. */
    public interface Check {
        Optional<Notice> of(Traces traces, int partition, long bytes, long limit);

        /** @param sourceBytes by partition, its size without the surplus */
        default Optional<Notice> first(List<Traces> partitions, IntToLongFunction sourceBytes, long limit) {
            return IntStream.range(0, partitions.size())
                    .mapToObj(number -> of(
                            partitions.get(number),
                            number,
                            sourceBytes.applyAsLong(number)
                                    + partitions.get(number).surplusBytes(),
                            limit))
                    .flatMap(Optional::stream)
                    .findFirst();
        }
    }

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
     * Names a partition whose markers take it above its {@code retention.bytes}.
     *
     * @param bytes the partition's size on the target
     */
    public Optional<Notice> excess(int partition, long bytes, long limit) {
        return inflate(limit) && bytes > limit
                ? Optional.of(
                        StatusCode.PUSH_EXCEEDS_RETENTION.of("partition", partition, "bytes", bytes, "limit", limit))
                : Optional.empty();
    }

    /**
     * Names a compacted partition whose markers roll a segment that its records would not, which gives the cleaner their updates. Also one with so small
     * segments that a follower fetches a whole one, because the cleaner makes each marker larger, and a full segment too large.
     *
     * @param bytes the partition's size on the target
     * @param limit its {@code segment.bytes}
     */
    public Optional<Notice> overflow(int partition, long bytes, long limit) {
        boolean rolls = bytes - surplusBytes <= limit;
        return inflate(limit) && bytes > limit && (rolls || limit < FETCH_BYTES_MAX)
                ? Optional.of(StatusCode.PUSH_EXCEEDS_SEGMENT.of(
                        "partition",
                        partition,
                        "limit",
                        limit,
                        "bytes",
                        rolls || bytes < FETCH_BYTES_MAX ? bytes : FETCH_BYTES_MAX))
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
                : Stream.of(code.of("partitions", Printable.list(numbers, String::valueOf, PARTITIONS_NAMED)));
    }
}
