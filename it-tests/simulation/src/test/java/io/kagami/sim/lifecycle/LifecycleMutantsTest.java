package io.kagami.sim.lifecycle;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;

/** The lifecycle swarm finds each of these bugs with the commands and faults that its seeds choose. */
class LifecycleMutantsTest extends MutantSuite {
    /** It changes no behaviour. In the simulation's JVM, javac fails to infer these types. */
    private static final Mutant.Edit TRACKER_TYPES = edit(
            "mirror/cut/coordinator/core/CutTracker",
            "Collectors.toCollection(",
            "Collectors.<PartitionName, Set<PartitionName>>toCollection(");

    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a receipt shows a loss as 0",
                    Invariant.HONEST_RECEIPT,
                    edit(
                            "mirror/core/failover/StopFigures",
                            "Math.max(0, sourceEnd - end)",
                            "Math.max(0, end - sourceEnd)")),
            mutant(
                    "a stop does not reserve the mirrored producer IDs",
                    Invariant.FRESH_PRODUCER_IDS,
                    edit("mirror/failover/leader/StopRunner", "largest < 0 ?", "true ?")),
            mutant(
                    "an aborted transaction begins at its marker",
                    Invariant.ISOLATION,
                    edit("log/core/ProducerTable", "before.open() ? before.firstOffset() : lastOffset", "lastOffset")),
            mutant(
                    "the Raft log is not flushed",
                    Invariant.FLUSHED,
                    edit("raft/store/LogFiles", "out.write(frame); out.force();", "out.write(frame);")),
            mutant(
                    "the high watermark ignores proposed ISR members",
                    Invariant.DURABILITY,
                    edit(
                            "broker/partition/core/ReplicaState",
                            "(proposed != null && proposed.members().containsKey(follower.getKey()))",
                            "false")),
            mutant(
                    "a truncation keeps the producer state",
                    Invariant.PRODUCER_STATE,
                    edit("log/SegmentedLog", "!producers.unchangedBelow(newEnd)", "false")),
            mutant(
                    "a mirror state is acknowledged before its flush",
                    Invariant.FLUSHED,
                    edit(
                            "broker/mirror/shard/GroupCommit",
                            "return log.force().thenApply(nothing -> base);",
                            "log.force().thenApply(nothing -> base); return CompletableFuture.completedFuture(base);")),
            mutant(
                    "a pause removes the failover guard of a recopy",
                    Invariant.GUARDED_FAILOVER,
                    edit(
                            "mirror/core/role/RoleFlags",
                            "(recopying && permit == Mark.RECOPYING)",
                            "(recopying && false)")),
            mutant(
                    "topics.exclude pauses a forwarded topic",
                    Invariant.OPEN_FORWARDING,
                    edit(
                            "mirror/core/role/RoleRules",
                            "case PAUSE, RECOPY -> refused(StatusCode.TOPIC_FORWARDED.of()); case EXCLUDE, FORWARD ->",
                            "case RECOPY -> refused(StatusCode.TOPIC_FORWARDED.of()); case FORWARD ->")),
            cutMutant(
                    "the cut keeps a commit that is not whole",
                    TRACKER_TYPES,
                    edit("mirror/cut/coordinator/core/CutTracker", "&& isWhole(commit)", ""),
                    // Its other pieces are kept when they arrive. Otherwise they would only stall the cut.
                    edit(
                            "mirror/cut/coordinator/core/CutTracker",
                            "} return keeps;",
                            "commit.pieces().clear(); } return keeps && commit.hasAllMarkers();")),
            cutMutant(
                    "the cut keeps a commit out of order",
                    TRACKER_TYPES,
                    edit("mirror/cut/coordinator/core/CutTracker", "&& isInOrder(commit)", "")),
            cutMutant(
                    "the cut keeps a commit without its input",
                    TRACKER_TYPES,
                    edit("mirror/cut/coordinator/core/CutTracker", "&& hasInput(commit)", "")),
            cutMutant(
                    "a failover to the cut appends no COMMIT",
                    edit("mirror/cut/leader/CutSteps", "cut.committed().isEmpty()", "true")),
            storedMutant(
                    "a failover ignores the stored mode",
                    edit(
                            "mirror/core/failover/FailoverChoice",
                            "mode != null && Mode.in(options)",
                            "false && Mode.in(options)")),
            storedMutant(
                    "a check states the age of the latest offsets instead of the covered ones",
                    edit(
                            "mirror/failover/stop/Assessor",
                            "mode == FailoverChoice.Mode.LATEST ?",
                            "mode != FailoverChoice.Mode.CONSISTENT ?")),
            mistakeMutant(
                    "a repair adopts the source's compaction",
                    Invariant.LAST_COPY,
                    edit("log/LogRepair", "donor.mayAdoptCompaction(chunk, log.view().endOffset())", "true"),
                    edit("log/ReplacementProof", "dropped.get(key) > 0 ? 0 : 1", "0"),
                    edit("log/ReplacementProof", "if (copied)", "if (false)")),
            mistakeMutant(
                    "a restore accepts the source's held configs",
                    Invariant.LAST_COPY,
                    edit("mirror/sync/FailoverChanges", "configs.restore(topics);", "configs.accept(topics);")),
            mistakeMutant(
                    "the source's change to compaction is not held",
                    Invariant.LAST_COPY,
                    edit("mirror/core/configs/ConfigRules", "starts(COMPACT)", "false")),
            mistakeMutant(
                    "the offsets of the source's recreated topic reach the old copy",
                    Invariant.OLD_COPY,
                    edit("mirror/sync/offsets/GroupRound", "confirm(changed)", "confirm(Set.of())")),
            mistakeMutant(
                    "the source's retention is reported as a mistake",
                    Invariant.SILENT_PURGE,
                    edit("mirror/sync/configs/core/SourceRetention", "ms < 0 ?", "true ?")),
            adviceMutant(
                    "the advice for a push replaces the topic of another source",
                    Invariant.SAFE_ADVICE,
                    edit("mirror/push/coordinator/TopicChoice", "&& (unproven || recreates())", "&& false")),
            adviceMutant(
                    "the advice to end a hold starts a policy that the source has dropped",
                    Invariant.KEPT_UNTIL_ACCEPTED,
                    edit(
                            "mirror/sync/configs/core/SourcePolicy",
                            "if (!isReplaced(topic))",
                            "if (true || !isReplaced(topic))")),
            bucketMutant(
                    "a backup marks the internal topics last",
                    Invariant.BUCKET_POINT,
                    edit("broker/bucket/upload/LocalRound", "== internal", "!= internal")),
            bucketMutant(
                    "a backup's collection ignores the pins",
                    Invariant.BUCKET_OBJECTS,
                    edit("broker/bucket/collect/Collector", "marks.add(pin.point(), pin.path());", "")),
            bucketMutant(
                    "a backup's collection ignores the floor",
                    Invariant.BUCKET_OBJECTS,
                    edit("broker/bucket/collect/Collector", "return point.floor();", "return Long.MAX_VALUE;")),
            bucketMutant(
                    "a truncation does not lower the backup's head",
                    Invariant.BUCKET_POINT,
                    edit(
                            "broker/metadata/core/BucketState",
                            "head(partition).truncated(truncation, index)",
                            "head(partition)"),
                    edit("broker/bucket/upload/LocalRound", "head.upTo(common, bucket.round())", "head")),
            bucketMutant(
                    "a cluster that was recovered from a backup mirrors although it is frozen",
                    Invariant.FROZEN,
                    edit(
                            "mirror/MirrorContext",
                            "public boolean isFrozen() { return",
                            "public boolean isFrozen() { return false &&")));

    LifecycleMutantsTest() {
        super(ALL);
    }

    private static Mutant mutant(String name, Invariant expected, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), LifecycleSwarm::runUnprefixed, List.of(edits));
    }

    private static Mutant mistakeMutant(String name, Invariant expected, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), seed -> LifecycleSwarm.runMistakes(seed, fate -> {}), List.of(edits));
    }

    private static Mutant adviceMutant(String name, Invariant expected, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), seed -> AdviceSwarm.run(seed, reached -> {}), List.of(edits));
    }

    private static Mutant bucketMutant(String name, Invariant expected, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), seed -> LifecycleSwarm.runBucket(seed, fact -> {}), List.of(edits));
    }

    private static Mutant storedMutant(String name, Mutant.Edit... edits) {
        return new Mutant(
                name,
                Set.of(Invariant.STORED_FAILOVER),
                seed -> LifecycleSwarm.runStored(seed, new CutTally()),
                List.of(edits));
    }

    private static Mutant cutMutant(String name, Mutant.Edit... edits) {
        return new Mutant(
                name,
                Set.of(Invariant.CONSISTENT_CUT),
                seed -> LifecycleSwarm.runBrief(seed, new CutTally()),
                List.of(edits));
    }
}
