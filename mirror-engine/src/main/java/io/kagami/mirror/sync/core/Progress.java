package io.kagami.mirror.sync.core;

/**
 * How far a partition is mirrored.
 *
 * @param stableOffset its last stable offset; -1 if its leader has not reported it
 * @param completeAtMs when it last had all records of the source, or -1
 * @param halted why it does not advance; null if it does
 */
public record Progress(long stableOffset, long highWatermark, long completeAtMs, Shortfall halted) {
    public static final Progress UNKNOWN = halted(-1, null);

    public static Progress halted(long stableOffset, Shortfall why) {
        return new Progress(stableOffset, stableOffset, -1, why);
    }
}
