package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** What a plan, a check, the meters and a failover's response say about the consistent cut. */
class CutReportsTest {
    private static final String CONFIG = "failover.consistent";

    /** Mirrors an empty topic and one with a committed transaction. */
    private static TransactionalId mirror(MirrorWorld world, boolean consistent) {
        new Target(world.source);
        world.source.create("idle", 1);
        world.source.create("paid", 1);
        TransactionalId producer = new Transactions(world.source).register("bank", 7_000, 0, 2);
        producer.initialize();
        commit(world, producer);
        world.configs.put("topics.include", "idle,paid");
        world.configs.put(CONFIG, String.valueOf(consistent));
        world.startMirror();
        world.run(10_000);
        return producer;
    }

    private static void commit(MirrorWorld world, TransactionalId producer) {
        producer.begin();
        producer.send(
                new TopicPartition("paid", 0),
                world.source.log("paid", 0),
                new SimpleRecord(world.nowMs(), new byte[8]));
        producer.end(true);
        producer.awaitCompletion();
    }

    private static List<MirrorFinding> onCut(List<MirrorFinding> findings) {
        return findings.stream().filter(finding -> finding.is(FindingKind.CUT)).toList();
    }

    private static List<MirrorFinding> planned(MirrorWorld world) {
        var start = new MirrorTopicsRequest(MirrorWorld.MIRROR, List.of("all"), List.of(), List.of());
        return onCut(world.operator
                .send(
                        PrivateApi.PLAN_CLUSTER_MIRROR,
                        new PlanClusterMirrorRequest(start, Map.of()),
                        PlanClusterMirrorResponse.class)
                .findings());
    }

    private static List<MirrorFinding> checked(MirrorWorld world) {
        return onCut(world.operator.check("all").findings());
    }

    private static Notice only(List<MirrorFinding> findings, Severity severity, String code) {
        assertThat(findings).extracting(MirrorFinding::severity).containsExactly(severity);
        assertThat(findings.get(0).notice().code()).isEqualTo(code);
        return findings.get(0).notice();
    }

    private static double gauge(MirrorWorld world, String name) {
        return world.world.node(1).mirrorGauge("cut." + name);
    }

    @Test
    void aMirrorThatIsToKeepNoCutReportsNothingAboutIt() {
        simulate(1, world -> {
            mirror(world, false);
            assertThat(planned(world)).isEmpty();
            assertThat(checked(world)).isEmpty();
            assertThat(gauge(world, "age.seconds")).isNaN();
            assertThat(gauge(world, "missing")).isZero();
        });
    }

    @Test
    void aDeniedTopicIsNamedUntilItIsAllowed() {
        simulate(1, world -> {
            mirror(world, false);
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            ok(world.operator.alter(CONFIG, "true"));
            world.run(10_000);
            assertThat(only(planned(world), Severity.WARNING, "CUT_ABSENT").values())
                    .containsEntry(Notice.CAUSE, "CUT_DENIED");
            assertThat(only(checked(world), Severity.ERROR, "CUT_ABSENT").values())
                    .containsEntry(Notice.CAUSE, "CUT_DENIED");
            assertThat(gauge(world, "age.seconds")).isNaN();
            assertThat(gauge(world, "missing")).isOne();

            world.source.hidden.clear();
            world.run(15_000);
            assertThat(planned(world)).isEmpty();
            assertThat(checked(world)).isEmpty();
            assertThat(gauge(world, "age.seconds")).isBetween(0.0, 3.0);
            assertThat(gauge(world, "missing")).isZero();

            ok(world.operator.alter(CONFIG, "false"));
            world.run(2_000);
            assertThat(gauge(world, "age.seconds")).isNaN();
        });
    }

    @Test
    void aHeldCutFailsTheCheckAndAFailoverToItIsReported() {
        simulate(1, world -> {
            TransactionalId producer = mirror(world, true);
            ok(world.operator.pause("paid"));
            world.run(3_000);
            commit(world, producer);
            world.run(60_000);
            assertThat(only(checked(world), Severity.ERROR, "CUT_OLD").values()).containsKey(Notice.CAUSE);
            assertThat(gauge(world, "age.seconds")).isBetween(59.0, 70.0);

            MirrorResponse stopped = ok(world.operator.stop("all", Permit.CONSISTENT));
            assertThat(stopped.notices())
                    .extracting(Notice::code)
                    .contains("CUT_REACHED")
                    .doesNotContain("CUT_MISSED");
            assertThat(world.operator.receipts())
                    .hasSize(2)
                    .allMatch(receipt -> receipt.cut() != null && !receipt.cutMissed());
            world.run(2_000);
            assertThat(gauge(world, "age.seconds")).isNaN();
            assertThat(gauge(world, "missing")).isZero();
        });
    }

    @Test
    void afterAnOutageTheRefusalNamesWhyTheCutWasLost() {
        simulate(world -> {
            mirror(world, true);
            world.source.log("idle", 0).appendTransactional(8_000);
            // The gap has no room for two markers, so the log is emptied.
            SourceLog paid = world.source.log("paid", 0);
            List<Long> producers = List.of(8_001L, 8_002L);
            producers.forEach(paid::appendTransactional);
            world.run(1_000);
            producers.forEach(id -> paid.endTransaction(id, false));
            paid.trim(paid.end - 1);
            world.run(10_000);
            world.source.stopAll();
            world.run(30_000);

            Notice refusal = world.operator
                    .stop("all", Permit.CONSISTENT)
                    .topics()
                    .get(0)
                    .causes()
                    .get(0);
            assertThat(refusal.code()).isEqualTo(StatusCode.CUT_UNPROVEN.name());
            assertThat(refusal.values()).containsEntry(Notice.CAUSE, StatusCode.CUT_LOG_TRUNCATED.name());
        });
    }

    @Test
    void aLaggingChangelogIsNoWarningInAConsistentFailover() {
        simulate(world -> {
            world.source.create("app-store-changelog", 1);
            mirror(world, true);
            ok(world.operator.alter("topics.include", "idle,paid,app-store-changelog"));
            world.source.groups.commit("app", "paid", 0, 1, -1);
            world.run(70_000);
            ok(world.operator.pause("app-store-changelog"));
            world.source.log("app-store-changelog", 0).appendBatch(1, 8);
            world.source.groups.commit("app", "paid", 0, 2, -1);
            world.run(5_000);

            assertThat(world.operator
                            .stop("all", Permit.COVERED_OFFSETS, Permit.DRY_RUN)
                            .notices())
                    .anyMatch(notice -> notice.is(StatusCode.CHANGELOGS_INCOMPLETE));
            for (MirrorResponse response : List.of(
                    world.operator.stop("all", Permit.CONSISTENT, Permit.DRY_RUN),
                    world.operator.stop("all", Permit.CONSISTENT))) {
                ok(response);
                assertThat(response.notices())
                        .noneMatch(notice -> notice.is(StatusCode.CHANGELOGS_INCOMPLETE)
                                || notice.is(StatusCode.PARTITIONS_NOT_COVERED));
            }
            assertThat(world.committed("app", "paid", 0)).isOne();
        });
    }
}
