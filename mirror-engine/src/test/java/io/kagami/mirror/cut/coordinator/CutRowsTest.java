package io.kagami.mirror.cut.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The bytes are stored, and must not change. */
class CutRowsTest {
    private static String hex(ByteBuffer row) {
        byte[] bytes = new byte[row.remaining()];
        row.get(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void header() {
        CutRows.Header header = new CutRows.Header(1, true, "f", 2, false, "p", "", 3);

        assertThat(hex(CutRows.bytes(header)))
                .isEqualTo("0000000000000001" + "01" + "0166" + "0000000000000002" + "00" + "0170" + "00"
                        + "0000000000000003");
        assertThat(CutRows.header(CutRows.bytes(header))).isEqualTo(header);
        ByteBuffer ofFormat8 = CutRows.bytes(header);
        assertThat(CutRows.header(ofFormat8.limit(ofFormat8.limit() - Long.BYTES)))
                .isEqualTo(new CutRows.Header(1, true, "f", 2, false, "p", "", 0));
    }

    @Test
    void topic() {
        CutRows.TopicCut topic = new CutRows.TopicCut(
                new Uuid(1, 2), 3, List.of(new PartitionCut(4, 7, 9, List.of(5L), List.of(), new Cuts.Cut(1, 6))));

        assertThat(hex(CutRows.bytes(topic)))
                .isEqualTo("0000000000000001" + "0000000000000002" + "0000000000000003" + "01" + "120a04" + "010a"
                        + "00" + "02020c");
        assertThat(CutRows.topics(Map.of(CutRows.topicRow("t"), CutRows.bytes(topic))))
                .isEqualTo(Map.of("t", topic));
        assertThat(topic.partition(1)).isEqualTo(PartitionCut.EMPTY);
    }

    @Test
    void group() {
        GroupOffsets group = new GroupOffsets(
                "a/\u00e4/" + "b".repeat(32_000), "t", true, Map.of(1, GroupPosition.consumer(5, -1, "m")));

        assertThat(hex(CutRows.bytes(group))).isEqualTo("01" + "01" + "020a01" + "016d");
        assertThat(CutRows.groups(Map.of(CutRows.groupRow(group), CutRows.bytes(group))))
                .containsExactly(group);
    }

    @Test
    void onlyATransactionalGroupHasARowWithoutOffsets() {
        assertThat(CutRows.bytes(new GroupOffsets("g", "t", false, Map.of()))).isNull();
        assertThat(hex(CutRows.bytes(new GroupOffsets("g", "t", true, Map.of()))))
                .isEqualTo("0100");
    }
}
