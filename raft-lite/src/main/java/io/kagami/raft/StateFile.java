package io.kagami.raft;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The {@link HardState} on disk. Both files are replaced atomically.
 *
 * <pre>
 * state.raft := magic "KRST" | int16 version | int16 0 | int64 term | int32 vote | int32 CRC-32C
 * group.raft := magic "KRGR" | int16 version | int16 0 | int64 term | optional member voted for
 *               | node owner | membership founders | int64 generation | int8 member | int32 CRC-32C
 * </pre>
 *
 * In version 1, {@code state.raft} holds the term and the vote. In version 2 it only marks the version, with term 0 and vote -1, and
 * {@code group.raft} holds the state. The marker keeps its size because older releases check the size before the version. It is written
 * after the first {@code group.raft}, which is ignored until then.
 */
final class StateFile {
    static final String NAME = "state.raft";

    private static final String GROUP = "group.raft";
    private static final String TEMPORARY = "state.tmp";
    private static final int STATE_MAGIC = 0x4B525354;
    private static final int GROUP_MAGIC = 0x4B524752;
    private static final int VERSION = 2;

    private final Disk disk;
    private boolean marked;

    StateFile(Disk disk) {
        this.disk = disk;
    }

    Optional<HardState> read() throws IOException {
        if (!disk.list().contains(NAME)) {
            return Optional.empty();
        }
        String name = NAME;
        try {
            Decoder marker = Decoder.checked(disk.read(name));
            if (version(marker, STATE_MAGIC, name) == 1) {
                return Optional.of(new HardState(marker.natural(), null, null));
            }
            marked = true;
            name = GROUP;
            Decoder.require(disk.list().contains(name), "the file is missing");
            Decoder in = Decoder.checked(disk.read(name));
            version(in, GROUP_MAGIC, name);
            HardState state = new HardState(
                    in.natural(),
                    in.optional(Member::read),
                    new HardState.Seat(in.node(), Membership.read(in), in.int64(), in.bool()));
            in.end();
            return Optional.of(state);
        } catch (Decoder.Malformed e) {
            throw new StoreFault(disk.describe(name) + " is damaged: " + e.getMessage() + ". " + StoreFault.REMEDY, e);
        }
    }

    void write(HardState state) throws IOException {
        HardState.Seat seat = state.seat();
        Encoder out = prefix(GROUP_MAGIC).int64(state.term()).optional(state.votedFor(), Member::write);
        seat.founders().write(out.node(seat.owner()));
        replace(GROUP, out.int64(seat.generation()).bool(seat.member()));
        if (!marked) {
            replace(NAME, prefix(STATE_MAGIC).int64(0).int32(-1));
            marked = true;
        }
    }

    private static Encoder prefix(int magic) {
        return new Encoder().int32(magic).int16(VERSION).int16(0);
    }

    private int version(Decoder in, int magic, String name) {
        Decoder.require(in.int32() == magic, "wrong magic number");
        int version = in.int16();
        in.int16();
        if (version < 1 || version > VERSION) {
            throw new StoreFault(disk.describe(name) + " has format version " + version + ", this program reads "
                    + VERSION + ". It was written by a newer program: start that one.");
        }
        return version;
    }

    private void replace(String name, Encoder content) throws IOException {
        try (Disk.OutFile out = disk.create(TEMPORARY)) {
            out.write(ByteBuffer.wrap(content.toArrayWithChecksum()));
            out.force();
        }
        disk.rename(TEMPORARY, name);
        disk.forceDirectory();
    }
}
