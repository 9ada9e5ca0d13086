package io.kagami.broker.node;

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
 * <p>Stored logs must always open, so nothing is refused at their share. A check warns of it instead, because beyond it the logs use heap that
 * the other parts may claim after a failover.
 */
public final class HeapPlan {
    /** A size that follows the heap. */
    public static final long AUTOMATIC = 0;

    /** New replicas are refused above one for so many bytes of heap, because the node might not start again. */
    public static final long HEAP_BYTES_PER_REPLICA = 16 << 10;

    private static final long HEAP_BYTES_PER_SEGMENT = 4 << 10;
    /** Without its segments, and with a topic of its own. */
    private static final long IDLE_REPLICA_BYTES = 3_584;
    /** On a node that leads the partition and coordinates its mirror, with a cut. */
    private static final long MIRRORED_PARTITION_BYTES = 9 << 10;

    private static final long CLOSED_SEGMENT_BYTES = 1 << 10;
    /** What a segment adds while its files are open. The usual limits on files allow the next number of those. */
    private static final long OPEN_FILES_BYTES = 1 << 10;

    private static final long OPEN_SEGMENTS_MAX = 1 << 16;
    private static final long REQUEST_BYTES_MIN = 16 << 20;
    private static final long REQUEST_BYTES_MAX = 128 << 20;
    private static final long SETTINGS_BYTES_MIN = 8 << 20;
    private static final long CLEANER_BYTES_DEFAULT = 128 << 20;
    private static final double CACHE_SCALE_MIN = 0.25;
    /** Larger than any heap, and small enough that sums do not overflow. */
    private static final long BYTES_MAX = 1L << 56;

    public enum Part {
        /** Groups, offsets, the mirrors' copies of those, and transactional IDs, with the reserve above their limit. */
        COORDINATORS,
        PRODUCERS,
        /** Working memory, which is also the most that one batch may decompress to. */
        REQUESTS,
        FETCH_SESSIONS,
        PRODUCER_SNAPSHOTS,
        /** The offset maps of all cleaner threads. */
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
        return of(Math.min(BYTES_MAX, Runtime.getRuntime().maxMemory()), coordinatorBytes, cleanerBytes);
    }

    public static HeapPlan of(long heapBytes, long coordinatorBytes, long cleanerBytes) {
        long coordinatorLimit = coordinatorBytes == AUTOMATIC ? heapBytes / 4 : coordinatorBytes;
        long coordinators = Math.min(BYTES_MAX, coordinatorLimit);
        boolean automaticCleaner = cleanerBytes == AUTOMATIC;
        Map<Part, Long> limits = new EnumMap<>(Part.class);
        limits.put(Part.COORDINATORS, coordinators + coordinatorReserveBytes(coordinators));
        limits.put(Part.PRODUCERS, heapBytes / 8);
        limits.put(Part.REQUESTS, Math.max(REQUEST_BYTES_MIN, Math.min(REQUEST_BYTES_MAX, heapBytes / 8)));
        limits.put(Part.FETCH_SESSIONS, heapBytes / 10);
        limits.put(Part.PRODUCER_SNAPSHOTS, heapBytes / 32);
        limits.put(
                Part.CLEANER,
                automaticCleaner ? Math.min(CLEANER_BYTES_DEFAULT, heapBytes / 8) : Math.min(BYTES_MAX, cleanerBytes));

        // A smaller cache costs only time, so the caches yield until the logs have an eighth of the heap.
        List<Part> caches = automaticCleaner
                ? List.of(Part.FETCH_SESSIONS, Part.PRODUCER_SNAPSHOTS, Part.CLEANER)
                : List.of(Part.FETCH_SESSIONS, Part.PRODUCER_SNAPSHOTS);
        long missing = sum(limits) + heapBytes / 8 - heapBytes;
        if (missing > 0) {
            long cacheBytes = caches.stream().mapToLong(limits::get).sum();
            double scale = Math.max(CACHE_SCALE_MIN, 1 - (double) missing / cacheBytes);
            caches.forEach(part -> limits.put(part, (long) (limits.get(part) * scale)));
        }
        return new HeapPlan(heapBytes, coordinatorLimit, limits);
    }

    /** The most heap that one request may take. Unlike {@link Part#REQUESTS} it has no ceiling, because a request can name every replica. */
    public static long requestBytesMax() {
        return Math.max(
                REQUEST_BYTES_MIN, Math.min(BYTES_MAX, Runtime.getRuntime().maxMemory()) / 8);
    }

    /** The most heap of one mirror's consistent cut. Its offsets also count towards {@link Part#COORDINATORS}, and the rest is usually tiny, so it has no share. */
    public static long cutBytes() {
        return Runtime.getRuntime().maxMemory() / 8;
    }

    /** The most direct memory that uploads to a bucket take. It follows the heap, as a container's limit on direct memory does. */
    public static long uploadBytesMax() {
        return Runtime.getRuntime().maxMemory() / 8;
    }

    /** The most direct memory for downloads in flight. Their cache keeps up to twice as much. */
    public static long downloadBytesMax() {
        return Math.min(REQUEST_BYTES_MAX, Runtime.getRuntime().maxMemory() / 40);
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

    /** The estimate to compare with the share of {@link Part#LOGS}. Any of the node's replicas may be one of the cluster's mirrored partitions. */
    public static long logBytes(long replicas, long segments, long mirroredPartitions) {
        return replicas * IDLE_REPLICA_BYTES
                + Math.min(replicas, mirroredPartitions) * MIRRORED_PARTITION_BYTES
                + segments * CLOSED_SEGMENT_BYTES
                + Math.min(segments, OPEN_SEGMENTS_MAX) * OPEN_FILES_BYTES;
    }

    /** The cleaner's size is a dynamic config. The other limits are fixed by then, so the difference goes to or comes from the logs. */
    public HeapPlan withCleanerBytes(long bytes) {
        Map<Part, Long> changed = new EnumMap<>(limits);
        changed.put(Part.CLEANER, Math.min(BYTES_MAX, bytes));
        return new HeapPlan(heapBytes, coordinatorLimitBytes, changed);
    }

    public long bytes(Part part) {
        return part == Part.LOGS ? Math.max(0, heapBytes - committedBytes()) : limits.get(part);
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** The shares of all parts but the logs. */
    public long committedBytes() {
        return sum(limits);
    }

    /** Whether nothing is left for the logs. */
    public boolean isOvercommitted() {
        return committedBytes() >= heapBytes;
    }

    /** The effective {@code coordinator.state.max.bytes}. */
    public long coordinatorLimitBytes() {
        return coordinatorLimitBytes;
    }

    public int inflatedBytesMax() {
        return Math.toIntExact(bytes(Part.REQUESTS));
    }

    public int replicasMax() {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / HEAP_BYTES_PER_REPLICA);
    }

    /** The logs roll late from half of this number on. */
    public long segmentsMax() {
        return heapBytes / HEAP_BYTES_PER_SEGMENT;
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
