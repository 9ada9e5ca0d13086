package io.kagami.sim.replication;

import io.kagami.sim.client.RackReads;
import io.kagami.sim.fault.Corruption;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.world.Node;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The cluster, the clients and the kinds of fault that a seed has chosen. A test may change them to aim at one mechanism. */
final class Mix {
    /** How a run ends. */
    enum Ending {
        /** One node stays broken from the middle of the faults on. */
        BROKEN_AT_ONCE,
        /** The cluster recovers, and then one node stays broken. */
        BROKEN_AFTER_RECOVERY,
        /** One voter survives, and the operator recovers the cluster on it. */
        LOST_MAJORITY
    }

    int nodes;
    int voters;
    int replicas;
    int minIsr;
    boolean sharedDisk;
    boolean shortTimeouts;
    boolean flushes;
    boolean compaction;
    boolean retention;
    boolean deletions;
    boolean transactions;
    boolean groups;
    boolean recycling;

    /** Whether some consumers read from followers. */
    boolean racks;

    /** Of every fsync while a node stays broken. */
    long finalForceMs;

    long faultsMs = 40_000;
    Set<Fault> faults;

    /** The faults that occur only as parts of the others. */
    Set<Fault> parts = Set.of();

    Ending ending;

    Mix(RandomGenerator random) {
        nodes = Math.max(3, random.nextInt(1, 6));
        voters = nodes == 5 && random.nextBoolean() ? 5 : 3;
        replicas = Math.min(3, random.nextInt(1, 9));
        minIsr = random.nextInt(3) == 0 ? 1 : 2;
        sharedDisk = random.nextInt(3) == 0;
        shortTimeouts = random.nextInt(4) > 0;
        flushes = random.nextInt(6) == 0;
        compaction = random.nextBoolean();
        retention = random.nextInt(4) == 0;
        deletions = random.nextInt(3) == 0;
        transactions = random.nextBoolean();
        groups = random.nextBoolean();
        recycling = random.nextInt(3) == 0;
        finalForceMs = random.nextInt(4) == 0 ? 150 : 0;
        faults = Fault.draw(random);
        ending = Ending.values()[random.nextInt(9) / 4];
        if (random.nextInt(6) == 0) {
            faults.add(random.nextBoolean() ? Fault.UNCLEAN_ELECTION : Fault.SITE_POWER_LOSS);
        }
    }

    /** Three nodes with three replicas, a minimum ISR of 2, and only producers and consumers. */
    void plain() {
        nodes = 3;
        voters = 3;
        replicas = 3;
        minIsr = 2;
        sharedDisk = false;
        shortTimeouts = true;
        flushes = false;
        compaction = false;
        retention = false;
        deletions = false;
        transactions = false;
        groups = false;
        recycling = false;
        racks = false;
        faults.removeAll(Set.of(Fault.CORRUPTION, Fault.SCRUB));
        finalForceMs = 0;
        ending = Ending.BROKEN_AFTER_RECOVERY;
    }

    void only(Fault first, Fault... others) {
        faults = EnumSet.of(first, others);
    }

    void outagesWith(Fault first, Fault... others) {
        only(first, others);
        parts = Set.copyOf(faults);
        faults.add(Fault.PLANNED_OUTAGE);
    }

    /** Lost records of the coordinator leave transactions hanging, which an operator must abort. */
    boolean usesTransactions() {
        return transactions && ending != Ending.LOST_MAJORITY && faults.stream().noneMatch(Fault::lossy);
    }

    Map<String, String> serverSettings() {
        Map<String, String> settings = new HashMap<>();
        settings.put("log.cleaner.backoff.ms", "1000");
        settings.put("log.retention.check.interval.ms", "3000");
        settings.put("log.segment.delete.delay.ms", "2000");
        settings.put("min.insync.replicas", Integer.toString(minIsr));
        if (sharedDisk) {
            settings.put("metadata.log.dir", Node.DATA + "/metadata");
        }
        if (shortTimeouts) {
            settings.put("replica.lag.time.max.ms", "4000");
            settings.put("leader.imbalance.check.interval.seconds", "10");
        }
        if (faults.contains(Fault.CORRUPTION) || faults.contains(Fault.SCRUB)) {
            settings.putAll(Corruption.SETTINGS);
        }
        if (racks) {
            settings.putAll(RackReads.SETTINGS);
        }
        if (flushes) {
            settings.put("log.flush.interval.messages", "1");
        }
        return settings;
    }

    @Override
    public String toString() {
        return "%d nodes, %d voters, %d replicas, %s, compaction %b, retention %b, deletions %b, transactions %b, groups %b, recycling %b, %s, %s"
                .formatted(
                        nodes,
                        voters,
                        replicas,
                        serverSettings(),
                        compaction,
                        retention,
                        deletions,
                        usesTransactions(),
                        groups,
                        recycling,
                        faults,
                        ending);
    }
}
