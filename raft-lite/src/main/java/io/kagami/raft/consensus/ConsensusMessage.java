package io.kagami.raft.consensus;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Member;
import io.microraft.model.message.RaftMessage;

/** One of MicroRaft's messages on its way to a member. */
public final class ConsensusMessage {
    private final Member target;
    private final long senderLastIndex;
    private final RaftMessage body;

    ConsensusMessage(Member target, long senderLastIndex, RaftMessage body) {
        this.target = target;
        this.senderLastIndex = senderLastIndex;
        this.body = body;
    }

    public static ConsensusMessage read(Decoder in) {
        return new ConsensusMessage(Member.read(in), in.natural(), ConsensusCodec.read(in));
    }

    /** Writes only as many log entries as fit into {@code entryBytesMax}, but at least one. */
    public void write(Encoder out, int entryBytesMax) {
        target.write(out);
        ConsensusCodec.write(out.int64(senderLastIndex), body, entryBytesMax);
    }

    public Member target() {
        return target;
    }

    long senderLastIndex() {
        return senderLastIndex;
    }

    RaftMessage body() {
        return body;
    }

    @Override
    public String toString() {
        return body.toString();
    }
}
