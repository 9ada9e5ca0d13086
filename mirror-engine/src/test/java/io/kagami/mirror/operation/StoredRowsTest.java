package io.kagami.mirror.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.ports.FailoverStore;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredRowsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final StoredRows<Byte> rows = new StoredRows<>(
            fixture.mirror, FailoverStore.Table.TAILS, value -> ByteBuffer.wrap(new byte[] {value}), ByteBuffer::get);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedWriteShowsOnlyIfASuccessorWouldFindIt(boolean applied) {
        fixture.result(rows.put(Map.of("a", (byte) 1)));
        fixture.storesRows = false;
        assertThat(fixture.error(rows.put(Map.of("a", (byte) 2)))).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(rows.get("a")).contains((byte) 1);

        if (applied) {
            fixture.rows.put("a", ByteBuffer.wrap(new byte[] {2}));
        }
        fixture.result(rows.load());
        assertThat(rows.get("a")).contains((byte) (applied ? 2 : 1));
    }
}
