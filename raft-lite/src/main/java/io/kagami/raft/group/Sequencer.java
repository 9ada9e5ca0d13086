package io.kagami.raft.group;

import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.core.Proposal;
import io.kagami.raft.wire.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Appends proposals for the leader of one term: each at most once, and those of one session in order. */
public final class Sequencer {
    private static final int SESSIONS_MAX = 1 << 16;

    private final Consensus consensus;
    private final BooleanSupplier paused;
    private final long term;
    private final Map<Long, Long> nextNumbers = new HashMap<>();

    public Sequencer(Consensus consensus, BooleanSupplier paused) {
        this.consensus = consensus;
        this.paused = paused;
        this.term = consensus.term();
    }

    public long term() {
        return term;
    }

    /** What is not accepted is dropped; its proposer sends it again. */
    public void receive(Message.Forward forward) {
        if (forward.term() == term) {
            long number = forward.firstNumber();
            for (byte[] command : forward.commands()) {
                accept(forward.session(), forward.oldestNumber(), number++, command);
            }
        }
    }

    /** Appends the proposal if it is the next one of its session. */
    boolean accept(long session, long oldestNumber, long number, byte[] command) {
        if (paused.getAsBoolean() || !consensus.isLeader() || consensus.term() != term) {
            return false;
        }
        if (nextNumbers.size() >= SESSIONS_MAX) {
            // Sessions can be forgotten safely only by ending the term.
            consensus.stepDown();
            return false;
        }
        long expected = Math.max(oldestNumber, nextNumbers.getOrDefault(session, 0L));
        if (number != expected || !consensus.append(Proposal.encode(session, number, command))) {
            return false;
        }
        nextNumbers.put(session, number + 1);
        return true;
    }
}
