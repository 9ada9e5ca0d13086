package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedCallTest {
    @Test
    void requestsDuringACallShareTheNextEvenIfItFails() {
        Map<List<String>, CompletableFuture<Integer>> calls = new HashMap<>();
        SharedCall<String, Integer> shared =
                new SharedCall<>(keys -> calls.computeIfAbsent(keys, any -> new CompletableFuture<>()));
        CompletionStage<Integer> first = shared.request("a");
        CompletionStage<Integer> again = shared.request("a");
        CompletionStage<Integer> other = shared.request("b");
        assertThat(calls).hasSize(1);

        calls.get(List.of("a")).completeExceptionally(new IllegalStateException());
        assertThat(first).isCompletedExceptionally();
        assertThat(again).isNotDone();

        calls.get(List.of("a", "b")).complete(2);
        assertThat(again).isCompletedWithValue(2);
        assertThat(other).isCompletedWithValue(2);
        assertThat(calls).hasSize(2);
    }

    @Test
    void aFullBatchDoesNotLingerAndLeavesTheRestToTheNextCall() {
        Map<List<String>, CompletableFuture<Integer>> calls = new HashMap<>();
        SharedCall<String, Integer> shared = new SharedCall<>(
                items -> calls.computeIfAbsent(items, any -> new CompletableFuture<>()), 2, lingerMs -> lingerMs);
        List<CompletionStage<Integer>> results =
                Stream.of("a", "b", "c", "d").map(shared::request).toList();

        calls.get(List.of("a")).complete(60_000);
        assertThat(calls).containsOnlyKeys(List.of(List.of("a"), List.of("b", "c")));

        calls.get(List.of("b", "c")).complete(0);
        assertThat(results.get(2)).isCompletedWithValue(0);
        assertThat(results.get(3)).isNotDone();

        calls.get(List.of("d")).complete(60_000);
        assertThat(results.get(3)).isCompletedWithValue(60_000);
        shared.request("e");
        assertThat(calls).hasSize(3);
    }
}
