package io.kagami.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SharedCallTest {
    @Test
    void requestsDuringACallShareTheNextEvenIfItFails() {
        Map<Set<String>, CompletableFuture<Integer>> calls = new HashMap<>();
        SharedCall<String, Integer> shared =
                new SharedCall<>(keys -> calls.computeIfAbsent(keys, any -> new CompletableFuture<>()));
        CompletionStage<Integer> first = shared.request("a");
        CompletionStage<Integer> again = shared.request("a");
        CompletionStage<Integer> other = shared.request("b");
        assertThat(calls).hasSize(1);

        calls.get(Set.of("a")).completeExceptionally(new IllegalStateException());
        assertThat(first).isCompletedExceptionally();
        assertThat(again).isNotDone();

        calls.get(Set.of("a", "b")).complete(2);
        assertThat(again).isCompletedWithValue(2);
        assertThat(other).isCompletedWithValue(2);
        assertThat(calls).hasSize(2);
    }
}
