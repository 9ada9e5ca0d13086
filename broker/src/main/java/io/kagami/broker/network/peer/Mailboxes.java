package io.kagami.broker.network.peer;

import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.kagami.protocol.platform.Platform;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Holds the messages for brokers without a controller listener until they poll. Such a broker gives the other nodes the name of a mailbox as
 * its address. A mailbox exists only while it is polled. Thread-safe.
 */
final class Mailboxes {
    static final int WAIT_MS_MAX = 2000;
    private static final long EXPIRY_MS = 10_000;
    private static final int MAILBOXES_MAX = 4096;
    private static final int ADDRESS_CHARACTERS_MAX = 64;
    /** No host name contains a slash. */
    private static final String PREFIX = "mailbox/";

    private static final class Mailbox {
        final MessageQueue queue = new MessageQueue();
        /** Null between two polls. */
        CompletableFuture<List<NodeMessage>> poll;
        /** Ends the poll, or else removes the mailbox. */
        ScheduledFuture<?> timer;
    }

    private final Supplier<? extends ScheduledExecutorService> timers;
    private final Map<String, Mailbox> mailboxes = new HashMap<>();
    private boolean closed;

    Mailboxes(Supplier<? extends ScheduledExecutorService> timers) {
        this.timers = timers;
    }

    /** Unique to the process, so that two nodes with the same ID do not take each other's messages. */
    static String newAddress() {
        return PREFIX + Platform.current().randomUuid();
    }

    static boolean isAddress(String address) {
        return address.startsWith(PREFIX) && address.length() <= ADDRESS_CHARACTERS_MAX;
    }

    /** Drops the message unless the mailbox was polled recently. */
    synchronized void offer(String address, NodeMessage message) {
        Mailbox mailbox = mailboxes.get(address);
        if (mailbox != null) {
            mailbox.queue.offer(message);
            if (mailbox.poll != null) {
                respond(address, mailbox);
            }
        }
    }

    /** Completes as soon as there are messages, or with none after the wait. */
    synchronized CompletionStage<List<NodeMessage>> poll(String address, int maxWaitMs) {
        if (closed) {
            return CompletableFuture.completedFuture(List.of());
        }
        CompletableFuture<List<NodeMessage>> poll = new CompletableFuture<>();
        long waitMs = Math.min(maxWaitMs, WAIT_MS_MAX);
        if (mailboxes.size() >= MAILBOXES_MAX && !mailboxes.containsKey(address)) {
            ScheduledFuture<?> unused =
                    timers.get().schedule(() -> poll.complete(List.of()), waitMs, TimeUnit.MILLISECONDS);
            return poll;
        }
        Mailbox mailbox = mailboxes.computeIfAbsent(address, unused -> new Mailbox());
        if (mailbox.poll != null) {
            // The broker has given up that poll's connection.
            mailbox.poll.complete(List.of());
        }
        mailbox.poll = poll;
        if (mailbox.queue.isEmpty()) {
            setTimer(mailbox, waitMs, () -> endWait(address, mailbox, poll));
        } else {
            respond(address, mailbox);
        }
        return poll;
    }

    /** Ends the waiting polls, each of which holds its request's buffer. Call it before the timers stop. */
    synchronized void close() {
        closed = true;
        for (Mailbox mailbox : mailboxes.values()) {
            if (mailbox.poll != null) {
                mailbox.poll.complete(List.of());
            }
        }
        mailboxes.clear();
    }

    private synchronized void endWait(String address, Mailbox mailbox, CompletableFuture<List<NodeMessage>> poll) {
        if (!poll.isDone()) {
            respond(address, mailbox);
        }
    }

    private void respond(String address, Mailbox mailbox) {
        CompletableFuture<List<NodeMessage>> poll = mailbox.poll;
        mailbox.poll = null;
        setTimer(mailbox, EXPIRY_MS, () -> expire(address, mailbox));
        poll.complete(mailbox.queue.takeBatch());
    }

    private synchronized void expire(String address, Mailbox mailbox) {
        if (mailbox.poll == null) {
            mailboxes.remove(address, mailbox);
        }
    }

    private void setTimer(Mailbox mailbox, long delayMs, Runnable action) {
        if (mailbox.timer != null) {
            mailbox.timer.cancel(false);
        }
        mailbox.timer = timers.get().schedule(action, delayMs, TimeUnit.MILLISECONDS);
    }
}
