package io.kagami.mirror.push.leader;

import io.kagami.log.NotLocalException;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.copy.fetch.core.LinkWindow;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.push.leader.ChunkEncoder.Chunk;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Bounds the bytes that a mirror's pushes have read and the target has not acknowledged, and applies the throttles. Partitions read in turn.
 * The window shrinks on a slow link, where queued requests would otherwise time out. Used on the mirror's loop only.
 */
final class PushWindow {
    private static final long BYTES_MIN = 64 << 10;
    private static final long BYTES_INITIAL = 2 << 20;
    private static final long BYTES_MAX = 40 << 20;
    private static final int READS_MAX = 4;

    /** What the objects of one write take. */
    private static final int WRITE_BYTES = 128;

    /** Runs on a reader thread. */
    interface Read {
        Chunk run(ChunkEncoder encoder, int bytes);
    }

    private record Turn(Read read, CompletableFuture<Chunk> chunk) {}

    private final MirrorContext mirror;
    private final FlightBudget broker;
    private final ByteRate rate = new ByteRate(ByteRate.UNLIMITED);
    private final Deque<Turn> turns = new ArrayDeque<>();
    private final Deque<ChunkEncoder> encoders = new ArrayDeque<>();

    /** Reader threads take from it. The last one that was used is the most likely to be cached. */
    private final Deque<ByteBuffer> slabs = new ConcurrentLinkedDeque<>();

    private MirrorExecutor.Cancel timer = () -> {};
    private long limit = BYTES_INITIAL;
    private long held;
    private int reading;
    private long throttledUntilMs = Long.MIN_VALUE;

    /** Of the fastest request so far. */
    private long roundTripMs = Integer.MAX_VALUE;

    PushWindow(MirrorContext mirror, FlightBudget broker) {
        this.mirror = mirror;
        this.broker = broker;
    }

    /** Sets this node's part of {@code throttle.rate}. */
    void throttle(double share) {
        long whole = mirror.config().bytesPerSecond();
        long part = whole == ByteRate.UNLIMITED ? whole : Math.max(1, (long) (whole * share));
        if (part != rate.burst()) {
            rate.change(part);
        }
        admit();
    }

    /** The caller must {@link #release} the chunk, or cancel the future. */
    CompletableFuture<Chunk> read(Read read) {
        Turn turn = new Turn(read, new CompletableFuture<>());
        enqueue(turn);
        return turn.chunk();
    }

    private void enqueue(Turn turn) {
        turns.add(turn);
        admit();
    }

    private void admit() {
        timer.cancel();
        int bytes = (int) Math.max(
                1,
                Math.min(
                        Math.min(ChunkEncoder.READ_BYTES_MAX, limit),
                        Math.min(rate.burst(), broker.burst()) / READS_MAX));
        while (!turns.isEmpty() && reading < READS_MAX && held + (long) reading * bytes < limit) {
            long nowMs = mirror.executor().elapsedMs();
            long delayMs = Math.max(rate.delayMs(nowMs), broker.delayMs(nowMs));
            if (delayMs > 0) {
                throttledUntilMs = nowMs + delayMs + PushLeader.TICK_MS;
                timer = mirror.executor().after(delayMs, this::admit);
                return;
            }
            Turn turn = turns.remove();
            if (!turn.chunk().isDone()) {
                start(turn, bytes);
            }
        }
    }

    private void start(Turn turn, int bytes) {
        ChunkEncoder encoder = encoders.isEmpty() ? new ChunkEncoder(this::slab) : encoders.pop();
        encoder.adaptTo(roundTripMs);
        reading++;
        mirror.onLoop(
                CompletableFuture.supplyAsync(
                        () -> turn.read().run(encoder, bytes), mirror.pushes().readers()),
                chunk -> {
                    reading--;
                    encoders.push(encoder);
                    held += weight(chunk);
                    rate.spend(chunk.sizeInBytes(), mirror.executor().elapsedMs());
                    broker.received(chunk.sizeInBytes(), mirror.executor().elapsedMs());
                    if (!turn.chunk().complete(chunk)) {
                        release(chunk);
                    }
                    admit();
                },
                failure -> {
                    reading--;
                    if (Causes.of(failure) instanceof NotLocalException miss && miss.isDownloading()) {
                        // Other partitions read during the download.
                        encoders.push(encoder);
                        miss.ended().thenRun(() -> mirror.executor().post(() -> enqueue(turn)));
                    } else {
                        turn.chunk().completeExceptionally(failure);
                    }
                    admit();
                });
    }

    private ByteBuffer slab() {
        return Objects.requireNonNullElseGet(slabs.poll(), () -> ByteBuffer.allocateDirect(ChunkEncoder.SLAB_BYTES));
    }

    private static long weight(Chunk chunk) {
        return Math.max(chunk.sizeInBytes(), chunk.slab() == null ? 0 : ChunkEncoder.SLAB_BYTES)
                + (long) WRITE_BYTES * chunk.writes().size();
    }

    /** No request that carries a batch of the chunk may be in flight. */
    void release(Chunk chunk) {
        held -= weight(chunk);
        if (chunk.slab() != null) {
            slabs.push(chunk.slab());
        }
        admit();
    }

    /** Whether a throttle has just delayed a read. */
    boolean isThrottled() {
        return mirror.executor().elapsedMs() < throttledUntilMs;
    }

    /** False until a request has shown it. */
    boolean isShortLink() {
        return roundTripMs < LinkWindow.LONG_LINK_MS;
    }

    /** A request has ended, with or without a response. */
    void onRoundTrip(long bytes, long elapsedMs) {
        roundTripMs = Math.min(roundTripMs, elapsedMs);
        long timeoutMs = mirror.config().requestTimeoutMs();
        if (elapsedMs > timeoutMs / 4) {
            limit = Math.max(BYTES_MIN, limit / 2);
        } else if (elapsedMs < timeoutMs / 8 && held >= limit / 2) {
            limit = Math.min(BYTES_MAX, limit + bytes);
        }
    }

    /** Gives up the buffers, when nothing is pushed any more. */
    void trim() {
        encoders.clear();
        slabs.clear();
        roundTripMs = Integer.MAX_VALUE;
    }
}
