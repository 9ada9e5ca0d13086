package io.kagami.broker.network.peer;

import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.broker.network.peer.PeerProblems.Problem;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.PrivateMessages;
import io.netty.channel.EventLoop;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends the messages of one kind to one address. One request is in flight at a time, and the next carries all that was queued meanwhile. A
 * failure drops the queue: Raft and heartbeats repeat what still matters.
 */
final class MessageSender {
    private static final long BACKOFF_MS_MIN = 25;
    private static final long BACKOFF_MS_MAX = 250;

    private final String address;
    private final Kind kind;
    private final PeerConnection peer;
    private final EventLoop loop;
    private final Supplier<String> clusterId;
    private final PeerProblems problems;

    // Guarded by this.
    private final MessageQueue queue = new MessageQueue();
    /** Whether the event loop will look at the queue again without being told. */
    private boolean active;

    // Owned by the event loop.
    private long backoffMs = BACKOFF_MS_MIN;

    MessageSender(
            String address,
            Kind kind,
            ClientOptions options,
            EventLoop loop,
            Supplier<String> clusterId,
            PeerProblems problems) {
        this.address = address;
        this.kind = kind;
        this.peer = new PeerConnection(address, options, loop);
        this.loop = loop;
        this.clusterId = clusterId;
        this.problems = problems;
    }

    /** From any thread. */
    synchronized void offer(byte[] message) {
        queue.offer(new NodeMessage(kind.code(), ByteBuffer.wrap(message)));
        if (!active) {
            active = true;
            loop.execute(this::advance);
        }
    }

    private synchronized boolean hasMessages() {
        active = !queue.isEmpty();
        return active;
    }

    private synchronized List<ByteBuffer> takeBatch() {
        return queue.takeBatch().stream().map(NodeMessage::bytes).toList();
    }

    private synchronized void dropQueue() {
        queue.clear();
    }

    private void advance() {
        if (hasMessages()) {
            peer.call(this::deliver).whenCompleteAsync((done, failure) -> finish(Causes.of(failure)), loop);
        }
    }

    private CompletableFuture<Void> deliver(Connection connection) {
        String ownCluster = clusterId.get();
        NodeMessagesRequest request = new NodeMessagesRequest(ownCluster, kind.code(), takeBatch());
        return connection
                .send(PrivateMessages.request(PrivateApi.NODE_MESSAGES, request))
                .thenAccept(reply -> check(reply, ownCluster));
    }

    private void check(Reply reply, String ownCluster) {
        NodeMessagesResponse response;
        try (reply) {
            response = (NodeMessagesResponse) ((PrivateMessage) reply.body()).body();
        }
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.INCONSISTENT_CLUSTER_ID) {
            String other = Printable.of(String.valueOf(response.clusterId()));
            throw new Refused(
                    "it belongs to cluster " + other + ", but this node belongs to cluster " + ownCluster
                            + "; check cluster.id, the metadata directory, controller.quorum.voters and"
                            + " controller.quorum.bootstrap.servers of both nodes",
                    other);
        }
        if (error != Errors.NONE) {
            throw new Refused(
                    response.errorMessage() == null ? error.name() : Printable.text(response.errorMessage()), null);
        }
    }

    private void finish(Throwable failure) {
        if (loop.isShuttingDown()) {
            return;
        }
        if (failure == null) {
            problems.succeeded(address);
            backoffMs = BACKOFF_MS_MIN;
            advance();
            return;
        }
        problems.failed(
                address,
                new Problem(
                        "Cannot send to the node at " + address + ": " + failure.getMessage(),
                        failure instanceof Refused refused ? refused.foreignCluster : null));
        dropQueue();
        loop.schedule(this::advance, backoffMs, TimeUnit.MILLISECONDS);
        backoffMs = Math.min(BACKOFF_MS_MAX, 2 * backoffMs);
    }

    /** The peer responded with an error. */
    private static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final String foreignCluster;

        Refused(String message, String foreignCluster) {
            super(message, null, false, false);
            this.foreignCluster = foreignCluster;
        }
    }
}
