package io.kagami.cli.mirrors.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Described;
import io.kagami.cli.ledger.LedgerRows;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Table;
import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorLeftOut;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.status.CommandContext;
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
        return Described.partition(number, state, 0, 9, 0, 9, -1, -1, -1, 118_700, 0, 0, null);
    }

    @Test
    void aLagIsUnknownWhileTheSourceIsGoneAndNoneAfterTheStop() {
        MirrorTopicDescription topic = new MirrorTopicDescription(
                "t",
                Uuid.ZERO_UUID,
                "STOPPED",
                List.of("id"),
                List.of(partition(0, "MIRRORING"), partition(1, "STOPPED")));
        MirrorDescription mirror = Described.connected("m", List.of(topic));
        assertThat(lines(MirrorRows.describe(MirrorRows.rows(List.of(mirror)))))
                .contains("m t 0 9 9 ? MIRRORING", "m t 1 9 9 - STOPPED");
        assertThat(MirrorRows.remarks(mirror, CommandContext.NONE, false))
                .containsExactly(
                        "the lag of 1 partition is unknown: SOURCE-OFFSET was last measured up to 118.7 s ago");
    }

    private static MirrorDescription mirror(MirrorPartitionDescription... partitions) {
        MirrorTopicDescription topic =
                new MirrorTopicDescription("t", Uuid.ZERO_UUID, "MIRRORING", List.of("id"), List.of(partitions));
        return Described.connected("m", List.of(topic));
    }

    @Test
    void everyUnknownLagIsCounted() {
        MirrorDescription mirror = mirror(
                partition(0, "MIRRORING"),
                Described.partition(1, "MIRRORING", 0, 9, 0, 9, -1, -1, -1, 900, 0, 0, null),
                Described.partition(2, "UNKNOWN", -1, -1, -1, -1, -1, -1, -1, -1, -1, 0, null));
        assertThat(MirrorRows.remarks(mirror, CommandContext.NONE, false))
                .singleElement()
                .asString()
                .startsWith("the lag of 3 partitions is unknown");
    }

    @Test
    void describeShowsWhatTheStartPositionLeftOut() {
        MirrorLeftOut range = new MirrorLeftOut("latest", 2, 7, true);
        MirrorDescription mirror = mirror(
                new MirrorPartitionDescription(
                        0, "MIRRORING", 2, 9, 7, 9, 0, 0, 0, 1, 0, 0, null, range, null, List.of()),
                Described.partition(1, "MIRRORING", 0, 9, 0, 9, 0, 0, 0, 1, 0, 0, null));
        List<MirrorRows.Row> rows = MirrorRows.rows(List.of(mirror));
        assertThat(lines(MirrorRows.describe(rows))).contains("m t 0 9 9 0 MIRRORING 2-6", "m t 1 9 9 0 MIRRORING -");
        assertThat(MirrorRows.remarks(mirror, CommandContext.NONE, false))
                .satisfiesExactly(
                        total -> assertThat(total).contains("latest left out 5 offsets in 1 partition"),
                        warning -> assertThat(warning).contains("missing from 1 compacted topic: t;"));
        assertThat(Json.write(MirrorRows.describeJson(List.of(mirror), rows)).replaceAll("\\s", ""))
                .containsOnlyOnce("leftOut")
                .contains("{\"startPosition\":\"latest\",\"startOffset\":2,\"endOffset\":7,\"compacted\":true}");
    }

    @Test
    void theLedgerNamesTheBrokerThatHoldsASalvageFile() {
        Map<String, Object> salvaged = Map.of("salvaged", Map.of("broker", 3L, "path", "salvage/t-0/x.batches"));
        assertThat(lines(LedgerRows.entries(List.of(new ListedEntry(salvaged), new ListedEntry(Map.of())))))
                .satisfiesExactly(
                        heading -> assertThat(heading).endsWith("SALVAGED BROKER"),
                        row -> assertThat(row).endsWith("salvage/t-0/x.batches 3"),
                        row -> assertThat(row).endsWith("- -"));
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
        assertThat(lines(LedgerRows.receipts(List.of(LedgerJson.receipt(receipt)))))
                .contains("1970-01-01T00:00:00Z m t 0 90 91 100 10+ 0+ 60.0 0 source unreachable: SOURCE-END was "
                        + "measured 2.5 s before failover; any later records are missing and not counted");
        partition.put("sourceSilent", false);
        assertThat(lines(LedgerRows.receipts(List.of(LedgerJson.receipt(receipt)))))
                .contains("1970-01-01T00:00:00Z m t 0 90 91 100 10 0 60.0 0 -");
        partition.put("leftOut", Map.of("startOffset", 2L, "endOffset", 7L));
        assertThat(lines(LedgerRows.receipts(List.of(LedgerJson.receipt(receipt))))
                        .get(1))
                .endsWith("the start position left out offsets 2 to 6");
    }

    @Test
    void aReceiptShowsTheAgeOfItsOffsetsIfItHasOne() {
        assertThat(LedgerRows.offsetsAge(LedgerJson.receipt(Map.of("topic", "t", "offsetsAgeMs", 41_500L))))
                .contains("t: group offsets were up to 41.5 s old");
        assertThat(LedgerRows.offsetsAge(LedgerJson.receipt(Map.of("topic", "t", "offsetsAgeMs", -1L))))
                .contains("t: the age of the group offsets is unknown");
        assertThat(LedgerRows.offsetsAge(LedgerJson.receipt(Map.of("topic", "t"))))
                .isEmpty();
    }
}
