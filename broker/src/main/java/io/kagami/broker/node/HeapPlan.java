package io.kagami.broker.node;

import io.kagami.protocol.platform.Platform;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Divides the maximum heap. Configured sizes are taken as they are, the caches shrink to make room for them, and the logs get the rest, so the
 * shares add up to the heap unless it is {@link #isOvercommitted overcommitted}. Immutable.
 *
 * <p>Within the logs' share, new partitions are refused above {@link #partitionBytesMax}, and segments get what the partitions leave. Stored
 * logs always open, even above those limits.
 */
public final class HeapPlan {
    /** A size that follows the heap. */
    public static final long AUTOMATIC = 0;

    /** Nodes report their heaps in this unit. */
    public static final long UNIT_BYTES = 16 << 10;

    /** The heap from which on {@link Part#REQUESTS} grows no more, so that the partitions get a larger part of the rest. */
    private static final long SMALL_HEAP_BYTES = 1 << 30;

    /** The usual limits on files allow so many. */
    private static final long OPEN_SEGMENTS_MAX = 1 << 16;

    private static final long RUNTIME_BYTES = 16 << 20;
    private static final long REQUEST_BYTES_MIN = 16 << 20;
    private static final long REQUEST_BYTES_MAX = 128 << 20;
    private static final long SETTINGS_BYTES_MIN = 8 << 20;
    private static final long CLEANER_BYTES_DEFAULT = 128 << 20;
    private static final double CACHE_SCALE_MIN = 0.25;
    /** Larger than any heap, and small enough that sums do not overflow. */
    private static final long BYTES_MAX = 1L << 56;

    public enum Part {
        /** What a node without topics takes. */
        RUNTIME,
        /** Groups, offsets, the mirrors' copies of those, and transactional IDs, with the reserve above their limit. */
        COORDINATORS,
        PRODUCERS,
        /** Working memory, which is also the most that one batch may decompress to. */
        REQUESTS,
        FETCH_SESSIONS,
        PRODUCER_SNAPSHOTS,
        /** The offset maps of all cleaner threads, and half as much again for their Bloom filters or for their growth. */
        CLEANER,
        /** Replicas, segments, and what the mirrors keep for each partition. */
        LOGS;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final long heapBytes;
    private final long coordinatorLimitBytes;
    /** All parts but the logs. */
    private final Map<Part, Long> limits;

    private HeapPlan(long heapBytes, long coordinatorLimitBytes, Map<Part, Long> limits) {
        this.heapBytes = heapBytes;
        this.coordinatorLimitBytes = coordinatorLimitBytes;
        this.limits = limits;
    }

    /** Each size is a configured one, or {@link #AUTOMATIC}. */
    public static HeapPlan ofThisProcess(long coordinatorBytes, long cleanerBytes) {
        return of(processHeapBytes(), coordinatorBytes, cleanerBytes);
    }

    private static long processHeapBytes() {
        return Math.min(BYTES_MAX, Platform.current().heapBytes());
    }

    public static HeapPlan of(long heapBytes, long coordinatorBytes, long cleanerBytes) {
        long coordinatorLimit = coordinatorBytes == AUTOMATIC ? heapBytes / 4 : coordinatorBytes;
        long coordinators = Math.min(BYTES_MAX, coordinatorLimit);
        boolean automaticCleaner = cleanerBytes == AUTOMATIC;
        Map<Part, Long> limits = new EnumMap<>(Part.class);
        limits.put(Part.RUNTIME, RUNTIME_BYTES);
        limits.put(Part.COORDINATORS, coordinators + coordinatorReserveBytes(coordinators));
        limits.put(Part.PRODUCERS, heapBytes / 8);
        limits.put(Part.REQUESTS, Math.max(REQUEST_BYTES_MIN, Math.min(REQUEST_BYTES_MAX, heapBytes / 8)));
        limits.put(Part.FETCH_SESSIONS, heapBytes / 16);
        limits.put(Part.PRODUCER_SNAPSHOTS, heapBytes / 32);
        limits.put(
                Part.CLEANER,
                cleanerShare(automaticCleaner ? Math.min(CLEANER_BYTES_DEFAULT, heapBytes / 16) : cleanerBytes));

        // A smaller cache costs only time, so the caches yield until the logs have their minimum.
        List<Part> caches = automaticCleaner
                ? List.of(Part.FETCH_SESSIONS, Part.PRODUCER_SNAPSHOTS, Part.CLEANER)
                : List.of(Part.FETCH_SESSIONS, Part.PRODUCER_SNAPSHOTS);
        long missing = sum(limits) + logBytesMin(heapBytes) - heapBytes;
        if (missing > 0) {
            long cacheBytes = caches.stream().mapToLong(limits::get).sum();
            double scale = Math.max(CACHE_SCALE_MIN, 1 - (double) missing / cacheBytes);
            caches.forEach(part -> limits.put(part, (long) (limits.get(part) * scale)));
        }
        return new HeapPlan(heapBytes, coordinatorLimit, limits);
    }

    /** The most heap that one request may take. Unlike {@link Part#REQUESTS} it has no ceiling, because a request can name every replica. */
    public static long requestBytesMax() {
        return Math.max(REQUEST_BYTES_MIN, processHeapBytes() / 8);
    }

    /** The most heap of one mirror's consistent cut. Its offsets also count towards {@link Part#COORDINATORS}, and the rest is usually tiny, so it has no share. */
    public static long cutBytes() {
        return processHeapBytes() / 8;
    }

    /** The most direct memory that uploads to a bucket take. It follows the heap, as a container's limit on direct memory does. */
    public static long uploadBytesMax() {
        return processHeapBytes() / 8;
    }

    /** The most direct memory for downloads in flight. Their cache keeps up to twice as much. */
    public static long downloadBytesMax() {
        return Math.min(REQUEST_BYTES_MAX, processHeapBytes() / 40);
    }

    /** The limit on stored ACLs, SCRAM users, quotas and configs. They are usually tiny, so no share is set aside for them. */
    public static long settingsBytesMax(long heapBytes) {
        return Math.max(SETTINGS_BYTES_MIN, heapBytes / 8);
    }

    private static long sum(Map<Part, Long> limits) {
        return limits.values().stream().mapToLong(Long::longValue).sum();
    }

    /** How far existing groups and transactional IDs may grow above their limit. */
    public static long coordinatorReserveBytes(long limitBytes) {
        return limitBytes / 4;
    }

    private static long cleanerShare(long mapBytes) {
        return Math.min(BYTES_MAX, mapBytes) * 3 / 2;
    }

    /**
     * The limit on a broker's {@link PartitionHeap} for new topics. It ignores the configured sizes, because the node that creates a topic knows
     * only the heaps of the others.
     */
    public static long partitionBytesMax(long heapBytes) {
        long small = Math.min(heapBytes, SMALL_HEAP_BYTES);
        return small / 6 + (heapBytes - small) * 2 / 5;
    }

    /** The higher limit for what the existing topics need, which goes on when new ones are refused. */
    public static long extendedPartitionBytesMax(long heapBytes) {
        return partitionBytesMax(heapBytes) * 9 / 8;
    }

    /** The inverse of {@link #partitionBytesMax}. */
    public static long heapBytesFor(long partitionBytes) {
        long small = Math.min(partitionBytes, partitionBytesMax(SMALL_HEAP_BYTES));
        return small * 6 + (partitionBytes - small) * 5 / 2;
    }

    /** It leaves some room for segments above all limits on partitions, because retention needs new segments. */
    private static long logBytesMin(long heapBytes) {
        return extendedPartitionBytesMax(heapBytes) + heapBytes / 48;
    }

    /** The cleaner's size is a dynamic config. The other limits are fixed by then, so the difference goes to or comes from the logs. */
    public HeapPlan withCleanerBytes(long bytes) {
        Map<Part, Long> changed = new EnumMap<>(limits);
        changed.put(Part.CLEANER, cleanerShare(bytes));
        return new HeapPlan(heapBytes, coordinatorLimitBytes, changed);
    }

    public long bytes(Part part) {
        return part == Part.LOGS ? Math.max(0, heapBytes - sum(limits)) : limits.get(part);
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** The size of the offset maps of all cleaner threads. */
    public long cleanerMapBytes() {
        return Math.ceilDiv(2 * bytes(Part.CLEANER), 3);
    }

    /** The sum of the shares, with the least one for the logs. */
    public long committedBytes() {
        return sum(limits) + logBytesMin(heapBytes);
    }

    public boolean isOvercommitted() {
        return committedBytes() > heapBytes;
    }

    /** The effective {@code coordinator.state.max.bytes}. */
    public long coordinatorLimitBytes() {
        return coordinatorLimitBytes;
    }

    public int inflatedBytesMax() {
        return Math.toIntExact(bytes(Part.REQUESTS));
    }

    /** The heap in {@link #UNIT_BYTES}. */
    public int heapUnits() {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / UNIT_BYTES);
    }

    /** The segments that the logs' share has room for beside these partitions. */
    public long segmentsMax(PartitionHeap partitions) {
        long room = Math.max(bytes(Part.LOGS), logBytesMin(heapBytes))
                - Math.min(partitions.bytes(), extendedPartitionBytesMax(heapBytes));
        long open = Math.clamp(OPEN_SEGMENTS_MAX - partitions.replicas(), 0, room / PartitionHeap.OPEN_SEGMENT_BYTES);
        long closed = (room - open * PartitionHeap.OPEN_SEGMENT_BYTES) / PartitionHeap.CLOSED_SEGMENT_BYTES;
        return partitions.replicas() + open + closed;
    }

    @Override
    public String toString() {
        return Stream.of(Part.values())
                .map(part -> part.label() + " " + mebibytes(bytes(part)))
                .collect(Collectors.joining(", ", mebibytes(heapBytes) + " MiB: ", ""));
    }

    private static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f", (double) bytes / (1 << 20));
    }
}
