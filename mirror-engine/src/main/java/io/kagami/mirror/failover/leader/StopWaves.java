package io.kagami.mirror.failover.leader;

import io.kagami.mirror.loop.MirrorExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Admits the partitions of a large stop in waves, in the order of their topics. All leaders use that order, so the first topics are writable while
 * the others wait. The waves grow quickly, because each has its own metadata records and flushes. Used on the mirror's loop only.
 */
final class StopWaves {
    /** A smaller stop runs at once. */
    static final int FIRST_WAVE = 256;

    /** Partitions that are blocked delay the next wave by no more than this. */
    static final long PATIENCE_MS = 3_000;

    static final int GROWTH = 4;

    private final MirrorExecutor loop;
    private final NavigableMap<String, List<Supplier<CompletionStage<Void>>>> waiting = new TreeMap<>();
    private Wave current = new Wave(FIRST_WAVE);
    private boolean admitting;

    private static final class Wave {
        private final int size;
        private int admitted;
        private int running;
        private MirrorExecutor.Cancel timer = () -> {};

        Wave(int size) {
            this.size = size;
        }
    }

    StopWaves(MirrorExecutor loop) {
        this.loop = loop;
    }

    /** @param steps if they never complete, the next wave is only late */
    void add(String topic, Supplier<CompletionStage<Void>> steps) {
        waiting.computeIfAbsent(topic, name -> new ArrayList<>()).add(steps);
        if (!admitting) {
            admitting = true;
            // The partitions that arrive together are sorted first.
            loop.post(this::admit);
        }
    }

    private void admit() {
        admitting = false;
        Wave wave = current;
        while (wave.admitted < wave.size && !waiting.isEmpty()) {
            if (wave.admitted == 0) {
                wave.timer = loop.after(PATIENCE_MS, () -> end(wave));
            }
            List<Supplier<CompletionStage<Void>>> partitions =
                    waiting.pollFirstEntry().getValue();
            wave.admitted += partitions.size();
            wave.running += partitions.size();
            partitions.forEach(steps -> steps.get().thenRun(() -> loop.post(() -> onDone(wave))));
        }
    }

    private void onDone(Wave wave) {
        wave.running--;
        if (wave.running <= (waiting.isEmpty() ? 0 : wave.admitted / 4)) {
            end(wave);
        }
    }

    private void end(Wave wave) {
        if (wave == current) {
            wave.timer.cancel();
            current = new Wave(
                    waiting.isEmpty() ? FIRST_WAVE : (int) Math.min(Integer.MAX_VALUE, (long) GROWTH * wave.size));
            admit();
        }
    }

    void close() {
        waiting.clear();
        current.timer.cancel();
    }
}
