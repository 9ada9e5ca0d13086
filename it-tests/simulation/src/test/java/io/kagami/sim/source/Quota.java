package io.kagami.sim.source;

import java.util.TreeMap;

/** A consumer byte-rate quota over a sliding window. As in Kafka, a response that would exceed it is neither sent nor counted. */
public final class Quota {
    private static final int WINDOW_SECONDS = 10;

    private final int bytesPerSecond;
    private final TreeMap<Long, Integer> sent = new TreeMap<>();
    public long totalBytes;

    public Quota(int bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Returns the throttle time in ms, or 0 if the bytes pass. */
    public int charge(int bytes, long nowMs) {
        sent.headMap(nowMs - WINDOW_SECONDS * 1000L).clear();
        int excess = sent.values().stream().mapToInt(Integer::intValue).sum() + bytes - WINDOW_SECONDS * bytesPerSecond;
        if (excess > 0) {
            return 1 + excess * 1000 / bytesPerSecond;
        }
        sent.merge(nowMs, bytes, Integer::sum);
        totalBytes += bytes;
        return 0;
    }
}
