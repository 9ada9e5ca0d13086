package io.kagami.broker.mirror.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardBatcherTest {
    private record Call(int shard, List<Integer> requests, CompletableFuture<List<Integer>> results) {}

    private final List<Call> calls = new ArrayList<>();
    /** Its pause outlasts the test, which starts the rounds itself. */
    private final ShardBatcher<Integer, Integer> batcher = new ShardBatcher<>(
            (shard, requests) -> {
                Call call = new Call(shard, requests, new CompletableFuture<>());
                calls.add(call);
                return call.results();
            },
            shards -> TimeUnit.DAYS.toMillis(1));

    @Test
    void theRequestsOfAPauseShareOneCallPerShardAndShardsEndIndependently() {
        List<CompletableFuture<Integer>> results =
                IntStream.range(0, 300).mapToObj(i -> batcher.submit(i % 3, i)).toList();
        assertThat(calls).extracting(Call::requests).containsExactly(List.of(0));

        assertThat(batcher.flush()).isEqualTo(3);
        assertThat(calls).extracting(Call::shard).containsExactly(0, 0, 1, 2);
        calls.get(2).results().complete(calls.get(2).requests());
        calls.get(3).results().completeExceptionally(new IllegalStateException());

        for (int i = 0; i < results.size(); i += 3) {
            assertThat(results.get(i)).isNotDone();
            assertThat(results.get(i + 1)).isCompletedWithValue(i + 1);
            assertThat(results.get(i + 2)).isCompletedExceptionally();
        }
    }

    @Test
    void aLargeRoundIsSplitInOrder() {
        List<Integer> requests =
                IntStream.range(0, ShardBatcher.CALL_REQUESTS_MAX + 3).boxed().toList();
        requests.forEach(request -> batcher.submit(0, request));
        batcher.flush();

        assertThat(calls)
                .extracting(call -> call.requests().size())
                .containsExactly(1, ShardBatcher.CALL_REQUESTS_MAX, 2);
        assertThat(calls).flatExtracting(Call::requests).isEqualTo(requests);
    }
}
