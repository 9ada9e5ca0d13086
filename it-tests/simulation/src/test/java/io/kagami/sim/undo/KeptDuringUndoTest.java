package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.mirror.Operator;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What {@code kagami mirrors kept} shows during and after an undo. */
class KeptDuringUndoTest {
    @Test
    void aTopicInAnUndoIsListedWithItsLogAndCannotBeAccepted() {
        UndoWorld.simulate(1, world -> {
            Operator operator = world.mirror.operator;
            world.mirrorTopic(Map.of());
            world.deleteOnSource();
            world.mirror.await("the deletion", () -> !world.keptCauses().isEmpty());
            KeptItem deleted = operator.kept(TOPIC).items().get(0);
            ok(world.undoDespite(null, () -> !world.mirror.topic(TOPIC).mirrored(), () -> {
                world.source.stopAll();
                world.mirror.run(5_000);
                assertThat(operator.kept(TOPIC).items()).singleElement().satisfies(item -> {
                    assertThat(item.cause()).isEqualTo(KeptItem.Cause.UNDOING);
                    assertThat(item.records()).isPositive().isGreaterThanOrEqualTo(deleted.records());
                    assertThat(item.bytes()).isPositive().isGreaterThanOrEqualTo(deleted.bytes());
                    assertThat(item.expiry()).isEqualTo(KeptItem.Expiry.NEVER);
                    assertThat(item.undoable()).isTrue();
                });
                assertThat(operator.cli("mirrors", "kept", "m").out())
                        .contains("mirrors undo m --topics " + TOPIC)
                        .doesNotContain("mirrors accept");
                assertThat(operator.cli("mirrors", "accept", "m", "--topics", TOPIC)
                                .exitCode())
                        .isOne();
                assertThat(operator.cli("mirrors", "accept", "m", "--topics", TOPIC, "--yes")
                                .exitCode())
                        .isOne();
                world.source.startAll();
            }));
            assertThat(world.keptCauses()).isEmpty();
        });
    }

    @Test
    void theSuggestedCommandReadsTheUndoneRecords() {
        UndoWorld.withBackup(1, world -> {
            Operator operator = world.mirror.operator;
            world.mirrorTopic(Map.of());
            world.bucket.awaitPoint();
            long timeMs = world.bucket.awaitPoint().timeMs();
            world.mirror.run(3_000);
            world.write(0, 2);
            world.settle();
            long end = world.mirror.log(TOPIC, 0).end();
            // The wait audits more often, so the auditor sees that the short stop is what truncates the log.
            ok(world.undoDespite(timeMs, () -> world.mirror.log(TOPIC, 0).end() < end, () -> {}));

            String[] suggested = operator.cli("mirrors", "kept", "m")
                    .out()
                    .replaceAll("(?s).*kagami (salvage read [^\\n]*) --bootstrap-server.*", "$1")
                    .split(" ", -1);
            assertThat(suggested).startsWith("salvage", "read");
            assertThat(operator.cli(suggested).out().lines()).hasSizeGreaterThanOrEqualTo(2);
        });
    }
}
