package io.kagami.raft.store;

import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 * after the first {@code group.raft}, which is ignored while the marker has version 1.
 */
final class StateFile {
    static final String NAME = "state.raft";

    static final String GROUP = "group.raft";

    private static final Logger LOG = LoggerFactory.getLogger(StateFile.class);
    private static final int STATE_MAGIC = 0x4B525354;
    private static final int GROUP_MAGIC = 0x4B524752;
    private static final int VERSION = 2;

    private final Disk disk;
    private final SmallFiles files;
    private boolean marked;

    StateFile(Disk disk, SmallFiles files) {
        this.files = files;
        this.disk = disk;
    }

    Optional<HardState> read() throws IOException {
        boolean hasGroup = disk.list().contains(GROUP);
        if (!hasGroup && !disk.list().contains(NAME)) {
            return Optional.empty();
        }
        try {
            Decoder marker = files.read(NAME);
            if (version(marker, STATE_MAGIC, NAME) == 1) {
                return Optional.of(new HardState(marker.natural(), null, null));
            }
            marked = true;
        } catch (Decoder.Malformed e) {
            if (!hasGroup) {
                throw damaged(NAME, e);
            }
            LOG.warn("{} will be rewritten: {}", disk.describe(NAME), e.getMessage());
        }
        try {
            Decoder in = files.read(GROUP);
            version(in, GROUP_MAGIC, GROUP);
            HardState state = new HardState(in.natural(), in.optional(Member::read), readSeat(in));
            in.end();
            mark();
            return Optional.of(state);
        } catch (Decoder.Malformed e) {
            throw damaged(GROUP, e);
        }
    }

    void write(HardState state) throws IOException {
        Encoder out = prefix(GROUP_MAGIC).int64(state.term()).optional(state.votedFor(), Member::write);
        files.replace(GROUP, writeSeat(state.seat(), out));
        mark();
    }

    static HardState.Seat readSeat(Decoder in) {
        return new HardState.Seat(in.node(), Membership.read(in), in.int64(), in.bool());
    }

    static Encoder writeSeat(HardState.Seat seat, Encoder out) {
        seat.founders().write(out.node(seat.owner()));
        return out.int64(seat.generation()).bool(seat.member());
    }

    private void mark() throws IOException {
        if (!marked) {
            files.replace(NAME, prefix(STATE_MAGIC).int64(0).int32(-1));
            marked = true;
        }
    }

    private StoreDamaged damaged(String name, Decoder.Malformed cause) {
        return new StoreDamaged(disk.describe(name) + " is damaged: " + cause.getMessage() + ".");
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
}
