package io.kagami.raft.runtime;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.ReplicatedMachine;
import io.kagami.raft.RolledBack;
import io.kagami.raft.Transport;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.consensus.KeepAlive;
import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Succession;
import io.kagami.raft.group.AppliedLog;
import io.kagami.raft.group.Discovery;
import io.kagami.raft.group.Feed;
import io.kagami.raft.group.Founding;
import io.kagami.raft.group.Handover;
import io.kagami.raft.group.Links;
import io.kagami.raft.group.Observer;
import io.kagami.raft.group.PeerProgress;
import io.kagami.raft.group.Proposer;
import io.kagami.raft.group.QuorumLog;
import io.kagami.raft.group.Replacements;
import io.kagami.raft.group.RollbackGuard;
import io.kagami.raft.group.Seating;
import io.kagami.raft.group.Sequencer;
import io.kagami.raft.group.VoterChanges;
import io.kagami.raft.store.QuorumRecovery;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.Superseded;
import io.kagami.raft.wire.Envelope;
import io.kagami.raft.wire.EnvelopeCodec;
import io.kagami.raft.wire.Message;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A whole node without a thread; its behaviour depends only on its inputs, its clock and its random numbers. A node is empty, an
 * observer or a member, and this class routes the inputs accordingly. The methods correspond to those of {@code Raft}.
 *
 * <p>Call {@link #work} after any group of inputs and at {@link #nextDeadlineMs}. Only {@link #quorum}, {@link #term}, {@link #keepAlive} and
 * {@link #appliedIndex} are thread-safe. After an exception, only {@link #stop} may be called. The caller closes the store.
 */
public final class Replica {
    static final String REPLAYING = "This node is still applying the metadata log, which needs no action.";

    /** Resolution of every timeout outside MicroRaft. */
    private static final long TICK_MS = 100;

    private final RaftConfig config;
    private final RaftStore store;
    private final LongSupplier clockMs;
    private final Random random;
    private final Links links;
    private final Seating seating;
    private final Proposer proposer;
    private final AppliedLog applied;
    private final Discovery discovery;
    private final Founding founding;
    private final Handover handover;
    private final VoterChanges voterChanges;
    private final PeerProgress peers;
    private final QuorumLog log;
    private final KeepAlive keepAlive;

    /** As of the last change of the seat; a member's term and vote are kept by its consensus. */
    private HardState state = HardState.INITIAL;
    /** Null unless the node is a member, like {@code guard}. */
    private Consensus consensus;

    private RollbackGuard guard;
    /** Null unless the node is an observer. */
    private Observer observer;
    /** Null unless the node is the leader and has applied an entry of its term, like {@code feed}. */
    private Sequencer sequencer;

    private Feed feed;
    /** The applied membership at the end of the last {@link #work}. */
    private Membership announced;

    /** The applied index that the store was last given in this seat. */
    private long savedIndex = -1;

    private long tickAtMs;
    private String problem;
    private long problemMs;
    private volatile long busyMsAtView;
    private volatile Quorum quorum =
            new Quorum(-1, "", 0, false, false, 0, List.of(), List.of(), "The node has not started.");

    /**
     * Does no I/O.
     *
     * @param clockMs monotonic, with any origin
     * @param random must not repeat the numbers of an earlier run of any node
     */
    public Replica(
            RaftConfig config,
            RaftStore store,
            Transport transport,
            ReplicatedMachine machine,
            LongSupplier clockMs,
            Random random) {
        this.config = config;
        this.store = store;
        this.clockMs = clockMs;
        this.random = random;
        long session = random.nextLong();
        links = new Links(config, transport, clockMs);
        seating = new Seating(config.self(), store);
        proposer = new Proposer(session, config.limits(), links, clockMs);
        applied = new AppliedLog(machine, proposer, config.limits().chunkBytes());
        discovery = new Discovery(config, session, links, clockMs);
        founding = new Founding(config, session, clockMs);
        handover = new Handover(links, clockMs);
        voterChanges = new VoterChanges(
                config.self(), applied, handover, new Replacements(links, machine::accepts), links, clockMs);
        peers = new PeerProgress(store, clockMs);
        log = new QuorumLog(clockMs);
        keepAlive = new KeepAlive(clockMs);
    }

    /** Loads the store. On return, a sole voter leads and has applied its whole log. */
    public void start() {
        RaftStore.Stored stored = seating.load();
        QuorumRecovery.requireFinished(stored);
        peers.load();
        if (stored.hardState().seat() != null) {
            enter(stored);
        }
        work();
    }

    public CompletableFuture<Long> propose(byte[] entry) {
        CompletableFuture<Long> outcome = new CompletableFuture<>();
        propose(entry, outcome);
        return outcome;
    }

    /** Takes an entry into the next group, which {@link #work} makes durable with one fsync. */
    public void propose(byte[] entry, CompletableFuture<Long> outcome) {
        proposer.propose(entry, outcome);
        tickAtMs = clockMs.getAsLong();
    }

    public CompletableFuture<Void> addVoter(int id, UUID directoryId) {
        return leading() ? voterChanges.add(consensus, feed, id, directoryId) : notLeader();
    }

    public CompletableFuture<Void> removeVoter(int id, UUID directoryId) {
        return leading() ? voterChanges.remove(consensus, id, directoryId) : notLeader();
    }

    public CompletableFuture<Void> resign() {
        boolean needed =
                consensus != null && consensus.isLeader() && !membership().isSoleVoter(config.self());
        return needed ? handover.begin() : CompletableFuture.completedFuture(null);
    }

    /** See {@link RaftLoop#abandonLeader}. */
    public void abandonLeader(int id) {
        Node leader = leader();
        if (leader == null || leader.id() != id || leader.sameAs(config.self())) {
            return;
        }
        if (consensus != null) {
            consensus.abandonLeader();
        } else {
            observer.abandonLeader();
        }
    }

    /**
     * Drops malformed bytes with a warning.
     *
     * @throws Superseded if the message shows that this node's group has been replaced
     * @throws RolledBack if the message proves that the store is an older copy
     */
    public void receive(byte[] message) {
        Envelope envelope;
        try {
            envelope = EnvelopeCodec.decode(message);
        } catch (Decoder.Malformed e) {
            log.dropped("The message is malformed: " + e.getMessage() + ".");
            return;
        }
        Node sender = envelope.sender();
        String conflict = links.conflict(envelope);
        if (conflict.isEmpty()) {
            links.heard(sender);
        } else if (envelope.message() instanceof Message.Status status) {
            if (state.seat() != null
                    && status.founders() != null
                    && Succession.supersedes(status.founders(), state.seat().founders())) {
                throw new Superseded(config.self(), sender, status.founders());
            }
            discovery.refused(conflict);
        } else if (state.seat() != null && Succession.recovered(state.seat().founders())) {
            log.dropped("Node " + sender.id() + " at " + sender.address() + " does not belong to the recovered cluster."
                    + " Stop it, and start it with empty directories unless it was named as a survivor.");
            if (!(envelope.message() instanceof Message.Probe)) {
                // An old majority has a leader and sends no probes.
                links.send(sender.address(), status(null));
            }
        } else {
            log.dropped(conflict);
        }
        if (envelope.message() instanceof Message.Probe probe) {
            onProbe(sender, probe, conflict.isEmpty());
        } else if (conflict.isEmpty() && envelope.message() instanceof Message.Status status) {
            onStatus(envelope, status);
        } else if (conflict.isEmpty() && envelope.groupId() != null) {
            dispatch(sender, envelope.message());
        }
    }

    /** Does everything that is due: appends, flushes, sends, applies, and completes futures. */
    public void work() {
        tickAtMs = clockMs.getAsLong() + TICK_MS;
        if (state.seat() == null) {
            founding.founders().map(seating::enter).ifPresent(this::enter);
        }
        if (observer != null) {
            admitIfAdded();
        }
        if (consensus != null) {
            guard.release();
            workAsMember();
            handover.transfer(consensus);
            replicate();
            guard.exchange();
        } else if (observer != null) {
            observer.work();
        }
        Node leader = leader();
        if (leader == null) {
            discovery.probeIfDue(membership());
        } else if (!leader.sameAs(config.self()) && currentTerm() == applied.term()) {
            proposer.forward(leader, applied.term());
        }
        if (state.seat() != null && savedIndex != applied.index()) {
            savedIndex = applied.index();
            store.saveApplied(savedIndex, applied.membership());
        }
        applied.endBatch();
        if (leading()) {
            feed.work();
            notifyRemoved();
        }
        announced = applied.membership();
        quorum = view();
        busyMsAtView = keepAlive.busyMs();
        log.observe(quorum);
        proposer.complete(quorum.problem());
        handover.complete(consensus);
        voterChanges.complete(leading() ? consensus.term() : -1);
    }

    /** Stores a snapshot if this is the only voter. Until its next entry, the store then survives the loss of any one file. */
    void snapshotIfSoleVoter() {
        if (leading() && membership().isSoleVoter(config.self())) {
            store.saveSnapshot(applied.snapshot());
        }
    }

    /** Call it every {@link KeepAlive#PERIOD_MS} on another thread than {@link #work}. */
    public void keepAlive() {
        keepAlive.repeatIfBusy();
    }

    /** The time on the injected clock at which {@link #work} is due if no input arrives. */
    public long nextDeadlineMs() {
        return consensus == null ? tickAtMs : Math.min(tickAtMs, consensus.nextDeadlineMs());
    }

    /** As of the last {@link #work}. */
    public Quorum quorum() {
        long busyMsBefore = busyMsAtView;
        Quorum last = quorum;
        if (last.leaderId() >= 0 || keepAlive.busyMs() - busyMsBefore < KeepAlive.PERIOD_MS) {
            return last;
        }
        // During a long replay the last view is stale, and its advice for a lost majority would be dangerous.
        return new Quorum(
                -1,
                "",
                last.term(),
                false,
                last.voter(),
                last.commitIndex(),
                last.voters(),
                last.learners(),
                List.of(),
                REPLAYING);
    }

    public long term() {
        return quorum.term();
    }

    public long appliedIndex() {
        return applied.index();
    }

    /** Whether a proposal is waiting for its outcome. */
    public boolean hasProposals() {
        return proposer.waiting() > 0;
    }

    /** Fails every open future with a message that begins with the cause. */
    public void stop(String cause) {
        quorum = new Quorum(
                -1, "", quorum.term(), false, quorum.voter(), quorum.commitIndex(), quorum.voters(), List.of(), cause);
        busyMsAtView = keepAlive.busyMs();
        proposer.stop(cause);
        voterChanges.stop(cause);
        handover.stop(cause);
    }

    private void enter(RaftStore.Stored stored) {
        Membership founders = stored.hardState().seat().founders();
        links.joined(founders.groupId());
        applied.begin(founders);
        stored.snapshot().ifPresent(applied::restore);
        takeSeat(stored);
    }

    private void takeSeat(RaftStore.Stored stored) {
        state = stored.hardState();
        savedIndex = -1;
        sequencer = null;
        feed = null;
        if (state.observer()) {
            consensus = null;
            guard = null;
            observer = new Observer(config.voterRole(), applied, links, clockMs, random.nextLong());
        } else {
            observer = null;
            consensus = new Consensus(config, store, stored, applied, keepAlive, clockMs, random);
            consensus.start();
            guard = new RollbackGuard(consensus, peers, applied, links, clockMs, random.nextLong());
            links.listen();
        }
    }

    /** An observer replays the log after every restart, so it also applies memberships that it has left since. */
    private void admitIfAdded() {
        applied.membership()
                .learner(config.self())
                .filter(this::isLaterSeat)
                .ifPresent(learner -> takeSeat(seating.admit(state, learner, applied.snapshot())));
    }

    private boolean isLaterSeat(Member self) {
        return self.generation() > state.seat().generation();
    }

    private RolledBack retire(String evidence) {
        seating.retire(state, new UUID(random.nextLong(), random.nextLong()));
        return new RolledBack(
                evidence + ", so this node's metadata directory is an older copy, and has forgotten votes or"
                        + " acknowledged entries. The node has discarded it, and rejoins under a new directory id.");
    }

    private void onProbe(Node sender, Message.Probe probe, boolean sameGroup) {
        if (sameGroup && probe.asksForProgress() && guard != null) {
            guard.onRequest(sender, probe);
            return;
        }
        if (sameGroup && probe.asksForProgress()) {
            // The members still count on a node at this address, which may know none of their addresses.
            discovery.remember(sender.address());
        }
        // A refused node gets a response too, so that it can report the conflict.
        links.send(sender.address(), status(probe));
    }

    private void onStatus(Envelope envelope, Message.Status status) {
        discovery.receive(envelope.sender(), status);
        if (guard != null) {
            guard.onStatus(envelope.sender(), status);
        }
        if (status.founders() == null) {
            founding.receive(envelope, status);
            return;
        }
        if (state.seat() == null) {
            enter(seating.enter(status.founders()));
        }
        // Only a learner that has stored its seat is promoted.
        if (status.applied().voter(config.self()).filter(this::isLaterSeat).isPresent()) {
            throw retire("Node " + envelope.sender().id() + " knows this node as a voter");
        }
        // The entry that added this member is committed, so a later committed membership without it is its removal.
        if (consensus != null
                && status.applied().index() > consensus.self().generation()
                && !status.applied().contains(consensus.self())) {
            takeSeat(seating.dismiss(consensus.hardState()));
        }
        if (observer != null) {
            observer.receive(envelope.sender(), status);
        }
    }

    private void dispatch(Node sender, Message message) {
        if (message instanceof Message.Replication replication && consensus != null) {
            guard.receive(sender, replication.message());
            updateLeadership();
        } else if (message instanceof Message.ProgressReport report && consensus != null) {
            if (!guard.onReport(sender, report)) {
                throw retire("Node " + sender.id() + " has seen this node in a later state");
            }
            updateLeadership();
        } else if (message instanceof Message.Entries entries && observer != null) {
            observer.receive(sender, entries);
        } else if (message instanceof Message.Chunk chunk && observer != null) {
            observer.receive(sender, chunk);
        } else if (message instanceof Message.Forward forward && leading()) {
            sequencer.receive(forward);
        } else if (message instanceof Message.Leave leave && leading()) {
            voterChanges.receive(consensus, sender, leave);
        } else if (message instanceof Message.Fetch fetch && leading()) {
            feed.receive(sender, fetch);
        } else if (message instanceof Message.Fetch) {
            links.send(sender, status(null));
        }
    }

    private void workAsMember() {
        if (!leading()) {
            replicate();
        }
        if (leading()) {
            voterChanges.lead(consensus, feed);
            // A sole voter commits at once, which makes room for further proposals.
            while (leading() && proposer.submit(sequencer)) {
                replicate();
            }
        } else if (!consensus.isLeader()) {
            voterChanges.follow(consensus);
        }
    }

    private void replicate() {
        List<ConsensusMessage> messages = consensus.work();
        keepAlive.onLeadership(consensus.term(), consensus.leader() != null);
        for (ConsensusMessage message : messages) {
            Runnable send =
                    links.prepare(links.current(message.target().node()).address(), new Message.Replication(message));
            send.run();
            keepAlive.onSent(message, send);
        }
        updateLeadership();
    }

    private void updateLeadership() {
        if (sequencer != null && !leading()) {
            Message.Status status = status(null);
            feed.observers().forEach(peer -> links.send(peer.node(), status));
            sequencer = null;
            feed = null;
        }
        if (sequencer == null && consensus.isLeader() && consensus.term() == applied.term()) {
            sequencer = new Sequencer(consensus, handover::active);
            feed = new Feed(consensus.term(), applied, links, config.limits().chunkBytes(), clockMs);
        }
    }

    /** MicroRaft stops sending to a removed member, which would otherwise find out only after its heartbeat timeout. */
    private void notifyRemoved() {
        Membership current = applied.membership();
        if (announced != null && announced.index() != current.index()) {
            announced
                    .members()
                    .filter(member -> !current.contains(member))
                    .forEach(member -> links.send(member.node(), status(null)));
        }
    }

    private boolean leading() {
        return sequencer != null && consensus.isLeader() && consensus.term() == sequencer.term();
    }

    private Node leader() {
        if (consensus != null) {
            return consensus.leader() == null
                    ? null
                    : links.current(consensus.leader().node());
        }
        return observer == null || observer.leader() == null ? null : links.current(observer.leader());
    }

    private long currentTerm() {
        if (consensus != null) {
            return consensus.term();
        }
        return observer == null ? 0 : observer.term();
    }

    /** Null while the node belongs to no group. */
    private Membership membership() {
        return consensus != null ? consensus.membership() : applied.membership();
    }

    private Message.Status status(Message.Probe probe) {
        Membership founders = state.seat() == null ? null : state.seat().founders();
        // A new leader is announced once it can serve observers.
        Node leader = consensus != null && consensus.isLeader() && !leading() ? null : leader();
        return new Message.Status(probe, currentTerm(), leader, founders, applied.membership(), founding.list());
    }

    private CompletableFuture<Void> notLeader() {
        return CompletableFuture.failedFuture(new ProposalFailed(
                Reason.NOT_LEADER, "Node " + config.self().id() + " is not the leader of the metadata quorum."));
    }

    private Quorum view() {
        Membership membership = membership();
        List<Quorum.Peer> observers = !leading()
                ? List.of()
                : feed.observers().stream()
                        .filter(peer -> membership.voter(peer.node()).isEmpty())
                        .toList();
        Node leader = leader();
        return new Quorum(
                leader == null ? -1 : leader.id(),
                leader == null ? "" : leader.address(),
                currentTerm(),
                leading(),
                consensus != null && membership.voter(config.self()).isPresent(),
                observer != null ? observer.commitIndex() : applied.index(),
                membership == null ? List.of() : view(membership.voters()),
                membership == null ? List.of() : view(membership.learners()),
                observers,
                leader == null ? problem(membership) : "");
    }

    private List<Quorum.Peer> view(List<Member> members) {
        return members.stream()
                .map(member -> new Quorum.Peer(
                        links.current(member.node()),
                        consensus == null ? -1 : consensus.matchIndex(member),
                        links.silentMs(member.node())))
                .toList();
    }

    /** The text is composed at most once per tick. */
    private String problem(Membership membership) {
        long now = clockMs.getAsLong();
        if (problem == null || now - problemMs >= TICK_MS) {
            problem = describeProblem(membership);
            problemMs = now;
        }
        return problem;
    }

    private String describeProblem(Membership membership) {
        if (!discovery.conflict().isEmpty()) {
            return discovery.conflict();
        }
        if (observer != null) {
            return discovery.observerProblem(membership);
        }
        return membership == null && !founding.list().isEmpty() ? founding.problem() : discovery.problem(membership);
    }
}
