package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class LookupsTest {
    private final Lookups<String> lookups = new Lookups<>("value", 10);
    private final CompletableFuture<Integer> slow = new CompletableFuture<>();
    private final List<String> started = new ArrayList<>();

    private CompletionStage<Integer> lookup(String key) {
        started.add(key);
        return switch (key) {
            case "slow" -> slow;
            case "fails" -> CompletableFuture.failedFuture(new IllegalStateException("failed"));
            case "throws" -> throw new IllegalStateException("thrown");
            default -> CompletableFuture.completedFuture(1);
        };
    }

    @Test
    void failedAndLateLookupsAreOmitted() {
        assertThat(lookups.run(List.of("slow", "fails", "throws", "ok"), this::lookup))
                .isEqualTo(Map.of("ok", 1));
    }

    @Test
    void aPendingLookupIsNotRepeated() {
        lookups.run(List.of("slow", "ok"), this::lookup);
        lookups.run(List.of("slow", "ok"), this::lookup);
        assertThat(started).containsExactly("slow", "ok", "ok");
        slow.complete(2);
        assertThat(lookups.run(List.of("slow"), this::lookup)).isEqualTo(Map.of("slow", 2));
    }
}
