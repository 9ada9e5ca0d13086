package io.kagami.broker.mirror.core;

import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.OffsetMap;
import org.apache.kafka.common.Uuid;

/** What a record in {@code __mirror_state} is about. */
public sealed interface StoreKey {
    Uuid topicId();

    /** Number of the partition of the mirrored topic. */
    int partition();

    /**
     * State of one mirror partition.
     *
     * @param incarnation metadata index of the topic's creation: a topic made again with the same id has another
     */
    record OfState(String mirror, Uuid topicId, long incarnation, int partition) implements StoreKey {}

    /** Where the mirror of a topic from that cluster was last stopped. */
    record OfPosition(String sourceClusterId, Uuid topicId, int partition) implements StoreKey {}

    /**
     * What a group of the source had committed when a mirror looked last.
     *
     * @param incarnation as of a state
     */
    record OfSynced(String mirror, String group, Uuid topicId, long incarnation, int partition) implements StoreKey {
        private record Topic(String mirror, Uuid id, long incarnation) {}

        private static final OffsetMap.Shape<OfSynced, Topic> SHAPE = new OffsetMap.Shape<>(
                key -> new Topic(key.mirror, key.topicId, key.incarnation),
                OfSynced::group,
                OfSynced::partition,
                (group, topic, partition) -> new OfSynced(topic.mirror, group, topic.id, topic.incarnation, partition));

        public static OffsetMap<OfSynced, ?, Long> newMap() {
            return new OffsetMap<>(SHAPE, Codec.NUMBER);
        }

        public OfSynced withGroup(String other) {
            return new OfSynced(mirror, other, topicId, incarnation, partition);
        }
    }

    /**
     * Cuts of the partition's log.
     *
     * @param incarnation as of a state
     */
    record OfCuts(Uuid topicId, long incarnation, int partition) implements StoreKey {}

    /** A partition's lag. Like the next key, it is in the shard of the mirror's coordinator. */
    record OfLag(String mirror, Uuid topicId, long incarnation, int partition) implements StoreKey {}

    /** A key that belongs to no partition. */
    sealed interface OfMirror extends StoreKey {
        @Override
        default Uuid topicId() {
            return Uuid.ZERO_UUID;
        }

        @Override
        default int partition() {
            return -1;
        }
    }

    /** The time base of a mirror's lags. */
    record OfLagClock(String mirror) implements OfMirror {}

    /** A row that the mirror's coordinator keeps for a failover, in its own shard. */
    record OfFailover(String mirror, int table, String name) implements OfMirror {}

    /** Which of {@code shards} partitions has it; stable, durable. All kinds of one partition from one incarnation to the next meet. */
    default int shard(int shards) {
        long id = topicId().getMostSignificantBits() ^ topicId().getLeastSignificantBits();
        long mixed = id * 31 + partition();
        // the last steps of MurmurHash3: near numbers go far from each other
        mixed = (mixed ^ (mixed >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return (int) Math.floorMod(mixed ^ (mixed >>> 33), (long) shards);
    }
}
