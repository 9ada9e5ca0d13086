package io.kagami.raft.store;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A second copy of the node's seat, with the last membership that it has applied. A start that finds other files damaged learns from it which
 * group the node belongs to, and whether the other voters can replace it.
 *
 * <pre>
 * seat.raft := magic "KRSE" | int16 version | seat | membership | int32 CRC-32C
 * </pre>
 */
record SeatFile(HardState.Seat seat, Membership membership) {
    static final String NAME = "seat.raft";

    private static final Logger LOG = LoggerFactory.getLogger(SeatFile.class);
    private static final int MAGIC = 0x4B525345;
    private static final int VERSION = 1;

    static Optional<SeatFile> read(SmallFiles files) throws IOException {
        try {
            Decoder in = files.read(NAME);
            Decoder.require(in.int32() == MAGIC && in.int16() == VERSION, "unknown format");
            return Optional.of(new SeatFile(StateFile.readSeat(in), Membership.read(in)));
        } catch (Decoder.Malformed e) {
            LOG.debug("{} will be rewritten: {}", NAME, e.getMessage());
            return Optional.empty();
        }
    }

    void write(SmallFiles files) throws IOException {
        Encoder out = StateFile.writeSeat(seat, new Encoder().int32(MAGIC).int16(VERSION));
        membership.write(out);
        files.replace(NAME, out);
    }

    /** Whether the voters have a majority without this node. */
    boolean replaceable() {
        return !seat.member()
                || membership.voter(seat.owner()).isEmpty()
                || membership.voters().size() > 2;
    }
}
