package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import java.util.Collection;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One moment on the source. Once the cut includes all that the logs had then, it can also take the plain offset commits and the deletions that came
 * before. A barrier with {@link SourceEnds#states} is also an anchor, from which {@link MarkerChain} counts.
 */
final class Barrier {
    private static final SourceEnds.End UNREAD = new SourceEnds.End(-1, -1);

    private final long number;
    private final long readAtMs;
    /** It and the earlier barriers have all plain commits from before this time. */
    private final long plainAtMs;
    /** The number of commits that were known before it. */
    private final long commits;
    /** The first so many of them were complete. */
    private final long completeCommits;
    /** By the index of the log, as are the next two. */
    private final long[] ends;

    private final int[] brokers;
    private final long[] sourceStarts;
    private final Map<Integer, SourceEnds.Bracket> states;
    private final Writes plainCommits;

    Barrier(
            long number,
            long commits,
            long completeCommits,
            SourceEnds read,
            Collection<TrackedLog> logs,
            Writes plainCommits,
            long plainAtMs) {
        this.plainAtMs = plainAtMs;
        this.number = number;
        this.readAtMs = read.readAtMs();
        this.commits = commits;
        this.completeCommits = completeCommits;
        int indexes = 0;
        for (TrackedLog log : logs) {
            indexes = Math.max(indexes, log.index() + 1);
        }
        this.ends = new long[indexes];
        this.brokers = new int[indexes];
        this.sourceStarts = new long[indexes];
        for (TrackedLog log : logs) {
            SourceEnds.End end = read.logs().getOrDefault(log.at(), UNREAD);
            ends[log.index()] = end.offset();
            brokers[log.index()] = end.broker();
            sourceStarts[log.index()] = log.sourceStart();
            log.onBarrier(number, end.offset());
        }
        this.states = read.states();
        this.plainCommits = plainCommits;
    }

    long number() {
        return number;
    }

    long readAtMs() {
        return readAtMs;
    }

    long plainAtMs() {
        return plainAtMs;
    }

    long commits() {
        return commits;
    }

    long completeCommits() {
        return completeCommits;
    }

    /** -1 if it was not read, or the log has joined later. */
    long end(TrackedLog log) {
        return number < log.firstBarrier() ? -1 : ends[log.index()];
    }

    int broker(TrackedLog log) {
        return brokers[log.index()];
    }

    long sourceStart(TrackedLog log) {
        return number < log.firstBarrier() ? 0 : sourceStarts[log.index()];
    }

    /** Null unless it is an anchor. */
    SourceEnds.Bracket bracket(int statePartition) {
        return states.get(statePartition);
    }

    /** The {@link Entries} of the plain commits. */
    long size() {
        return CutEntries.ofBytes(plainCommits.bytes());
    }

    /** Gives up the plain commits. */
    void admit(Consumer<CutOffsets.Write> receiver) {
        plainCommits.forEach(receiver);
        plainCommits.clear();
    }

    /** Takes over what an earlier barrier was to admit. A fetched offset does not replace a commit from the log. */
    void replace(Barrier earlier) {
        earlier.admit(write -> {
            CutOffsets.Write later = plainCommits.get(write.key());
            if (later == null || (write.value() != null && write.logOffset() > later.logOffset())) {
                plainCommits.put(write);
            }
        });
    }
}
