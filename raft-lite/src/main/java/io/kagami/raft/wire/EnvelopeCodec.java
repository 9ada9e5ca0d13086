package io.kagami.raft.wire;

import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Progress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/** Encodes an envelope as {@code int8 version | node | optional group id | optional cluster id | int8 type | fields | int32 CRC-32C}. */
public final class EnvelopeCodec {
    private static final int VERSION = 1;

    private static final int REPLICATION = 0;
    private static final int PROBE = 1;
    private static final int STATUS = 2;
    private static final int FETCH = 3;
    private static final int ENTRIES = 4;
    private static final int CHUNK = 5;
    private static final int FORWARD = 6;
    private static final int LEAVE = 7;
    private static final int PROGRESS_REPORT = 8;

    private EnvelopeCodec() {}

    /** A replication message is trimmed to {@code entryBytesMax} of log entries, but keeps at least one. */
    public static byte[] encode(Envelope envelope, int entryBytesMax) {
        Encoder out = new Encoder().int8(VERSION).node(envelope.sender());
        out.optional(envelope.groupId(), (id, to) -> to.uuid(id));
        out.optional(envelope.clusterId(), (id, to) -> to.string(id));
        Message message = envelope.message();
        if (message instanceof Message.Replication m) {
            m.message().write(out.int8(REPLICATION), entryBytesMax);
        } else if (message instanceof Message.Probe m) {
            writeProbe(m, out.int8(PROBE));
        } else if (message instanceof Message.Status m) {
            out.int8(STATUS).optional(m.probe(), EnvelopeCodec::writeProbe).int64(m.term());
            out.optional(m.leader(), (node, to) -> to.node(node));
            out.optional(m.founders(), Membership::write).optional(m.applied(), Membership::write);
            out.list(m.foundingList().entrySet(), (voter, to) -> to.int32(voter.getKey())
                    .string(voter.getValue()));
        } else if (message instanceof Message.Fetch m) {
            out.int8(FETCH).int64(m.request()).bool(m.voterRole()).int64(m.appliedIndex());
            out.int64(m.snapshotIndex()).int32(m.chunk());
        } else if (message instanceof Message.Entries m) {
            out.int8(ENTRIES).int64(m.request()).int64(m.term()).int64(m.commitIndex());
            out.list(m.entries(), Entry::write);
        } else if (message instanceof Message.Chunk m) {
            out.int8(CHUNK).int64(m.request()).int64(m.term());
            m.membership().write(out.int64(m.snapshotIndex()).int64(m.snapshotTerm()));
            out.int32(m.number()).int32(m.count()).bytes(m.bytes());
        } else if (message instanceof Message.Forward m) {
            out.int8(FORWARD).int64(m.term()).int64(m.session());
            out.int64(m.oldestNumber()).int64(m.firstNumber()).list(m.commands(), (bytes, to) -> to.bytes(bytes));
        } else if (message instanceof Message.ProgressReport m) {
            writeProbe(m.probe(), out.int8(PROGRESS_REPORT));
            m.sender().write(out);
            out.optional(m.requester(), Progress::write).int64(m.membershipIndex());
            out.optional(m.pairedWith(), Member::write);
        } else {
            out.int8(LEAVE).int64(((Message.Leave) message).generation());
        }
        return out.toArrayWithChecksum();
    }

    /** @throws Decoder.Malformed if the bytes are not an envelope of a known version */
    public static Envelope decode(byte[] bytes) {
        Decoder in = Decoder.checked(bytes);
        int version = in.int8();
        Decoder.require(version == VERSION, "unknown message version " + version);
        Envelope envelope =
                new Envelope(in.node(), in.optional(Decoder::uuid), in.optional(Decoder::string), readMessage(in));
        in.end();
        return envelope;
    }

    private static Message readMessage(Decoder in) {
        int type = in.int8();
        return switch (type) {
            case REPLICATION -> new Message.Replication(ConsensusMessage.read(in));
            case PROBE -> readProbe(in);
            case STATUS -> readStatus(in);
            case FETCH -> new Message.Fetch(in.int64(), in.bool(), in.natural(), in.natural(), in.count());
            case ENTRIES -> new Message.Entries(in.int64(), in.term(), in.natural(), Entry.readAll(in));
            case CHUNK ->
                new Message.Chunk(
                        in.int64(),
                        in.term(),
                        in.natural(),
                        in.term(),
                        Membership.read(in),
                        in.count(),
                        in.count(),
                        ByteBuffer.wrap(in.bytes()));
            case FORWARD ->
                new Message.Forward(in.term(), in.int64(), in.natural(), in.natural(), in.list(Decoder::bytes));
            case LEAVE -> new Message.Leave(in.natural());
            case PROGRESS_REPORT ->
                new Message.ProgressReport(
                        readProbe(in),
                        Progress.read(in),
                        in.optional(Progress::read),
                        in.natural(),
                        in.optional(Member::read));
            default -> throw new Decoder.Malformed("unknown message type " + type);
        };
    }

    private static void writeProbe(Message.Probe probe, Encoder out) {
        out.int64(probe.session()).int64(probe.sentMs());
    }

    private static Message.Probe readProbe(Decoder in) {
        return new Message.Probe(in.int64(), in.int64());
    }

    private static Message.Status readStatus(Decoder in) {
        Message.Status status = new Message.Status(
                in.optional(EnvelopeCodec::readProbe),
                in.term(),
                in.optional(Decoder::node),
                in.optional(Membership::read),
                in.optional(Membership::read),
                readFoundingList(in));
        Decoder.require((status.founders() == null) == (status.applied() == null), "a status is incomplete");
        return status;
    }

    private static Map<Integer, String> readFoundingList(Decoder in) {
        Map<Integer, String> voters = new TreeMap<>();
        for (int left = in.count(); left > 0; left--) {
            voters.put(in.int32(), in.string());
        }
        return voters;
    }
}
