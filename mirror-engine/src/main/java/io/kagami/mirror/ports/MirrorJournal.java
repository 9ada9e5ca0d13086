package io.kagami.mirror.ports;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** Durable, ordered record of partition states. */
public interface MirrorJournal {
    /** Completes when {@link #load} can be called. */
    CompletionStage<Void> loaded();

    /**
     * Reads what is stored about a partition that this node leads. The methods that do not return a stage know a partition only after this. No
     * write of an earlier leader is accepted afterwards.
     */
    CompletionStage<Void> load(MirrorPartition partition);

    /** The stored state of one partition. */
    Optional<PartitionState> state(MirrorPartition partition);

    /**
     * Makes {@code next} durable if the stored state epoch equals {@code expectedStateEpoch} (0 when nothing is stored); completes with
     * the stored state, whose stateEpoch is one higher. A fenced proposal fails with {@link Fenced}.
     */
    CompletionStage<PartitionState> propose(MirrorPartition partition, PartitionState next, int expectedStateEpoch);

    /** Where the mirror of this topic from that source was last stopped. */
    Optional<LastPosition> lastPosition(String sourceClusterId, Uuid topicId, int partition);

    /** Once per stop id: completes with what is stored, which is the first that was given for this stop id. */
    CompletionStage<LastPosition> putLastPosition(
            String sourceClusterId, Uuid topicId, int partition, LastPosition position);

    /**
     * Records of the partition at and above the offset are about to go: what comes in their place is of another source, or of nobody. No stored
     * position, of whatever source, is above it when this completes, and {@link #cuts} has it for the clusters that have copied from here.
     */
    CompletionStage<Void> lowerPositions(Uuid topicId, int partition, long endOffset);

    /** What {@link #lowerPositions} was told of the partition. */
    Cuts cuts(Uuid topicId, int partition);

    /** All that tells how far the partition is common with that cluster. */
    default KnownCommon.Memory memory(String clusterId, Uuid topicId, int partition) {
        return new KnownCommon.Memory(lastPosition(clusterId, topicId, partition), cuts(topicId, partition));
    }

    /** As {@link #memory}, for any partition. Fails rather than omit what is stored on another node. */
    CompletionStage<KnownCommon.Memory> readMemory(String clusterId, Uuid topicId, int partition);

    /** Another state was stored meanwhile: re-read and decide again. */
    final class Fenced extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final short errorCode;

        /** @param errorCode FENCED_STATE_EPOCH or FENCED_LEADER_EPOCH */
        public Fenced(short errorCode, String message) {
            super(message);
            this.errorCode = errorCode;
        }

        public short errorCode() {
            return errorCode;
        }
    }
}
