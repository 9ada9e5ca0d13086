package io.kagami.broker.security.quota;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.network.RequestDispatcher;
import io.kagami.broker.network.RequestObserver;
import io.kagami.broker.network.Session;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.Messages;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Produce and request quotas behind the dispatchers of several connections, on a simulated clock. */
class ClientQuotasTest {
    private static final int RATE = 1000;

    private final List<Integer> handled = new ArrayList<>();
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final List<ByteBuf> frames = new ArrayList<>();
    private ClusterState state = ClusterState.EMPTY;
    private long nowNanos;
    private long handlerNanos;
    private final ClientQuotas quotas = new ClientQuotas(
            (request, session) -> {
                handled.add(request.header().correlationId());
                nowNanos += handlerNanos;
                return completedFuture(Messages.newResponse(request.api().key()));
            },
            () -> state.security(),
            new SimpleMeterRegistry(),
            () -> nowNanos);

    private void setQuota(String key, int value) {
        QuotasChanged change = new QuotasChanged(new QuotaEntity(null, "job"), Map.of(key, Integer.toString(value)));
        state = state.apply(state.index() + 1, change).state();
    }

    private EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel(new RequestDispatcher(
                quotas::handle, new Session(new InetSocketAddress(0), "TEST"), RequestObserver.NONE));
        channel.freezeTime();
        channels.add(channel);
        return channel;
    }

    private EmbeddedChannel send(EmbeddedChannel channel, int id, ApiMessage body, int bytes) {
        ByteBuf frame = Unpooled.wrappedBuffer(new byte[bytes]);
        frames.add(frame);
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(body.apiKey())
                .setRequestApiVersion((short) 9)
                .setClientId("job")
                .setCorrelationId(id);
        channel.writeInbound(new Request(ApiTable.find(body.apiKey()), header, body, frame, 0));
        return channel;
    }

    private EmbeddedChannel produce(EmbeddedChannel channel, int id, int acks, int seconds) {
        return send(channel, id, new ProduceRequestData().setAcks((short) acks), seconds * RATE);
    }

    private void advance(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
        for (EmbeddedChannel channel : channels) {
            channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
    }

    @AfterEach
    void everyFrameIsReleased() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
        assertThat(frames).allSatisfy(frame -> assertThat(frame.refCnt()).isZero());
    }

    @Test
    void newConnectionsProduceInTurn() {
        setQuota("producer_byte_rate", RATE);
        for (int id = 0; id < 100; id++) {
            produce(connect(), id, 1, 10);
        }
        assertThat(handled).containsExactly(0);
        advance(8);
        assertThat(handled).containsExactly(0);
        advance(1);
        assertThat(handled).containsExactly(0, 1);
        advance(20);
        assertThat(handled).containsExactly(0, 1, 2, 3);
    }

    @Test
    void laterRequestsDoNotOvertakeOneThatWaits() {
        setQuota("producer_byte_rate", RATE);
        produce(connect(), 0, 1, 10);
        EmbeddedChannel waiting = produce(connect(), 1, 0, 1);
        send(waiting, 2, new MetadataRequestData(), 1);
        produce(waiting, 3, 0, 1);
        assertThat(handled).containsExactly(0);
        assertThat(waiting.config().isAutoRead()).isFalse();
        waiting.close();
        assertThat(handled).containsExactly(0, 1, 3);
    }

    @Test
    void aClientThatGivesUpIsNeitherServedNorCharged() {
        setQuota("producer_byte_rate", RATE);
        produce(connect(), 0, 1, 10);
        produce(connect(), 1, 1, 100).close();
        advance(9);
        produce(connect(), 2, 1, 1);
        assertThat(handled).containsExactly(0, 2);
    }

    @Test
    void disconnectingWithoutAcksDoesNotVoidTheQuota() {
        setQuota("producer_byte_rate", RATE);
        for (int id = 0; id < 100; id++) {
            produce(connect(), id, 0, 10).close();
        }
        assertThat(handled).containsExactly(0, 1, 2, 3);
    }

    @Test
    void aConnectionThatHasHadItsTurnWaitsLessThanARequestTimeout() {
        setQuota("producer_byte_rate", RATE);
        EmbeddedChannel established = produce(connect(), 0, 1, 1);
        produce(connect(), 1, 1, 100);
        produce(established, 2, 1, 1);
        advance(ConnectionQuotas.REPEATED_WAIT_MS_MAX / 1000 - 1);
        assertThat(handled).containsExactly(0, 1);
        advance(1);
        assertThat(handled).containsExactly(0, 1, 2);
    }

    @Test
    void aNewConnectionWaitsForTheRequestQuota() {
        setQuota("request_percentage", 1);
        handlerNanos = TimeUnit.MILLISECONDS.toNanos(50);
        send(connect(), 0, new MetadataRequestData(), 1).close();
        send(connect(), 1, new MetadataRequestData(), 1);
        assertThat(handled).containsExactly(0);
        advance(1);
        assertThat(handled).containsExactly(0, 1);
    }
}
