package io.kagami.sim.replication;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.fault.Fault;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The swarm finds each of these bugs. To save time, it runs with the faults that matter to the bug; {@code -Dunaimed} lets each seed choose. */
class ReplicationMutantsTest extends MutantSuite {
    private static final Set<Invariant> LOSS =
            Set.of(Invariant.DURABILITY, Invariant.CONSISTENCY, Invariant.GROUP_OFFSETS);

    private static final String AUDIT = "broker/partition/replication/DirectoryAudit";
    private static final String DOUBTFUL = "!DirectoryStamp.isCurrent(found, broker)";

    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a follower acknowledges what it has not received",
                    LOSS,
                    mix -> mix.only(Fault.DELAY),
                    edit(
                            "broker/partition/api/fetch/FollowerReader",
                            "fetch = fetchOf(wanted);",
                            "fetch = new FollowerFetch(follower, brokerEpoch, wanted.currentLeaderEpoch(),"
                                    + " view.endOffset(), wanted.startOffset(), fetchOf(wanted).serving());")),
            mutant(
                    "the high watermark rises below the minimum ISR",
                    LOSS,
                    mix -> mix.only(Fault.STOP, Fault.ISOLATION),
                    edit("broker/partition/core/ReplicaState", "return image.isr().size() < minIsr;", "return false;"),
                    edit("broker/partition/ReplicaRole", "watermarks != null && image.isr().size() < minIsr", "false")),
            mutant(
                    "a follower keeps divergent records",
                    Set.of(Invariant.DURABILITY, Invariant.CONSISTENCY, Invariant.GROUP_OFFSETS, Invariant.REPAIR),
                    mix -> mix.only(Fault.ISOLATION, Fault.ONE_WAY_CUT),
                    edit(
                            "broker/partition/api/fetch/FollowerReader",
                            "Divergence.find(view, offset, wanted.lastFetchedEpoch())",
                            "Optional.empty()")),
            mutant(
                    "a power loss counts as a clean shutdown",
                    LOSS,
                    mix -> mix.only(Fault.POWER_LOSS, Fault.SITE_RESTART),
                    edit("broker/metadata/core/PartitionChange", "if (!clean)", "if (false)"),
                    edit("broker/partition/PartitionTable", "? null : Failure.RECOVERED", "? null : null")),
            mutant(
                    "an older data directory counts as current",
                    LOSS,
                    mix -> mix.outagesWith(Fault.OLDER_DATA),
                    edit(AUDIT, DOUBTFUL, "false")),
            mutant(
                    "an empty log is created before its loss is durable",
                    LOSS,
                    mix -> {
                        mix.minIsr = 1;
                        mix.faultsMs = 80_000;
                        mix.outagesWith(Fault.EMPTY_DISK, Fault.CRASH_AT_DISK_CALL);
                    },
                    edit(
                            AUDIT,
                            "BrokerReports.losses(",
                            """
                            for (PartitionId id : missing) {
                                LogName name = new LogName(image.topic(id.topicId()).orElseThrow().name(), id.partition());
                                if (logs.get(name).isEmpty()) {
                                    logs.create(name, Uuids.toJava(id.topicId()), io.kagami.log.LogOptions.DEFAULT);
                                }
                            }
                            BrokerReports.losses(
                            """),
                    // The two later guards against the same loss.
                    edit(AUDIT, DOUBTFUL, "found.isPresent() && " + DOUBTFUL),
                    edit(
                            "broker/metadata/core/LogComparison",
                            "(predecessor.test(id) || returned.test(id))",
                            "(false && (predecessor.test(id) || returned.test(id)))")),
            mutant(
                    "a follower fetches past removed tombstones and markers",
                    Set.of(
                            Invariant.ISOLATION,
                            Invariant.DELETION,
                            Invariant.DURABILITY,
                            Invariant.CONSISTENCY,
                            Invariant.REPAIR),
                    mix -> {
                        mix.compaction = true;
                        mix.transactions = true;
                        mix.only(Fault.KILL);
                    },
                    edit("broker/partition/ReplicaRole", "guard.mayContinue(fetch, lastEpoch, view)", "true"),
                    edit(
                            "broker/partition/ReplicaRole",
                            "guard.removalBound(node.nowMs().getAsLong())",
                            "Long.MAX_VALUE")),
            mutant(
                    "a voter with an empty disk is not replaced",
                    Set.of(Invariant.PROGRESS),
                    mix -> mix.only(Fault.EMPTY_DISK),
                    edit("raft/group/Replacements", "membership.learners().size() < LEARNERS_MAX", "false")),
            mutant(
                    "the election timeout is fixed and includes the flush",
                    Set.of(Invariant.PROGRESS),
                    mix -> {
                        mix.faultsMs = 0;
                        mix.finalForceMs = 150;
                    },
                    edit(
                            "raft/consensus/ElectionTimer",
                            "nowMs + timeoutMs + voteFlushMs + random.nextLong(spreadMs + 1)",
                            "nowMs - voteFlushMs + timeouts.electionMs() + random.nextLong(100)")),
            mutant(
                    "the scrub does not verify CRCs",
                    Set.of(Invariant.REPAIR),
                    ReplicationMutantsTest::corruptAtRest,
                    edit("log/Examination", "run(true, this::onBatch, pace)", "run(false, this::onBatch, pace)")),
            mutant(
                    "the scrub trusts base offsets and epochs",
                    Set.of(Invariant.REPAIR),
                    ReplicationMutantsTest::corruptAtRest,
                    edit(
                            "log/Examination",
                            "!survey.has(Kind.DAMAGED) && !headersInDoubt()",
                            "!survey.has(Kind.DAMAGED)")),
            mutant(
                    "records may fill the disk",
                    Set.of(Invariant.NO_CRASH),
                    mix -> {
                        mix.sharedDisk = true;
                        mix.recycling = true;
                        mix.only(Fault.FULL_DISKS, Fault.KILL);
                    },
                    edit(
                            "log/disk/DiskSpace",
                            "SpaceFloor.bytes(floorSetting.getAsLong(), now.capacityBytes())",
                            "0")));

    private static void corruptAtRest(Mix mix) {
        mix.faultsMs = 0;
        mix.only(Fault.CORRUPTION);
    }

    ReplicationMutantsTest() {
        super(ALL);
    }

    private static Mutant mutant(String name, Set<Invariant> expected, Consumer<Mix> aim, Mutant.Edit... edits) {
        Consumer<Mix> aimed = mix -> {
            mix.plain();
            aim.accept(mix);
        };
        return new Mutant(
                name,
                expected,
                seed -> ReplicationSwarm.run(seed, System.getProperty("unaimed") == null ? aimed : mix -> {}),
                List.of(edits));
    }
}
