package io.kagami.broker.group.core.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes come from the log of an Apache Kafka 4.4.0. */
class ConsumerGroupRecordsTest {
    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text);
    }

    @ParameterizedTest
    @CsvSource({
        "0003000167, 00000000000201000855bb6f94cd2e00eb",
        "0003000167, 00000000000100",
        "000500016700026d31, 0000000004636d700b2f3132372e302e302e31030261026201000013880672616e676501000100",
        "0006000167, 000000000002010008000001a28411d9e9",
        "000700016700026d31, 0000027d73d920d98c4af78f599dc71728118a040000000000000001000000020000",
        "000800016700026d31,"
                + " 0000000000020000000000027d73d920d98c4af78f599dc71728118a0400000000000000010000000201000d040000000200000002"
                + "000000020100",
    })
    void theyAreReadAndWrittenAsKafkaDoes(String key, String value) {
        GroupRecord record = GroupRecords.decode(ByteBuffer.wrap(hex(key)), ByteBuffer.wrap(hex(value)))
                .orElseThrow();
        assertThat(GroupRecords.key(record)).isEqualTo(hex(key));
        assertThat(GroupRecords.value(record)).isEqualTo(hex(value));
    }

    @ParameterizedTest
    @CsvSource({
        "0003000167",
        "0004000167",
        "000500016700026d31",
        "0006000167",
        "000700016700026d31",
        "000800016700026d31",
        "0010000167000178"
    })
    void tombstonesStayTombstones(String key) {
        GroupRecord record =
                GroupRecords.decode(ByteBuffer.wrap(hex(key)), null).orElseThrow();
        assertThat(GroupRecords.key(record)).isEqualTo(hex(key));
        assertThat(GroupRecords.value(record)).isNull();
    }

    @Test
    void anUnknownVersionIsNotGuessedAt() {
        assertThatThrownBy(() ->
                        GroupRecords.decode(ByteBuffer.wrap(hex("0003000167")), ByteBuffer.wrap(hex("000100000002"))))
                .hasMessageContaining("version 1");
    }
}
