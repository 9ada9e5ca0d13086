package io.kagami.broker.mirror.state;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * What brokers ask of the leader of a partition of {@code __mirror_state}.
 *
 * <p>A write is fenced by the metadata: it is refused unless its sender has the role in the shard leader's image. A read waits until that image
 * is as new as the reader's, and for all earlier writes. Once a new partition leader or coordinator has read, its predecessor can thus change
 * nothing.
 */
public interface StateCalls {
    /** @param electedEpoch the leader epoch at which the node was elected */
    record Writer(PartitionId partition, int node, int electedEpoch) {}

    /**
     * All that is stored about one partition, but for group offsets.
     *
     * @param version grows with every write to the shard
     * @param state null if there is none for the topic's current mirror
     * @param positions by source cluster id
     * @param completeness null if there is none
     */
    record Rows(
            long version,
            long incarnation,
            String mirror,
            StoredState state,
            Map<String, LastPosition> positions,
            Cuts cuts,
            Long completeness) {
        static final Rows NONE = new Rows(-1, -1, null, null, Map.of(), Cuts.NONE, null);

        /** Keeps a state of the earlier copy that the shard has lost, because its partition still runs in that state. */
        Rows keepingStateOf(Rows earlier) {
            boolean lost = earlier.state != null
                    && incarnation == earlier.incarnation
                    && earlier.mirror.equals(mirror)
                    && (state == null
                            || state.state().stateEpoch()
                                    < earlier.state.state().stateEpoch());
            return lost ? new Rows(version, incarnation, mirror, earlier.state, positions, cuts, completeness) : this;
        }
    }

    record Proposal(String mirror, PartitionState next, int leaderEpoch, int expectedStateEpoch) {}

    record StopPosition(String sourceClusterId, LastPosition position) {}

    record Completeness(StoreKey.OfSynced key, long value) {}

    /** Exactly one component is not null. */
    record Change(Proposal state, StopPosition stop, Long truncatedTo, Completeness completeness) {
        public static Change of(Proposal state) {
            return new Change(state, null, null, null);
        }

        public static Change of(StopPosition stop) {
            return new Change(null, stop, null, null);
        }

        public static Change of(Completeness completeness) {
            return new Change(null, null, null, completeness);
        }

        public static Change truncation(long endOffset) {
            return new Change(null, null, endOffset, null);
        }
    }

    /** @param incarnation of the topic, which may be deleted and mirrored again with the same ID while the write is queued */
    record Write(Writer writer, long incarnation, Change change) {}

    /**
     * @param accepted the stored state of a successful proposal, else null
     * @param rows null if the write was refused for another reason than the stored epochs
     */
    record Written(short error, String message, PartitionState accepted, Rows rows) {}

    CompletionStage<List<Rows>> readAll(int shard, List<PartitionId> partitions);

    /** Commits the writes together. Each is accepted or refused on its own. */
    CompletionStage<List<Written>> writeAll(int shard, List<Write> writes);

    /** Sends each group ID once; the inner keys have no group. */
    CompletionStage<Map<String, Map<StoreKey.OfSynced, Long>>> readOffsetsByGroup(int shard, String mirror);

    CompletionStage<Void> putOffsets(int shard, int coordinator, String mirror, Map<StoreKey.OfSynced, Long> offsets);

    CompletionStage<Void> removeOffsets(int shard, int coordinator, String mirror, List<StoreKey.OfSynced> keys);

    /** Merges the copies of partition leaders into a shard whose log has lost records. */
    CompletionStage<Void> restore(int shard, Map<Writer, Rows> copies);

    /** Appends all that the shard has in memory again. */
    CompletionStage<Void> rewrite(int shard);
}
