package io.kagami.broker.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PacedAcceptTest {
    private final EmbeddedChannel listener = new EmbeddedChannel();
    private long nowNanos;
    private EmbeddedChannel last;

    @BeforeEach
    void fillTheWindow() {
        listener.freezeTime();
        listener.pipeline()
                .addLast(new PacedAccept(
                        new ConnectionRate(1),
                        () -> true,
                        new DescriptorRoom(Long.MAX_VALUE, () -> 0, () -> nowNanos),
                        new AcceptWindow(() -> nowNanos),
                        RequestObserver.NONE));
        for (int i = 0; i < AcceptWindow.SIZE; i++) {
            assertThat(listener.config().isAutoRead()).isTrue();
            accept();
        }
    }

    @Test
    void acceptingPausesUntilAnIoThreadRegistersAConnection() throws Exception {
        assertThat(listener.inboundMessages()).hasSize(AcceptWindow.SIZE);
        assertThat(acceptsAfter(AcceptWindow.EXPIRY_NANOS / 4)).isFalse();

        last.register();
        assertThat(acceptsAfter(AcceptWindow.EXPIRY_NANOS / 4)).isTrue();

        accept();
        assertThat(listener.config().isAutoRead()).isFalse();
    }

    @Test
    void aClosedConnectionTakesNoRoom() {
        last.unsafe().closeForcibly();

        assertThat(acceptsAfter(AcceptWindow.EXPIRY_NANOS / 4)).isTrue();
    }

    @Test
    void aHangingIoThreadDoesNotStopTheListener() {
        assertThat(acceptsAfter(AcceptWindow.EXPIRY_NANOS / 2)).isFalse();
        assertThat(acceptsAfter(AcceptWindow.EXPIRY_NANOS / 2)).isTrue();
    }

    private void accept() {
        last = new EmbeddedChannel(/* register= */ false, /* hasDisconnect= */ false);
        listener.writeInbound(last);
    }

    private boolean acceptsAfter(long nanos) {
        nowNanos += nanos;
        listener.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        listener.runPendingTasks();
        return listener.config().isAutoRead();
    }
}
