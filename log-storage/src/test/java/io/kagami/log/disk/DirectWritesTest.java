package io.kagami.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectWritesTest {
    private static final int BLOCK = 4096;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private long nowNanos;
    private long stepNanos;
    private DirectWrites writes = new DirectWrites(true, () -> nowNanos += stepNanos);
    private CountingFile file;

    /** Counts the bytes that go through the page cache. */
    private static final class CountingFile implements DiskFile {
        private final DiskFile file;
        private int cachedBytes;

        CountingFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public FileChannel channel() {
            return file.channel();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            cachedBytes += source.remaining();
            file.write(source, position);
        }

        @Override
        public void truncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        public void force() throws IOException {
            file.force();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @BeforeEach
    void open() throws IOException {
        file = new CountingFile(new FileDisk().open(directory.resolve("segment")));
    }

    @AfterEach
    void close() throws IOException {
        file.close();
    }

    /** Appends random bytes, reads them back through the page cache, and returns how many were written through it. */
    private int append(int bytes) throws IOException {
        byte[] content = new byte[bytes + 3];
        random.nextBytes(content);
        ByteBuffer source = ByteBuffer.wrap(content).position(3);
        long position = file.size();
        file.cachedBytes = 0;
        writes.append(file, source, position);

        ByteBuffer read = ByteBuffer.allocate(bytes + 1);
        assertThat(file.read(read, position)).isEqualTo(bytes);
        assertThat(read.flip()).isEqualTo(source);
        return file.cachedBytes;
    }

    @Test
    void onlyPartialBlocksGoThroughThePageCache() throws IOException {
        assumeTrue(DirectWrites.isSupported(directory));
        assertThat(append(BLOCK)).isZero();
        assertThat(append(BLOCK + 1)).isOne();
        assertThat(append(10)).isEqualTo(10);
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        assertThat(append(9 << 20)).isEqualTo(BLOCK);
        assertThat(append(2 * BLOCK - 11)).isEqualTo(BLOCK - 11);
    }

    @Test
    void readersSeeNoBytesFromBeforeATruncation() throws IOException {
        for (int i = 0; i < 30; i++) {
            append(1 + random.nextInt(300_000));
            file.truncate(random.nextLong(file.size()));
        }
    }

    @Test
    void aSlowDiskIsLeftToThePageCacheForAWhile() throws IOException {
        assumeTrue(DirectWrites.isSupported(directory));
        stepNanos = TimeUnit.SECONDS.toNanos(10);
        assertThat(append(BLOCK)).isZero();
        stepNanos = 0;
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        nowNanos += DirectWrites.SUSPENSION_NANOS;
        assertThat(append(BLOCK)).isZero();
    }

    @Test
    void anUnknownFileSystemGetsOrdinaryWrites() throws IOException {
        writes = new DirectWrites(DirectWrites.isSupported(directory.resolve("missing")), () -> 0);
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
    }

    @Test
    void aFileThatLostItsNameStillGetsItsBytes() throws IOException {
        append(BLOCK);
        Files.move(file.path(), directory.resolve("moved"));
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        Files.createFile(file.path());
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        assertThat(file.path()).isEmptyFile();
    }
}
