package io.kagami.raft.consensus;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.core.Snapshot;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RestoredRaftState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Converts between this module's values and MicroRaft's model objects. */
final class Models {
    static final RaftModelFactory FACTORY = new DefaultRaftModelFactory();

    /** The envelope of a message names the group, so MicroRaft's own group id is a constant. */
    static final String GROUP = "metadata";

    /** The operation of every entry that is not a membership change. */
    @SuppressWarnings("ArrayRecordComponent")
    record Operation(Entry.Kind kind, byte[] data) {}

    private Models() {}

    static Entry entry(LogEntry entry) {
        if (entry.getOperation() instanceof Operation operation) {
            return new Entry(entry.getIndex(), entry.getTerm(), operation.kind(), operation.data());
        }
        UpdateRaftGroupMembersOp update = (UpdateRaftGroupMembersOp) entry.getOperation();
        MembershipChange.Step step =
                switch (update.getMode()) {
                    case ADD_LEARNER -> MembershipChange.Step.ADD_LEARNER;
                    case ADD_OR_PROMOTE_TO_FOLLOWER -> MembershipChange.Step.PROMOTE;
                    case REMOVE_MEMBER -> MembershipChange.Step.REMOVE;
                };
        Membership result = membership(entry.getIndex(), update.getMembers(), update.getVotingMembers());
        byte[] data = new MembershipChange(step, Endpoint.member(update.getEndpoint()), result).encode();
        return new Entry(entry.getIndex(), entry.getTerm(), Entry.Kind.MEMBERSHIP, data);
    }

    static LogEntry logEntry(Entry entry) {
        Object operation = entry.kind() == Entry.Kind.MEMBERSHIP
                ? update(MembershipChange.of(entry))
                : new Operation(entry.kind(), entry.data());
        return FACTORY.createLogEntryBuilder()
                .setIndex(entry.index())
                .setTerm(Math.toIntExact(entry.term()))
                .setOperation(operation)
                .build();
    }

    static MembershipChangeMode mode(MembershipChange.Step step) {
        return switch (step) {
            case ADD_LEARNER -> MembershipChangeMode.ADD_LEARNER;
            case PROMOTE -> MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
            case REMOVE -> MembershipChangeMode.REMOVE_MEMBER;
        };
    }

    static Membership membership(RaftGroupMembersView view) {
        return membership(view.getLogIndex(), view.getMembers(), view.getVotingMembers());
    }

    static Membership membership(long index, Collection<RaftEndpoint> members, Collection<RaftEndpoint> voting) {
        List<Member> voters = new ArrayList<>();
        List<Member> learners = new ArrayList<>();
        for (RaftEndpoint endpoint : members) {
            (voting.contains(endpoint) ? voters : learners).add(Endpoint.member(endpoint));
        }
        return new Membership(index, voters, learners);
    }

    static RaftGroupMembersView view(long index, Membership membership) {
        return FACTORY.createRaftGroupMembersViewBuilder()
                .setLogIndex(index)
                .setMembers(endpoints(membership.members()))
                .setVotingMembers(endpoints(membership.voters().stream()))
                .build();
    }

    static SnapshotChunk chunk(
            long index, int term, RaftGroupMembersView view, int number, int count, ByteBuffer bytes) {
        return FACTORY.createSnapshotChunkBuilder()
                .setIndex(index)
                .setTerm(term)
                .setGroupMembersView(view)
                .setSnapshotChunkIndex(number)
                .setSnapshotChunkCount(count)
                .setOperation(bytes)
                .build();
    }

    /**
     * The initial members and the voting flag are taken from the snapshot. If they differed from it, MicroRaft would call its store
     * before it has one.
     */
    static RestoredRaftState restored(
            Member self, HardState state, Snapshot snapshotOrNull, List<Entry> entries, int chunkBytes) {
        Membership base = snapshotOrNull == null ? state.seat().founders() : snapshotOrNull.membership();
        return new RestoredRaftState(
                FACTORY.createRaftEndpointPersistentStateBuilder()
                        .setLocalEndpoint(new Endpoint(self))
                        .setVoting(base.voters().stream().anyMatch(self::sameAs))
                        .build(),
                view(0, base),
                FACTORY.createRaftTermPersistentStateBuilder()
                        .setTerm(Math.toIntExact(state.term()))
                        .setVotedFor(state.votedFor() == null ? null : new Endpoint(state.votedFor()))
                        .build(),
                snapshotOrNull == null ? null : snapshotEntry(snapshotOrNull, chunkBytes),
                entries.stream().map(Models::logEntry).toList());
    }

    private static SnapshotEntry snapshotEntry(Snapshot snapshot, int chunkBytes) {
        int term = Math.toIntExact(snapshot.term());
        RaftGroupMembersView view = view(snapshot.membership().index(), snapshot.membership());
        List<ByteBuffer> parts = snapshot.chunks(chunkBytes);
        List<SnapshotChunk> chunks = new ArrayList<>();
        for (ByteBuffer part : parts) {
            chunks.add(chunk(snapshot.index(), term, view, chunks.size(), parts.size(), part));
        }
        return FACTORY.createSnapshotEntryBuilder()
                .setIndex(snapshot.index())
                .setTerm(term)
                .setGroupMembersView(view)
                .setSnapshotChunks(chunks)
                .build();
    }

    private static UpdateRaftGroupMembersOp update(MembershipChange change) {
        return FACTORY.createUpdateRaftGroupMembersOpBuilder()
                .setMode(mode(change.step()))
                .setEndpoint(new Endpoint(change.member()))
                .setMembers(endpoints(change.result().members()))
                .setVotingMembers(endpoints(change.result().voters().stream()))
                .build();
    }

    private static List<RaftEndpoint> endpoints(Stream<Member> members) {
        return members.<RaftEndpoint>map(Endpoint::new).toList();
    }
}
