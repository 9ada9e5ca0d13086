package io.kagami.broker.group.core.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.TaskKey.Role;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The values were written by Apache Kafka 4.4.0's record classes. */
class StreamsGroupRecordsTest {
    private static GroupRecord decode(byte[] key, byte[] value) {
        return GroupRecords.decode(ByteBuffer.wrap(key), value == null ? null : ByteBuffer.wrap(value))
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "0011000167, 000000000002000000000000000702000400000000011902156e756d2e7374616e6462792e7265706c69636173023100",
        "0011000167, 000000000002000000000000000701011902156e756d2e7374616e6462792e7265706c69636173023000",
        "001300016700026d31, 00000269000263032f6800000005000000010270010268fde80002026b02760000",
        "001300016700026d31, 00000002720263032f6800000005000000000270ff0100",
        "0014000167, 00000000000201000800000000000003e8",
        "001500016700026d31, 0000020230030000000000000001000202310200000002000100",
        "001600016700026d31, 0000000000030000000202020230020000000001000502000000020202300200000001000102023002000000010100050200000003010100",
        "0017000167, 0000000000010202300202740102026c00000000000302026b0276000002027302027200000004000001000202000001020000000000",
    })
    void theyAreReadAndWrittenAsKafkaDoes(String keyHex, String valueHex) {
        byte[] key = HexFormat.of().parseHex(keyHex);
        byte[] value = HexFormat.of().parseHex(valueHex);
        assertThat(GroupRecords.key(decode(key, value))).isEqualTo(key);
        assertThat(GroupRecords.value(decode(key, value))).isEqualTo(value);
        assertThat(GroupRecords.key(decode(key, null))).isEqualTo(key);
        assertThat(GroupRecords.value(decode(key, null))).isNull();
        assertThatThrownBy(() -> decode(key, Arrays.copyOf(value, value.length / 2)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aMemberThatRevokesHasKafkasState() {
        TaskKey active = new TaskKey(Role.ACTIVE, "0");
        Holding<TaskKey> holding = new Holding<>(
                3,
                2,
                Step.UNREVOKED,
                new TreeMap<>(Map.of(active, Map.of(0, 2), active.as(Role.STANDBY), Map.of(1, 3))),
                Map.of(active, Map.of(1, 3)));
        assertThat(GroupRecords.value(new StreamsGroupRecord.Current("g", "m", holding)))
                .asHexString()
                .isEqualToIgnoringCase(
                        "0000000000030000000202020230020000000001000502000000020202300200000001000102023002000000010100050200000003010100");
    }
}
