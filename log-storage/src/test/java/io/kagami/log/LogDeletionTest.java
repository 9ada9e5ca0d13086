package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.log.FaultyDisk.Op;
import io.kagami.log.LogDirectory.Disposal;
import io.kagami.log.LogDirectory.NewLog;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many logs are deleted together, and their successors have the same names and the same topic id. */
class LogDeletionTest {
    private static final UUID ID = new UUID(1, 2);
    private static final int OLD_START = 4;
    private static final int OLD_END = 6;

    @TempDir
    Path parent;

    private final FaultyDisk disk = new FaultyDisk();

    private static FileLogDirectory open(Disk disk, Path root) {
        return FileLogDirectory.open(disk, root, name -> LogOptions.DEFAULT, InstantSource.system());
    }

    private static List<LogName> names(int count) {
        return IntStream.range(0, count).mapToObj(i -> new LogName("t", i)).toList();
    }

    private static void create(LogDirectory directory, List<LogName> names) {
        directory.createAll(names.stream()
                .map(name -> new NewLog(name, ID, LogOptions.DEFAULT))
                .toList());
    }

    /** Each log gets entries in several checkpoint files. */
    private static void fill(LogDirectory directory, List<LogName> names) {
        create(directory, names);
        for (PartitionLog log : directory.logs()) {
            for (int offset = 0; offset < OLD_END; offset += 2) {
                log.appendMirrored(batch().offset(offset).records(2).build());
            }
            log.advanceStart(OLD_START);
            log.force();
        }
        directory.checkpoint();
    }

    private static void delete(LogDirectory directory, List<LogName> names) {
        names.forEach(name -> directory.detach(name, Disposal.DELETE));
        directory.disposeDetached();
    }

    private static List<Path> partitionDirectories(Path root) throws IOException {
        try (Stream<Path> children = Files.list(root)) {
            return children.filter(child -> child.getFileName().toString().startsWith("t-"))
                    .toList();
        }
    }

    private int fsyncsToDelete(int logs) throws IOException {
        Path root = parent.resolve("of-" + logs);
        AtomicInteger fsyncs = new AtomicInteger();
        try (FileLogDirectory directory = open(disk, root)) {
            fill(directory, names(logs));
            disk.broken = (op, path) -> (op == Op.FORCE || op == Op.FORCE_DIRECTORY) && fsyncs.incrementAndGet() < 0;
            delete(directory, names(logs));
            disk.broken = (op, path) -> false;
            assertThat(directory.logs()).isEmpty();
            assertThat(partitionDirectories(root))
                    .as("nothing is unlinked in the foreground")
                    .hasSize(logs)
                    .allMatch(path -> path.toString().endsWith(DirectoryNames.DELETED));
            await().pollInSameThread().untilAsserted(() -> {
                directory.removeDeleted();
                assertThat(partitionDirectories(root)).isEmpty();
            });
        }
        return fsyncs.get();
    }

    @Test
    void theFsyncsOfADeletionDoNotGrowWithItsLogs() throws IOException {
        assertThat(fsyncsToDelete(40)).isPositive().isEqualTo(fsyncsToDelete(1));
    }

    @Test
    void afterAPowerCutAtAnyStepALogIsWholeOrGoneAndItsSuccessorInheritsNothing() throws IOException {
        List<LogName> names = names(3);
        boolean cut = true;
        int survivors = 0;
        for (int step = 0; cut; step++) {
            Path root = Files.createDirectory(parent.resolve("before-" + step));
            SimDisk failing = new SimDisk(root, new Random(step));
            FileLogDirectory directory = open(failing, root);
            fill(directory, names);
            failing.cutAfter(step);
            boolean returned = false;
            try {
                delete(directory, names);
                returned = true;
                directory.removeDeleted();
                cut = false;
            } catch (SimDisk.PowerCut power) {
                cut = true;
            }
            Path found = Files.createDirectory(parent.resolve("after-" + step));
            failing.crash(found);
            directory.abandon(new StorageFault("power cut", null));

            FileLogDirectory restarted = open(new FileDisk(), found);
            assertThat(restarted.logs()).as("step %d", step).allSatisfy(log -> {
                assertThat(log.view().startOffset()).isEqualTo(OLD_START);
                assertThat(log.view().endOffset()).isEqualTo(OLD_END);
            });
            if (returned) {
                assertThat(restarted.logs()).as("step %d", step).isEmpty();
            }
            survivors += restarted.logs().size();
            delete(restarted, names);
            assertSuccessorsInheritNothing(restarted, found, names);
        }
        assertThat(survivors).isPositive();
    }

    /** The process dies before the next checkpoint, so an old log start offset would hide the new records. */
    private static void assertSuccessorsInheritNothing(FileLogDirectory directory, Path root, List<LogName> names) {
        create(directory, names);
        directory
                .logs()
                .forEach(log -> log.appendMirrored(batch().offset(0).records(1).build()));
        directory.abandon(new StorageFault("killed", null));
        try (FileLogDirectory restarted = open(new FileDisk(), root)) {
            assertThat(restarted.logs()).hasSameSizeAs(names).allSatisfy(log -> {
                assertThat(restarted.offsets().recoveryPoint(log.name())).isZero();
                assertThat(log.view().startOffset()).isZero();
                assertThat(log.view().endOffset()).isOne();
            });
        }
    }

    @Test
    void aFullDiskIsFreedAlthoughItsCheckpointsCannotBeWritten() throws IOException {
        FileLogDirectory directory = open(disk, parent);
        fill(directory, names(2));
        disk.bytesLeft = 0;
        delete(directory, names(2));
        await().pollInSameThread().untilAsserted(() -> {
            directory.removeDeleted();
            assertThat(partitionDirectories(parent)).isEmpty();
        });

        disk.bytesLeft = Integer.MAX_VALUE;
        assertSuccessorsInheritNothing(directory, parent, names(2));
    }

    @Test
    void aLogThatCannotBeRenamedDoesNotKeepTheOthers() {
        try (FileLogDirectory directory = open(disk, parent)) {
            fill(directory, names(3));
            disk.broken = (op, path) -> op == Op.RENAME && path.endsWith("t-1");
            assertThatThrownBy(() -> delete(directory, names(3))).isInstanceOf(StorageFault.class);
            assertThat(parent.resolve("t-0")).doesNotExist();
            assertThat(parent.resolve("t-2")).doesNotExist();

            assertThat(directory
                            .create(new LogName("t", 1), ID, LogOptions.DEFAULT)
                            .view()
                            .endOffset())
                    .isZero();
        }
    }

    @Test
    void aDirectoryKeepsItsNameWhileAFlushCanStillWriteIntoIt() {
        try (FileLogDirectory directory = open(disk, parent)) {
            PartitionLog log = directory.create(new LogName("t", 0), ID, LogOptions.DEFAULT);
            log.appendMirrored(batch().offset(0).records(1).build());
            disk.hanging = (op, path) -> op == Op.FORCE;
            log.forceSoon();
            await().until(() -> disk.hung.getCount() == 0);
            CompletableFuture<Void> deleted = new CompletableFuture<>();
            Thread deleting = new Thread(() -> {
                directory.delete(log.name());
                deleted.complete(null);
            });
            deleting.start();
            await().until(() -> deleting.getState() == Thread.State.BLOCKED || deleted.isDone());
            assertThat(parent.resolve("t-0")).exists();

            disk.released.countDown();
            deleted.join();
            assertThat(parent.resolve("t-0")).doesNotExist();
        }
    }
}
