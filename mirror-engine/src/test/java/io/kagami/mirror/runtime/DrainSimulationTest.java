package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Drains, dry runs and lag reports with the default refresh interval, which leaves cached state stale. */
class DrainSimulationTest {
    private final SimWorld world = new SimWorld(1);
    private SimSourceLog log;

    @BeforeEach
    void mirrorOneTopic() {
        world.source.holes = 0;
        log = world.source.create("t0", 1).partitions.get(0);
        world.source.produce(log);
        world.startMirror();
        world.executor.post(() -> world.mirror.configure(EngineOptions.DEFAULT));
        world.run(5_000);
    }

    private MirrorResponse stop(long timeoutMs, Runnable meanwhile, Permit... permits) {
        return world.stop(new StopRequest(List.of("all"), List.of(), Set.of(permits), timeoutMs), meanwhile);
    }

    private long produce() {
        long before = log.end;
        world.source.produce(log);
        return log.end - before;
    }

    private void throttle() {
        world.source.throttleMs = 500;
        world.source.emptied = 1;
        world.run(2_000);
    }

    private double gauge(String name, String... tags) {
        return world.registry.get("kagami.mirror." + name).tags(tags).gauge().value();
    }

    private MirrorDescription describe() {
        return world.describe(true);
    }

    @Test
    void aDrainUnderAQuotaCountsWhatIsMissingAndWaitsForIt() {
        throttle();
        String missing = produce() + " records are not mirrored";
        assertThat(stop(10_000, () -> {}, Permit.DRAIN).topics().get(0).errorMessage())
                .contains("not drained within 10 s", missing);
        MirrorResponse response = stop(
                90_000,
                () -> {
                    world.run(45_000);
                    assertThat(describe().syncs())
                            .anyMatch(sync -> sync.name().equals("drain")
                                    && sync.notes().get(0).contains(missing));
                    world.source.throttleMs = 0;
                },
                Permit.DRAIN);
        assertThat(response.topics().get(0).errorCode()).isZero();
        world.claims.checkDrained("t0", "");
    }

    @Test
    void aDrainBringsNewPartitionsAndTopicsAndNamesTheOthers() {
        world.source.addPartition("t0", world.source.topics.get("t0"));
        world.source.produce(world.source.topics.get("t0").partitions.get(1));
        world.source.produce(world.source.create("t1", 1).partitions.get(0));
        world.source.create("other", 1);
        assertThat(stop(30_000, () -> {}, Permit.DRAIN, Permit.DRY_RUN).topics())
                .extracting(TopicResult::topic)
                .containsExactlyInAnyOrder("t0", "t1");
        MirrorResponse response = stop(30_000, () -> {}, Permit.DRAIN);
        assertThat(response.topics()).hasSize(2).allMatch(result -> result.errorCode() == 0);
        assertThat(response.warnings()).containsExactly("source topic other is not mirrored: it was not started");
        world.claims.checkDrained("t0", "");
        world.claims.checkDrained("t1", "");
    }

    @Test
    void offsetsThatAMissingTopicAclHidesAreNotReportedAsGone() {
        world.source.groups.commit("g", "t0", 0, 1, 0);
        world.run(70_000);
        world.source.metadataError = Errors.TOPIC_AUTHORIZATION_FAILED;
        world.source.groups.committed.get("g").clear();
        world.run(70_000);
        assertThat(describe().syncs().toString())
                .contains("without a DESCRIBE ACL")
                .doesNotContain("gone");
        world.source.metadataError = Errors.NONE;
        world.run(70_000);
        assertThat(describe().syncs().toString()).contains("gone");
    }

    @Test
    void aDrainThatAFailoverOvertakesFails() {
        TopicResult result = stop(60_000, () -> world.command(Desired.STOPPED, "t0"), Permit.DRAIN)
                .topics()
                .get(0);
        assertThat(result.errorCode()).isNotZero();
        assertThat(result.errorMessage()).contains("another command stopped it");
    }

    @Test
    void aDrainNamesRecordsThatOnlyTheDestinationHasDeleted() {
        world.broker.logs.values().forEach(copy -> copy.start = 1);
        assertThat(stop(30_000, () -> {}, Permit.DRAIN).warnings())
                .singleElement()
                .asString()
                .contains("lacks the offsets [0, 1) of partition 0");
    }

    @Test
    void pausingCancelsADrain() {
        assertThat(stop(3_600_000, () -> world.command(Desired.PAUSED, "t0"), Permit.DRAIN)
                        .topics()
                        .get(0)
                        .errorMessage())
                .contains("it is paused");
    }

    @Test
    void aThrottledPartitionShowsItsStallAndAStopCountsItsLoss() {
        throttle();
        long missing = produce();
        world.run(25_000);
        assertThat(describe().topics().get(0).partitions().get(0).lag()).isEqualTo(-1);
        assertThat(describe().sourceStatus()).contains("no progress in t0-0: a source quota");
        assertThat(gauge("stalled.partitions", "reason", "throttled")).isOne();
        assertThat(gauge("lag")).isEqualTo((double) missing);
        assertThat(stop(0, () -> {}).topics().get(0).errorMessage()).startsWith("lag " + missing + " as of");
    }

    @Test
    void aRefusedPartitionNeverReportsLagZero() {
        world.source.refused = Errors.TOPIC_AUTHORIZATION_FAILED;
        produce();
        world.run(3_000);
        for (int i = 0; i < 1_000; i++) {
            world.run(20);
            assertThat(describe().topics().get(0).partitions().get(0).lag()).isNotZero();
            assertThat(gauge("lag")).isNotZero();
        }
        assertThat(describe().sourceStatus()).contains("missing ACL", "no progress");
        assertThat(stop(0, () -> {}, Permit.FORCE).topics().get(0).errorMessage())
                .doesNotStartWith("lag 0");
    }

    @Test
    void metricsCountPausedPartitionsAndSurviveARestartWithoutTheSource() {
        assertThat(gauge("lag")).isZero();
        assertThat(gauge("source.up")).isOne();
        world.command(Desired.PAUSED, "t0");
        world.run(1_000);
        double missing = (double) produce();
        world.run(20_000);
        assertThat(gauge("topic.lag", "topic", "t0")).isEqualTo(missing).isEqualTo(gauge("lag"));
        assertThat(gauge("lag.unknown.partitions")).isOne();
        assertThat(gauge("caught.up.age.seconds")).isBetween(20.0, 25.0);

        world.source.down.addAll(world.source.nodes.keySet());
        world.crash(false);
        world.run(10_000);
        assertThat(gauge("source.up")).isZero();
        assertThat(gauge("caught.up.age.seconds")).isGreaterThan(9);
    }

    @Test
    void dryRunsChangeNothing() {
        throttle();
        long missing = produce();
        assertThat(stop(0, () -> {}, Permit.DRY_RUN).topics().get(0).errorMessage())
                .contains("would become writable; its lag is " + missing);
        world.source.create("other", 2);
        CompletableFuture<List<TopicResult>> start = world.start(Set.of(Permit.DRY_RUN), "other");
        world.run(1_000);
        assertThat(start.join().get(0).errorMessage()).startsWith("would be created with 2 partitions");
        assertThat(world.broker.topics).containsOnlyKeys("t0");
        assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);

        world.source.throttleMs = 0;
        stop(0, () -> {});
        start = world.start(Set.of(Permit.DRY_RUN, Permit.TRUNCATE_LOCAL), "t0");
        world.run(2_000);
        assertThat(start.join().get(0).errorMessage()).contains("would become read-only", "would be truncated");
        assertThat(world.phase("t0")).isEqualTo(Phase.STOPPED);
    }

    @ParameterizedTest
    @CsvSource({"pay*, true", "pay-??, true", "pay.*, false", "absent*, false", "pay-eu, false"})
    void anExcludeThatOnlyWorksAsAGlobIsRefused(String exclude, boolean refused) {
        assertThat(new StopRequest(List.of("all"), List.of(exclude), Set.of(), 0)
                        .globError(List.of("orders", "pay-eu", "pay.eu"))
                        .isPresent())
                .isEqualTo(refused);
    }

    @Test
    void aPausedPartitionReportsItsLastPolledBacklogWhenTheSourceIsDown() {
        world.command(Desired.PAUSED, "t0");
        world.run(1_000);
        long missing = produce();
        world.run(10_000);
        world.source.down.addAll(world.source.nodes.keySet());
        world.run(10_000);
        assertThat(describe().topics().get(0).partitions().get(0).sourceOffset())
                .isEqualTo(log.end);
        assertThat(stop(0, () -> {}).topics().get(0).errorMessage())
                .startsWith("lag at failover unknown: the lag was " + missing + " at");
    }

    @Test
    void aDrainWarnsOfATopicThatWasStoppedWithoutOne() {
        stop(0, () -> {});
        assertThat(stop(30_000, () -> {}, Permit.DRAIN).warnings())
                .singleElement()
                .asString()
                .contains("t0 was stopped earlier without a drain");
    }

    @Test
    void aRollbackWithoutNewRecordsSaysThatNoneWasRemoved() {
        stop(30_000, () -> {}, Permit.DRAIN);
        world.start("t0");
        world.run(10_000);
        assertThat(world.ledger.entries.values())
                .singleElement()
                .asString()
                .contains("no application record was removed");
    }
}
