package io.kagami.broker.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class TxnRecordsTest {
    private static final Set<TopicPartition> PARTITIONS =
            Set.of(new TopicPartition("a", 0), new TopicPartition("a", 300), new TopicPartition("ü", 1));

    private static TxnRecord back(TxnRecord record) {
        byte[] value = TxnRecords.value(record);
        return TxnRecords.decode(ByteBuffer.wrap(TxnRecords.key(record)), value == null ? null : ByteBuffer.wrap(value))
                .orElseThrow();
    }

    @Test
    void whatIsWrittenIsRead() {
        for (TxnPhase phase : TxnPhase.values()) {
            Set<TopicPartition> partitions = phase == TxnPhase.EMPTY ? Set.of() : PARTITIONS;
            for (int tags = 0; tags < 8; tags++) {
                Txn txn = new Txn(
                        "id ü",
                        5,
                        (tags & 1) == 0 ? -1 : 4,
                        (tags & 2) == 0 ? -1 : 6,
                        (short) 3,
                        (short) -1,
                        60_000,
                        phase,
                        partitions,
                        17,
                        18,
                        (short) ((tags & 4) == 0 ? 0 : 2));
                assertThat(back(TxnRecord.of(txn)).value()).isEqualTo(txn);
            }
        }
        assertThat(back(new TxnRecord("id", null))).isEqualTo(new TxnRecord("id", null));
    }

    @Test
    void theFormBeforeTags() {
        String value = "0000" + "0000000000000005" + "0003" + "0000ea60" + "01" // ongoing
                + "00000001" + "0001" + "61" + "00000002" + "00000000" + "0000012c" // a-0, a-300
                + "0000000000000012" + "0000000000000011";
        Txn txn = TxnRecords.decode(
                        ByteBuffer.wrap(TxnRecords.key(new TxnRecord("x", null))),
                        ByteBuffer.wrap(HexFormat.of().parseHex(value)))
                .orElseThrow()
                .value();
        assertThat(txn.partitions())
                .containsExactlyInAnyOrder(new TopicPartition("a", 0), new TopicPartition("a", 300));
        assertThat(txn.startMs()).isEqualTo(17);
        assertThat(txn.updatedMs()).isEqualTo(18);
        String none = value.substring(0, 34) + "ffffffff" + value.substring(value.length() - 32);
        assertThat(TxnRecords.decode(
                                ByteBuffer.wrap(TxnRecords.key(new TxnRecord("x", null))),
                                ByteBuffer.wrap(HexFormat.of().parseHex(none)))
                        .orElseThrow()
                        .value()
                        .partitions())
                .isEmpty();
    }

    @Test
    void otherKindsArePassedOverAndBrokenOnesRefused() {
        assertThat(TxnRecords.decode(ByteBuffer.wrap(new byte[] {0, 1, 0, 0}), null))
                .isEmpty();
        ByteBuffer key = ByteBuffer.wrap(TxnRecords.key(new TxnRecord("x", null)));
        byte[] whole = TxnRecords.value(TxnRecord.of(Txn.made("x", 1, 1, 1).with(PARTITIONS, (short) 2, 2)));
        for (int length = 0; length < whole.length; length++) {
            ByteBuffer cut = ByteBuffer.wrap(whole, 0, length).slice();
            assertThatThrownBy(() -> TxnRecords.decode(key, cut)).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
