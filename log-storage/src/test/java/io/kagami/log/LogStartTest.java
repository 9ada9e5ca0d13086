package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskThreads;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The logs that open after the start, on a pool whose tasks the test runs. */
class LogStartTest {
    private static final InstantSource CLOCK = InstantSource.system();
    private static final LogName LARGE = new LogName("a", 0);
    private static final LogName NEEDED = new LogName("b", 0);
    private static final LogName SMALL = new LogName("c", 0);

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final LogStart start = new LogStart(1, name -> !name.equals(NEEDED), CLOCK);
    private final List<String> opened = new ArrayList<>();
    private Runnable onOpen = () -> {};
    private boolean queues;
    private FileLogDirectory directory;

    @TempDir
    private Path root;

    private final class QueuedDisk extends ForwardingDisk {
        @Override
        public DiskThreads threads() {
            return new DiskThreads(
                    (name, count) -> queues && name.equals("recovery")
                            ? new Queue()
                            : DiskThreads.SYSTEM.pools().apply(name, count),
                    System::nanoTime,
                    UUID::randomUUID);
        }

        @Override
        public DiskFile open(Path file) throws IOException {
            if (file.toString().endsWith(".log")) {
                opened.add(file.getParent().getFileName().toString());
                onOpen.run();
            }
            return super.open(file);
        }
    }

    private final class Queue extends AbstractExecutorService {
        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void shutdown() {
            assertThat(tasks).isEmpty();
        }

        @Override
        public List<Runnable> shutdownNow() {
            throw new UnsupportedOperationException("An interrupt would close the files");
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }

    private void restart(boolean clean) {
        FileLogDirectory first = FileLogDirectory.open(new FileDisk(), root, name -> LogOptions.DEFAULT, CLOCK);
        for (LogName name : List.of(LARGE, NEEDED, SMALL)) {
            PartitionLog log = first.create(name, new UUID(1, 2), LogOptions.DEFAULT);
            for (int i = 0; i < (name.equals(LARGE) ? 17 : 1); i++) {
                log.append(TestBatches.batch().records(1).valueBytes(1 << 20).build(), 0);
            }
        }
        if (clean) {
            first.close();
        } else {
            CrashTest.abandon(first);
        }
        directory = FileLogDirectory.prepare(new QueuedDisk(), root, CLOCK);
        queues = true;
        directory.openLogs(name -> LogOptions.DEFAULT, Map.of(), start);
        queues = false;
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private List<LogName> loading() {
        return directory.logs().stream()
                .filter(PartitionLog::isLoading)
                .map(PartitionLog::name)
                .toList();
    }

    @AfterEach
    void close() {
        directory.close();
    }

    @Test
    void theNeededLogsOpenFirstAndTheLargeOnesLast() {
        restart(false);
        assertThat(loading()).containsExactlyInAnyOrder(LARGE, SMALL);
        assertThat(start.progress()).hasValueSatisfying(progress -> {
            assertThat(progress.openLogs()).isEqualTo(1);
            assertThat(progress.logs()).isEqualTo(3);
            assertThat(progress.bytes() >> 20).isEqualTo(1);
        });
        assertThat(directory.states().getFirst().offline()).isZero();
        directory.heal(CLOCK.millis());

        runTasks();
        assertThat(opened).containsExactly("b-0", "c-0", "a-0");
        assertThat(directory.get(LARGE).orElseThrow().view().endOffset()).isEqualTo(17);
        assertThat(start.progress()).isEmpty();
    }

    @Test
    void afterACleanStopAllLogsOpenBeforeTheStartGoesOn() {
        restart(true);
        assertThat(loading()).isEmpty();
    }

    @Test
    void aLogThatIsDeletedMeanwhileIsNotOpened() {
        restart(false);
        directory.detach(LARGE, LogDirectory.Disposal.DELETE);
        runTasks();
        assertThat(directory.get(LARGE)).isEmpty();
        assertThat(opened).doesNotContain("a-0");
    }

    @Test
    void aStopEndsTheLoadAndIsNotClean() {
        restart(false);
        onOpen = directory::close;
        runTasks();
        assertThat(loading()).containsExactlyInAnyOrder(LARGE, SMALL);
        assertThat(root.resolve(FileLogDirectory.CLEAN)).doesNotExist();
    }
}
