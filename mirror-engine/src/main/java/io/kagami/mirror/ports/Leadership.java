package io.kagami.mirror.ports;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Which node does which part of a mirror's work, according to this node's metadata. Any thread, nothing blocks. The defaults describe a single node. */
public interface Leadership {
    /** Neither a node id nor a tenure. */
    int NONE = -1;

    Leadership SINGLE_NODE = new Leadership() {};

    default int self() {
        return 0;
    }

    /** The other brokers that are not fenced. */
    default List<Integer> otherBrokers() {
        return List.of();
    }

    default int leader(MirrorPartition partition) {
        return self();
    }

    /** Identifies this node's uninterrupted leadership of the partition, and grows with each election; {@link #NONE} if it does not lead. */
    default int tenure(MirrorPartition partition) {
        return 0;
    }

    /** False on a new leader until its log end is fixed for the followers. */
    default boolean settled(MirrorPartition partition) {
        return true;
    }

    /** Whether the metadata shows the partition as writable. An implementation that does not record this returns false. */
    default boolean released(MirrorPartition partition) {
        return false;
    }

    default int coordinator(String mirror) {
        return self();
    }

    /** As {@link #tenure}, for the role of the mirror's coordinator. */
    default int coordinatorTerm(String mirror) {
        return 0;
    }

    /** What an operator can do for a mirror that has no coordinator; empty if nothing is known. */
    default String coordinatorRemedy(String mirror) {
        return "";
    }

    /** The same for partitions that have no leader. */
    default String leaderRemedy(Collection<MirrorPartition> partitions) {
        return "";
    }

    /** Completes when this node has applied every change that was committed before the call. Fails without a quorum. */
    default CompletionStage<?> catchUp() {
        return CompletableFuture.completedFuture(null);
    }

    /** Why the metadata cannot change; empty while its quorum has a leader. */
    default String quorumProblem() {
        return "";
    }
}
