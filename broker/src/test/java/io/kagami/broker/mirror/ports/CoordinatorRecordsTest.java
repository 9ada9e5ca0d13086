package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes are written by hand from Kafka's schemas, so that they do not depend on this broker's encoders. */
class CoordinatorRecordsTest {
    private static final String TIME = "0000000000000001";
    private static final String ID_KEY = "0000 0002 6964";
    /** Producer 7 in epoch 3, and the timeout. */
    private static final String PRODUCER = "0000000000000007 0003 0000ea60";

    private static final String OFFSET_KEY = "0001 0001 67 0001 74 00000002";
    private static final PartitionName AT = new PartitionName("t", 2);

    private final CoordinatorRecords records = new CoordinatorRecords();

    private static ByteBuffer hex(String... fields) {
        return ByteBuffer.wrap(HexFormat.of().parseHex(String.join("", fields).replace(" ", "")));
    }

    @ParameterizedTest
    @CsvSource({"00, INITIALIZED", "01, OTHER", "02, PREPARE_COMMIT", "03, OTHER", "04, COMPLETE_COMMIT", "05, OTHER"})
    void aStateOfKafka3(String status, Step step) {
        ByteBuffer value = hex("0000", PRODUCER, status, "00000001 0001 74 00000001 00000002", TIME, TIME);

        assertThat(records.state(hex(ID_KEY), value))
                .contains(new StateRecord(
                        "id", step, 7, (short) 3, false, step == Step.PREPARE_COMMIT ? Set.of(AT) : Set.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "00, false",
        "01 02020001, false",
        "01 02020002, true",
        // The epoch has overflowed, and a later release has added a tag.
        "03 01080000000000000009 02020002 0901ff, true"
    })
    void aPrepareCommitOfKafka4(String tags, boolean bumped) {
        ByteBuffer value = hex("0001", PRODUCER, "02", "02 0274 02 00000002 00", TIME, TIME, tags);

        assertThat(records.state(hex(ID_KEY), value))
                .contains(new StateRecord("id", Step.PREPARE_COMMIT, 7, (short) 3, bumped, Set.of(AT)));
    }

    @Test
    void anExpiredTransactionalIdIsSkippedButNothingUnknown() {
        assertThat(records.state(hex(ID_KEY), null)).isEmpty();

        assertThatIllegalArgumentException().isThrownBy(() -> records.state(hex("0001 0002 6964"), null));
        assertThatIllegalArgumentException().isThrownBy(() -> records.state(hex(ID_KEY), hex("0002", PRODUCER)));
        assertThatIllegalArgumentException().isThrownBy(() -> records.state(hex(ID_KEY), hex("0001", PRODUCER)));
    }

    @Test
    void offsets() {
        OffsetRecord expected = new OffsetRecord("g", AT, GroupPosition.consumer(5, 6, "m"));
        String offset = "0000000000000005 00000006";
        String topicIdTag = "01 0010" + "ab".repeat(16);

        assertThat(records.offset(hex(OFFSET_KEY), hex("0003", offset, "0001 6d", TIME)))
                .contains(expected);
        assertThat(records.offset(hex(OFFSET_KEY), hex("0004", offset, "02 6d", TIME, topicIdTag)))
                .contains(expected);
        assertThat(records.offset(hex(OFFSET_KEY), null)).contains(new OffsetRecord("g", AT, null));
        assertThatIllegalArgumentException().isThrownBy(() -> records.offset(hex(OFFSET_KEY), hex("0005", offset)));
    }

    @Test
    void theRecordsOfGroupsAreSkippedWhateverTheirVersion() {
        assertThat(records.offset(hex("0002 0001 67"), hex("0063"))).isEmpty();
        assertThat(records.offset(hex("0063"), hex("0000"))).isEmpty();
    }
}
