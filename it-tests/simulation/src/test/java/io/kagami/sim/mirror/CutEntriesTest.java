package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A job's topics begin to mirror at different times, and something keeps the later ones from joining the cut. */
class CutEntriesTest {
    private static final long HANGING = 8_000;

    private MirrorWorld world;
    private TransactionalId job;

    private void simulate(int nodes, String mirrored, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of("mirror.state.topic.num.partitions", "1"), started -> {
            world = started;
            world.source.holes = 0;
            new Target(world.source);
            List.of("counts", "state", "plain")
                    .forEach(topic ->
                            world.source.create(topic, 1).partitions.get(0).appendBatch(10, 8));
            job = new Transactions(world.source).register("job", 7_000, 0, 2);
            job.initialize();
            world.configs.put("topics.include", mirrored);
            world.configs.put("failover.mode", "consistent");
            world.startMirror();
            world.run(10_000);
            commit("counts");
            scenario.run();
        });
    }

    private void commit(String topic) {
        job.begin();
        job.send(
                new TopicPartition(topic, 0),
                world.source.log(topic, 0),
                new SimpleRecord(world.source.env.wallMs(), new byte[8]));
        job.end(true);
        job.awaitCompletion();
        world.run(3_000);
    }

    private List<Notice> errors(String topics) {
        return world.operator.check(topics).findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(MirrorFinding::notice)
                .toList();
    }

    private void assertNotReady(String topics, StatusCode code, Notice cause) {
        assertThat(errors(topics)).anySatisfy(error -> {
            assertThat(error.code()).isEqualTo(code.name());
            assertThat(error.values()).containsEntry(Notice.CAUSE, cause.code()).containsEntry("reason", cause.text());
        });
    }

    private void assertAllReachTheCut() {
        world.run(15_000);
        assertThat(errors("all")).isEmpty();
        world.source.stopAll();
        ok(world.operator.stop("all"));
        assertThat(List.of("counts", "state", "plain"))
                .allMatch(topic -> world.auditor
                                .stores()
                                .receipt(world.topic(topic))
                                .orElseThrow()
                                .cut()
                        != null);
    }

    @Test
    @Tag("full")
    void theFirstCutAfterARestoreHasAllItsTopics() {
        simulate(3, "counts,state,plain", () -> {
            ok(world.operator.stop("all"));
            List.of("counts", "state")
                    .forEach(topic -> world.source.log(topic, 0).appendTransactional(HANGING));
            world.run(5_000);
            ok(world.operator.restore("counts|plain"));
            world.run(2_000);
            ok(world.operator.restore("state"));
            world.run(15_000);
            assertNotReady(
                    "all",
                    StatusCode.CUT_ABSENT,
                    StatusCode.CUT_WAITS_FOR_TRANSACTIONS.of("partitions", "counts-0, state-0"));

            world.source.log("counts", 0).endTransaction(HANGING, false);
            world.run(10_000);
            assertNotReady(
                    "all", StatusCode.CUT_ABSENT, StatusCode.CUT_WAITS_FOR_TRANSACTIONS.of("partitions", "state-0"));

            world.source.log("state", 0).endTransaction(HANGING, false);
            assertAllReachTheCut();
        });
    }

    private void addStateWithHangingTransaction() {
        world.source.log("state", 0).appendTransactional(HANGING);
        ok(world.operator.start("state"));
        world.run(15_000);
    }

    @Test
    @Tag("full")
    void aHangingTransactionInALaterTopicFailsTheCheckButHoldsNoCut() {
        simulate(3, "counts,plain", () -> {
            addStateWithHangingTransaction();
            Notice cause = StatusCode.CUT_WAITS_FOR_TRANSACTIONS.of("partitions", "state-0");
            assertNotReady("all", StatusCode.CUT_INCOMPLETE, cause);
            assertNotReady("counts", StatusCode.CUT_INCOMPLETE, cause);
            assertThat(errors("plain")).isEmpty();

            world.failOver("__mirror_state", 0);
            world.restartAll();
            world.run(20_000);
            assertNotReady("all", StatusCode.CUT_INCOMPLETE, cause);
            assertThat(world.operator.describe().health().cut().ageMs()).isBetween(0L, 5_000L);

            world.source.log("state", 0).endTransaction(HANGING, false);
            assertAllReachTheCut();
        });
    }

    @Test
    void aWithheldOffsetIsNamed() {
        simulate(1, "counts,plain", () -> {
            world.source.groups.commit("job", "state", 0, 1, -1);
            job.begin();
            job.sendOffsets("job", Map.of(new TopicPartition("state", 0), 2L));
            world.run(3_000);
            ok(world.operator.start("state"));
            world.run(15_000);
            assertNotReady(
                    "all",
                    StatusCode.CUT_INCOMPLETE,
                    StatusCode.CUT_WAITS_FOR_TRANSACTIONS.of("partitions", Transactions.OFFSETS));
            job.end(true);
            assertAllReachTheCut();
        });
    }

    @Test
    void aBackfillIsNamedOnceTransactionsUseTheTopic() {
        simulate(1, "counts,plain", () -> {
            world.source.log("state", 0).delayMs = Integer.MAX_VALUE;
            ok(world.operator.alter("topics.include", "counts,plain,state"));
            world.run(15_000);
            assertThat(errors("counts")).isEmpty();
            commit("state");
            assertNotReady(
                    "counts", StatusCode.CUT_INCOMPLETE, StatusCode.CUT_WAITS_FOR_RECORDS.of("partitions", "state-0"));
        });
    }

    @Test
    void aDeletedTopicIsNotAwaited() {
        simulate(1, "counts,plain", () -> {
            addStateWithHangingTransaction();
            world.source.delete("state");
            world.run(15_000);
            assertThat(errors("counts")).isEmpty();
        });
    }
}
