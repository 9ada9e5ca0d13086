package io.kagami.mirror.sync.covered;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CoveredRowsTest {
    @Test
    void thePaddingRowKeepsItsStoredFormat() {
        Map<Integer, Long> ends = new TreeMap<>(Map.of(0, 5L, 200, 64L));
        ByteBuffer stored = ByteBuffer.wrap(HexFormat.of().parseHex("02" + "000a" + "c8018001"));

        assertThat(CoveredRows.paddingBytes(ends)).isEqualTo(stored);
        assertThat(CoveredRows.paddingEnds(stored)).isEqualTo(ends);
    }
}
