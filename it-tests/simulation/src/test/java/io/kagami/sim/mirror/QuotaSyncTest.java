package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.client.admin.ClientQuota;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The comparison and the sync of client quotas. */
class QuotaSyncTest {
    private static final String PRODUCE = "producer_byte_rate";
    private static final String CONSUME = "consumer_byte_rate";
    private static final String CONNECT = "connection_creation_rate";
    private static final QuotaEntity ADDRESS = new QuotaEntity(null, null, "192.0.2.1");
    private static final QuotaEntity APP = new QuotaEntity("app", null);
    private static final QuotaEntity ANY_CLIENT = new QuotaEntity(null, QuotaEntity.DEFAULT);
    private static final long ROUND_MS = 15_000;

    private MirrorWorld world;

    private void simulate(int nodes, boolean syncs, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of(), started -> {
            world = started;
            world.configs.put("quotas.sync", Boolean.toString(syncs));
            world.source.create("t0", 1);
            world.source.create("t1", 1);
            set(APP, PRODUCE, 5e6);
            world.startMirror();
            world.awaitEqual();
            world.run(ROUND_MS);
            scenario.run();
        });
    }

    private void set(QuotaEntity entity, String key, double value) {
        world.source.clientQuotas.values.put(new ClientQuota(entity.parts(), key), value);
    }

    private Map<QuotaEntity, Map<String, String>> afterRound() {
        world.run(ROUND_MS);
        return world.auditor.image().security().quotas();
    }

    private static List<StatusCode> warnings(List<MirrorFinding> findings) {
        List<MirrorFinding> own = findings.stream()
                .filter(found -> found.kind().equals(FindingKind.QUOTAS.name()))
                .toList();
        assertThat(findings).allMatch(found -> found.severity() == Severity.WARNING);
        return own.stream()
                .map(found -> StatusCode.valueOf(found.notice().code()))
                .toList();
    }

    private List<StatusCode> checked() {
        return warnings(world.operator.check("t0").findings());
    }

    @Test
    void differencesAreWarningsUntilTheSyncIsTurnedOn() {
        simulate(1, false, () -> {
            assertThat(checked()).containsExactly(StatusCode.QUOTAS_DIFFER, StatusCode.QUOTAS_PER_BROKER);
            assertThat(warnings(world.operator.verify("t0").findings())).isEqualTo(checked());
            assertThat(afterRound()).isEmpty();

            IntStream.range(0, 1_000).forEach(i -> set(new QuotaEntity("u" + i, "c"), CONSUME, 1e6));
            Operator.ok(world.operator.alter("quotas.sync", "true"));
            assertThat(afterRound()).hasSize(1_001);
            assertThat(checked()).containsExactly(StatusCode.QUOTAS_PER_BROKER);
        });
    }

    @Test
    void removalsFollowAfterARestartButLocalValuesStay() {
        simulate(3, true, () -> {
            set(ANY_CLIENT, PRODUCE, 7e6);
            set(ANY_CLIENT, CONSUME, 8e6);
            set(ANY_CLIENT, "controller_mutation_rate", 5);
            set(ADDRESS, CONNECT, 50);
            set(new QuotaEntity(null, null, "host.example.com"), CONNECT, 50);
            set(new QuotaEntity(null, "kagami-mirror-m"), CONSUME, 8e6);
            assertThat(afterRound())
                    .containsOnlyKeys(APP, ANY_CLIENT, ADDRESS)
                    .containsEntry(ADDRESS, Map.of(CONNECT, "50"))
                    .containsEntry(
                            ANY_CLIENT,
                            Map.of(PRODUCE, "7000000", CONSUME, "8000000", "controller_mutation_rate", "5"));

            world.applications.admin.setDefaultQuota(PRODUCE, 9e6);
            world.run(ROUND_MS);
            assertThat(checked()).contains(StatusCode.QUOTAS_KEPT, StatusCode.QUOTAS_UNSUPPORTED);

            world.restartAll();
            world.awaitEqual();
            world.source.clientQuotas.values.clear();
            assertThat(afterRound()).isEqualTo(Map.of(ANY_CLIENT, Map.of(PRODUCE, "9000000")));
        });
    }

    @Test
    void neitherAFenceNorAChangeAfterAFailoverIsSynced() {
        simulate(1, true, () -> {
            var before = Map.of(APP, Map.of(PRODUCE, "5000000"));
            set(APP, PRODUCE, 2048);
            set(ANY_CLIENT, PRODUCE, 1);
            assertThat(afterRound()).isEqualTo(before);
            assertThat(checked()).containsExactly(StatusCode.QUOTA_FENCES);

            Operator.ok(world.operator.drain("t1", 30_000));
            set(APP, PRODUCE, 4e6);
            assertThat(afterRound()).isEqualTo(before);
            assertThat(checked()).containsExactly(StatusCode.QUOTAS_FROZEN);

            Operator.ok(world.operator.stop("t0"));
            world.source.clientQuotas.values.clear();
            assertThat(afterRound()).isEqualTo(before);
            Operator.ok(world.operator.delete());
            assertThat(afterRound()).isEqualTo(before);
        });
    }

    @Test
    void aMissingRightIsNamedAndRemovesNothing() {
        simulate(1, true, () -> {
            world.source.clientQuotas.error = Errors.CLUSTER_AUTHORIZATION_FAILED;
            assertThat(afterRound()).containsOnlyKeys(APP);
            assertThat(checked()).containsExactly(StatusCode.QUOTAS_DENIED);
            assertThat(world.operator.sync("quotas").errorMessage()).isNotNull();

            Operator.ok(world.operator.alter("quotas.sync", null));
            assertThat(checked()).isEmpty();
            assertThat(warnings(world.operator.verify("t0").findings())).containsExactly(StatusCode.QUOTAS_DENIED);
        });
    }
}
