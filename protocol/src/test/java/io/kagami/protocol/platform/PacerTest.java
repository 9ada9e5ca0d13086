package io.kagami.protocol.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PacerTest {
    private final List<CompletableFuture<String>> started = new ArrayList<>();

    private CompletableFuture<String> start(String item) {
        started.add(new CompletableFuture<>());
        return started.get(started.size() - 1);
    }

    @Test
    void aSlowTaskHoldsOnlyItsOwnSlotAndTheResultsKeepTheirOrder() {
        CompletableFuture<List<String>> all = Pacer.each(List.of("a", "b", "c"), 2, this::start);
        assertThat(started).hasSize(2);

        started.get(1).complete("b");
        started.get(2).complete("c");
        assertThat(all).isNotDone();

        started.get(0).complete("a");
        assertThat(all).isCompletedWithValue(List.of("a", "b", "c"));
    }

    @Test
    void aTaskThatThrowsFailsTheResultAfterTheOthersHaveEnded() {
        IllegalStateException bug = new IllegalStateException();
        CompletableFuture<List<String>> all = Pacer.each(List.of("a", "b"), 1, item -> {
            if (item.equals("a")) {
                throw bug;
            }
            return start(item);
        });
        assertThat(all).isNotDone();

        started.get(0).complete("b");
        assertThatThrownBy(all::join).hasCause(bug);
    }

    @Test
    void tasksThatEndAtOnceDoNotRecurse() {
        List<Integer> items = IntStream.range(0, 100_000).boxed().toList();

        assertThat(Pacer.each(items, 1, CompletableFuture::completedFuture)).isCompletedWithValue(items);
    }
}
