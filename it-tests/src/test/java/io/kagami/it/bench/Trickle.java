package io.kagami.it.bench;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Appends one record per second to each of the first 600 partitions of a simulated source. */
final class Trickle implements AutoCloseable {
    static final int PARTITIONS = 600;

    private static final int BURSTS_PER_SECOND = 5;

    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
    private int next;

    void start(FakeSource source, ManyTopics topics) {
        var unused = writer.scheduleAtFixedRate(
                () -> burst(source, topics), 0, 1_000 / BURSTS_PER_SECOND, TimeUnit.MILLISECONDS);
    }

    private void burst(FakeSource source, ManyTopics topics) {
        for (int i = 0; i < PARTITIONS / BURSTS_PER_SECOND; i++) {
            source.append(topics.names().get(next / ManyTopics.PER_TOPIC), next % ManyTopics.PER_TOPIC);
            next = (next + 1) % PARTITIONS;
        }
    }

    @Override
    public void close() {
        writer.shutdownNow();
    }
}
