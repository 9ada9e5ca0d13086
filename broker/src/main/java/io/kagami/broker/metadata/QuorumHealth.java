package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.Leaderless;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which voters of the metadata quorum cannot vote, as one node sees it.
 *
 * @param voters how many voters the quorum counts
 * @param replacing nodes that run with another metadata directory than their voter, or are about to become voters
 * @param down voters that do not respond
 * @param available how many of the voters can vote
 */
public record QuorumHealth(int voters, SortedSet<Integer> replacing, SortedSet<Integer> down, int available) {
    public static QuorumHealth of(Cluster cluster) {
        return of(cluster.quorum(), cluster.image().brokers());
    }

    public static QuorumHealth of(Quorum quorum, Brokers brokers) {
        SortedSet<Integer> replacing = new TreeSet<>();
        SortedSet<Integer> down = new TreeSet<>();
        int available = 0;
        for (Quorum.Peer voter : quorum.voters()) {
            Node node = voter.node();
            Optional<BrokerImage> registered = brokers.node(node.id());
            boolean sameDirectory = registered
                    .map(holder ->
                            Uuids.toJava(holder.registration().directoryId()).equals(node.directoryId()))
                    .orElse(true);
            // An observer hears only from the leader, so it relies on the controller's sessions.
            boolean responds = (quorum.voter() || node.id() == quorum.leaderId())
                    ? voter.silentMs() >= 0 && voter.silentMs() < Quorum.Peer.DOWN_AFTER_MS
                    : sameDirectory
                            && registered.filter(holder -> !holder.fenced()).isPresent();
            if (responds) {
                available++;
            } else {
                (sameDirectory ? down : replacing).add(node.id());
            }
        }
        quorum.learners().forEach(learner -> replacing.add(learner.node().id()));
        down.removeAll(replacing);
        return new QuorumHealth(quorum.voters().size(), replacing, down, available);
    }

    /** Warns if the server file promises more voters than the quorum has, as after a node has first run alone. */
    public static Optional<String> missingVoters(Quorum quorum, Set<Integer> configured) {
        SortedSet<Integer> members = new TreeSet<>();
        quorum.voters().forEach(voter -> members.add(voter.node().id()));
        quorum.learners().forEach(learner -> members.add(learner.node().id()));
        return members.size() >= configured.size()
                ? Optional.empty()
                : Optional.of(
                        "controller.quorum.voters lists the nodes " + configured
                                + ", but applies only to a new cluster."
                                + " The voters of this cluster are " + members
                                + ", and only they store its metadata. Run kafka-metadata-quorum.sh add-controller on each other node, or correct the list.");
    }

    /** The nodes that should vote and cannot. */
    public int unavailable() {
        return replacing.size() + down.size();
    }

    /** How many more voters may fail before the quorum is lost; negative if it is lost. */
    public int failuresTolerated() {
        return available - (voters / 2 + 1);
    }

    /** The cause and the remedy of each condition; empty if every voter can vote. */
    public List<String> troubles() {
        return conditions().stream().map(Notice::text).toList();
    }

    private List<Notice> conditions() {
        String margin = failuresTolerated() < 0
                ? "lacks a majority"
                : failuresTolerated() == 0 ? "tolerates no further failure" : "is degraded";
        List<Notice> conditions = new ArrayList<>();
        if (!replacing.isEmpty()) {
            conditions.add(StatusCode.VOTER_REPLACING.of("margin", margin, "nodes", Leaderless.nodes(replacing)));
        }
        if (!down.isEmpty()) {
            conditions.add(StatusCode.VOTER_DOWN.of("margin", margin, "nodes", Leaderless.nodes(down)));
        }
        return conditions;
    }

    /** As {@link #troubles}, and also whether there are too few voters to survive the loss of any one node. */
    public List<Notice> failoverRisks() {
        if (unavailable() == 0 && failuresTolerated() == 0) {
            return List.of(StatusCode.TOO_FEW_VOTERS.of("count", voters));
        }
        return conditions();
    }
}
