package io.kagami.broker.network.peer;

import io.kagami.broker.network.peer.PeerProblems.Problem;
import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Platform;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls this broker's {@link Mailboxes mailbox} on one node, for as long as the broker sends messages to that node. An observer only receives
 * from nodes that it has contacted.
 */
final class MailboxPoller {
    private static final Logger LOG = LoggerFactory.getLogger(MailboxPoller.class);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long BACKOFF_MS = 200;

    private final String address;
    private final PeerConnection peer;
    private final EventLoop loop;
    private final Supplier<PollNodeMessagesRequest> request;
    private final Consumer<NodeMessage> receiver;
    private final PeerProblems problems;

    // Guarded by this.
    private long wantedAtNanos;
    private boolean active;

    MailboxPoller(
            String address,
            ClientOptions options,
            EventLoop loop,
            Supplier<PollNodeMessagesRequest> request,
            Consumer<NodeMessage> receiver,
            PeerProblems problems) {
        this.address = address;
        this.peer = new PeerConnection(address, options, loop);
        this.loop = loop;
        this.request = request;
        this.receiver = receiver;
        this.problems = problems;
    }

    /** From any thread. */
    synchronized void keepPolling() {
        wantedAtNanos = Platform.nanoTime();
        if (!active) {
            active = true;
            loop.execute(this::advance);
        }
    }

    private synchronized boolean isWanted() {
        active = Platform.nanoTime() - wantedAtNanos < IDLE_NANOS;
        return active;
    }

    private void advance() {
        if (isWanted()) {
            peer.call(this::poll).whenCompleteAsync(this::finish, loop);
        }
    }

    /** Completes with whether the node has served the poll. */
    private CompletableFuture<Boolean> poll(Connection connection) {
        if (connection.version(PrivateApi.POLL_NODE_MESSAGES.key()).isEmpty()) {
            problems.failed(
                    address,
                    new Problem(
                            "The node at " + address
                                    + " cannot serve a broker without a controller listener. Upgrade that"
                                    + " node, or add the listener of controller.listener.names to this broker's listeners.",
                            null));
            return CompletableFuture.completedFuture(false);
        }
        problems.succeeded(address);
        return connection
                .send(PrivateMessages.request(PrivateApi.POLL_NODE_MESSAGES, request.get()))
                .thenApply(this::receive);
    }

    private boolean receive(Reply reply) {
        try (reply) {
            PollNodeMessagesResponse response = (PollNodeMessagesResponse) ((PrivateMessage) reply.body()).body();
            response.messages().forEach(receiver);
            return response.errorCode() == Errors.NONE.code();
        }
    }

    /** The {@link MessageSender} for the same address meets the same refusals and connection failures, and reports them. */
    private void finish(Boolean served, Throwable failure) {
        if (loop.isShuttingDown()) {
            return;
        }
        if (failure == null && served) {
            advance();
        } else {
            LOG.debug("The mailbox at {} cannot be polled", address, failure);
            loop.schedule(this::advance, BACKOFF_MS, TimeUnit.MILLISECONDS);
        }
    }
}
