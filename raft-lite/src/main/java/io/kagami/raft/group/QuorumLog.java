package io.kagami.raft.group;

import io.kagami.raft.Quorum;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the operator about new leaders, new voters, a lasting lack of a leader and dropped messages, without flooding the log. */
public final class QuorumLog {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumLog.class);
    private static final long PROBLEM_GRACE_MS = 5000;
    private static final long REPEAT_MS = 30_000;

    private final LongSupplier clockMs;
    private long leaderTerm = -1;
    private List<Integer> voters = List.of();
    private long problemAtMs;
    private long dropAtMs;

    public QuorumLog(LongSupplier clockMs) {
        this.clockMs = clockMs;
        this.dropAtMs = clockMs.getAsLong();
        this.problemAtMs = dropAtMs + PROBLEM_GRACE_MS;
    }

    public void observe(Quorum quorum) {
        long now = clockMs.getAsLong();
        if (quorum.problem().isEmpty()) {
            problemAtMs = now + PROBLEM_GRACE_MS;
        } else if (now >= problemAtMs) {
            problemAtMs = now + REPEAT_MS;
            LOG.atWarn().log(quorum.problem());
        }
        List<Integer> ids =
                quorum.voters().stream().map(peer -> peer.node().id()).toList();
        if (quorum.leaderId() >= 0 && (quorum.term() != leaderTerm || !ids.equals(voters))) {
            LOG.atInfo()
                    .addKeyValue("leader", quorum.leaderId())
                    .addKeyValue("term", quorum.term())
                    .addKeyValue("voters", ids)
                    .addKeyValue("commitIndex", quorum.commitIndex())
                    .log(
                            quorum.term() != leaderTerm
                                    ? "The metadata quorum has a leader"
                                    : "The metadata voters have changed");
            leaderTerm = quorum.term();
            voters = ids;
        }
    }

    public void dropped(String reason) {
        long now = clockMs.getAsLong();
        if (now >= dropAtMs) {
            dropAtMs = now + REPEAT_MS;
            LOG.atWarn().addKeyValue("reason", reason).log("Dropped a message for the metadata quorum");
        }
    }
}
