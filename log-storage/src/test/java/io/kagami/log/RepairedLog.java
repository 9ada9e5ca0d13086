package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** One replica in a test of repairs. */
final class RepairedLog implements Donor, AutoCloseable {
    static final Donor DOWN = (from, to) -> {
        throw new Unavailable("down");
    };

    private static final LogName NAME = new LogName("t", 0);

    private final Disk disk;
    private final Path root;
    private final LogOptions options;
    private FileLogDirectory directory;

    RepairedLog(Path root, LogOptions options) {
        this(new FileDisk(), root, options);
    }

    RepairedLog(Disk disk, Path root, LogOptions options) {
        this.disk = disk;
        this.root = root;
        this.options = options;
        start();
    }

    void start() {
        directory =
                FileLogDirectory.open(disk, root, name -> options, InstantSource.fixed(Instant.ofEpochMilli(9_000)));
        if (directory.get(NAME).isEmpty()) {
            directory.create(NAME, new UUID(1, 2), options);
        }
    }

    void crashAndStart() {
        close();
        start();
    }

    FileLogDirectory directory() {
        return directory;
    }

    PartitionLog log() {
        return directory.get(NAME).orElseThrow();
    }

    LogView view() {
        return log().view();
    }

    LogIntegrity integrity() {
        return log().integrity().orElseThrow(() -> log().fault().orElseThrow());
    }

    List<Path> files(String pattern) throws IOException {
        return disk.list(root.resolve(NAME.toString())).stream()
                .filter(file -> file.getFileName().toString().matches(pattern))
                .toList();
    }

    /** Flips a bit of the batch that has the offset. */
    void flip(long offset, int byteOfBatch) throws IOException {
        try (LogSlice slice = view().read(offset, Long.MAX_VALUE, 1, true).orElseThrow()) {
            flip(((SegmentSlice) slice).range().segment().path(), slice.position() + byteOfBatch, 0);
        }
    }

    static void flip(Path file, long position, int bit) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            channel.read(one, position);
            channel.write(one.put(0, (byte) (one.get(0) ^ (1 << bit))).clear(), position);
        }
    }

    /** Returns whether the log needs a repair. */
    boolean scrub() throws Pace.Stopped {
        LogIntegrity integrity = integrity();
        for (long offset = 0; offset >= 0; ) {
            offset = integrity.scrub(offset, Pace.UNLIMITED, Runnable::run);
        }

        return integrity.needsRepair();
    }

    /** Nothing that a crash leaves may count as damage. Unlike a scrub, this does not flush the log. */
    static void assertIntact(PartitionLog log) {
        assertThat(log.fault()).isEmpty();
        assertThat(log.view().damage()).isEmpty();
        SegmentedLog open = (SegmentedLog) log;
        assertThat(open.view().segments().all())
                .allSatisfy(segment -> assertThat(new Examination(open, segment.baseOffset())
                                .run(Pace.UNLIMITED)
                                .isIntact())
                        .as("%s", segment.path())
                        .isTrue());
    }

    LogIntegrity.Result repair(Donor... donors) throws Pace.Stopped {
        return integrity().repair(() -> List.of(donors), Pace.UNLIMITED, Runnable::run);
    }

    @Override
    public Chunk read(long from, long to) throws Unavailable {
        LogView view = view();
        if (from >= view.endOffset()) {
            return Chunk.NONE;
        }
        try {
            Optional<LogSlice> found = from < view.startOffset() ? Optional.empty() : view.readForRepair(from, to, 400);
            ByteBuffer batches =
                    found.isEmpty() ? ByteBuffer.allocate(0) : found.get().read();
            found.ifPresent(LogSlice::close);
            return new Chunk(view.startOffset(), batches, view.endOffset(), view.endOffset(), view.removals());
        } catch (IOException | StorageFault e) {
            throw new Unavailable(e.getMessage());
        }
    }

    @Override
    public void close() {
        CrashTest.abandon(directory);
    }
}
