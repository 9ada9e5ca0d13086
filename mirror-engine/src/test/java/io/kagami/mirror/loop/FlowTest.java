package io.kagami.mirror.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FlowTest {
    private final ManualLoop loop = new ManualLoop();
    private final Flow flow = new Flow(loop);
    private final List<Integer> done = new ArrayList<>();

    private static List<Integer> items(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    @Test
    void aSingleSliceNeedsNoFurtherTask() {
        assertThat(flow.inSlices(items(Flow.SLICE_ITEMS), done::add)).isCompleted();
        assertThat(done).hasSize(Flow.SLICE_ITEMS);
    }

    @Test
    void anotherTaskWaitsForOneSliceAtMost() {
        List<Integer> items = items(3 * Flow.SLICE_ITEMS + 1);
        List<Integer> seen = new ArrayList<>();
        CompletableFuture<Void> all = flow.inSlices(items, done::add);
        loop.post(() -> seen.add(done.size()));
        assertThat(done).isEmpty();
        loop.run(0);
        assertThat(seen).containsExactly(Flow.SLICE_ITEMS);
        assertThat(all).isCompleted();
        assertThat(done).isEqualTo(items);
    }

    @Test
    void aFailureEndsTheSlices() {
        CompletableFuture<Void> all = flow.inSlices(items(3 * Flow.SLICE_ITEMS), item -> {
            done.add(item);
            if (item == Flow.SLICE_ITEMS) {
                throw new IllegalStateException();
            }
        });
        loop.run(0);
        assertThat(all).isCompletedExceptionally();
        assertThat(done).hasSize(Flow.SLICE_ITEMS + 1);
    }
}
