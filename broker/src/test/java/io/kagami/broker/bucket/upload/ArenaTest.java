package io.kagami.broker.bucket.upload;

import static io.kagami.broker.bucket.format.ObjectBuilder.EXTENT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.ExtentBuffers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ArenaTest {
    private final ExtentBuffers pool = new ExtentBuffers(EXTENT_BYTES);
    private final Arena arena = new Arena(pool, 2 * EXTENT_BYTES);

    @Test
    void extentsDoNotOverlap() {
        List<ByteBuffer> extents = IntStream.range(0, 8)
                .mapToObj(i -> arena.take(EXTENT_BYTES / 3).putInt(0, i))
                .toList();

        assertThat(extents).extracting(extent -> extent.getInt(0)).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
        assertThat(extents).filteredOn(ByteBuffer::isDirect).hasSize(6);
    }

    @Test
    void theRoomIsWhatOneBufferHasLeft() {
        arena.take(EXTENT_BYTES - 100);
        arena.take(EXTENT_BYTES - 30);

        assertThat(arena.remaining()).isEqualTo(100);
        assertThat(arena.take(100).isDirect()).isTrue();
    }

    @Test
    void theCacheKeepsOnlyBuffersThatUploadsLeave() {
        arena.take(EXTENT_BYTES);
        arena.take(EXTENT_BYTES).putInt(0, 7);

        try (ExtentBuffers.Lease download = pool.new Lease(EXTENT_BYTES)) {
            assertThat(download.keep()).isEmpty();
            arena.clear();
            assertThat(download.keep()).isPresent();
            assertThat(download.buffer().getInt(0)).isEqualTo(7);
        }
    }
}
