package io.kagami.broker.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.NodeMessage;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MailboxesTest {
    private final EmbeddedChannel clock = new EmbeddedChannel();
    private final Mailboxes mailboxes = new Mailboxes(clock::eventLoop);
    private final String address = Mailboxes.newAddress();

    @BeforeEach
    void freezeTime() {
        clock.freezeTime();
    }

    private static NodeMessage message(int bytes) {
        return new NodeMessage((short) 0, ByteBuffer.allocate(bytes));
    }

    private CompletableFuture<List<NodeMessage>> poll() {
        return mailboxes.poll(address, Integer.MAX_VALUE).toCompletableFuture();
    }

    private void pass(long ms) {
        clock.advanceTimeBy(ms, TimeUnit.MILLISECONDS);
        clock.runScheduledPendingTasks();
    }

    @Test
    void aPollEndsWithTheFirstMessageAndLaterOnesWaitInOrder() {
        CompletableFuture<List<NodeMessage>> first = poll();
        mailboxes.offer(Mailboxes.newAddress(), message(9));
        assertThat(first).isNotDone();
        List.of(1, 2, 3, 2 << 20).forEach(bytes -> mailboxes.offer(address, message(bytes)));
        assertThat(first).isCompletedWithValue(List.of(message(1)));
        assertThat(poll()).isCompletedWithValue(List.of(message(2), message(3)));
        assertThat(poll()).isCompletedWithValue(List.of(message(2 << 20)));
    }

    @Test
    void noPollWaitsAfterTheClose() {
        CompletableFuture<List<NodeMessage>> waiting = poll();
        mailboxes.close();
        assertThat(waiting).isCompletedWithValue(List.of());
        assertThat(poll()).isCompletedWithValue(List.of());
    }

    @Test
    void aNewPollReplacesTheWaitingOne() {
        CompletableFuture<List<NodeMessage>> abandoned = poll();
        CompletableFuture<List<NodeMessage>> current = poll();
        mailboxes.offer(address, message(1));
        assertThat(abandoned).isCompletedWithValue(List.of());
        assertThat(current).isCompletedWithValue(List.of(message(1)));
    }

    @Test
    void nothingIsKeptForABrokerThatDoesNotPoll() {
        mailboxes.offer(address, message(1));
        CompletableFuture<List<NodeMessage>> first = poll();
        pass(Mailboxes.WAIT_MS_MAX);
        assertThat(first).isCompletedWithValue(List.of());
        mailboxes.offer(address, message(2));
        pass(60_000);
        assertThat(poll()).isNotDone();
    }
}
