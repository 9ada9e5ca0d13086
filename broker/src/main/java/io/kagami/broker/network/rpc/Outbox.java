package io.kagami.broker.network.rpc;

import io.kagami.broker.network.peer.Peers;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.codec.PrivateMessages;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The frames for one broker. They leave in order, and those that wait for a request in flight share the next one. Thread-safe. */
final class Outbox {
    private static final int REQUEST_BYTES = 1 << 20;
    private static final int QUEUED_MAX = 200_000;

    /** @param outcome is failed if the frame is lost; a frame whose outcome is known already is not sent */
    private record Frame(ByteBuffer bytes, CompletableFuture<?> outcome) {}

    private final int broker;
    private final Peers peers;
    private final Deque<Frame> queue = new ArrayDeque<>();
    private boolean sending;

    Outbox(int broker, Peers peers) {
        this.broker = broker;
        this.peers = peers;
    }

    /** No other frame comes between these. */
    void send(List<byte[]> frames, CompletableFuture<?> outcome) {
        if (offer(frames.stream()
                .map(bytes -> new Frame(ByteBuffer.wrap(bytes), outcome))
                .toList())) {
            flush();
        } else {
            outcome.completeExceptionally(notDelivered("has too many calls waiting"));
        }
    }

    private synchronized boolean offer(List<Frame> frames) {
        return queue.size() < QUEUED_MAX && queue.addAll(frames);
    }

    private synchronized List<Frame> take() {
        List<Frame> batch = new ArrayList<>();
        for (long bytes = 0; !sending && bytes < REQUEST_BYTES && !queue.isEmpty(); ) {
            Frame next = queue.remove();
            if (!next.outcome().isDone()) {
                batch.add(next);
                bytes += next.bytes().remaining();
            }
        }
        sending |= !batch.isEmpty();
        return batch;
    }

    private void flush() {
        List<Frame> batch = take();
        if (batch.isEmpty()) {
            return;
        }
        NodeMessagesRequest request = new NodeMessagesRequest(
                null, (short) 0, batch.stream().map(Frame::bytes).toList());
        peers.request(broker, PrivateMessages.request(PrivateApi.NODE_CALLS, request))
                .whenComplete((response, failure) -> {
                    Refused lost = failure == null ? refusal(response) : lost(Causes.of(failure));
                    synchronized (this) {
                        sending = false;
                    }
                    if (lost != null) {
                        batch.forEach(frame -> frame.outcome().completeExceptionally(lost));
                    }
                    flush();
                });
    }

    /** Null if the frames were accepted. */
    private Refused refusal(ApiMessage message) {
        NodeMessagesResponse response = (NodeMessagesResponse) ((PrivateMessage) message).body();
        return response.errorCode() == 0
                ? null
                : new Refused(response.errorCode(), "node " + broker + " refuses calls: " + response.errorMessage());
    }

    private Refused lost(Throwable cause) {
        String text = "is unreachable (" + Causes.rootMessage(cause) + ")";
        Refused lost = cause instanceof ConnectionClosed && !(cause instanceof AnswerLost)
                ? notDelivered(text)
                : new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), "node " + broker + " " + text);
        // A check distinguishes a rejected certificate from a node that is down.
        Causes.find(cause, CertificateException.class).ifPresent(lost::initCause);
        return lost;
    }

    private Refused notDelivered(String text) {
        return new Refused(Errors.BROKER_NOT_AVAILABLE.code(), "node " + broker + " " + text);
    }
}
