package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Expiry;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.time.Instant;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With {@code kept.retention.ms}, the mirror accepts a change by itself, and never early. */
class KeptExpiryTest extends KeptScenarios {
    private static final long RETENTION_MS = 70_000;
    private static final long YEAR_MS = Duration.ofDays(365).toMillis();

    KeptExpiryTest() {
        configs.put("kept.retention.ms", Long.toString(RETENTION_MS));
    }

    private void assertStays(String topic, long forMs) {
        world.run(forMs);
        assertThat(world.topic(topic)).isNotNull();
    }

    private void awaitDeletion(String topic, long withinMs) {
        world.await("the expiry", withinMs, () -> world.topic(topic) == null);
    }

    @Test
    void aDeletedTopicAndAHeldConfigExpireAfterTheirWarning() {
        simulate(1, () -> {
            hold("t2", "retention.ms", "900000");
            delete("t1");
            assertThat(kept()).extracting(KeptItem::expiry).containsExactly(Expiry.SCHEDULED, Expiry.SCHEDULED);
            assertThat(world.operator.check("all").findings())
                    .noneMatch(finding -> finding.severity() == Severity.ERROR);
            assertStays("t1", RETENTION_MS - 10_000);
            assertThat(isHeld("t2")).isTrue();
            assertThat(gauge("caught.up.age.seconds")).isLessThan(10);
            world.await("the warning", () -> gauge("kept.items", "expiry", "IMMINENT") > 0);
            assertThat(world.operator.describe().health().kept().items())
                    .extracting(KeptItem::topic)
                    .containsExactly("t1", "t2");
            assertStays("t1", 9_000);
            awaitDeletion("t1", 20_000);
            world.run(2_000);
            assertThat(world.topic("t2").configs()).isEqualTo(Map.of("retention.ms", "900000"));
            assertThat(kept()).isEmpty();
            assertThat(world.ledger())
                    .extracting(LedgerEntry::kind)
                    .containsExactly(LedgerEntry.Kind.ACCEPTED, LedgerEntry.Kind.ACCEPTED);
        });
    }

    @Test
    void theLastRecordsThatASourceWithoutTopicIdsHasLostInACrashNeverExpire() {
        MirrorWorld.simulate(created -> {
            world = created;
            world.configs.putAll(configs);
            world.source.fetchVersion = 12;
            world.source.create("t1", 1, Uuid.ZERO_UUID);
            append("t1", 10);
            world.startMirror();
            world.awaitEqual();
            world.run(10_000);
            onSource("t1").crash(2);
            awaitError("t1", StatusCode.SOURCE_OFFSET_DECREASED);
            world.run(3 * RETENTION_MS);

            assertThat(kept()).extracting(KeptItem::expiry).containsExactly(Expiry.NEVER);
            assertThat(world.log("t1", 0).end()).isGreaterThan(onSource("t1").end);
        });
    }

    @Test
    void nothingExpiresBeforeAnyTimeThatWasShown() {
        simulate(1, () -> {
            delete("t1");
            world.run(10_000);
            LongSummaryStatistics shown = new LongSummaryStatistics();
            for (int i = 0; i < 20; i++) {
                shown.accept(kept().get(0).expiresAtMs());
                world.run(400);
            }
            KeptItem item = kept().get(0);
            assertThat(Instant.parse(item.untilText()).toEpochMilli()).isEqualTo(item.expiresAtMs() / 60_000 * 60_000);
            assertThat(shown.getMax() - shown.getMin())
                    .as("the time does not move between two counts")
                    .isLessThan(1_000);
            assertStays("t1", shown.getMax() - world.source.env.wallMs() - 1);
            awaitDeletion("t1", 20_000);
        });
    }

    @Test
    @Tag("full")
    void nothingExpiresWithoutTheConfigOrWithAnExemption() {
        configs.clear();
        simulate(1, () -> {
            delete("t1");
            assertStays("t1", 3 * RETENTION_MS);
            assertThat(world.operator.alter("kept.retention.ms", "5").errorCode())
                    .isNotZero();
            ok(world.operator.alter("kept.exempt", "t[01]"));
            ok(world.operator.alter("kept.retention.ms", "10000"));
            assertStays("t1", RETENTION_MS);
            assertThat(kept()).extracting(KeptItem::expiry).containsExactly(Expiry.EXEMPT);
            ok(world.operator.alter("kept.exempt", null));
            assertStays("t1", 9_900);
            awaitDeletion("t1", 5_000);
        });
    }

    @Test
    @Tag("full")
    void clockJumpsAndRestartsNeitherShortenNorResetTheTime() {
        simulate(3, () -> {
            delete("t1");
            world.run(20_000);
            world.world.nodes().forEach(node -> node.machine().setClock(YEAR_MS));
            assertStays("t1", 25_000);
            world.world.nodes().forEach(node -> world.kill(node, true));
            world.run(5 * RETENTION_MS);
            world.world.nodes().forEach(node -> node.machine().setClock(0));
            world.restartAll();
            assertStays("t1", 20_000);
            assertThat(world.operator.check("all").findings())
                    .noneMatch(finding -> finding.severity() == Severity.ERROR);
            awaitDeletion("t1", 40_000);
        });
    }

    @Test
    @Tag("full")
    void aSilentSourceStopsTheTimeOfCopiesAndFiles() {
        simulate(1, () -> {
            delete("t1");
            deleteUnread("t2", 4);
            world.run(30_000);
            world.source.stopAll();
            world.run(3 * RETENTION_MS);
            world.source.startAll();
            assertStays("t1", 35_000);
            assertThat(kept()).hasSize(2);
            world.run(30_000);
            assertThat(kept()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aFurtherMistakeHasItsOwnTime() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "900000");
            deleteUnread("t2", 4);
            world.run(50_000);
            world.source.configs.put("t1", Map.of("retention.ms", "800000"));
            deleteUnread("t2", 7);
            world.run(60_000);
            assertThat(isHeld("t1")).isTrue();
            assertThat(kept().get(1).records())
                    .as("the range has grown, and expires whole")
                    .isEqualTo(7);
            world.run(25_000);
            assertThat(kept()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aThirdOfTheTopicsWaitsForAnOperator() {
        simulate(1, () -> {
            delete("t1", "t2", "t3");
            assertStays("t1", 3 * RETENTION_MS);
            assertThat(gauge("kept.items", "expiry", "STOPPED")).isEqualTo(3);
        });
    }

    @Test
    @Tag("full")
    void nothingOfAWritableTopicOrAFrozenClusterExpires() {
        simulate(1, () -> {
            deleteUnread("t1", 4);
            hold("t1", "retention.ms", "900000");
            ok(world.operator.stop("t1"));
            world.run(2 * RETENTION_MS);
            assertThat(kept()).extracting(KeptItem::expiry).containsExactly(Expiry.NEVER, Expiry.NEVER);
            delete("t2");
            world.freeze();
            assertStays("t2", 2 * RETENTION_MS);
            assertThat(Operator.errorOf(world.operator.accept("t2"))).isNotZero();
        });
    }
}
