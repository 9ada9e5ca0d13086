package io.kagami.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Consequence;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LedgerJsonTest {
    @Test
    void aReceiptThatDoesNotSayWhetherTheSourceAnsweredIsReadAsWellAsOneThatDoes() {
        PartitionReceipt silent =
                new PartitionReceipt(0, 3, 10, 11, 12, 13, 14, 3, 300, 15, true, List.of(), null, LeftOut.NONE);
        Receipt receipt = new Receipt(
                "m", "t", Uuid.randomUuid(), 7, "s", 5, true, false, List.of(silent), List.of(), List.of(), 0);
        String written = LedgerJson.write(receipt);
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
        String older = written.replace("\"sourceSilent\":true,", "");
        assertThat(older).isNotEqualTo(written);
        assertThat(LedgerJson.readReceipt(older).partitions().get(0).sourceSilent())
                .isFalse();
    }

    @Test
    void aReceiptKeepsWhetherItsCutWasReached() {
        String ordinary = LedgerJson.write(
                new Receipt("m", "t", Uuid.randomUuid(), 7, "s", 5, false, false, List.of(), List.of(), List.of(), 0));
        assertThat(ordinary).doesNotContain("\"cut");

        Receipt reached = LedgerJson.readReceipt("{\"cut\":{\"ageMs\":9,\"counted\":true}," + ordinary.substring(1));
        Receipt missed = LedgerJson.readReceipt("{\"cutMissed\":true," + ordinary.substring(1));
        assertThat(reached.cut()).isEqualTo(new Receipt.Cut(9, true));
        assertThat(missed.cutMissed()).isTrue();
        for (Receipt receipt : List.of(reached, missed)) {
            assertThat(LedgerJson.readReceipt(LedgerJson.write(receipt.withoutGroups())))
                    .isEqualTo(receipt);
        }
    }

    @Test
    void aReceiptNamesWhatWasLeftOutOnlyIfThereIsAny() {
        PartitionReceipt whole =
                new PartitionReceipt(0, 3, 10, 11, 12, 13, 14, 3, 300, 15, false, List.of(), null, LeftOut.NONE);
        Receipt receipt = new Receipt(
                "m",
                "t",
                Uuid.randomUuid(),
                7,
                "s",
                5,
                true,
                false,
                List.of(
                        whole,
                        new PartitionReceipt(
                                0, 3, 10, 11, 12, 13, 14, 3, 300, 15, false, List.of(), null, new LeftOut(2, 8))),
                List.of(),
                List.of(),
                0);
        String written = LedgerJson.write(receipt);
        assertThat(written).containsOnlyOnce("leftOut");
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
    }

    @Test
    void aReceiptKeepsItsCodesAndItsTruncation() {
        PartitionReceipt row = new PartitionReceipt(
                        0, 3, 10, 11, 12, 13, 14, 3, 300, 15, true, List.of(), null, LeftOut.NONE)
                .with(null, new Receipt.Truncated(2, true));
        Receipt receipt = new Receipt(
                "m",
                "t",
                Uuid.ONE_UUID,
                7,
                "s",
                5,
                false,
                false,
                List.of(row),
                List.of(),
                List.of("text"),
                0,
                null,
                false,
                null,
                false,
                List.of("SHARE_GROUPS"),
                List.of(new Receipt.Difference("SHARE_GROUPS", Consequence.SKIPS)));
        String written = LedgerJson.write(receipt);
        assertThat(written)
                .contains(
                        "\"truncated\":{\"offsets\":2,\"salvaged\":true}",
                        "\"differenceCodes\":[{\"code\":\"SHARE_GROUPS\",\"consequence\":\"SKIPS\"}]");
        assertThat(LedgerJson.readReceipt(written)).isEqualTo(receipt);
    }
}
