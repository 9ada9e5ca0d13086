package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.wire.Message;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member whose store is an older copy from voting and acknowledging. A store cannot tell its own age, so the members ask each
 * other once a second for their progress, and each response also says how far the requester is known to have come.
 *
 * <p>A member that has just taken its seat handles no consensus message until all other voters have responded, or until a grace period
 * after the first response. It never handles one from a node that has not responded.
 */
public final class RollbackGuard {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackGuard.class);
    private static final long PERIOD_MS = 1000;
    private static final long WAITING_PERIOD_MS = 200;
    private static final long GRACE_MS = 2000;
    private static final int HELD_MESSAGES_MAX = 16;
    private static final int NODES_MAX = 64;

    private record Held(Node sender, ConsensusMessage message) {}

    private final Consensus consensus;
    private final PeerProgress peers;
    private final AppliedLog applied;
    private final Links links;
    private final LongSupplier clockMs;
    private final Message.Probe request;
    private final Deque<Held> held = new ArrayDeque<>();
    /** Without their addresses, least recently heard first. */
    private final Set<Node> responded = new LinkedHashSet<>();
    /** Requests wait for the next flush, because a response must state only what is durable. */
    private final Map<Node, Message.Probe> requests = new LinkedHashMap<>();

    private long graceEndMs = Long.MAX_VALUE;
    private boolean open;
    private long askedMs;

    /** @param nonce random, so that responses to an earlier run of this node are not taken for current ones */
    public RollbackGuard(
            Consensus consensus,
            PeerProgress peers,
            AppliedLog applied,
            Links links,
            LongSupplier clockMs,
            long nonce) {
        this.consensus = consensus;
        this.peers = peers;
        this.applied = applied;
        this.links = links;
        this.clockMs = clockMs;
        this.request = Message.Probe.forProgress(nonce);
        this.askedMs = clockMs.getAsLong() - PERIOD_MS;
    }

    /** Passes the message to the consensus, or holds it. Of too many held messages the oldest is dropped, and its sender repeats it. */
    public void receive(Node sender, ConsensusMessage message) {
        consensus.senderProgress(message).ifPresent(peers::observe);
        if (passes(sender)) {
            consensus.receive(message);
            return;
        }
        if (!hasResponded(sender)
                && held.stream().noneMatch(each -> each.sender().sameAs(sender))) {
            links.send(sender, request);
        }
        if (held.size() == HELD_MESSAGES_MAX) {
            held.remove();
        }
        held.add(new Held(sender, message));
    }

    public void onRequest(Node sender, Message.Probe probe) {
        if (requests.size() < NODES_MAX) {
            requests.put(sender, probe);
        }
    }

    /** A node that is not a member, or runs an older release, responds with its status and has no evidence. */
    public void onStatus(Node sender, Message.Status status) {
        if (request.equals(status.probe())) {
            onResponse(sender);
        }
    }

    /** Returns false if the report proves a rollback, after which this member must not be used again. */
    public boolean onReport(Node sender, Message.ProgressReport report) {
        if (!request.equals(report.probe())) {
            return true;
        }
        peers.observe(report.sender());
        Membership membership = consensus.membership();
        // No later membership can be committed without a sole voter.
        if (membership.isSoleVoter(consensus.self().node()) && report.membershipIndex() > membership.index()) {
            return false;
        }
        if (report.requester() != null && consensus.hasForgotten(report.requester())) {
            if (report.pairedWith() == null || !report.pairedWith().sameAs(consensus.self())) {
                return false;
            }
            // One of two voters cannot be replaced, and need not be: the other one has taken part in every election
            // and every commit. A new term voids what it has counted.
            LOG.warn("The metadata log of this node is an older copy. It catches up from node {}", sender.id());
            consensus.enterTerm(
                    Math.max(report.requester().term(), report.sender().term()) + 1);
        }
        onResponse(sender);
        return true;
    }

    /** Passes on the held messages that need not wait any longer. */
    public void release() {
        if (!open) {
            int self = consensus.self().node().id();
            open = clockMs.getAsLong() >= graceEndMs
                    || consensus.membership().voters().stream()
                            .map(voter -> voter.node().id())
                            .allMatch(id -> id == self || responded.stream().anyMatch(node -> node.id() == id));
        }
        List<Held> passed = held.stream().filter(each -> passes(each.sender())).toList();
        held.removeAll(passed);
        passed.forEach(each -> consensus.receive(each.message()));
    }

    /** Sends responses and requests. The log must have been flushed. */
    public void exchange() {
        requests.forEach((node, probe) -> links.send(node, report(probe, node)));
        requests.clear();
        long now = clockMs.getAsLong();
        if (now - askedMs >= (open && held.isEmpty() ? PERIOD_MS : WAITING_PERIOD_MS)) {
            askedMs = now;
            Set<String> addresses = new LinkedHashSet<>();
            others().forEach(
                            member -> addresses.add(links.current(member.node()).address()));
            held.forEach(each -> addresses.add(each.sender().address()));
            addresses.forEach(address -> links.send(address, request));
            held.removeIf(each -> !links.live(each.sender()));
        }
        peers.saveIfDue();
    }

    private Message.ProgressReport report(Message.Probe probe, Node requester) {
        List<Member> voters = consensus.membership().voters();
        Member pairedWith = voters.size() == 2 && voters.stream().anyMatch(consensus.self()::sameAs)
                ? voters.get(voters.get(0).sameAs(consensus.self()) ? 1 : 0)
                : null;
        return new Message.ProgressReport(
                probe,
                consensus.progress(),
                peers.of(requester),
                applied.membership().index(),
                pairedWith);
    }

    private List<Member> others() {
        int self = consensus.self().node().id();
        return consensus
                .membership()
                .members()
                .filter(member -> member.node().id() != self)
                .toList();
    }

    private void onResponse(Node sender) {
        graceEndMs = Math.min(graceEndMs, clockMs.getAsLong() + GRACE_MS);
        Node key = sender.withAddress("");
        responded.remove(key);
        responded.add(key);
        if (responded.size() > NODES_MAX) {
            responded.remove(responded.iterator().next());
        }
    }

    private boolean passes(Node sender) {
        return open && hasResponded(sender);
    }

    private boolean hasResponded(Node node) {
        return responded.contains(node.withAddress(""));
    }
}
