package io.kagami.mirror.ports;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** Which node does which part of a mirror's work, according to this node's metadata. Any thread, nothing blocks. */
public interface Leadership {
    /** Neither a node id nor an elected epoch. */
    int NONE = -1;

    int self();

    /** The other brokers that are not fenced. */
    List<Integer> otherBrokers();

    int leader(MirrorPartition partition);

    /** Whether a partition of the topic is assigned to this node. */
    boolean hostsReplicaOf(Uuid topicId);

    /** The leader epoch at which this node was elected, which a mirror's epoch bumps do not change; {@link #NONE} if it does not lead. */
    int electedEpoch(MirrorPartition partition);

    /** False on a new leader until its log end is fixed for the followers. */
    boolean settled(MirrorPartition partition);

    /** Whether the metadata shows the partition as writable. */
    boolean released(MirrorPartition partition);

    int coordinator(String mirror);

    /** As {@link #electedEpoch}, for the role of the mirror's coordinator. */
    int coordinatorTerm(String mirror);

    /** What an operator can do for a mirror that has no coordinator; empty if nothing is known. */
    String coordinatorRemedy(String mirror);

    /** The same for partitions that have no leader. */
    String leaderRemedy(Collection<MirrorPartition> partitions);

    /** Completes when this node has applied every change that was committed before the call. Fails without a quorum. */
    CompletionStage<?> catchUp();

    /** Why the metadata cannot change; empty while its quorum has a leader. */
    String quorumProblem();
}
