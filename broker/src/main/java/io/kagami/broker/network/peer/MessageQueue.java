package io.kagami.broker.network.peer;

import io.kagami.protocol.MirrorMessages.NodeMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/** The messages that wait for one peer. Not thread-safe. */
final class MessageQueue {
    private static final int QUEUED_MAX = 4096;
    private static final int QUEUED_BYTES_MAX = 32 << 20;
    private static final int BATCH_MESSAGES_MAX = 256;
    /** A larger message is a batch of its own. */
    private static final int BATCH_BYTES_MAX = 1 << 20;

    private final Queue<NodeMessage> queue = new ArrayDeque<>();
    private int queuedBytes;

    /** Drops the message if the queue is full: Raft and heartbeats repeat what still matters. */
    void offer(NodeMessage message) {
        if (queue.size() < QUEUED_MAX && queuedBytes + size(message) <= QUEUED_BYTES_MAX) {
            queue.add(message);
            queuedBytes += size(message);
        }
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Removes the oldest messages that fit in one request or response. */
    List<NodeMessage> takeBatch() {
        List<NodeMessage> batch = new ArrayList<>();
        int bytes = 0;
        while (!queue.isEmpty()
                && batch.size() < BATCH_MESSAGES_MAX
                && (batch.isEmpty() || bytes + size(queue.peek()) <= BATCH_BYTES_MAX)) {
            bytes += size(queue.peek());
            batch.add(queue.remove());
        }
        queuedBytes -= bytes;
        return batch;
    }

    void clear() {
        queue.clear();
        queuedBytes = 0;
    }

    private static int size(NodeMessage message) {
        return message.bytes().remaining();
    }
}
