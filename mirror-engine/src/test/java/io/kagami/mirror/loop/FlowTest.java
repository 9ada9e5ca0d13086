package io.kagami.mirror.loop;

import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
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
        int inCall = done.size();
        loop.post(() -> seen.add(done.size() - inCall));
        assertThat(inCall).isEqualTo(Flow.SLICE_ITEMS);

        loop.run(0);
        assertThat(seen).containsExactly(Flow.SLICE_ITEMS);
        assertThat(all).isCompleted();
        assertThat(done).isEqualTo(items);
    }

    /** Its clock advances only where a test says so, also within a task. */
    private Flow withClock(AtomicLong nowMs) {
        return new Flow(port(
                MirrorExecutor.class,
                Map.of(
                        "elapsedMs", any -> nowMs.get(),
                        "post", arguments -> loop.after(0, (Runnable) arguments[0]))));
    }

    /** How many items are done in each of the tasks that have any, while another task takes this long between them. */
    private List<Integer> sliceSizes(int items, long itemMs, long otherMs) {
        AtomicLong nowMs = new AtomicLong();
        List<Integer> sizes = new ArrayList<>();
        CompletableFuture<Void> all = withClock(nowMs).inSlices(items(items), item -> {
            done.add(item);
            nowMs.addAndGet(itemMs);
        });
        flow.iterate(false, ended -> ended, running -> {
            if (!done.isEmpty()) {
                sizes.add(done.size());
            }
            done.clear();
            nowMs.addAndGet(otherMs);
            return CompletableFuture.completedFuture(all.isDone());
        });
        loop.run(0);
        return sizes;
    }

    @Test
    void costlyItemsEndASliceEarly() {
        assertThat(sliceSizes(4, Flow.SLICE_MS, 0)).containsExactly(1, 1, 1, 1);
    }

    @Test
    void slicesGrowWithTheirWaitUpToALimit() {
        int largest = Flow.SLICES_JOINED_MAX * Flow.SLICE_ITEMS;
        assertThat(sliceSizes(7 * Flow.SLICE_ITEMS, 0, 3 * Flow.WAIT_MS_PER_SLICE))
                .containsExactly(Flow.SLICE_ITEMS, 3 * Flow.SLICE_ITEMS, 3 * Flow.SLICE_ITEMS);
        assertThat(sliceSizes(Flow.SLICE_ITEMS + largest + 1, 0, 60_000)).containsExactly(Flow.SLICE_ITEMS, largest, 1);
    }

    @Test
    void noTaskStartsAfterTheDeadline() {
        CompletableFuture<?> all = flow.eachWithin(250, CompletableFuture.completedFuture(items(10)), 1, item -> {
            done.add(item);
            return flow.delay(100);
        });
        loop.run(249);
        assertThat(all).isNotDone();
        loop.run(1);
        assertThat(all).isCompleted();
        loop.run(1_000);
        assertThat(done).containsExactly(0, 1, 2);
    }

    @Test
    void callersThatArriveDuringARunShareTheNext() {
        Flow.Shared shared = new Flow.Shared(flow);
        Supplier<CompletableFuture<Void>> write = () -> {
            done.add(done.size());
            return flow.delay(100);
        };
        CompletableFuture<Void> first = shared.run(write);
        List<CompletableFuture<Void>> others =
                items(500).stream().map(item -> shared.run(write)).toList();
        loop.run(199);
        assertThat(first).isCompleted();
        assertThat(others).noneMatch(CompletableFuture::isDone);

        loop.run(1);
        assertThat(others).allMatch(CompletableFuture::isDone);
        assertThat(done).hasSize(2);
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
