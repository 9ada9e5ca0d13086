package io.kagami.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.log.ForwardingDisk.ForwardingFile;
import io.kagami.log.OnDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectWritesTest {
    private static final int BLOCK = 4096;

    @TempDir(factory = OnDisk.class)
    Path directory;

    private final Random random = new Random(1);
    private final AlignedBuffers buffers = new AlignedBuffers();
    private long nowNanos;
    private long stepNanos;
    private DirectWrites writes = new DirectWrites(true, buffers, () -> nowNanos += stepNanos);
    private CountingFile file;

    /** Counts the bytes that go through the page cache. */
    private static final class CountingFile extends ForwardingFile {
        private int cachedBytes;

        CountingFile(DiskFile file) {
            super(file);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            cachedBytes += source.remaining();
            super.write(source, position);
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
        writes.append(file, source, position).ifPresent(copy -> {
            assertThat(copy.bytes()).isEqualTo(source);
            copy.release();
        });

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
        for (int i = 0; i <= DirectWrites.SLOW_WRITES_MAX; i++) {
            assertThat(append(BLOCK)).isZero();
        }
        stepNanos = 0;
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        nowNanos += DirectWrites.SUSPENSION_NANOS_MIN;
        assertThat(append(BLOCK)).isZero();
    }

    @Test
    void aWriteDoesNotWaitForBuffersThatOtherDisksHold() throws IOException {
        assumeTrue(DirectWrites.isSupported(directory));
        ByteBuffer half = ByteBuffer.allocate(AlignedBuffers.ARENA_BYTES / 2);
        List<WriteBuffer> held = Stream.generate(() -> buffers.copyOf(half, 0).orElseThrow())
                .limit(2 * AlignedBuffers.ARENAS_MAX)
                .toList();
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        held.get(0).release();
        assertThat(append(BLOCK)).isZero();
        assertThat(append(BLOCK)).isZero();
    }

    @Test
    void buffersInUseNeverOverlap() {
        Map<WriteBuffer, ByteBuffer> held = new LinkedHashMap<>();
        for (int i = 0; i < 300; i++) {
            byte[] content = new byte[1 + random.nextInt(2 << 20)];
            Arrays.fill(content, (byte) i);
            int skew = random.nextInt(BLOCK);
            WriteBuffer copy = buffers.copyOf(ByteBuffer.wrap(content), skew).orElseThrow();
            assertThat(copy.bytes().alignmentOffset(0, BLOCK)).isEqualTo(skew);
            held.put(copy, ByteBuffer.wrap(content));
            if (held.size() > 35) {
                WriteBuffer any = List.copyOf(held.keySet()).get(random.nextInt(held.size()));
                assertThat(any.bytes().equals(held.remove(any))).isTrue();
                any.release();
                assertThat(any.retain()).isFalse();
            }
        }
    }

    @Test
    void withoutDirectMemoryAllWritesAreOrdinary() throws IOException {
        assumeTrue(DirectWrites.isSupported(directory));
        AtomicInteger attempts = new AtomicInteger();
        AlignedBuffers none = new AlignedBuffers(bytes -> {
            attempts.incrementAndGet();
            throw new OutOfMemoryError("Cannot reserve " + bytes + " bytes of direct buffer memory");
        });
        writes = new DirectWrites(true, none, () -> 0);
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        assertThat(append(BLOCK)).isEqualTo(BLOCK);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void anUnknownFileSystemGetsOrdinaryWrites() throws IOException {
        writes = new DirectWrites(DirectWrites.isSupported(directory.resolve("missing")), buffers, () -> 0);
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
