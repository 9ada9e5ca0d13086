package io.kagami.mirror.sync.covered;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.sync.core.Shortfall;
import io.kagami.mirror.sync.core.SyncRound;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CoveredRowsTest {
    @Test
    void absentPartitionsFollowTheReleasedFieldsOfARound() {
        String released = "0000000000000009" + "01" + "00";
        SyncRound round = new SyncRound(3, 9, true, Map.of(), Map.of(), Map.of());
        SyncRound waiting =
                round.with(Map.of(), Map.of(new PartitionName("t", 2), new SyncRound.End(5, Shortfall.NOT_MIRRORED)));
        Map.of(released, round, released + "01" + "0174" + "02" + "0a06", waiting)
                .forEach((hex, value) -> {
                    ByteBuffer stored = ByteBuffer.wrap(HexFormat.of().parseHex(hex));
                    assertThat(CoveredRows.bytes(value)).isEqualTo(stored);
                    assertThat(CoveredRows.round(3, stored)).isEqualTo(value);
                });
    }

    @Test
    void thePaddingRowKeepsItsStoredFormat() {
        Map<Integer, Long> ends = new TreeMap<>(Map.of(0, 5L, 200, 64L));
        ByteBuffer stored = ByteBuffer.wrap(HexFormat.of().parseHex("02" + "000a" + "c8018001"));

        assertThat(CoveredRows.paddingBytes(ends)).isEqualTo(stored);
        assertThat(CoveredRows.paddingEnds(stored)).isEqualTo(ends);
    }
}
