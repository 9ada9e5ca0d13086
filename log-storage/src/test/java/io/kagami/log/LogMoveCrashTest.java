package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The power goes at every single change that a move to another disk makes, while records are appended and forced: there is one log afterwards,
 * it has them all, and the move can be carried to its end.
 */
@Tag("full")
class LogMoveCrashTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final UUID ID = new UUID(1, 2);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
    private static final LogOptions OPTIONS = new LogOptions(400, Long.MAX_VALUE, 100, 1 << 12);

    /** What is looked at afterwards need not outlive another cut. */
    private static final class Unforced extends ForwardingDisk {
        @Override
        public void forceDirectory(Path directory) {}

        @Override
        public DiskFile open(Path file) throws IOException {
            return new ForwardingFile(super.open(file)) {
                @Override
                public void force() {}
            };
        }
    }

    @TempDir
    Path temp;

    private int roots;

    private Path newRoot() throws IOException {
        return Files.createDirectories(temp.resolve("root" + roots++));
    }

    private static LogDirectories open(Disk disk, Path root) {
        return LogDirectories.open(disk, List.of(root.resolve("a"), root.resolve("b")), name -> OPTIONS, CLOCK, 1);
    }

    /** Several segments, the start inside the first one, a transaction that is open. */
    private static void fill(LogDirectories logs) {
        PartitionLog log = logs.create(NAME, ID, OPTIONS);
        for (int i = 0; i < 12; i++) {
            append(log, i);
        }
        log.appendMirrored(batch().offset(24).producer(7, 0, 0).transactional().build());
        log.advanceStart(3);
        log.force();
        logs.holding(log).checkpoint();
    }

    private static void append(PartitionLog log, int value) {
        log.appendMirrored(batch().offset(log.view().endOffset())
                .records(2)
                .valueBytes(20 + value)
                .build());
    }

    /** What was forced, as whoever appended it knows. */
    private static final class Writer implements Executor {
        private final LogDirectories logs;
        private byte[] forced;
        private long end;

        Writer(LogDirectories logs) {
            this.logs = logs;
            note(logs.get(NAME).orElseThrow());
        }

        private void note(PartitionLog log) {
            forced = LogMovesTest.bytes(log.view());
            end = log.view().endOffset();
        }

        /** A record comes before each of the writer's turns. */
        @Override
        public void execute(Runnable task) {
            PartitionLog log = logs.get(NAME).orElseThrow();
            append(log, 1);
            log.force();
            note(log);
            task.run();
        }
    }

    private static void move(LogDirectories logs, Executor writer) {
        try {
            List<PartitionLog> told = new ArrayList<>();
            while (!logs.moves().advance(NAME, Pace.UNLIMITED, writer, told::add)) {}
            assertThat(told).containsExactly(logs.get(NAME).orElseThrow());
        } catch (Pace.Stopped e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aMoveMayBeCutShortAnywhere() throws IOException {
        int before = 0;
        int after = 0;
        for (int changes = 0; ; changes++) {
            Path root = newRoot();
            SimDisk disk = new SimDisk(root, new Random(changes));
            disk.separate(root.resolve("a"), root.resolve("b"));
            LogDirectories logs = open(disk, root);
            fill(logs);
            Writer writer = new Writer(logs);
            disk.cutAfter(changes);
            boolean cut = false;
            try {
                logs.moves().begin(NAME, root.resolve("b"));
                move(logs, writer);
                logs.at(root.resolve("a")).orElseThrow().removeDeleted();
            } catch (SimDisk.PowerCut power) {
                cut = true;
            }
            Path found = newRoot();
            disk.crash(found);
            boolean moved = check(found, writer);
            before += moved ? 0 : 1;
            after += moved ? 1 : 0;
            if (!cut) {
                assertThat(before).isGreaterThan(50);
                assertThat(after).isGreaterThan(5);
                return;
            }
        }
    }

    /** Whether it was found in its new place. */
    private static boolean check(Path root, Writer writer) throws IOException {
        LogDirectories logs = open(new Unforced(), root);
        PartitionLog log = logs.get(NAME).orElseThrow();
        assertThat(log.fault()).isEmpty();
        boolean moved = logs.holding(log).root().equals(root.resolve("b"));
        same(log, writer);
        if (!moved) {
            logs.moves().begin(NAME, root.resolve("b"));
            move(logs, Runnable::run);
        }
        same(logs.get(NAME).orElseThrow(), writer);
        logs.byDirectory().keySet().forEach(path -> logs.at(path).orElseThrow().removeDeleted());
        assertThat(directories(root.resolve("a"))).isEmpty();
        assertThat(directories(root.resolve("b"))).containsExactly(NAME.toString());
        logs.close();
        LogDirectories again = open(new Unforced(), root);
        same(again.get(NAME).orElseThrow(), writer);
        again.close();
        return moved;
    }

    private static void same(PartitionLog log, Writer writer) {
        // what was appended and not forced may be there or not
        assertThat(log.view().endOffset()).isBetween(writer.end, writer.end + 2);
        assertThat(log.view().startOffset()).isEqualTo(3);
        assertThat(LogMovesTest.bytes(log.view())).startsWith(writer.forced);
        assertThat(log.view().lastStableOffset()).isEqualTo(24);
        assertThat(log.producers().entries())
                .extracting(ProducerEntry::producerId)
                .containsExactly(7L);
        assertThat(log.topicId()).isEqualTo(ID);
    }

    private static List<String> directories(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.filter(Files::isDirectory)
                    .map(child -> child.getFileName().toString())
                    .toList();
        }
    }
}
