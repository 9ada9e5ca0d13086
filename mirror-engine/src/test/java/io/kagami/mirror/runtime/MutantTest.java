package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.runtime.Mutant.Edit;
import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A checker that nobody has seen fail is none: each fault is put in, and the simulation must find it. The build runs the seed that is known to;
 * {@code -Dseeds=N} looks for the first one that does, {@code -Dmutant=TEXT} takes those with the text in their name.
 */
class MutantTest {
    /** Every fault must be found by one of so many. */
    private static final int SEEDS_MAX = 2000;

    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a range is taken as proof of a hole before it",
                    "G, what",
                    1,
                    in("mirror/core/RangePlan", "first.span().startOffset() > logEndOffset", "false"),
                    in("mirror/core/BatchSpan", "logEndOffset == requested", "logEndOffset <= requested")),
            mutant(
                    "an empty throttled response counts as a measurement",
                    "Z, a lag",
                    76,
                    in(
                            "mirror/fetch/SourceFetcher",
                            "body.throttleTimeMs() > 0 && body.responses().isEmpty()",
                            "false")),
            mutant(
                    "a drain trusts the partitions that it knows",
                    "A, after a drain",
                    1212,
                    in("mirror/coordinator/DrainRun", "onSource.partitions().size() != parts.size()", "false"),
                    in("mirror/coordinator/DrainRun", "source.partitions(topic.name()) > topic.partitions()", "false")),
            mutant(
                    "checksums of batches are not looked at",
                    "B, every",
                    5,
                    in(
                            "mirror/fetch/FetchResponseHandler",
                            "BatchWalker.walk(batches, true)",
                            "BatchWalker.walk(batches, false)")),
            mutant(
                    "an answer is appended wherever the log ends",
                    "D, no offset",
                    1739,
                    in("mirror/runtime/SimBroker", "log.end != expectedEndOffset", "false"),
                    in("mirror/fetch/FetchResponseHandler", "walk.firstOffset() != requested.offset()", "false"),
                    in("mirror/fetch/FetcherPool", "|| part.isWriting()", "")),
            mutant(
                    "epochs of batches are not held against the leader's",
                    "B, every",
                    2,
                    in("mirror/core/BatchRules", "walk.maxEpoch() > facts.metadataEpoch()", "false"),
                    in("mirror/core/BatchRules", "fence.action() == Action.FAIL", "false"),
                    in("mirror/core/BatchRules", "fence.action() == Action.FENCE", "false"),
                    in(
                            "mirror/core/BatchRules",
                            "EpochFence.requireCovered(walk.maxEpoch(), facts.localEpoch());",
                            "")),
            mutant(
                    "only the last batch's epoch is looked at",
                    "B, every",
                    2,
                    in("log/core/BatchWalker", "epoch >= 0 && epoch < maxEpoch", "false"),
                    in("mirror/core/BatchRules", "walk.maxEpoch()", "walk.lastEpoch()")),
            mutant(
                    "a late answer is appended by a mirror that is closed",
                    "W, one writer",
                    12,
                    in("mirror/fetch/SourceFetcher", "used != connection || closed", "used != connection"),
                    in(
                            "mirror/fetch/SourceFetcher",
                            "parts.clear();\n        if (connection != null) {",
                            "if (false) {"),
                    in("mirror/source/SourceCluster", "        client.close();", "")),
            mutant(
                    "a log that diverged is cut to its high watermark",
                    "P, when",
                    14,
                    in(
                            "mirror/align/Alignment",
                            "then.found(at, common);",
                            "then.found(at, new Found.Point(at.highWatermark(), at.highWatermark(), 0));")),
            mutant(
                    "after an unclean election only replicas in sync are awaited",
                    "M, no replica",
                    430,
                    in(
                            "mirror/align/LogTruncator",
                            "replicasApart(part.id(), all)",
                            "replicasApart(part.id(), false)")),
            mutant(
                    "a failed partition goes on without alignment",
                    "S, states",
                    6,
                    in("mirror/core/Lifecycle", "s.previous() == MIRRORING\n", "true\n")),
            mutant(
                    "the cluster id is looked at only once",
                    "B, every",
                    7,
                    in("mirror/source/SourceCluster", "clusterId.equals(pinned)", "respondedAtMs >= 0")),
            mutant(
                    "the topic id is not looked at",
                    "B, every",
                    76,
                    in(
                            "mirror/source/SourceCluster",
                            "return now.equals(Uuid.ZERO_UUID)",
                            "return true || now.equals(Uuid.ZERO_UUID)")),
            mutant(
                    "a cut has no entry in the ledger",
                    "R, what",
                    5,
                    in(
                            "mirror/align/LogTruncator",
                            ".thenCompose(salvaged -> mirror.ledger().add(entry(part, plan, at, salvaged)))",
                            ".thenApply(salvaged -> (LedgerEntry) null)")),
            mutant(
                    "producers are ended before the epoch is raised",
                    "T, a stopped",
                    3,
                    in(
                            "mirror/core/StopSequence",
                            "new StopSequence(Step.EPOCH, stopId, stored, -1,",
                            "new StopSequence(Step.ABORT, stopId, stored, Math.max(0, stored.epoch()),")),
            mutant(
                    "one open producer gets no ABORT",
                    "T, a stopped",
                    3,
                    in(
                            "mirror/runtime/SimBroker",
                            "for (long id : log.open()) {",
                            "for (long id : log.open().stream().skip(1).toList()) {"),
                    in(
                            "mirror/runtime/SimBroker",
                            "require(log.open().isEmpty(), \"a reset with open transactions\");",
                            "")),
            mutant(
                    "a partition is fetched on while it is paused",
                    "S, states",
                    5,
                    in(
                            "mirror/leader/PartitionLifecycle",
                            "shared.fetchers().stop(fetch);\n        quiescing = true;",
                            "quiescing = true;")),
            mutant(
                    "effects come before the state is durable",
                    "S, states",
                    87,
                    in(
                            "mirror/leader/StateWriter",
                            "proposing = true;",
                            "proposing = true; listener.stayed( step.effects());")),
            mutant(
                    "state epochs are not compared",
                    "S, states",
                    50,
                    in("mirror/runtime/SimBroker", "epoch != expectedStateEpoch", "false")),
            mutant(
                    "a command that the state forbids is answered with success",
                    "S, states",
                    3,
                    in(
                            "mirror/coordinator/MirrorCommands",
                            "TopicResults.invalidState(topic.name(), \"the topic is stopped\")",
                            "TopicResults.ok(topic.name())")),
            mutant(
                    "committed offsets are bound by the log end",
                    "C, committed",
                    551,
                    in("mirror/status/FencedOffset", "log.highWatermark()", "log.endOffset()")),
            mutant(
                    "committed offsets go back",
                    "C, committed",
                    122,
                    in("mirror/core/GroupRules", "ahead && changed", "ahead")),
            mutant(
                    "the log start follows beyond the log end",
                    "log start past",
                    16,
                    in("mirror/fetch/LogStartFollower", "part.sourceStart() > part.reached(at.endOffset())", "false"),
                    in(
                            "mirror/fetch/LogStartFollower",
                            "Math.min(part.sourceStart(), at.endOffset())",
                            "part.sourceStart()")),
            mutant(
                    "a raise can lower the leader epoch",
                    "E, epochs",
                    1,
                    in("mirror/runtime/SimBroker", "Math.max(log.leaderEpoch, epoch)", "epoch"),
                    in("mirror/core/EpochFence", "Math.max(lastBatchEpoch, localEpoch)", "lastBatchEpoch")),
            onCluster(
                    "the partitions of a silent leader are omitted",
                    "U, a partition",
                    1,
                    in(
                            "mirror/runtime/RoutedLeaders",
                            "for (MirrorPartition id : response.partitions()) {",
                            "for (MirrorPartition id : reported.keySet()) {")),
            onCluster(
                    "a lifecycle survives a new tenure",
                    "P, when",
                    3,
                    in("mirror/leader/MirrorLeader", "part.tenure() != tenure", "false")),
            onCluster(
                    "a cancelled truncation retracts the ledger entry of its successor",
                    "R, what",
                    1982,
                    in("mirror/align/LogTruncator", "earlier == null", "true"),
                    in("mirror/align/LogTruncator", "tenure == mirror.leadership().tenure(part.id())", "true")),
            onCluster(
                    "a former leader rewinds groups",
                    "F, a rewind",
                    103,
                    in("mirror/runtime/NodeGroups", ".node() != node.id", ".node() < -1")));

    private static Mutant mutant(String name, String promise, long seed, Edit... edits) {
        return new Mutant(name, promise, Swarm.class, seed, List.of(edits));
    }

    private static Mutant onCluster(String name, String promise, long seed, Edit... edits) {
        return new Mutant(name, promise, ClusterSwarm.class, seed, List.of(edits));
    }

    private static Edit in(String type, String was, String is) {
        return new Edit(type, was, is);
    }

    static List<Mutant> mutants() {
        String chosen = System.getProperty("mutant", "");
        return ALL.stream().filter(mutant -> mutant.name().contains(chosen)).toList();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isFound(Mutant mutant) {
        Method swarm = mutant.swarm();
        boolean looks = System.getProperty("seeds") != null;
        long seed = mutant.seed();
        String found = looks ? null : Mutant.run(swarm, seed);
        if (found == null || !found.contains(mutant.promise())) {
            // a change of the code gives every seed another life
            found = null;
            for (seed = 1; found == null && seed <= Integer.getInteger("seeds", SEEDS_MAX); seed++) {
                String broken = Mutant.run(swarm, seed);
                found = broken != null && broken.contains(mutant.promise()) ? broken : null;
            }
            seed--;
            System.out.println(mutant.name() + ": is found by seed " + seed + ", not " + mutant.seed());
        }
        if (looks) {
            System.out.println(found);
        }
        assertThat(found).as(mutant.name()).isNotNull().contains(mutant.promise());
    }
}
