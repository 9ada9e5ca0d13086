package io.kagami.raft.core;

import io.kagami.raft.Node;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The nodes that keep the log. A learner is a node that is about to become a voter.
 *
 * @param index of the entry that established this membership; 0 for the founders
 */
public record Membership(long index, List<Member> voters, List<Member> learners) {
    public Membership {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
    }

    public static Membership founders(List<Node> nodes) {
        return new Membership(0, nodes.stream().map(node -> new Member(node, 0)).toList(), List.of());
    }

    public static Membership read(Decoder in) {
        Membership membership = new Membership(in.natural(), in.list(Member::read), in.list(Member::read));
        Decoder.require(!membership.voters.isEmpty(), "a membership has no voter");
        return membership;
    }

    public void write(Encoder out) {
        out.int64(index).list(voters, Member::write).list(learners, Member::write);
    }

    /** The id of the group that these voters found. */
    public UUID groupId() {
        long high = 0;
        long low = 0;
        for (Member voter : voters) {
            Node node = voter.node();
            high = 31 * high + node.directoryId().getMostSignificantBits();
            low = 31 * (31 * low + node.directoryId().getLeastSignificantBits()) + node.id();
        }
        return new UUID(high, low);
    }

    public Stream<Member> members() {
        return Stream.concat(voters.stream(), learners.stream());
    }

    public boolean contains(Member member) {
        return members().anyMatch(member::sameAs);
    }

    public Optional<Member> voter(Node node) {
        return voters.stream().filter(voter -> voter.node().sameAs(node)).findFirst();
    }

    public Optional<Member> learner(Node node) {
        return learners.stream().filter(learner -> learner.node().sameAs(node)).findFirst();
    }

    /** More than one only while a node replaces its former directory. */
    public List<Member> withId(int nodeId) {
        return members().filter(member -> member.node().id() == nodeId).toList();
    }

    public boolean isSoleVoter(Node node) {
        return voters.size() == 1 && voters.get(0).node().sameAs(node);
    }
}
