package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.log.FaultyDisk.Op;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.DiskWatch.Stall;
import io.kagami.log.disk.FileDisk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a {@link DiskWatch} takes for a stall, on a clock that the test advances. */
class HungDiskTest {
    private static final UUID ID = new UUID(1, 2);

    @TempDir
    Path parent;

    private final FaultyDisk disk = new FaultyDisk();
    private final AtomicLong nanos = new AtomicLong();
    private Path a;
    private Path b;
    private DiskWatch watch;
    private LogDirectories logs;

    @BeforeEach
    void open() {
        a = parent.resolve("a");
        b = parent.resolve("b");
        watch = new DiskWatch(List.of(a, b, a.resolve("nested")), nanos::get);
        logs = LogDirectories.open(disk, watch, List.of(a, b), name -> LogOptions.DEFAULT, InstantSource.system(), 1);
    }

    @AfterEach
    void close() {
        disk.hanging = (op, path) -> false;
        disk.released.countDown();
        logs.close();
    }

    private List<Stall> after(int seconds) {
        watch.sample();
        for (int i = 0; i < seconds; i++) {
            nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            watch.sample();
        }
        return watch.stalls();
    }

    private PartitionLog written(int partition) {
        PartitionLog log = logs.create(new LogName("t", partition), ID, LogOptions.DEFAULT);
        log.appendMirrored(batch().offset(0).records(1).build());
        return log;
    }

    @Test
    void anFsyncThatHangsIsAStallOfItsDirectoryWhileAppendsSucceed() {
        written(0);
        PartitionLog log = written(1);
        disk.hanging = (op, path) -> op == Op.FORCE;
        CompletableFuture<Void> flush = log.forceSoon().toCompletableFuture();
        await().until(() -> disk.hung.getCount() == 0);
        after(20);
        log.appendMirrored(batch().offset(1).records(1).build());

        assertThat(after(20)).singleElement().satisfies(stall -> {
            assertThat(stall.directory()).isEqualTo(b);
            assertThat(stall.operation()).isEqualTo("fsync");
            assertThat(stall.file()).hasParentRaw(b.resolve("t-1"));
            assertThat(stall.ageMs()).isEqualTo(40_000);
        });
        disk.released.countDown();
        flush.join();
        assertThat(after(0)).isEmpty();
    }

    @Test
    void aLongTaskIsOnlyAsOldAsItsCurrentCall() {
        AtomicLong oldestMs = new AtomicLong();
        disk.hanging = (op, path) -> {
            after(2).forEach(stall -> oldestMs.accumulateAndGet(stall.ageMs(), Math::max));
            return false;
        };
        watch.task(a, () -> {
            for (int partition = 0; partition < 5; partition++) {
                PartitionLog log = written(partition);
                log.force();
                log.truncateTo(0);
            }
        });

        assertThat(nanos.get()).isGreaterThan(TimeUnit.MINUTES.toNanos(2));
        assertThat(oldestMs).hasValue(2_000);
    }

    @Test
    void aTaskThatCompletesNoCallIsAStall() {
        watch.task(a, () -> assertThat(after(5))
                .singleElement()
                .returns(a, Stall::directory)
                .returns(5_000L, Stall::ageMs));
    }

    @Test
    void aTaskThatWaitsForAnotherThreadIsNoStall() throws InterruptedException {
        CompletableFuture<Void> other = new CompletableFuture<>();
        CountDownLatch begun = new CountDownLatch(1);
        Thread waiting = new Thread(() -> watch.task(a, () -> {
            begun.countDown();
            other.join();
        }));
        waiting.start();
        begun.await();
        await().until(() -> waiting.getState() == Thread.State.WAITING);

        assertThat(after(60)).isEmpty();
        other.complete(null);
        waiting.join();
    }

    @Test
    void aPauseOfTheProcessIsNoStallAndTheInnermostDirectoryIsNamed() {
        List<Stall> stalls = watch.call("write", a.resolve("nested").resolve("file"), () -> {
            watch.sample();
            nanos.addAndGet(TimeUnit.HOURS.toNanos(1));
            return after(0);
        });

        assertThat(stalls)
                .singleElement()
                .returns(a.resolve("nested"), Stall::directory)
                .returns(1_000L, Stall::ageMs);
    }

    @Test
    void aShutdownWaitsForAsLongAsItProgresses() {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(1_500);
        CompletableFuture<Void> closed = new CompletableFuture<>();
        AtomicLong calls = new AtomicLong();

        assertThat(RecoveryLoop.forEachWhileProgressing(
                        new FileDisk(),
                        1,
                        directory -> {
                            if (System.nanoTime() - endNanos > 0) {
                                closed.complete(null);
                            }
                            return calls.incrementAndGet();
                        },
                        List.of(a),
                        directory -> closed.join()))
                .isEmpty();
    }
}
