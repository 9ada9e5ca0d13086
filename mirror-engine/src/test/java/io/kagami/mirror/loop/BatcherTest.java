package io.kagami.mirror.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatcherTest {
    private final ManualLoop loop = new ManualLoop();
    private final List<List<Integer>> batches = new ArrayList<>();
    private final Batcher<Integer> batcher = Batcher.lingering(loop, batches::add);

    @Test
    void aLongBurstNeedsFewBatchesAndDoesNotDelayALaterItem() {
        List<Integer> items = IntStream.range(0, 10_000).boxed().toList();
        for (int item : items) {
            batcher.add(item);
            loop.advance(1);
        }
        loop.advance(5_000);
        assertThat(batches).hasSizeLessThan(200);
        assertThat(batches.stream().flatMap(List::stream).toList()).isEqualTo(items);

        batches.clear();
        batcher.add(1);
        batcher.add(2);
        loop.advance(0);
        assertThat(batches).containsExactly(List.of(1, 2));
    }

    @Test
    void aPacedBatchFollowsThePreviousOneAfterTheInterval() {
        Batcher<Integer> paced = Batcher.paced(loop, () -> 100, batches::add);
        paced.add(1);
        loop.advance(0);
        paced.add(2);
        loop.advance(99);
        paced.add(3);
        assertThat(batches).containsExactly(List.of(1));

        loop.advance(1);
        assertThat(batches).containsExactly(List.of(1), List.of(2, 3));
    }

    /** Keeps one timer, which is all that a batcher needs. */
    private static final class ManualLoop implements MirrorExecutor {
        private long nowMs;
        private long dueMs;
        private Runnable timer;

        void advance(long ms) {
            nowMs += ms;
            if (timer != null && dueMs <= nowMs) {
                Runnable due = timer;
                timer = null;
                due.run();
            }
        }

        @Override
        public Cancel after(long delayMs, Runnable task) {
            assertThat(timer).isNull();
            timer = task;
            dueMs = nowMs + delayMs;
            return () -> timer = null;
        }

        @Override
        public void post(Runnable task, Runnable dropped) {
            after(0, task);
        }

        @Override
        public long nowMs() {
            return nowMs;
        }

        @Override
        public long elapsedMs() {
            return nowMs;
        }

        @Override
        public double jitter() {
            return 0;
        }

        @Override
        public boolean inLoop() {
            return true;
        }
    }
}
