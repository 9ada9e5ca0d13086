package io.kagami.raft.consensus;

import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.core.Progress;
import io.kagami.raft.store.RaftStore;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.exception.RaftException;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.FollowerState;
import io.microraft.impl.state.RaftGroupMembersState;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.PreVoteTask;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * One member's MicroRaft node. Every call runs to completion on the caller's thread, and whatever it throws leaves the node unusable.
 * Messages leave only through {@link #work}, after the log has been flushed.
 */
public final class Consensus {
    private static final int HEARTBEAT_PERIOD_SECONDS = 1;
    private static final int REPORT_PERIOD_SECONDS = 3600;

    /** The time in which the other voters are expected to abandon the same leader. */
    private static final long FIRST_TURN_MS = 25;

    private static final long TURN_MS = 100;
    /** Room in MicroRaft's fixed-size log that proposals cannot take, for the first entries of terms and for membership changes. */
    private static final int RESERVED_ENTRIES = 1024;

    private final Member self;
    private final RaftConfig.Limits limits;
    private final FailureLatch latch = new FailureLatch();
    private final List<ConsensusMessage> outbox = new ArrayList<>();
    private final LongSupplier clockMs;
    private final MonotonicClock heartbeatClock;
    private final ElectionTimer election;
    private final InlineExecutor executor;
    private final StoreAdapter store;
    private final MachineAdapter machine;
    private final RaftNodeImpl node;
    private final RaftState state;
    private final RingHead ringHead;
    private final Inbound inbound;
    private RaftGroupMembersState convertedMembers;
    private Membership membership;

    /**
     * Builds the node from what its store holds.
     *
     * @param stored of a member; its snapshot has a membership and has been applied already
     */
    public Consensus(
            RaftConfig config,
            RaftStore raftStore,
            RaftStore.Stored stored,
            Applier applier,
            KeepAlive keepAlive,
            LongSupplier clockMs,
            Random random) {
        self = new Member(config.self(), stored.hardState().seat().generation());
        limits = config.limits();
        this.clockMs = clockMs;
        heartbeatClock = new MonotonicClock(keepAlive::listeningMs);
        election = new ElectionTimer(config.timeouts(), random);
        executor = new InlineExecutor(clockMs, election, latch);
        store = new StoreAdapter(raftStore, stored.hardState(), latch, clockMs);
        machine = new MachineAdapter(applier, store, () -> state().log(), limits, latch, keepAlive);
        node = (RaftNodeImpl) RaftNode.newBuilder()
                .setGroupId(Models.GROUP)
                .setRestoredState(Models.restored(
                        self,
                        stored.hardState(),
                        stored.snapshot().orElse(null),
                        stored.entries(),
                        limits.chunkBytes()))
                .setConfig(settings(limits, config.timeouts(), stored.entries().size()))
                .setModelFactory(Models.FACTORY)
                .setExecutor(executor)
                .setStore(store)
                .setStateMachine(machine)
                .setTransport(new Outbound())
                .setRaftNodeReportListener(report -> latch.run(this::onReport))
                .setClock(heartbeatClock)
                .setRandom(random)
                .build();
        state = node.state();
        ringHead = new RingHead(state.log());
        inbound = new Inbound(node);
    }

    private static io.microraft.RaftConfig settings(
            RaftConfig.Limits limits, RaftConfig.Timeouts timeouts, int storedEntries) {
        return io.microraft.RaftConfig.newBuilder()
                .setLeaderHeartbeatPeriodSecs(HEARTBEAT_PERIOD_SECONDS)
                .setLeaderHeartbeatTimeoutSecs(
                        Math.max(2 * HEARTBEAT_PERIOD_SECONDS, (timeouts.fetchMs() + 999L) / 1000))
                .setLeaderElectionTimeoutMillis(timeouts.electionMs())
                .setCommitCountToTakeSnapshot(limits.snapshotEntries())
                .setMaxPendingLogEntryCount(limits.queuedProposalsMax() + storedEntries + RESERVED_ENTRIES)
                .setTransferSnapshotsFromFollowersEnabled(false)
                .setRaftNodeReportPublishPeriodSecs(REPORT_PERIOD_SECONDS)
                .build();
    }

    /** A sole voter is the leader on return. */
    public void start() {
        CompletableFuture<?> started = node.start();
        latch.rethrow();
        started.join();
        if (!isLeader() && membership().isSoleVoter(self.node())) {
            // After any membership change, MicroRaft would do the same only at its first heartbeat.
            run(node::toSingletonLeader);
        }
        settle();
    }

    /** Drops a message that is addressed to another node or to another membership of this node. */
    public void receive(ConsensusMessage message) {
        if (message.target().sameAs(self)) {
            for (RaftMessage prepared : inbound.prepare(message)) {
                run(() -> node.handle(prepared));
            }
        }
    }

    /** Runs the tasks that are due, flushes the log, and returns the messages that may now be sent. */
    public List<ConsensusMessage> work() {
        do {
            while (executor.hasDueTask()) {
                run(executor::runNext);
            }
        } while (snapshotIfDue());
        store.flush();
        election.onFlushed(clockMs.getAsLong(), store.hardStateFlushMs());
        List<ConsensusMessage> messages = List.copyOf(outbox);
        outbox.clear();
        return messages;
    }

    public long nextDeadlineMs() {
        return executor.nextDeadlineMs();
    }

    /** Appends a proposal as the leader; false if the log takes none now. */
    public boolean append(byte[] proposal) {
        return lastIndex() - commitIndex() < limits.queuedProposalsMax()
                && accepted(node.replicate(new Models.Operation(Entry.Kind.PROPOSAL, proposal)));
    }

    /**
     * Appends a membership change as the leader; false if the log takes none now.
     *
     * <p>The leader must not remove itself. MicroRaft 0.9 lets a node whose log holds its own removal stand for election and count its
     * own vote, which can give a term two leaders. A follower never receives its own removal.
     */
    public boolean change(MembershipChange.Step step, Member member) {
        if (member.sameAs(self)) {
            throw new IllegalArgumentException("a leader must not change its own membership");
        }
        long current = state.committedGroupMembers().getLogIndex();
        return state.leadershipTransferState() == null
                && accepted(node.changeMembership(new Endpoint(member), Models.mode(step), current));
    }

    /** Asks a voter that has the whole log to start an election, unless such a request is still open. */
    public void transferLeadership(Member voter) {
        if (state.leadershipTransferState() == null) {
            accepted(node.transferLeadership(new Endpoint(voter)));
        }
    }

    /** Gives up the leadership without a successor. */
    public void stepDown() {
        run(() -> node.toFollower(state.term()));
    }

    /** On a follower: acts as if the leader's heartbeats had timed out. The voters stand in turns by ID, so that they do not split the vote. */
    public void abandonLeader() {
        Member leader = leader();
        heartbeatClock.skip(TimeUnit.SECONDS.toMillis(node.getConfig().getLeaderHeartbeatTimeoutSecs()));
        run(() -> node.leader(null));
        if (state.role() == RaftRole.FOLLOWER && state.leaderElectionQuorumSize() > 1) {
            long turn = membership().voters().stream()
                    .filter(voter -> !voter.sameAs(leader)
                            && voter.node().id() < self.node().id())
                    .count();
            executor.schedule(
                    new PreVoteTask(node, state.term()), FIRST_TURN_MS + turn * TURN_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Moves to a later term without a vote. */
    public void enterTerm(long term) {
        run(() -> node.toFollower(Math.toIntExact(term)));
    }

    /** This member's progress, which is durable directly after {@link #work}. */
    public Progress progress() {
        return ProgressRules.own(self, state);
    }

    /** What a message proves about its sender's store. */
    public Optional<Progress> senderProgress(ConsensusMessage message) {
        return ProgressRules.ofSender(message, state);
    }

    /** Whether this member lacks a term, a vote or an entry that another node has seen it hold. */
    public boolean hasForgotten(Progress seen) {
        return ProgressRules.forgotten(seen, self, state);
    }

    public Member self() {
        return self;
    }

    public HardState hardState() {
        return store.hardState();
    }

    public long term() {
        return state.term();
    }

    /** Null if unknown. */
    public Member leader() {
        return Endpoint.member(state.leader());
    }

    public boolean isLeader() {
        return state.leaderState() != null;
    }

    public long commitIndex() {
        return state.commitIndex();
    }

    public long lastIndex() {
        return state.log().lastLogOrSnapshotIndex();
    }

    /** The latest membership in the log, committed or not. */
    public Membership membership() {
        RaftGroupMembersState members = state.effectiveGroupMembers();
        if (!members.equals(convertedMembers)) {
            convertedMembers = members;
            membership = Models.membership(members.getLogIndex(), members.getMembers(), members.getVotingMembers());
        }
        return membership;
    }

    /** The last index that the leader knows a member to have; -1 if this node does not know. */
    public long matchIndex(Member member) {
        if (member.sameAs(self)) {
            return lastIndex();
        }
        FollowerState follower = isLeader() ? state.leaderState().getFollowerStateOrNull(new Endpoint(member)) : null;
        return follower == null || follower.matchIndex() == 0 ? -1 : follower.matchIndex();
    }

    private RaftState state() {
        return state;
    }

    /** MicroRaft publishes a report directly after it has taken or installed a snapshot. */
    private void onReport() {
        ringHead.correct();
    }

    private boolean snapshotIfDue() {
        // MicroRaft asserts that a candidate takes no snapshot.
        if (!machine.snapshotDue() || state.role() == RaftRole.CANDIDATE) {
            return false;
        }
        CompletableFuture<?> taken = node.takeSnapshot();
        settle();
        taken.join();
        return true;
    }

    private boolean accepted(CompletableFuture<?> outcome) {
        settle();
        Throwable failure = outcome.handle((result, thrown) -> thrown).getNow(null);
        // MicroRaft refuses with subclasses, and wraps its own exceptions in the base class.
        if (failure != null && failure.getClass() == RaftException.class && failure.getCause() != null) {
            throw new IllegalStateException("MicroRaft failed to change its log", failure);
        }
        return failure == null;
    }

    private void run(Runnable call) {
        try {
            call.run();
        } finally {
            // The original failure is more useful than MicroRaft's wrapper.
            latch.rethrow();
        }
        settle();
    }

    /** Follows every call into MicroRaft. */
    private void settle() {
        latch.rethrow();
        if (node.getStatus() == RaftNodeStatus.TERMINATED) {
            throw new IllegalStateException("MicroRaft has terminated; its log messages give the cause");
        }
        if (state.leader() != null) {
            election.reset();
        } else if (state.role() == RaftRole.CANDIDATE && !election.electionOpen()) {
            // MicroRaft starts an election from within other tasks, where it still only logs an exception.
            throw new IllegalStateException("MicroRaft failed to start an election; its log messages give the cause");
        }
        machine.applyUpTo(state.lastApplied());
    }

    private final class Outbound implements Transport {
        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            // A former leader's chunks could be mixed with the current leader's, whose snapshot may be encoded
            // differently.
            if (!(message instanceof InstallSnapshotRequest request) || request.isSenderLeader()) {
                latch.run(() -> outbox.add(new ConsensusMessage(Endpoint.member(target), lastIndex(), message)));
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }
    }
}
