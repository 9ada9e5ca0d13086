package io.kagami.mirror.status;

/** A source partition's end offset and the wall-clock time at which it was requested. Both are -1 before the first measurement. */
public record SourceEnd(long offset, long measuredAtMs) {}
