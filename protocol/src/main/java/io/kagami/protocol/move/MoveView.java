package io.kagami.protocol.move;

import io.kagami.protocol.client.blocking.Refused;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The operator, as a running move sees them. The move calls it from its own threads. */
public interface MoveView {
    /** What cannot be undone, and so needs {@code --yes} or an answer. */
    enum Question {
        COPY,
        START_OVER,
        ABANDON
    }

    enum Event {
        CONTINUING,
        PLANNING,
        PREPARING,
        /** The target's copies are deleted, to start over. */
        DELETING,
        /** The topics are new on the source. */
        JOINED,
        HANDING_OVER,
        /** The topics were finished, and have late records. Their applications must not start on the target. */
        REOPENED,
        ABANDONING,
        /** From now on, further commands can {@link Mover#join}. */
        FOLLOWING
    }

    /** Whether somebody can ask for the finish while the command runs. */
    boolean mayPrompt();

    /** @throws Refused unless the operator agrees */
    void confirm(Question question, List<String> topics);

    /** Completes with true when the operator asks for the finish, and with false if they no longer can. */
    CompletableFuture<Boolean> awaitFinish();

    void tell(Event event, List<String> topics);

    /** @param earlierTopics how many the move has already */
    void plan(PlanSummary plan, int earlierTopics);

    void copying(int topics, Backlog backlog, List<Finding> delays);

    /** The move awaits the operator. */
    void caughtUp(int topics, Users users);

    /** The move follows the source, and its copy has caught up. */
    void following(MoveStatus status);

    /** The finish awaits the applications. */
    void awaiting(Users users);

    /** One of the clusters does not respond. */
    void retrying(String reason);

    /** @param servers those of a cluster whose response is overdue, or null for another command of the process */
    void waitingFor(String servers);

    void warn(List<Finding> warnings);

    /** The move's node has met a bug. This must end the process. */
    void crash(String message);
}
