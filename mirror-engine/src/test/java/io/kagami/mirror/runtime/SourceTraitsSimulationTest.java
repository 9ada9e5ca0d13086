package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TailSearch;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sources with quotas, tiered storage, old versions or missing APIs. */
class SourceTraitsSimulationTest {
    private final SimWorld world = new SimWorld(7);
    private final SimSource source = world.source;

    private List<SimSourceLog> create(String topic, int partitions) {
        source.holes = 0;
        List<SimSourceLog> logs = source.create(topic, partitions).partitions;
        logs.forEach(log -> {
            log.lead(1, 1);
            produce(log, 5);
        });
        return logs;
    }

    private void produce(SimSourceLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            source.produceLarge(log, 900);
        }
    }

    private SimSourceLog mirrorOnePartition() {
        SimSourceLog log = create("t0", 1).get(0);
        world.startMirror();
        assertCatchesUp();
        return log;
    }

    private void assertCatchesUp() {
        world.run(20_000);
        world.assertEqual();
    }

    private MirrorDescription description() {
        return world.describe(true);
    }

    private String errorText() {
        return description().topics().get(0).partitions().get(0).errorMessage();
    }

    private BatchProbe.Outcome probe(long below, long withinMs) {
        List<BatchProbe.Outcome> outcomes = new ArrayList<>();
        world.executor.post(() -> new BatchProbe(world.context, world.mirror.source())
                .compare(world.status("t0").id(), below, outcomes::add));
        world.run(withinMs);
        assertThat(outcomes).hasSize(1);
        return outcomes.get(0);
    }

    @Test
    void mirroringResumesWhenTheLastBatchIsInRemoteStorage() {
        SimSourceLog log = mirrorOnePartition();
        source.remoteReadMs = 30;
        world.client.disconnect(1);
        produce(log, 3);
        assertCatchesUp();
    }

    @Test
    void anEmptyResponseBelowTheHighWatermarkProvesNothing() {
        SimSourceLog log = mirrorOnePartition();
        source.remoteReadMs = Integer.MAX_VALUE;
        assertThat(probe(log.end, 20_000))
                .isInstanceOfSatisfying(BatchProbe.Outcome.Unavailable.class, none -> assertThat(none.text())
                        .contains("tiered storage"));
    }

    @Test
    void staleEpochsInOldMetadataNeitherFenceRequestsNorBoundBatches() {
        source.fetchVersion = 10;
        source.staleEpochs = 1;
        SimSourceLog log = mirrorOnePartition();
        world.client.disconnect(1);
        produce(log, 3);
        assertCatchesUp();
    }

    @ParameterizedTest
    @CsvSource({"UNSUPPORTED_VERSION, 0", "UNSUPPORTED_VERSION, 4", "CLUSTER_AUTHORIZATION_FAILED, 1"})
    void withoutOffsetForLeaderEpochRecordsAreCompared(Errors error, int rewritten) {
        source.fetchVersion = 11;
        source.epochsError = error;
        SimSourceLog log = mirrorOnePartition();
        world.client.disconnect(1);
        produce(log, 3);
        assertCatchesUp();

        world.client.disconnect(1);
        log.crash(2);
        produce(log, rewritten);
        log.lead(1, 1);
        world.run(20_000);
        assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
        assertThat(errorText()).contains("the logs diverge", "[6, 8)");
    }

    @Test
    void aRestartUnderAQuotaFetchesEachBatchOnce() {
        List<SimSourceLog> logs = create("t0", 12);
        world.startMirror();
        assertCatchesUp();
        world.crash(false);
        source.quota = new SimQuota(1000);
        logs.forEach(log -> produce(log, 4));
        world.run(90_000);
        world.assertEqual();
        int batchBytes = logs.get(0).history.lastEntry().getValue().bytes().length;
        assertThat(source.quota.totalBytes)
                .as("the backlog and one probe per partition")
                .isEqualTo(12L * (4 + 1) * batchBytes);
    }

    @Test
    void aProbePassesWhileAFetcherSaturatesTheQuota() {
        SimSourceLog busy = create("t1", 1).get(0);
        SimSourceLog idle = mirrorOnePartition();
        source.produceLarge(idle, 8000);
        assertCatchesUp();
        source.quota = new SimQuota(1000);
        produce(busy, 100);
        world.run(15_000);
        assertThat(probe(idle.end, 20_000)).isEqualTo(new BatchProbe.Outcome.Compared(5, 6, TailSearch.Verdict.SAME));
        world.run(120_000);
        world.assertEqual();
    }

    @Test
    void aProbeThatNeverFitsTheQuotaFailsAndFetchingResumes() {
        SimSourceLog log = mirrorOnePartition();
        source.quota = new SimQuota(80);
        assertThat(probe(log.end, 40_000))
                .isInstanceOfSatisfying(BatchProbe.Outcome.Unavailable.class, none -> assertThat(none.text())
                        .contains("consumer_byte_rate"));
        source.produceLarge(log, 10);
        assertCatchesUp();
    }

    @Test
    void aServerErrorIsRetriedWithoutLimit() {
        SimSourceLog log = mirrorOnePartition();
        source.refused = Errors.UNKNOWN_SERVER_ERROR;
        produce(log, 1);
        world.run(2 * 3_600_000);
        assertThat(errorText()).contains("UNKNOWN_SERVER_ERROR", "retried until");
        source.refused = Errors.NONE;
        assertCatchesUp();
    }

    @ParameterizedTest
    @CsvSource({"t0, false", "'t0,x.*', true"})
    void namedTopicsStartOnASourceThatIsTooLargeToList(String include, boolean warns) {
        source.tooLargeToList = true;
        world.configs.put("topics.include", include);
        mirrorOnePartition();
        create("other.topic", 1);
        var byName = world.start("other.topic");
        var byPattern = world.start("o.*");
        assertCatchesUp();
        assertThat(byName).isCompleted();
        assertThat(byPattern).isCompletedExceptionally();
        assertThat(description().sourceStatus()).startsWith("connected");
        assertThat(description().sourceStatus().contains("use topic names")).isEqualTo(warns);
    }

    @Test
    void aLeaderThatNamesAPreferredReplicaIsReadWithAnOlderFetchVersion() {
        source.redirects = true;
        SimSourceLog log = mirrorOnePartition();
        assertThat(source.fetches).isLessThan(40);
        assertThat(description().sourceStatus()).contains("preferred read replica");
        world.crash(false);
        produce(log, 3);
        assertCatchesUp();
    }

    @Test
    void fetchSessionsAreClosedAfterAReconnectAndOnPause() {
        mirrorOnePartition();
        for (int i = 0; i < 5; i++) {
            world.client.disconnect(1);
            world.run(5_000);
        }
        assertThat(source.sessions).hasSize(1);
        var paused = world.command(Desired.PAUSED, "t0");
        world.run(5_000);
        assertThat(paused).isCompleted();
        assertThat(source.sessions).isEmpty();
        assertThat(world.client.open).isEmpty();
    }
}
