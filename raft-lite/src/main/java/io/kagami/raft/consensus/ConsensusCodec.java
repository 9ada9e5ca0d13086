package io.kagami.raft.consensus;

import static io.kagami.raft.consensus.Models.FACTORY;
import static io.kagami.raft.consensus.Models.GROUP;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes MicroRaft's ten messages as {@code member sender | int64 term | int8 type | fields}. Query sequence numbers are left out,
 * because this module runs no queries.
 */
final class ConsensusCodec {
    private static final int APPEND = 0;
    private static final int APPEND_SUCCESS = 1;
    private static final int APPEND_FAILURE = 2;
    private static final int SNAPSHOT = 3;
    private static final int SNAPSHOT_RESPONSE = 4;
    private static final int PRE_VOTE = 5;
    private static final int PRE_VOTE_RESPONSE = 6;
    private static final int VOTE = 7;
    private static final int VOTE_RESPONSE = 8;
    private static final int TRIGGER_ELECTION = 9;

    /** MicroRaft allocates memory for every announced chunk. */
    private static final int CHUNKS_MAX = 1 << 16;

    private ConsensusCodec() {}

    static void write(Encoder out, RaftMessage message, int entryBytesMax) {
        Endpoint.member(message.getSender()).write(out);
        out.int64(message.getTerm());
        if (message instanceof AppendEntriesRequest m) {
            out.int8(APPEND).int64(m.getPreviousLogIndex()).int64(m.getPreviousLogTerm());
            out.list(prefix(m.getLogEntries(), entryBytesMax), Entry::write);
            out.int64(m.getCommitIndex()).int64(m.getFlowControlSequenceNumber());
        } else if (message instanceof AppendEntriesSuccessResponse m) {
            out.int8(APPEND_SUCCESS).int64(m.getLastLogIndex()).int64(m.getFlowControlSequenceNumber());
        } else if (message instanceof AppendEntriesFailureResponse m) {
            out.int8(APPEND_FAILURE).int64(m.getExpectedNextIndex()).int64(m.getFlowControlSequenceNumber());
        } else if (message instanceof InstallSnapshotRequest m) {
            out.int8(SNAPSHOT).int64(m.getSnapshotIndex()).int64(m.getSnapshotTerm());
            Models.membership(m.getGroupMembersView()).write(out.int32(m.getTotalSnapshotChunkCount()));
            out.optional(m.getSnapshotChunk(), (chunk, to) -> to.int32(chunk.getSnapshotChunkIndex())
                    .bytes((ByteBuffer) chunk.getOperation()));
            out.int64(m.getFlowControlSequenceNumber());
        } else if (message instanceof InstallSnapshotResponse m) {
            out.int8(SNAPSHOT_RESPONSE).int64(m.getSnapshotIndex()).int32(m.getRequestedSnapshotChunkIndex());
            out.int64(m.getFlowControlSequenceNumber());
        } else if (message instanceof PreVoteRequest m) {
            out.int8(PRE_VOTE).int64(m.getLastLogIndex()).int64(m.getLastLogTerm());
        } else if (message instanceof PreVoteResponse m) {
            out.int8(PRE_VOTE_RESPONSE).bool(m.isGranted());
        } else if (message instanceof VoteRequest m) {
            out.int8(VOTE).int64(m.getLastLogIndex()).int64(m.getLastLogTerm()).bool(m.isSticky());
        } else if (message instanceof VoteResponse m) {
            out.int8(VOTE_RESPONSE).bool(m.isGranted());
        } else {
            TriggerLeaderElectionRequest m = (TriggerLeaderElectionRequest) message;
            out.int8(TRIGGER_ELECTION).int64(m.getLastLogIndex()).int64(m.getLastLogTerm());
        }
    }

    static RaftMessage read(Decoder in) {
        Endpoint sender = new Endpoint(Member.read(in));
        int term = in.term();
        int type = in.int8();
        return switch (type) {
            case APPEND -> readAppend(in, sender, term);
            case APPEND_SUCCESS ->
                FACTORY.createAppendEntriesSuccessResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(in.natural())
                        .setFlowControlSequenceNumber(in.natural())
                        .build();
            case APPEND_FAILURE ->
                FACTORY.createAppendEntriesFailureResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setExpectedNextIndex(in.natural())
                        .setFlowControlSequenceNumber(in.natural())
                        .build();
            case SNAPSHOT -> readSnapshot(in, sender, term);
            case SNAPSHOT_RESPONSE ->
                FACTORY.createInstallSnapshotResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setSnapshotIndex(in.natural())
                        .setRequestedSnapshotChunkIndex(in.count())
                        .setFlowControlSequenceNumber(in.natural())
                        .build();
            case PRE_VOTE ->
                FACTORY.createPreVoteRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(in.natural())
                        .setLastLogTerm(in.term())
                        .build();
            case PRE_VOTE_RESPONSE ->
                FACTORY.createPreVoteResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.bool())
                        .build();
            case VOTE ->
                FACTORY.createVoteRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(in.natural())
                        .setLastLogTerm(in.term())
                        .setSticky(in.bool())
                        .build();
            case VOTE_RESPONSE ->
                FACTORY.createVoteResponseBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(in.bool())
                        .build();
            case TRIGGER_ELECTION ->
                FACTORY.createTriggerLeaderElectionRequestBuilder()
                        .setGroupId(GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(in.natural())
                        .setLastLogTerm(in.term())
                        .build();
            default -> throw new Decoder.Malformed("unknown consensus message type " + type);
        };
    }

    private static List<Entry> prefix(List<LogEntry> entries, int bytesMax) {
        List<Entry> prefix = new ArrayList<>();
        long bytes = 0;
        for (LogEntry logEntry : entries) {
            Entry entry = Models.entry(logEntry);
            bytes += Entry.HEADER_BYTES + entry.sizeInBytes();
            if (bytes > bytesMax && !prefix.isEmpty()) {
                break;
            }
            prefix.add(entry);
        }
        return prefix;
    }

    private static RaftMessage readAppend(Decoder in, Endpoint sender, int term) {
        long previousIndex = in.natural();
        int previousTerm = in.term();
        List<Entry> entries = Entry.readAll(in);
        Decoder.require(
                entries.isEmpty() || entries.get(0).index() == previousIndex + 1,
                "entries do not follow the previous index");
        return FACTORY.createAppendEntriesRequestBuilder()
                .setGroupId(GROUP)
                .setSender(sender)
                .setTerm(term)
                .setPreviousLogIndex(previousIndex)
                .setPreviousLogTerm(previousTerm)
                .setLogEntries(entries.stream().map(Models::logEntry).toList())
                .setCommitIndex(in.natural())
                .setFlowControlSequenceNumber(in.natural())
                .build();
    }

    private static RaftMessage readSnapshot(Decoder in, Endpoint sender, int term) {
        long index = in.natural();
        int snapshotTerm = in.term();
        int count = in.count();
        Decoder.require(count >= 1 && count <= CHUNKS_MAX, "the number of chunks is out of range");
        Membership membership = Membership.read(in);
        RaftGroupMembersView view = Models.view(membership.index(), membership);
        SnapshotChunk chunk = in.optional(
                from -> Models.chunk(index, snapshotTerm, view, from.count(), count, ByteBuffer.wrap(from.bytes())));
        return FACTORY.createInstallSnapshotRequestBuilder()
                .setGroupId(GROUP)
                .setSender(sender)
                .setTerm(term)
                .setSenderLeader(true)
                .setSnapshottedMembers(List.of(sender))
                .setSnapshotIndex(index)
                .setSnapshotTerm(snapshotTerm)
                .setTotalSnapshotChunkCount(count)
                .setGroupMembersView(view)
                .setSnapshotChunk(chunk)
                .setFlowControlSequenceNumber(in.natural())
                .build();
    }
}
