package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.WriteBuffer;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The recovery of a segment that was written with direct I/O, and is read that way. */
class ColdRecoveryTest {
    private static final LogName NAME = new LogName("t", 0);
    private static final LogOptions OPTIONS = new LogOptions(1 << 30, Long.MAX_VALUE, 4096, 1 << 16);
    private static final int BATCHES = 20;

    @TempDir(factory = OnDisk.class)
    Path root;

    private final FileDisk disk = new FileDisk();
    private Path segment;

    /** Leaves a log whose last two batches are not indexed, as a kill does. */
    @BeforeEach
    void writeBacklog() throws IOException {
        assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(root).type()));
        try (LogDirectory directory = open()) {
            PartitionLog log = directory.create(NAME, new UUID(1, 1), OPTIONS);
            for (int offset = 0; offset < BATCHES; offset++) {
                log.appendBacklog(0, batch(offset));
            }
        }
        Files.delete(root.resolve(FileLogDirectory.CLEAN));
        Files.delete(root.resolve("t-0/" + FileNames.RESUME));
        segment = root.resolve("t-0/00000000000000000000.log");
        append(batch(BATCHES));
        append(batch(BATCHES + 1));
    }

    private LogDirectory open() {
        return FileLogDirectory.open(disk, root, name -> OPTIONS, InstantSource.fixed(Instant.EPOCH));
    }

    private static ByteBuffer batch(long offset) {
        return TestBatches.batch()
                .offset(offset)
                .epoch(0)
                .records(1)
                .valueBytes(1_000_003)
                .build();
    }

    private void append(ByteBuffer bytes) throws IOException {
        try (DiskFile file = disk.open(segment)) {
            file.write(bytes, file.size());
        }
    }

    private boolean isCold() throws IOException {
        try (DiskFile file = disk.openReadOnly(segment, false)) {
            Optional<WriteBuffer> buffer = file.bufferIfCold(4096);
            buffer.ifPresent(WriteBuffer::release);
            return buffer.isPresent();
        }
    }

    @Test
    void aTornTailIsTruncatedAndTheRestStaysOutOfThePageCache() throws IOException {
        append(batch(BATCHES + 2).limit(70_000));
        try (LogDirectory directory = open()) {
            assertThat(isCold()).isTrue();
            LogView view = directory.get(NAME).orElseThrow().view();
            assertThat(view.endOffset()).isEqualTo(BATCHES + 2);
            assertThat(view.facts().get(0).indexEntries()).isEqualTo(BATCHES + 1);
            for (int offset = 0; offset < BATCHES + 2; offset++) {
                try (LogSlice slice = view.read(offset, offset + 1, 1, true).orElseThrow()) {
                    assertThat(slice.read()).isEqualTo(batch(offset));
                }
            }
        }
        assertThat(isCold()).isFalse();
    }

    @Test
    void aChangedBatchIsFoundAndTheLaterOnesStay() throws IOException {
        try (DiskFile file = disk.open(segment)) {
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), 5L * batch(0).remaining() + 500_000);
        }
        assertThat(isCold()).isTrue();
        try (LogDirectory directory = open()) {
            LogView view = directory.get(NAME).orElseThrow().view();
            assertThat(view.endOffset()).isEqualTo(BATCHES + 2);
            assertThat(view.damage()).extracting(DamagedRange::startOffset).containsExactly(5L);
        }
    }
}
