package io.kagami.broker.storage.scrub;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.log.clean.Pace;
import java.util.List;

/** The last step of a pass, which verifies this node's share of the bucket. A failure of the bucket is a finding, and does not fail the pass. */
public interface BackupScrub {
    /** Where the step resumes after a restart. */
    record Position(String log, long offset) {
        public static final Position START = new Position("", 0);
    }

    /** The pass that runs the step. */
    interface Pass extends Pace {
        void rest(long ms) throws Pace.Stopped;

        void reached(Position position) throws Pace.Stopped;
    }

    void run(Position from, Pass pass) throws Pace.Stopped;

    List<NodeFinding> findings();
}
