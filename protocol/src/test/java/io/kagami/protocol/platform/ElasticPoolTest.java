package io.kagami.protocol.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ElasticPoolTest {
    private final List<Throwable> uncaught = new CopyOnWriteArrayList<>();
    private final CountDownLatch release = new CountDownLatch(1);
    private final ElasticPool pool = new ElasticPool(2, 60, task -> {
        Thread thread = new Thread(task);
        thread.setUncaughtExceptionHandler((any, e) -> uncaught.add(e));
        return thread;
    });

    @AfterEach
    void close() {
        pool.shutdownNow();
    }

    @Test
    void reusesAnIdleThread() throws Exception {
        Thread first = pool.submit(Thread::currentThread).get();
        while (first.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        assertThat(pool.submit(Thread::currentThread).get()).isSameAs(first);
    }

    @Test
    void runsQueuedTasksAfterAShutdownAndFailures() throws Exception {
        List<Future<?>> blocked = List.of(block(), block());
        RuntimeException bug = new IllegalStateException();
        for (int i = 0; i < blocked.size(); i++) {
            pool.execute(() -> {
                Thread.currentThread().interrupt();
                throw bug;
            });
        }
        Future<Boolean> interrupted = pool.submit(Thread::interrupted);
        pool.shutdown();
        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        release.countDown();

        assertThat(pool.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        assertThat(interrupted.get()).isFalse();
        assertThat(uncaught).containsExactly(bug, bug);
        assertThat(pool.getLargestPoolSize()).isEqualTo(2);
    }

    @Test
    void shutdownNowInterruptsRunningTasksAndReturnsQueuedOnes() throws Exception {
        List<Future<?>> blocked = List.of(block(), block());
        Runnable queued = release::countDown;
        pool.execute(queued);

        assertThat(pool.shutdownNow()).containsExactly(queued);
        assertThat(pool.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        blocked.forEach(task -> assertThatThrownBy(task::get).hasCauseInstanceOf(InterruptedException.class));
        assertThat(release.getCount()).isOne();
    }

    private Future<?> block() {
        return pool.submit(() -> release.await(1, TimeUnit.MINUTES));
    }
}
