package io.kagami.protocol.move;

/**
 * What a move has yet to copy.
 *
 * @param leading the offsets below the source's log start that the target has yet to fill
 * @param remainingMs -1 if it is unknown
 */
public record Backlog(long bytes, long bytesLeft, long leading, double bytesPerSecond, long remainingMs) {}
