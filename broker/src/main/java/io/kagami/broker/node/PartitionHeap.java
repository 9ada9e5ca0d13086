package io.kagami.broker.node;

/**
 * The heap that partitions take on one broker, with one segment for each replica. Every broker has the metadata of all partitions, and any broker
 * can become the coordinator of a mirror, so a partition also counts where it has no replica.
 *
 * @param replicas the broker's own
 */
public record PartitionHeap(long replicas, long bytes) {
    static final long CLOSED_SEGMENT_BYTES = 1_024;
    static final long OPEN_SEGMENT_BYTES = 2_304;

    /** Each size is that of a partition with a topic of its own. */
    private static final long METADATA_BYTES = 1_024;

    private static final long REPLICA_BYTES = 2_816 + OPEN_SEGMENT_BYTES;

    /** What a mirror with a cut keeps on its coordinator, and its part of the metadata. */
    private static final long COORDINATED_BYTES = 5_120;

    /** What a mirror keeps on the partition's leader, which any replica can become. */
    private static final long FETCHED_BYTES = 5_120;

    /** The heap of so many partitions of the cluster, on a broker that has so many replicas of them. */
    public static PartitionHeap of(long partitions, long replicas) {
        return new PartitionHeap(replicas, partitions * METADATA_BYTES + replicas * REPLICA_BYTES);
    }

    /** What is added if so many partitions belong to a mirror. */
    public static long mirroringBytes(long partitions, long replicas) {
        return partitions * COORDINATED_BYTES + replicas * FETCHED_BYTES;
    }

    public PartitionHeap plus(long moreBytes) {
        return new PartitionHeap(replicas, bytes + moreBytes);
    }
}
