package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Damage on the way is asked for again; damage at the source fails the partition, or is put aside. */
class BadBatchSimulationTest {
    @Test
    void m20_kafka3510_noFlippedBitIsAppendedAndNoPartitionStaysFailedForIt() {
        for (long seed : SimWorld.seeds(60)) {
            SimWorld world = new SimWorld(seed);
            try {
                world.source.flips = 0.2;
                world.source.create("t0", 3);
                world.startMirror();
                for (int i = 0; i < 80; i++) {
                    world.source.produce(world.source.randomLog());
                    world.run(world.sim.random.nextInt(300));
                }
                world.source.flips = 0;
                world.run(400_000);
                world.assertEqual();
                assertThat(world.ledger.entries).isEmpty();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void whatIsDamagedAtTheSourceIsPutAsideToTheOffsetAndAllElseIsCopied() {
        int crashes = 0;
        for (long seed : SimWorld.seeds(100)) {
            SimWorld world = new SimWorld(seed);
            try {
                world.configs.put("bad.batch.policy", "quarantine");
                world.source.create("t0", 2);
                List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
                Set<Long> damaged = new TreeSet<>();
                world.startMirror();
                for (int i = 0; i < 60; i++) {
                    SimSourceLog log = logs.get(world.sim.random.nextInt(2));
                    world.source.produce(log);
                    if (log == logs.get(0) && world.sim.chance(0.2)) {
                        Batch batch = log.history.lastEntry().getValue();
                        batch.bytes()[batch.bytes().length - 1] ^= 1;
                        damaged.add(batch.base());
                    }
                    if (world.sim.chance(0.3)) {
                        world.run(world.sim.random.nextInt(500));
                    }
                    if (world.sim.chance(0.05)) {
                        world.crash();
                        crashes++;
                    }
                    if (world.sim.chance(0.05)) {
                        world.source.elect(log);
                    }
                }
                logs.forEach(world.source::produce);
                world.run(600_000);
                MirrorPartition id = new MirrorPartition("m", "t0", world.source.topics.get("t0").id, 0);
                SimSourceLog there = logs.get(0);
                assertThat(world.broker.states.get(id).phase())
                        .as("%s", world.broker.states.get(id))
                        .isEqualTo(Phase.MIRRORING);
                Set<Long> copied = new TreeSet<>(there.history.keySet());
                copied.removeAll(damaged);
                assertThat(world.broker.logs.get(id).batches.keySet()).isEqualTo(copied);
                assertThat(world.ledger.entries.values()).allSatisfy(entry -> {
                    assertThat(entry.kind()).isEqualTo(LedgerEntry.Kind.QUARANTINED);
                    assertThat(entry.bytes()).isPositive();
                    assertThat(entry.action()).contains("checksum");
                });
                assertThat(world.ledger.entries.values())
                        .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                        .containsExactlyInAnyOrderElementsOf(damaged.stream()
                                .map(base -> tuple(base, there.history.get(base).next() - 1))
                                .toList());
                assertThat(world.status("t0").fetch().lag()).isZero();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(crashes).isPositive();
    }

    @Test
    void theEndOfAPutAsideTailCountsAsReached() {
        SimWorld world = new SimWorld(5);
        world.configs.put("bad.batch.policy", "quarantine");
        world.source.create("t0", 1);
        SimSourceLog log = world.source.topics.get("t0").partitions.get(0);
        world.source.produce(log);
        world.source.produce(log);
        Batch last = log.history.lastEntry().getValue();
        last.bytes()[last.bytes().length - 1] ^= 1;
        world.startMirror();
        world.run(20_000);
        Map.Entry<MirrorPartition, SimLog> here =
                world.broker.logs.entrySet().iterator().next();
        assertThat(here.getValue().end).isLessThan(log.end);
        assertThat(world.status("t0").fetch().lag()).isZero();
    }
}
