package io.kagami.mirror.copy.fetch;

import io.kagami.protocol.client.Reply;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts references to a fetch response. The buffer and its budget are released, on any thread, when it is processed and all its appends have completed. */
final class ResponseBuffer {
    private final Reply reply;
    private final Runnable giveBudget;
    private final Runnable done;
    private final AtomicInteger holders = new AtomicInteger(1);

    ResponseBuffer(Reply reply, Runnable giveBudget, Runnable done) {
        this.reply = reply;
        this.giveBudget = giveBudget;
        this.done = done;
    }

    /** Adds a reference for an append. */
    void retain() {
        holders.incrementAndGet();
    }

    /** Drops the reference of an append that has succeeded or failed. */
    void release() {
        if (holders.decrementAndGet() == 0) {
            reply.close();
            giveBudget.run();
            done.run();
        }
    }

    /** Drops the fetcher's own reference. */
    void walked() {
        release();
    }
}
