package io.kagami.protocol.codec;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap that the requests of one server take. Handlers must do a bounded amount of work per entry, so the limit on a request also
 * bounds its time. Thread-safe.
 */
public final class RequestMemory {
    public static final RequestMemory UNLIMITED = new RequestMemory(Long.MAX_VALUE / 4);

    /** What a handler may allocate for one array element: a row of the response, its error message, and a task. */
    private static final int ENTRY_BYTES = 512;

    /** Smaller requests are not counted together, so that large ones cannot lock out ordinary clients. */
    static final int LARGE_BYTES = 1 << 20;

    private final long requestBytesMax;
    private final AtomicLong reserved = new AtomicLong();

    /** @param requestBytesMax for one request; the large requests together may take twice as much */
    public RequestMemory(long requestBytesMax) {
        this.requestBytesMax = requestBytesMax;
    }

    /** The heap that it takes to decode and handle the request that the cursor has walked. */
    static long estimate(ShapeCursor request) {
        return request.charged() + (long) ENTRY_BYTES * request.entries();
    }

    long requestBytesMax() {
        return requestBytesMax;
    }

    /** Excludes records, which are not copied. */
    long responseBytesMax() {
        return 2 * requestBytesMax;
    }

    void checkSize(long bytes) {
        if (bytes > requestBytesMax) {
            throw new MalformedFrame("handling it would take about " + bytes + " bytes of memory, and the limit is "
                    + requestBytesMax + "; send fewer entries per request, or raise the broker's heap");
        }
    }

    /** Returns the action that ends the reservation, which must run once. */
    Runnable reserve(long bytes) {
        if (reserved.addAndGet(bytes) > 2 * requestBytesMax) {
            reserved.addAndGet(-bytes);
            throw new MalformedFrame(
                    "other large requests hold the memory that it needs; send it again, or raise the broker's heap");
        }
        return () -> reserved.addAndGet(-bytes);
    }
}
