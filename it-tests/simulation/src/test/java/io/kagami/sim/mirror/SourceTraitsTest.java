package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Quota;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sources with quotas, tiered storage, old versions or missing APIs. Broker 1 leads all their partitions. */
class SourceTraitsTest extends PartitionScenarios {
    private List<SourceLog> create(String topic, int partitions) {
        List<SourceLog> logs = world.source.create(topic, partitions).partitions;
        logs.forEach(log -> {
            log.lead(1, 1);
            append(log, 5);
        });
        return logs;
    }

    private static void append(SourceLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            log.appendLarge(900);
        }
    }

    private void begin() {
        source = create("t0", 1).get(0);
        world.startMirror();
        world.awaitEqual();
    }

    private void disconnect() {
        world.source.nodes.get(1).disconnect();
    }

    private void assertCatchesUpAfterAReconnect() {
        disconnect();
        append(source, 3);
        world.awaitEqual();
    }

    /** A drain probes the last batch of a partition that is fetched by name, as Fetch 12 does. */
    private void beginWithDrainsThatProbe() {
        world.source.fetchVersion = 12;
        begin();
    }

    @Test
    void mirroringResumesWhenTheLastBatchIsInRemoteStorage() {
        simulate(() -> {
            begin();
            world.source.remoteReadMs = 30;
            assertCatchesUpAfterAReconnect();
        });
    }

    @Test
    void anEmptyResponseBelowTheHighWatermarkProvesNothing() {
        simulate(() -> {
            beginWithDrainsThatProbe();
            world.source.remoteReadMs = Integer.MAX_VALUE;
            MirrorResponse drained = world.operator.drain("t0", 20_000);
            assertThat(errorOf(drained)).isNotZero();
            assertThat(message(drained)).contains("tiered storage");
            world.assertEqual();
        });
    }

    @Test
    void aSourceThatMayHideAbortedRecordsLosesNoneToAnOutageOfItsStorage() {
        simulate(() -> {
            world.source.poseAsOtherImplementation();
            begin();
            long end = source.end;
            world.source.remoteReadMs = Integer.MAX_VALUE;
            append(source, 3);
            world.run(120_000);
            assertThat(world.operator.status("t0", 0).lag()).isEqualTo(source.end - end);
            world.source.remoteReadMs = 0;
            world.awaitEqual();
        });
    }

    @Test
    void aSourceThatMayHideAbortedRecordsIsCopiedUpToItsOpenTransaction() {
        simulate(() -> {
            world.source.poseAsOtherImplementation();
            begin();
            long stable = source.end;
            source.appendTransactional(7);
            append(source, 2);
            world.run(30_000);
            assertThat(world.operator.status("t0", 0).lag()).isEqualTo(source.end - stable);
            assertThat(world.operator.cli("mirrors", "verify", "m").exitCode()).isZero();
            source.endTransaction(7, false);
            world.awaitEqual();
            assertThat(world.operator.cli("mirrors", "verify", "m").exitCode()).isZero();
        });
    }

    @Test
    void staleEpochsInOldMetadataNeitherFenceRequestsNorBoundBatches() {
        simulate(() -> {
            world.source.fetchVersion = 10;
            world.source.staleEpochs = 1;
            begin();
            assertCatchesUpAfterAReconnect();
        });
    }

    @ParameterizedTest
    @CsvSource({"UNSUPPORTED_VERSION, 0", "UNSUPPORTED_VERSION, 4", "CLUSTER_AUTHORIZATION_FAILED, 1"})
    void withoutOffsetForLeaderEpochRecordsAreCompared(Errors error, int rewritten) {
        simulate(() -> {
            world.source.fetchVersion = 11;
            world.source.epochsError = error;
            begin();
            assertCatchesUpAfterAReconnect();
            world.run(1000);
            disconnect();
            source.crash(2);
            append(source, rewritten);
            source.lead(1, 1);
            awaitPermanentFailure();
            assertThat(status().error()).matches(notice(StatusCode.LOGS_DIVERGE));
            assertThat(status().error().values())
                    .containsEntry("startOffset", "6")
                    .containsEntry("endOffset", "8");
        });
    }

    @Test
    void aRestartUnderAQuotaFetchesEachBatchOnce() {
        simulate(() -> {
            List<SourceLog> logs = create("t0", 12);
            world.startMirror();
            world.awaitEqual();
            world.kill(world.world.node(1), false);
            // The source would count its response to the last fetch of the killed process.
            world.run(3000);
            world.source.quota = new Quota(1000);
            logs.forEach(log -> append(log, 4));
            world.restartAll();
            world.awaitEqual();
            int batchBytes = logs.get(0).history.lastEntry().getValue().bytes().length;
            assertThat(world.source.quota.totalBytes)
                    .as("the backlog and one probe per partition")
                    .isEqualTo(12L * (4 + 1) * batchBytes);
        });
    }

    @Test
    void aProbePassesWhileAFetcherSaturatesTheQuota() {
        simulate(() -> {
            SourceLog busy = create("t1", 1).get(0);
            beginWithDrainsThatProbe();
            source.appendLarge(8000);
            world.awaitEqual();
            world.source.quota = new Quota(1000);
            append(busy, 60);
            world.run(12_000);
            ok(world.operator.drain("t0", 30_000));
            long copied = world.log("t1", 0).end();
            assertThat(copied).isLessThan(busy.end);
            assertThat(world.source.quota.totalBytes).as("with the probe").isGreaterThan((copied - 5) * 900 + 8000);
            world.awaitEqual("t0");
        });
    }

    @Test
    void aProbeThatNeverFitsTheQuotaFailsAndFetchingResumes() {
        simulate(() -> {
            beginWithDrainsThatProbe();
            world.run(1000);
            world.source.quota = new Quota(80);
            MirrorResponse drained = world.operator.drain("t0", 40_000);
            assertThat(errorOf(drained)).isNotZero();
            assertThat(message(drained)).contains("consumer_byte_rate");
            source.appendLarge(10);
            world.awaitEqual();
        });
    }

    @Test
    void aServerErrorIsRetriedWithoutLimit() {
        settings.putAll(Map.of("mirror.failed.retry.max.attempts", "2", "mirror.failed.retry.max.backoff.ms", "1000"));
        simulate(() -> {
            begin();
            world.source.refused = Errors.UNKNOWN_SERVER_ERROR;
            append(source, 1);
            world.run(90_000);
            world.awaitPhase("t0", Phase.FAILED);
            assertThat(state().error()).isEqualTo(StatusCode.SOURCE_OUTAGE.of("error", Errors.UNKNOWN_SERVER_ERROR));
            world.source.refused = Errors.NONE;
            world.awaitEqual();
        });
    }

    @ParameterizedTest
    @CsvSource({"t0, false", "'t0,x.*', true"})
    void namedTopicsStartOnASourceThatIsTooLargeToList(String include, boolean warns) {
        settings.put("mirror.metadata.refresh.interval.ms", "");
        simulate(() -> {
            world.source.tooLargeToList = true;
            world.configs.put("topics.include", include);
            begin();
            create("other.topic", 1);
            ok(world.operator.start("other.topic"));
            assertThat(world.operator.start("o.*").errorCode()).isNotZero();
            world.awaitEqual();
            assertThat(health()).matches(MirrorHealth::isConnected);
            assertThat(health().notes().stream().anyMatch(notice(StatusCode.MIRROR_NOTE, "reason", "use topic names")))
                    .isEqualTo(warns);
        });
    }

    @Test
    void aLeaderThatNamesAPreferredReplicaIsReadWithAnOlderFetchVersion() {
        simulate(() -> {
            world.source.redirects = true;
            begin();
            world.run(5000);
            assertThat(world.source.fetches).isLessThan(40);
            assertThat(health().notes()).contains(StatusCode.LEADER_ONLY_FETCH.of("version", 10));
            world.crash(false);
            append(source, 3);
            world.awaitEqual();
        });
    }

    @Test
    void fetchSessionsAreClosedAfterAReconnectAndOnPause() {
        simulate(() -> {
            begin();
            for (int i = 0; i < 5; i++) {
                world.run(2000);
                disconnect();
            }
            world.run(3000);
            world.await("a session", () -> !world.source.sessions.isEmpty());
            assertThat(world.source.sessions).hasSize(1);
            int connections = world.source.openConnections();
            ok(world.operator.pause("t0"));
            world.run(5000);
            assertThat(world.source.sessions).isEmpty();
            assertThat(world.source.openConnections()).isLessThan(connections);
        });
    }
}
