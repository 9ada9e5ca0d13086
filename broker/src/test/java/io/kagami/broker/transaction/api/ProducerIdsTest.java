package io.kagami.broker.transaction.api;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.log.core.ProducerIdRange;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerIdsTest {
    private static final int BLOCK = 1000;
    private static final long FIRST = ProducerIdRange.of(null).first();

    private final Queue<CompletableFuture<Long>> blocks = new ArrayDeque<>();
    private final ProducerIds ids = new ProducerIds((Cluster) Proxy.newProxyInstance(
            Cluster.class.getClassLoader(),
            new Class<?>[] {Cluster.class},
            (self, method, arguments) -> switch (method.getName()) {
                case "image" -> ClusterState.EMPTY;
                case "allocateProducerIds" -> newBlock((int) arguments[0]);
                default -> completedFuture(ClusterState.EMPTY);
            }));

    private CompletableFuture<Long> newBlock(int size) {
        assertThat(size).isEqualTo(BLOCK);
        CompletableFuture<Long> block = new CompletableFuture<>();
        blocks.add(block);
        return block;
    }

    /** The next block may be another broker's. */
    @ParameterizedTest
    @ValueSource(ints = {1, BLOCK + 2})
    void noIdBeyondABlockIsGivenOut(int waiting) {
        List<CompletableFuture<Long>> given = new ArrayList<>();
        Stream.generate(ids::next).limit(waiting).forEach(given::add);
        assertThat(blocks).hasSize(1);
        blocks.remove().complete(FIRST);
        Stream.generate(ids::next).limit(BLOCK + 2 - waiting).forEach(given::add);
        blocks.remove().complete(FIRST + 5000);

        assertThat(given)
                .map(id -> id.getNow(-1L) - FIRST)
                .isEqualTo(LongStream.concat(LongStream.range(0, BLOCK), LongStream.of(5000, 5001))
                        .boxed()
                        .toList());
    }

    @Test
    void aBlockThatFailsIsAskedForAgain() {
        CompletableFuture<Long> refused = ids.next();
        blocks.remove().completeExceptionally(new IOException("no quorum"));
        CompletableFuture<Long> repeated = ids.next();
        blocks.remove().complete(FIRST);

        assertThat(refused).isCompletedExceptionally();
        assertThat(repeated).isCompletedWithValue(FIRST);
    }
}
