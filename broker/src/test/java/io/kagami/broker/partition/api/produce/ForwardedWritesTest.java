package io.kagami.broker.partition.api.produce;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.Session;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.MirrorPartition;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ForwardedWritesTest {
    private final List<ClientWrite> waiting = new ArrayList<>();
    private final ForwardedWrites writes = new ForwardedWrites(null, (mirror, batches) -> waiting.addAll(batches));

    private boolean fits(String mirror, int frameBytes) {
        ForwardedWrites.Batch batch = new ForwardedWrites.Batch(
                new MirrorPartition(mirror, "t", Uuid.ONE_UUID, 0),
                ByteBuffer.allocate(1),
                result -> completedFuture(null),
                new CompletableFuture<>());
        writes.submit(List.of(batch), frameBytes, 0, (short) 9, new Session(new InetSocketAddress(0), "PLAINTEXT"));
        return waiting.get(waiting.size() - 1).fits();
    }

    @Test
    void eachMirrorsWaitingFramesAreBoundedUntilTheyHaveResponses() {
        assertThat(IntStream.range(0, 100).filter(i -> fits("down", 1 << 20))).hasSize(64);
        assertThat(fits("other", 100 << 20)).isTrue();

        waiting.forEach(write -> write.refuse(ClientWrite.NOT_SENT, "the source is down"));
        assertThat(fits("down", 1 << 20)).isTrue();
    }
}
