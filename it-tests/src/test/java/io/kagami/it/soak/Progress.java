package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Requires an application to advance in each of its partitions, from its start to its stop. Thread-safe. */
final class Progress {
    /** A client can need a request timeout of 30 seconds and a session timeout of 45 to get past a failed node. */
    static final Duration STALL = Duration.ofSeconds(90);

    private final String name;
    private final Findings findings;
    private final LongSupplier clock;
    private final long startMs;
    private final long[] lastMs;

    Progress(String name, int partitions, Findings findings, LongSupplier clock) {
        this.name = name;
        this.findings = findings;
        this.clock = clock;
        startMs = clock.getAsLong();
        lastMs = new long[partitions];
        Arrays.fill(lastMs, startMs);
    }

    synchronized void advanced(int partition) {
        checkGap(partition);
        lastMs[partition] = clock.getAsLong();
        findings.count("records." + name, 1);
    }

    synchronized boolean advancedAfter(long timeMs) {
        return Arrays.stream(lastMs).allMatch(last -> last > timeMs);
    }

    synchronized void stopped() {
        IntStream.range(0, lastMs.length).forEach(this::checkGap);
        if (!advancedAfter(startMs)) {
            findings.add(Kind.IDLE, name + " did nothing in one of its partitions");
        }
    }

    private void checkGap(int partition) {
        long gapMs = clock.getAsLong() - lastMs[partition];
        findings.peak("longestGapMs." + name, gapMs);
        if (gapMs > STALL.toMillis()) {
            findings.add(Kind.STALLED, name + " stood still for " + gapMs + " ms in partition " + partition);
        }
    }
}
