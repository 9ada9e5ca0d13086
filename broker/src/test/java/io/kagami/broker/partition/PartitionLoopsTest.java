package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.DiskWatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PartitionLoopsTest {
    private static final Optional<Path> DISK_A = Optional.of(Path.of("a"));
    private static final Optional<Path> DISK_B = Optional.of(Path.of("b"));

    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> failures.add(failure));
    private final CompletableFuture<Void> thaw = new CompletableFuture<>();

    @AfterEach
    void close() {
        thaw.complete(null);
        loops.close();
        assertThat(failures).isEmpty();
    }

    private PartitionQueue queue(Optional<Path> directory) {
        return new PartitionQueue(loops.assign(directory));
    }

    private static boolean runs(PartitionQueue queue) throws Exception {
        return CompletableFuture.supplyAsync(queue::inLoop, queue).get(60, TimeUnit.SECONDS);
    }

    @Test
    void aHungDirectoryBlocksNeitherAnotherNorAPartitionThatLeftIt() throws Exception {
        PartitionQueue moved = queue(DISK_A);
        loops.place(moved, DISK_B);
        queue(DISK_A).execute(thaw::join);
        assertThat(runs(queue(DISK_B))).isTrue();
        assertThat(runs(moved)).isTrue();
    }

    @Test
    void tasksKeepTheirOrderAcrossMoves() throws Exception {
        PartitionQueue queue = queue(DISK_A);
        List<Integer> expected = IntStream.range(0, 2_000).boxed().toList();
        List<Integer> order = new ArrayList<>();
        expected.forEach(number -> queue.execute(() -> {
            loops.place(queue, number % 2 == 0 ? DISK_A : DISK_B);
            order.add(number);
        }));
        assertThat(runs(queue)).isTrue();
        assertThat(order).isEqualTo(expected);
    }

    @Test
    void partitionsTakeTurnsAndCloseRunsAllQueuedTasks() {
        PartitionQueue busy = queue(DISK_A);
        List<String> order = new ArrayList<>();
        busy.execute(thaw::join);
        for (int i = 0; i < PartitionLoop.CLIENT_TASKS_MAX; i++) {
            assertThat(busy.offer(() -> order.add("busy"))).isTrue();
        }
        assertThat(busy.offer(() -> order.add("too many"))).isFalse();
        queue(DISK_A).execute(() -> order.add("other"));
        thaw.complete(null);
        loops.close();
        assertThat(order).hasSize(PartitionLoop.CLIENT_TASKS_MAX + 1).startsWith("other");
        assertThat(loops.queued()).isZero();
    }

    @Test
    void aQueueThatMovesToAClosedLoopStillRunsItsTasks() {
        PartitionLoop closed = loops.assign(DISK_B);
        closed.close();
        PartitionQueue queue = queue(DISK_A);
        queue.execute(() -> {
            thaw.join();
            queue.moveTo(closed);
        });
        CompletableFuture<Void> last = queue.submit(() -> {});
        thaw.complete(null);
        loops.close();
        assertThat(last).isCompleted();
    }

    @Test
    void aDelegatedTaskRunsOnTheOtherThreadAndKeepsItsPlace() throws Exception {
        PartitionQueue queue = queue(DISK_A);
        Thread caller = Thread.currentThread();
        List<Runnable> delegated = new ArrayList<>();
        List<Boolean> ranHere = new ArrayList<>();
        Runnable task =
                () -> ranHere.add(queue.inLoop() && Thread.currentThread().equals(caller));

        queue.execute(task, delegated::add);
        queue.execute(task, delegated::add);
        assertThat(runs(queue(DISK_A))).isTrue();
        assertThat(ranHere).isEmpty();
        delegated.forEach(Runnable::run);

        assertThat(runs(queue)).isTrue();
        assertThat(ranHere).containsExactly(true, false);
    }

    @Test
    void nothingIsDelegatedWithSeveralDirectories() {
        PartitionQueue queue = queue(DISK_A);
        queue(DISK_B);
        CompletableFuture<Thread> ranOn = new CompletableFuture<>();

        queue.execute(() -> ranOn.complete(Thread.currentThread()), Runnable::run);

        assertThat(ranOn.join()).isNotSameAs(Thread.currentThread());
    }
}
