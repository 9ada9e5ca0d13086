package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceLog.Batch;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A batch that is damaged in transit is fetched again; one that is damaged on the source can be quarantined. */
class DamagedBatchTest extends PartitionScenarios {
    private Batch damageLastBatch() {
        Batch batch = source.history.lastEntry().getValue();
        batch.bytes()[batch.bytes().length - 1] ^= 1;
        return batch;
    }

    @Test
    void m20_kafka3510_noFlippedBitIsAppendedAndNoPartitionStaysFailedForIt() {
        simulate(3, 1, () -> {
            world.source.flips = 0.2;
            create(3);
            world.startMirror();
            for (int i = 0; i < 80; i++) {
                world.source.produce(world.source.randomLog());
                world.run(world.random.nextInt(300));
            }
            world.source.flips = 0;
            world.awaitEqual();
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void exactlyTheBatchesThatAreDamagedOnTheSourceAreQuarantined() {
        simulate(2, 1, () -> {
            world.configs.put("bad.batch.policy", "quarantine");
            create(2);
            List<Batch> damaged = new ArrayList<>();
            world.startMirror();
            for (int i = 1; i <= 60; i++) {
                SourceLog log = world.source.randomLog();
                world.source.produce(log);
                if (log == source && (damaged.isEmpty() || world.source.env.chance(0.2))) {
                    damaged.add(damageLastBatch());
                }
                if (world.source.env.chance(0.3)) {
                    world.run(world.random.nextInt(1000));
                }
                if (i % 20 == 0) {
                    world.crash();
                }
                if (world.source.env.chance(0.05)) {
                    world.source.elect(log);
                }
            }
            world.source.logs("t0").forEach(world.source::produce);
            world.awaitEqual();
            Set<Long> intact = new TreeSet<>(source.history.keySet());
            damaged.forEach(batch -> intact.remove(batch.base()));
            assertThat(copy().batches().keySet()).isEqualTo(intact);
            assertThat(world.ledger())
                    .allMatch(entry -> entry.bytes() > 0 && entry.action().contains("checksum"))
                    .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactlyInAnyOrderElementsOf(damaged.stream()
                            .map(batch -> tuple(Kind.QUARANTINED, batch.base(), batch.next() - 1))
                            .toList());
            poll("a lag of 0", () -> status().lag() == 0);
        });
    }

    @Test
    void theEndOfAQuarantinedTailCountsAsReached() {
        simulate(() -> {
            world.configs.put("bad.batch.policy", "quarantine");
            create(1);
            produce(2);
            damageLastBatch();
            world.startMirror();
            world.await("the quarantine", () -> !world.ledger().isEmpty());
            poll("a lag of 0", () -> status().lag() == 0);
            assertThat(copy().end()).isLessThan(source.end);
        });
    }
}
