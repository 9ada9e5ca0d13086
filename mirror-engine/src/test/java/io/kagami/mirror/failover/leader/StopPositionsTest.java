package io.kagami.mirror.failover.leader;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An earlier stop, with the ID 1, has ended mirroring at offset 5. */
class StopPositionsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition partition = new FetchedPartition(fixture, 0);
    private final StopPositions positions = new StopPositions(fixture.mirror, fixture.source);
    private final Map<Object, LastPosition> byCluster =
            new HashMap<>(Map.of("source", new LastPosition(1, "m", 0, 5, 0)));

    @BeforeEach
    void addPorts() {
        fixture.journal.put("lastPosition", arguments -> Optional.ofNullable(byCluster.get(arguments[0])));
        fixture.journal.put(
                "putLastPosition",
                arguments -> completedFuture(byCluster.put(arguments[0], (LastPosition) arguments[3])));
        fixture.local.put("stopMarks", any -> completedFuture(null));
        fixture.pushes.put("retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.empty()));
    }

    private StopReport report() {
        return fixture.result(positions.report(partition.led(), StopReport.Before.UNKNOWN, 2));
    }

    @ParameterizedTest
    @CsvSource({"FETCH, 0, true", "START, 0, false", "START, 9, true"})
    void aLogThatWasNeverAlignedDoesNotCountAsCommonWithTheSource(Origin interrupted, long logStart, boolean common) {
        partition.state = Statuses.state(Phase.STOPPING, interrupted, null);
        positions.store(partition.led(), Statuses.log(logStart, 9), new LastPosition(2, "m", 0, 9, 0));
        assertThat(byCluster.get("source").endOffset()).isEqualTo(common ? 9 : 5);
        assertThat(report().position()).isEqualTo(new LastPosition(2, "m", 0, 9, 0, logStart));
        assertThat(report().remark() == null).isEqualTo(common);
    }

    @Test
    void aReceiptTakesTheEarlierPositionUnlessItsOwnMayBeLost() {
        partition.state = Statuses.state(Phase.STOPPED, null, null);
        assertThat(report().position().endOffset()).isEqualTo(5);
        partition.state = Statuses.state(Phase.STOPPED, null, StatusCode.STOP_STATE_LOST);
        assertThat(report().position()).isNull();
    }
}
