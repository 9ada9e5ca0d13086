package io.kagami.broker.partition.api.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReadQueueTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final ReadQueue queue = new ReadQueue(tasks::add, 2);
    private final List<String> steps = new ArrayList<>();

    private ReadQueue.Job job(String name, int count) {
        AtomicInteger left = new AtomicInteger(count);
        return () -> steps.add(name) && left.decrementAndGet() > 0;
    }

    private List<String> runAll() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return steps;
    }

    @Test
    void connectionsTakeTurnsHoweverMuchTheyAskFor() {
        queue.add("greedy", 0, job("large", 3));
        queue.add("greedy", 1, job("next", 1));
        queue.add("modest", 0, job("small", 2));

        assertThat(runAll()).containsExactly("large", "small", "large", "small", "large", "next");
    }

    @Test
    void aFreeThreadGoesToTheConnectionThatOccupiesTheFewest() {
        queue.add("slow", 0, () -> {
            tasks.remove().run();
            tasks.remove().run();
            return false;
        });
        queue.add("slow", 1, job("slow", 1));
        queue.add("fast", 0, job("fast", 2));

        assertThat(runAll()).containsExactly("fast", "fast", "slow");
    }

    @Test
    void aConnectionGetsNoFurtherThreadUntilOneOfItsStepsEnds() {
        queue.add("blocked", 0, () -> {
            tasks.remove().run();
            return false;
        });
        queue.add("blocked", 1, () -> {
            assertThat(runAll()).isEmpty();
            queue.add("other", 0, job("other", 1));
            assertThat(runAll()).containsExactly("other");
            return false;
        });
        List.of(2, 3, 4).forEach(partition -> queue.add("blocked", partition, job("deferred", 1)));

        assertThat(runAll()).containsExactly("other", "deferred", "deferred", "deferred");
    }

    @Test
    void aReadAheadYieldsToEveryRequestAndIsReplacedByOneForItsPartition() {
        queue.addAhead("a", 0, job("ahead", 2));
        queue.addAhead("b", 0, job("replaced", 1));
        queue.add("b", 0, job("awaited", 2));

        assertThat(runAll()).containsExactly("awaited", "awaited", "ahead", "ahead");
    }
}
