package io.kagami.protocol.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class PinnedRangeTest {
    private final PinnedRange range = new PinnedRange("kept-salvage-1", 10, 420, 1L << 40);

    @Test
    void batchesMayFollowTheHeader() {
        assertThat(PinnedRange.parse(
                        ByteBuffer.allocate(1_000).put(range.header()).clear()))
                .contains(range);
    }

    @Test
    void noDamageYieldsAnotherRange() {
        for (int at = 0; at < range.header().limit(); at++) {
            ByteBuffer header = range.header();
            assertThat(PinnedRange.parse(header.slice(0, at))).isEmpty();
            assertThat(PinnedRange.parse(header.put(at, (byte) (header.get(at) ^ 1))))
                    .isEmpty();
        }
    }
}
