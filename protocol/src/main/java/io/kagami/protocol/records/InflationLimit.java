package io.kagami.protocol.records;

/** How far this process decompresses a stored batch to compare or rewrite it. Thread-safe. */
public final class InflationLimit {
    private static volatile int bytesMax = 128 << 20;

    private InflationLimit() {}

    /** A broker sets it from its heap plan when it starts. */
    public static void set(int bytes) {
        bytesMax = bytes;
    }

    public static int bytesMax() {
        return bytesMax;
    }

    /** A batch that decompresses to more is large. */
    public static int smallBytesMax() {
        return bytesMax / 16;
    }
}
