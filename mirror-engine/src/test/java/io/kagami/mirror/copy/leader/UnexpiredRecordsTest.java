package io.kagami.mirror.copy.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.DeletionCheck.Deletion;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The source has deleted the handed-over offsets below 5. The time is 1,000,000. */
class UnexpiredRecordsTest {
    private final MirrorFixture fixture = new MirrorFixture();

    private boolean loses(SourceRetention retention, long handedOverEnd, ByteBuffer last, long fromOffset) {
        CopyBack copy =
                new CopyBack(1, new CopyBack.Original(0, 0, handedOverEnd, false, 0), null, List.of(0, 1), 0, -1);
        fixture.pushes.put(
                "retained",
                any -> port(
                        RetainedRecords.class,
                        Map.of(
                                "copyBack",
                                id -> Optional.of(copy),
                                "read",
                                arguments -> arguments[0].equals(1) && arguments[3].equals(4L)
                                        ? completedFuture(last)
                                        : failedFuture(new IllegalStateException("the node is down")))));
        fixture.loop.run(1_000_000);
        return fixture.result(new UnexpiredRecords(fixture.mirror, new Deletion(PARTITION, 0, 5, 10), retention)
                .inRetained(fromOffset));
    }

    @ParameterizedTest
    @CsvSource({
        "1000, -1, 9, 999100, true",
        "1000, -1, 9, 999099, false",
        "1000, -1, 9, -1, true",
        "-1, -1, 9, 1, true",
        "-1, 100, 6, 1, false",
        "-1, 100, 5, 1, true",
        "1000, -1, 9, , true"
    })
    void theLastDeletedBatchShowsWhetherRetentionExplainsTheDeletion(
            long ms, long bytes, long handedOverEnd, Long timestamp, boolean expected) {
        ByteBuffer last = timestamp == null
                ? ByteBuffer.allocate(0)
                : new BatchBuilder(Codec.NONE)
                        .baseOffset(4)
                        .append(timestamp, new byte[1], new byte[1])
                        .build();
        assertThat(loses(new SourceRetention(ms, bytes), handedOverEnd, last, 4))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"4, false", "3, true"})
    void aMarkerAloneIsNoLoss(long fromOffset, boolean expected) {
        assertThat(loses(
                        SourceRetention.UNLIMITED,
                        9,
                        BatchBuilder.endTxnMarker(4, 1, 0, 7, (short) 0, true, 0),
                        fromOffset))
                .isEqualTo(expected);
    }
}
