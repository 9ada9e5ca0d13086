package io.kagami.protocol.status;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import java.util.List;

/**
 * The scrub of one node. The request that started pass N is fulfilled once {@code endedPass} is at least N.
 *
 * @param pass the number of the latest pass that was started, or 0
 * @param completeAgoMs since the end of the last pass that skipped nothing, or -1
 * @param lastPass the results of {@code endedPass}, and of the unfinished passes that it replaced
 */
public record NodeScrub(
        int node,
        State state,
        long pass,
        long endedPass,
        long completeAgoMs,
        Progress progress,
        Results lastPass,
        List<MirrorFinding> findings) {
    public enum State {
        IDLE,
        SCANNING,
        /** Everything was read, and the pass waits for the first attempts of its repairs. */
        REPAIRING,
        UNREACHABLE,
        UNKNOWN
    }

    /** Of the running pass, or else of the last one of this process. The sizes are those at the start of the pass or of the process. */
    public record Progress(long bytes, long totalBytes, int logs, int totalLogs) {
        public static final Progress NONE = new Progress(0, 0, 0, 0);

        /** From 0 to 1. Empty logs count too. */
        public double fraction() {
            return (double) (bytes + logs) / Math.max(1, totalBytes + totalLogs);
        }
    }

    public record Results(
            long rebuiltSegments, long repairedSegments, long repairedFiles, long lostRanges, long skippedLogs) {
        public static final Results NONE = new Results(0, 0, 0, 0, 0);
    }

    public boolean running() {
        return state == State.SCANNING || state == State.REPAIRING;
    }
}
