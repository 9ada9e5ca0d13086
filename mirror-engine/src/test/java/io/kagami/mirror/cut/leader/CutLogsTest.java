package io.kagami.mirror.cut.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogView;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.peer.LeaderCalls.Scan;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CutLogsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<FetchedPartition> parts =
            List.of(new FetchedPartition(fixture, 0), new FetchedPartition(fixture, 1));
    private final CutLogs logs = new CutLogs(
            fixture.mirror, id -> Optional.of(parts.get(id.partition()).led()));
    private TemporaryLog log;
    private Cuts truncations = Cuts.NONE;
    private long compactedOffset = -1;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.fillTo(4);
        fixture.journal.put("cuts", any -> truncations);
        fixture.local.put("log", any -> Optional.of(leaderLog()));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private LeaderLog leaderLog() {
        LogView real = log.log().view();
        LogView view = (LogView) Proxy.newProxyInstance(
                LogView.class.getClassLoader(),
                new Class<?>[] {LogView.class},
                (proxy, method, arguments) -> method.getName().equals("replacedTo")
                        ? Long.valueOf(compactedOffset)
                        : method.invoke(real, arguments));
        return new LeaderLog(view, real.endOffset(), real.endOffset(), 0);
    }

    private LogScan scan(long fromOffset) {
        return fixture.result(logs.scan(List.of(new Scan(PARTITION, fromOffset, 0))))
                .get(PARTITION);
    }

    private CompletableFuture<CutPlan> plan(long endOffset) {
        return logs.plan(PARTITION, new PartitionCut(0, endOffset, endOffset, List.of(), List.of(), null), -1);
    }

    private Notice problem(long endOffset) {
        return fixture.result(plan(endOffset)).problem();
    }

    @ParameterizedTest
    @CsvSource({"PAUSED, FETCH, 4", "PAUSED, ALIGNMENT, -1", "FAILED, FETCH, -1"})
    void aLogThatIsNotMirroringIsScannedOnlyIfAPauseHasInterruptedItsFetch(Phase phase, Origin origin, long expected) {
        parts.get(0).state = new PartitionState(phase, 1, origin, 0, null);
        assertThat(scan(0).endOffset()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "-1, false, false, -1",
        "-1, true, true, 4",
        "0, false, false, 4",
        "0, true, false, -1",
        "1, true, false, 4"
    })
    void aLogWithoutAFetcherIsScannedOnlyIfTheCoordinatorWouldNoticeItsTruncation(
            long from, boolean truncated, boolean assigned, long expected) {
        truncations = truncated ? Cuts.NONE.with(2, 0) : Cuts.NONE;
        if (assigned) {
            parts.get(0).assign();
        }
        assertThat(scan(from))
                .extracting(LogScan::endOffset, LogScan::truncations)
                .containsExactly(expected, truncations);
    }

    @Test
    void aLogWithAGapBelowItsHighWatermarkIsSparse() {
        assertThat(scan(0).sparse()).isFalse();
        log.log().appendMirrored(TemporaryLog.batch(9, 0).build());
        fixture.local.put("log", any -> Optional.of(new LeaderLog(log.log().view(), 9, 9, 0)));
        assertThat(scan(0)).extracting(LogScan::endOffset, LogScan::sparse).containsExactly(9L, true);
    }

    @Test
    void theLimitOfPiecesLeavesTheOtherLogsForTheNextCall() {
        MirrorPartition second = parts.get(1).fetch.id();
        List<Scan> both = List.of(new Scan(PARTITION, 0, 0), new Scan(second, 0, 0));
        assertThat(fixture.result(logs.scan(both)).get(second).endOffset()).isEqualTo(4);
        ByteBuffer marker = BatchBuilder.endTxnMarker(0, 1, 0, 7, (short) 0, true, 0);
        ByteBuffer markers = ByteBuffer.allocate(50_000 * marker.remaining());
        for (long offset = 4; markers.hasRemaining(); offset++) {
            markers.put(marker.putLong(0, offset).duplicate());
        }
        log.log().appendMirrored(markers.flip());
        Map<MirrorPartition, LogScan> scans = fixture.result(logs.scan(both));
        assertThat(scans.get(PARTITION).endOffset()).isEqualTo(50_004);
        assertThat(scans.get(second).endOffset()).isEqualTo(-1);
    }

    @Test
    void anOfflineLogHasNoPlan() {
        assertThat(fixture.error(plan(2))).isEqualTo(Errors.NONE);
        fixture.local.put("log", any -> Optional.empty());
        assertThat(fixture.error(plan(2))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void aCutIsRefusedIfTheLogEndsOrWasTruncatedBelowIt() {
        assertThat(problem(4)).isNull();
        assertThat(problem(5)).isEqualTo(StatusCode.CUT_LOG_TRUNCATED.of("partition", PARTITION));
        truncations = Cuts.NONE.with(2, 0);
        assertThat(problem(2)).isNull();
        assertThat(problem(3)).isEqualTo(StatusCode.CUT_LOG_TRUNCATED.of("partition", PARTITION));
    }

    @Test
    void aCutIsRefusedIfDeletionOrCompactionHasPassedIt() {
        log.log().advanceStart(2);
        assertThat(problem(2)).isNull();
        assertThat(problem(1)).isEqualTo(StatusCode.CUT_LOG_CLEANED.of("partition", PARTITION));
        compactedOffset = 3;
        assertThat(problem(3)).isNull();
        assertThat(problem(2)).isEqualTo(StatusCode.CUT_LOG_CLEANED.of("partition", PARTITION));
    }

    @Test
    void aLogThatWasCreatedAfterTheCutMayBeCompactedUnlessItHasACommitToDrop() {
        compactedOffset = 3;
        assertThat(problem(0)).isNull();
        log.log()
                .appendMirrored(TemporaryLog.batch(4, 0)
                        .producer(7, (short) 0, 0)
                        .transactional()
                        .build());
        log.log().appendMirrored(BatchBuilder.endTxnMarker(5, 1, 0, 7, (short) 0, true, 0));
        assertThat(problem(0)).isEqualTo(StatusCode.CUT_LOG_CLEANED.of("partition", PARTITION));
        compactedOffset = -1;
        assertThat(fixture.result(plan(0)).truncationOffset()).isEqualTo(5);
    }
}
