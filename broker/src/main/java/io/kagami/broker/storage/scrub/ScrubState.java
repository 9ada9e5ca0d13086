package io.kagami.broker.storage.scrub;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.protocol.status.NodeScrub.Results;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What the scrub remembers through a restart. Its times are those of the scrub's own clock, which begins at 0 when the state is created, follows
 * the monotonic clock while the node runs, and adds each downtime. Setting the wall clock therefore cannot postpone a pass. Not thread-safe.
 */
final class ScrubState {
    static final long NEVER = -1;
    static final long RETRY_MS = TimeUnit.DAYS.toMillis(1);
    static final int NAMED_MAX = 20;

    /**
     * @param log the sort key of the log in progress; empty before the first
     * @param endOffset of that log when the pass reached it
     */
    record Cursor(String log, long offset, long endOffset, long bytes) {
        static final Cursor START = new Cursor("", 0, 0, 0);
    }

    /** What one pass has found. */
    static final class Tally {
        long rebuiltSegments;
        long repairedSegments;
        long repairedFiles;
        long lostRanges;
        long skippedLogs;
        /** The first skipped log and its fault. */
        String skipReason = "";

        Results results() {
            return new Results(rebuiltSegments, repairedSegments, repairedFiles, lostRanges, skippedLogs);
        }

        private void write(ByteWriter out) {
            out.int64(rebuiltSegments)
                    .int64(repairedSegments)
                    .int64(repairedFiles)
                    .int64(lostRanges);
            out.int64(skippedLogs).string(skipReason);
        }

        private void read(ByteReader in) {
            rebuiltSegments = in.int64();
            repairedSegments = in.int64();
            repairedFiles = in.int64();
            lostRanges = in.int64();
            skippedLogs = in.int64();
            skipReason = in.string();
        }
    }

    long pass;
    long endedPass;
    /** The interval counts from here; {@link #NEVER} makes a pass due. */
    long startedAtMs = NEVER;

    long completedAtMs = NEVER;
    /** Of the running pass; 0 for the configured rate. */
    long bytesPerSecond;

    Cursor cursor = Cursor.START;
    Tally current = new Tally();
    Tally last = new Tally();
    /** At most {@link #NAMED_MAX}. */
    List<String> unrepairedFiles = List.of();

    boolean running() {
        return pass > endedPass;
    }

    /** Replaces a running pass, whose repairs stay counted. */
    void begin(long nowMs, long rate) {
        pass++;
        startedAtMs = nowMs;
        bytesPerSecond = rate;
        cursor = Cursor.START;
        current.skippedLogs = 0;
        current.skipReason = "";
    }

    void end(long nowMs) {
        endedPass = pass;
        bytesPerSecond = 0;
        last = current;
        current = new Tally();
        if (last.skippedLogs == 0) {
            completedAtMs = nowMs;
        }
    }

    long dueInMs(long nowMs, long intervalMs) {
        long periodMs = last.skippedLogs > 0 ? Math.min(intervalMs, RETRY_MS) : intervalMs;
        return startedAtMs == NEVER ? 0 : Math.max(0, periodMs - (nowMs - startedAtMs));
    }

    void write(ByteWriter out) {
        out.int64(pass).int64(endedPass).int64(startedAtMs).int64(completedAtMs).int64(bytesPerSecond);
        out.string(cursor.log())
                .int64(cursor.offset())
                .int64(cursor.endOffset())
                .int64(cursor.bytes());
        current.write(out);
        last.write(out);
        out.list(unrepairedFiles, out::string);
    }

    static ScrubState read(ByteReader in) {
        ScrubState state = new ScrubState();
        state.pass = in.int64();
        state.endedPass = in.int64();
        state.startedAtMs = in.int64();
        state.completedAtMs = in.int64();
        state.bytesPerSecond = in.int64();
        state.cursor = new Cursor(in.string(), in.int64(), in.int64(), in.int64());
        state.current.read(in);
        state.last.read(in);
        state.unrepairedFiles = in.list(in::string);
        return state;
    }
}
