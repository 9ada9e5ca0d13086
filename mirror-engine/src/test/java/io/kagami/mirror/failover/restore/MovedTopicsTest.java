package io.kagami.mirror.failover.restore;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stop has left the log at offset 5. */
class MovedTopicsTest {
    private final MirrorFixture fixture = new MirrorFixture();

    private boolean hasMoved(boolean drained, List<Receipt> receipts) {
        fixture.ledger.put("receipts", any -> completedFuture(receipts));
        LocalTopic topic = fixture.setRole(MirrorFixture.stopped(drained ? Permit.DRAIN : Permit.FORCE));
        return fixture.result(new MovedTopics(fixture.mirror, fixture.leaders).among(List.of(topic)))
                .contains("t");
    }

    @ParameterizedTest
    @CsvSource({
        "true, 0, 1, 6, true",
        "true, 0, 1, 5, false",
        "true, 0, 1, , true",
        "true, 0, 2, 5, true",
        "false, 86400000, 1, 6, false",
        "false, 86400001, 1, 6, true",
        "false, 86400001, 1, 5, false"
    })
    void aTopicHasMovedIfItMayHaveTakenWritesAfterADrainOrForMoreThanADay(
            boolean drained, long ageMs, int partitions, Long endOffset, boolean expected) {
        fixture.addTopic("t", partitions);
        fixture.report(Statuses.at(0, endOffset == null ? null : Statuses.log(0, endOffset)));
        PartitionReceipt stop = StopFigures.UNKNOWN.receipt(0, null, -1, 5, List.of(), true, null, null);
        assertThat(hasMoved(
                        drained,
                        List.of(new Receipt(
                                "m",
                                "t",
                                TOPIC_ID,
                                2,
                                "source",
                                -ageMs,
                                drained,
                                false,
                                List.of(stop),
                                List.of(),
                                List.of(),
                                0))))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutAReceiptOnlyADrainCounts(boolean drained) {
        assertThat(hasMoved(drained, List.of())).isEqualTo(drained);
    }
}
