package io.kagami.log;

import io.kagami.log.ResumeCheckpoint.Backlog;
import io.kagami.log.core.Pause;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the logs of one directory that get a new {@link ResumeCheckpoint}. Each costs five fsyncs, so the schedule bounds what a start after a
 * crash reads with few of them: it takes the largest backlogs first, and leaves small ones until they are old. One thread.
 */
final class ResumeSchedule {
    /** The backlogs of a directory together; a disk of 125 MB/s reads this in half a second. */
    static final long BYTES_MAX = 64L << 20;

    /** A smaller backlog is not worth its fsyncs, even above the bound. */
    static final long LOG_BYTES_MIN = 256L << 10;

    /** Lets a burst finish, and spaces the attempts on a failing disk. */
    static final long WAIT_MS_MIN = 5_000;

    static final long WAIT_MS_MAX = 600_000;

    /** At a time. A point holds its producer snapshots in the heap until it is stored. */
    static final int LOGS_MAX = 64;

    /** For each call, of the logs that are due only by their age. */
    static final int AGED_LOGS_MAX = 2;

    /** Since when each log has had a backlog without being chosen. */
    private Map<LogName, Long> waitingSinceMs = Map.of();

    private record Candidate(LogName log, Backlog backlog, long sinceMs) {
        boolean hasWaited(long ms, long nowMs) {
            return Pause.of(sinceMs, ms).isOver(nowMs);
        }
    }

    List<LogName> due(Collection<PartitionLog> logs, long nowMs) {
        Map<LogName, Backlog> backlogs = new HashMap<>();
        int storing = 0;
        for (PartitionLog each : logs) {
            // A move's buffer is small, and deletes most batches before the kernel would write them.
            if (each instanceof SegmentedLog log && !log.options().isBuffer()) {
                Backlog backlog = log.resume().backlog();
                if (log.isStoringResumePoint()) {
                    storing++;
                } else if (!backlog.isEmpty()) {
                    backlogs.put(log.name(), backlog);
                }
            }
        }
        return due(backlogs, storing, nowMs);
    }

    /** @param storing the points that are not stored yet */
    List<LogName> due(Map<LogName, Backlog> backlogs, int storing, long nowMs) {
        List<Candidate> candidates = backlogs.entrySet().stream()
                .map(log ->
                        new Candidate(log.getKey(), log.getValue(), waitingSinceMs.getOrDefault(log.getKey(), nowMs)))
                .sorted(Comparator.comparingLong((Candidate each) -> -each.backlog.bytes())
                        .thenComparing(Candidate::log, DirectoryNames.ORDER))
                .toList();
        long bytes = candidates.stream().mapToLong(each -> each.backlog.bytes()).sum();
        int aged = 0;
        List<LogName> due = new ArrayList<>();
        waitingSinceMs = new HashMap<>();
        for (Candidate each : candidates) {
            boolean large = each.backlog.sealed() || (bytes > BYTES_MAX && each.backlog.bytes() >= LOG_BYTES_MIN);
            boolean chosen = storing + due.size() < LOGS_MAX
                    && (large
                            ? each.hasWaited(WAIT_MS_MIN, nowMs)
                            : each.hasWaited(WAIT_MS_MAX, nowMs) && aged++ < AGED_LOGS_MAX);
            if (chosen) {
                due.add(each.log);
                bytes -= each.backlog.bytes();
            }
            waitingSinceMs.put(each.log, chosen ? nowMs : each.sinceMs);
        }
        return due;
    }
}
