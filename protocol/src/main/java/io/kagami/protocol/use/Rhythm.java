package io.kagami.protocol.use;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The pauses between an application's writes or commits. One that writes once a minute looks stopped for most of the time, so only a silence that is long
 * by its own standard shows that it has stopped.
 */
final class Rhythm {
    /** No command waits longer, so a longer pause is no rhythm. */
    static final long QUIET_MS_MAX = 300_000;
    /** The most that a producer gets which has not shown a rhythm, but may have one. */
    static final long UNPROVEN_MS = 20_000;

    private static final int MISSED_WRITES = 2;
    /** A pause was an incident if the application has since been active for this many times as long. */
    private static final int FORGOTTEN_AFTER = 5;

    private record Pause(long lengthMs, long endedAtMs) {}

    /** The longest first. */
    private final List<Pause> pauses = new ArrayList<>();

    /** The pauses must be added in the order of their ends. */
    void onPause(long lengthMs, long endedAtMs) {
        pauses.removeIf(pause -> endedAtMs - pause.endedAtMs() > FORGOTTEN_AFTER * pause.lengthMs());
        if (lengthMs < QUIET_MS_MAX) {
            pauses.add(new Pause(lengthMs, endedAtMs));
            pauses.sort(Comparator.comparingLong(Pause::lengthMs).reversed());
        }
    }

    /** The silence that a pause demands which has been repeated. */
    long repeatedQuietMs() {
        return quietMs(1);
    }

    /** The silence that the longest pause demands. */
    long longestQuietMs() {
        return quietMs(0);
    }

    private long quietMs(int rank) {
        return rank < pauses.size()
                ? Math.min(QUIET_MS_MAX, MISSED_WRITES * pauses.get(rank).lengthMs())
                : 0;
    }
}
