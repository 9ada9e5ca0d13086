package io.kagami.protocol.client;

import java.util.concurrent.CompletableFuture;

/**
 * One request that waits for its answer.
 *
 * @param deadlineNanos of {@link io.kagami.protocol.platform.Platform#nanoTime}
 */
record InFlight(int correlationId, short apiKey, short version, long deadlineNanos, CompletableFuture<Reply> future) {}
