package io.kagami.mirror.failover.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.loop.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StopWavesTest {
    private static final int FIRST = StopWaves.FIRST_WAVE;

    private final ManualLoop loop = new ManualLoop();
    private final StopWaves waves = new StopWaves(loop);
    private final List<String> begun = new ArrayList<>();
    private final List<Runnable> running = new ArrayList<>();

    /** One partition for each topic, in descending order. */
    private void add(int topics) {
        for (int i = topics - 1; i >= 0; i--) {
            String topic = "t" + (10_000 + i);
            waves.add(topic, () -> {
                CompletableFuture<Void> done = new CompletableFuture<>();
                begun.add(topic);
                running.add(() -> done.complete(null));
                return done;
            });
        }
        loop.run(0);
    }

    private void finishRunning() {
        List<Runnable> wave = List.copyOf(running);
        running.clear();
        wave.forEach(Runnable::run);
        loop.run(0);
    }

    @Test
    void theWavesGrowAndFollowTheOrderOfTheTopics() {
        add(7 * FIRST);
        assertThat(begun).hasSize(FIRST);
        finishRunning();
        assertThat(begun).hasSize((1 + StopWaves.GROWTH) * FIRST);
        finishRunning();
        assertThat(begun).hasSize(7 * FIRST).doesNotHaveDuplicates().isSorted();
    }

    @Test
    void blockedPartitionsOnlyDelayTheOthers() {
        add(3 * FIRST);
        loop.run(StopWaves.PATIENCE_MS - 1);
        assertThat(begun).hasSize(FIRST);
        loop.run(1);
        assertThat(begun).hasSize(3 * FIRST);
    }

    @Test
    void aFinishedWaveDoesNotDelayTheNextStop() {
        add(FIRST);
        finishRunning();
        add(FIRST);
        assertThat(begun).hasSize(2 * FIRST);
    }
}
