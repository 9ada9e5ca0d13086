package io.kagami.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredFailureTest {
    private static final Notice CONFLICT = StatusCode.LOCAL_RECORDS.of("offsets", 2, "startOffset", 3, "endOffset", 5);

    /** The record's value. The writer must get the state that a later leader reads. */
    private static byte[] write(Notice error) {
        StateTable.Batch batch = new StateTable(
                        new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>())
                .begin();
        PartitionState failed = new PartitionState(Phase.FAILED, 0, Origin.FAILURE, 1, error);
        PartitionState accepted = batch.propose(new StoreKey.OfState("m", Uuid.ONE_UUID, 1, 0), failed, 3, 0);
        byte[] value = batch.rows().get(0).value();
        assertThat(read(value)).isEqualTo(accepted);
        return value;
    }

    private static PartitionState read(byte[] value) {
        return StoreRecords.state(value).state();
    }

    private static String hex(String text) {
        return "%08x".formatted(text.length()) + HexFormat.of().formatHex(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] version0(String error) {
        return HexFormat.of().parseHex("0000" + "08" + "00000003" + "00000001" + hex(error) + "0001" + "08");
    }

    @Test
    void theCodeAndValuesAreStoredAlsoIfTheCodeIsUnknown() {
        assertThat(read(write(CONFLICT)).error()).isEqualTo(CONFLICT);
        assertThat(HexFormat.of().formatHex(write(new Notice("LATER", Map.of("a", "b")))))
                .isEqualTo("0002" + "08" + "00000003" + "00000001" + hex("LATER") + "0001" + "08" + "0000000000000000"
                        + "00000001" + hex("a") + hex("b"));
    }

    @Test
    void aFailureOfAnOlderReleaseKeepsItsTextAndGetsNoRemedyFromIt() {
        Notice error = read(version0(CONFLICT.text())).error();

        assertThat(error.text()).isEqualTo(CONFLICT.text());
        assertThat(error.code()).isEqualTo("UNCLASSIFIED");
        assertThat(error.remedy()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "the partition is being recopied at an operator's request | true",
                "it is copied anew, as an operator asked | true",
                "another failure | false"
            })
    void aRecopyOfAnOlderReleaseIsRecognized(String stored, boolean recopy) {
        assertThat(Lifecycle.awaitsRecopy(read(version0(stored)))).isEqualTo(recopy);
    }

    @Test
    void longValuesAreTruncated() {
        Notice error = StatusCode.TRUNCATION_FAILED.of("reason", "x".repeat(5_000));

        assertThat(read(write(error)).error().values().get("reason")).hasSize(4_000);
    }
}
