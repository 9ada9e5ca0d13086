package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** What tables say of numbers that are not known. */
class RowsTest {
    private static List<String> lines(Table table) {
        return table.lines().stream()
                .map(line -> line.strip().replaceAll(" +", " "))
                .toList();
    }

    private static MirrorPartitionDescription partition(int number, String state) {
        return new MirrorPartitionDescription(number, state, 0, 9, 0, 9, -1, -1, -1, 118_700, 0, 0, null);
    }

    @Test
    void aLagIsUnknownWhileTheSourceIsGoneAndNoneAfterTheStop() {
        MirrorTopicDescription topic = new MirrorTopicDescription(
                "t",
                Uuid.ZERO_UUID,
                "STOPPED",
                List.of("id"),
                List.of(partition(0, "MIRRORING"), partition(1, "STOPPED")));
        MirrorDescription mirror =
                new MirrorDescription("m", (short) 0, null, "id", "k1:9092", "connected", List.of(topic));
        assertThat(lines(MirrorRows.describe(MirrorRows.rows(List.of(mirror)))))
                .contains("m t 0 9 9 ? MIRRORING", "m t 1 9 9 - STOPPED");
        assertThat(MirrorRows.remarks(mirror))
                .containsExactly(
                        "the lag of 1 partition is unknown: SOURCE-OFFSET was last measured up to 118.7 s ago");
    }

    @Test
    void theLossOfASourceThatWasGoneIsOpen() {
        Map<String, Object> partition = new HashMap<>(Map.of(
                "partition", 0L,
                "lastMirroredOffset", 90L,
                "endOffset", 91L,
                "sourceEndOffset", 100L,
                "sourceEndAgeMs", 2_500L,
                "recordsBehind", 10L,
                "bytesBehind", 0L,
                "msBehind", 60_000L,
                "sourceSilent", true));
        Map<String, Object> receipt =
                Map.of("stoppedAtMs", 0L, "mirror", "m", "topic", "t", "partitions", List.of(partition));
        assertThat(lines(LedgerRows.receipts(List.of(receipt))))
                .contains("1970-01-01T00:00:00Z m t 0 90 91 100 10+ 0+ 60.0 0 source unreachable: SOURCE-END was "
                        + "measured 2.5 s before failover; any later records are missing and not counted");
        partition.put("sourceSilent", false);
        assertThat(lines(LedgerRows.receipts(List.of(receipt))))
                .contains("1970-01-01T00:00:00Z m t 0 90 91 100 10 0 60.0 0 -");
    }
}
