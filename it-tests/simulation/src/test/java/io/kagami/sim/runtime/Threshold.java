package io.kagami.sim.runtime;

/** An {@code int} constant of the product that a simulation is too small to reach, and that a seed can {@linkplain Hooks#lower lower}. */
public enum Threshold {
    JOURNAL_LOGS_MIN("log/OffsetFiles", "store"),
    SLICE_ITEMS("mirror/loop/Flow", "slice"),
    BACKLOG_BYTES_MIN("broker/partition/SpaceGate", "appendMirrored|replicate"),
    SMALL_BYTES("broker/bucket/offload/EvictionPlan", "<init>"),
    ARENA_BYTES("log/disk/AlignedBuffers", "grow"),
    DOWNLOAD_BYTES_MAX("broker/mirror/kept/OffloadedRanges", "downloadBytesMax"),
    NOTICE_SECONDS("broker/server/RetentionDeclaration", "declaration"),
    SMALL_LOGS_BYTES("broker/tools/bucket/LazyLogs", "large"),
    OBJECT_BYTES_MAX("broker/bucket/upload/Uploader$Limits", "of");

    final String type;

    /** The compiler has inlined the constant, so it is replaced by its value in the methods that match this regex. */
    final String method;

    Threshold(String type, String method) {
        this.type = "io/kagami/" + type;
        this.method = method;
    }

    /** Those that matter without a bucket. */
    public static Threshold[] common() {
        return new Threshold[] {JOURNAL_LOGS_MIN, BACKLOG_BYTES_MIN, ARENA_BYTES, SLICE_ITEMS};
    }
}
