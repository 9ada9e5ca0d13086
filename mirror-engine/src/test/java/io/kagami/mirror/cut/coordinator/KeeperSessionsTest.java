package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the sessions of a {@link CutKeeper} store, delete and report. */
class KeeperSessionsTest {
    private final KeeperFixture node = new KeeperFixture();
    private final MirrorFixture fixture = node.fixture;
    private final CutKeeper keeper = node.keeper;

    @Test
    void theCutFollowsTheSourceAndIsWrittenOnlyWhenItChanges() {
        node.run(5_000);
        assertThat(node.cutOffset()).contains(5L);
        assertThat(node.writes).hasSize(1);
        node.endOffset = 8;
        node.settle();
        assertThat(node.cutOffset()).contains(8L);
        assertThat(node.writes).hasSize(2);
        assertThat(keeper.obstacle()).isEmpty();
    }

    @Test
    void thereIsNoCutUntilAllBrokersHaveConfirmedTheHolds() {
        node.holdResponse = failedFuture(new IOException("disconnected"));
        node.run(3_000);
        assertThat(node.cutOffset()).isEmpty();
        node.assertObstacle(StatusCode.CUT_FAILED);
        node.holdResponse = completedFuture(null);
        node.run(3_000);
        assertThat(node.cutOffset()).contains(5L);
    }

    @Test
    void theFirstCutHasATopicThatWasStartedAfterItsSession() {
        node.run(0);
        node.mirror("late");
        node.run(4_000);
        assertThat(node.writes).first().isEqualTo(Set.of("t", "late"));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, true"})
    void theCutOutlastsTheStallTimeOnlyWhileItAdvances(boolean lags, boolean deleted) {
        fixture.configure("failover.consistent.stall.ms", "10000");
        node.settle();
        node.copyLimit = lags ? 5 : 6;
        node.endOffset = 6;
        node.run(14_000);
        assertThat(node.hasDeletedCut()).isEqualTo(deleted);
        node.copyLimit = 6;
        node.settle();
        assertThat(node.cutOffset()).contains(6L);
    }

    @ParameterizedTest
    @CsvSource({"5, false", "4, true"})
    void aTruncationDeletesTheCutOnlyIfThatIncludesItsOffset(long offset, boolean deleted) {
        node.settle();
        node.truncations = Cuts.NONE.with(offset, fixture.loop.nowMs());
        node.settle();
        assertThat(node.hasDeletedCut()).isEqualTo(deleted);
    }

    @ParameterizedTest
    @CsvSource({"1, CUT_MISMATCH, true", "2, CUT_MISMATCH, false", "1, CUT_RECORDS_MISSED, false"})
    void aFailedRoundDeletesTheCutOnlyIfItsMarkersMayHaveBeenMiscounted(
            int transactionVersion, StatusCode cause, boolean deleted) {
        node.settle();
        node.beginTransaction();
        node.appendMarker();
        node.logCommit(transactionVersion, KeeperFixture.LOG);
        node.settle();
        assertThat(node.cutOffset()).contains(7L);
        if (cause == StatusCode.CUT_MISMATCH) {
            node.beginTransaction();
            node.appendMarker();
        } else {
            node.appendAfterGap();
        }
        node.run(200);
        node.assertObstacle(cause);
        node.settle();
        assertThat(node.hasDeletedCut()).isEqualTo(deleted);
    }

    @ParameterizedTest
    @CsvSource({"false, 6", "true, 5"})
    void aNewSessionWaitsForAnOpenTransactionOnlyAfterAFailedRound(boolean failed, long cutOffset) {
        node.settle();
        if (failed) {
            node.truncations = Cuts.NONE.with(5, fixture.loop.nowMs());
        } else {
            fixture.configure("groups.exclude", "other");
        }
        node.run(200);
        node.beginTransaction();
        node.run(4_000);
        assertThat(node.sessions).hasSize(2);
        assertThat(node.cutOffset()).contains(cutOffset);
    }

    @Test
    void theCutIsProvenAgainForAnotherGroupFilter() {
        fixture.client.groups.put("g", 3L);
        node.settle();
        assertThat(node.stored.groups()).hasSize(1);
        fixture.configure("groups.exclude", "g");
        node.settle();
        assertThat(node.stored.groups()).isEmpty();
        assertThat(node.cutOffset()).contains(5L);
    }

    @ParameterizedTest
    @CsvSource({"5, 1", "4, 2"})
    void paddingEndsTheSessionOnlyIfThatHasScannedItsOffset(long offset, int sessions) {
        node.settle();
        assertThat(fixture.error(keeper.beforePadding(PARTITION, offset))).isEqualTo(Errors.NONE);
        node.settle();
        assertThat(node.sessions).hasSize(sessions);
    }

    @ParameterizedTest
    @CsvSource({"other, 1", "t, 2"})
    void aTopicThatIsMirroredAgainEndsOnlyASessionThatHasFollowedIt(String name, int sessions) {
        node.run(0);
        LocalTopic topic = new LocalTopic(name, TOPIC_ID, 1, MirrorFixture.MIRRORED, TOPIC_ID, 1, -1, 0);
        assertThat(fixture.error(keeper.forget(topic))).isEqualTo(Errors.NONE);
        node.settle();
        assertThat(node.sessions).hasSize(sessions);
    }

    @ParameterizedTest
    @CsvSource({"false, CUT_WAITS_FOR_RECORDS", "true, CUT_RECORD_UNKNOWN"})
    void onlyACauseThatMayRecurIsReportedUntilTheNextCut(boolean unknownRecord, StatusCode reported) {
        node.settle();
        node.copyLimit = 5;
        node.endOffset = 6;
        if (unknownRecord) {
            node.appendUnknownRecord();
        } else {
            node.appendAfterGap();
        }
        node.run(7_000);
        assertThat(node.sessions).hasSize(2);
        node.assertObstacle(reported);
        node.copyLimit = 6;
        node.settle();
        assertThat(keeper.obstacle()).isEmpty();
    }

    @Test
    void duringAnOutageTheObstacleIsWhyTheCutWasDeleted() {
        node.settle();
        fixture.source.reconnect(
                () -> port(ClusterClient.class, "metadata", any -> failedFuture(new IOException("refused"))), null);
        assertThat(fixture.error(keeper.beforeRepair(PARTITION))).isEqualTo(Errors.NONE);
        node.settle();
        node.assertObstacle(StatusCode.CUT_LOG_REPAIRED);
    }

    @Test
    void aTopicIsGoneOnceTheSourceHasDeletedIt() {
        node.mirror("deleted");
        fixture.client.topics.remove("deleted");
        node.settle();
        assertThat(keeper.isGone("deleted")).isTrue();
        assertThat(keeper.isGone("t")).isFalse();
    }

    @Test
    void aTopicIsTransactionalBeforeTheFirstCutAndAfterTheSession() {
        node.mirror("plain");
        node.beginTransaction();
        node.settle();
        assertThat(node.cutOffset()).isEmpty();
        assertThat(keeper.isTransactional("t")).isTrue();
        assertThat(keeper.isTransactional("plain")).isFalse();
        node.appendMarker();
        node.logCommit(2, KeeperFixture.LOG);
        node.settle();
        keeper.close();
        assertThat(keeper.isTransactional("t")).isTrue();
        assertThat(keeper.isTransactional("plain")).isFalse();
    }
}
