package io.kagami.sim.mirror.swarm;

import static io.kagami.sim.mutant.Mutant.edit;

import io.kagami.sim.Seeds;
import io.kagami.sim.mutant.Mutant;
import io.kagami.sim.mutant.MutantSuite;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The mirror's auditor finds each of these bugs, in a narrowed swarm or in a {@link Scenario}. */
class MirrorMutantsTest extends MutantSuite {
    private static final List<Mutant> ALL = List.of(
            mutant(
                    "a range is taken as proof of a hole before it",
                    Invariant.NO_SILENT_GAP,
                    swarm(Event.BACKLOG),
                    never("mirror/copy/fetch/core/RangePlan", "first.span().startOffset() > logEndOffset"),
                    edit("mirror/copy/fetch/core/BatchSpan", "logEndOffset == requested", "logEndOffset <= requested")),
            mutant(
                    "an empty throttled response counts as a measurement",
                    Invariant.HONEST_LAG,
                    Scenario.EMPTY_THROTTLED_RESPONSES::run,
                    never(
                            "mirror/copy/fetch/SourceFetcher",
                            "body.throttleTimeMs() > 0 && body.responses().isEmpty()")),
            mutant(
                    "a drain trusts the partitions that it knows",
                    Invariant.COMPLETE_DRAIN,
                    Scenario.PARTITION_ADDED_DURING_DRAIN::run,
                    never("mirror/failover/stop/DrainRounds", "onSource.partitions().size() != parts.size()"),
                    never("mirror/failover/stop/DrainRun", "source.partitions(topic.name()) > topic.partitions()")),
            mutant(
                    "a drain ignores the lag",
                    Invariant.COMPLETE_DRAIN,
                    Scenario.FAILOVER_WITH_A_BACKLOG::run,
                    never("mirror/failover/stop/core/DrainRound", "lag > 0")),
            mutant(
                    "the check ignores the lag",
                    Invariant.READINESS,
                    Scenario.FAILOVER_WITH_A_BACKLOG::run,
                    edit(
                            "mirror/inspect/PartitionChecks",
                            "FailoverLag.problem(lag, lagMs,",
                            "FailoverLag.problem(0, 0,")),
            mutant(
                    "the check ignores the source of a stopped topic",
                    Invariant.READINESS,
                    Scenario.DRILL_LEAVES_A_TOPIC_STOPPED::run,
                    never("mirror/failover/tail/TailWatch", "unsaved > knownLoss(topic)")),
            mutant(
                    "the check counts records that are not replicated",
                    Invariant.READINESS,
                    Scenario.CHECK_WITH_A_HUNG_FOLLOWER::run,
                    edit("mirror/copy/fetch/ReplicatedCatchUp", " && oldest.endOffset() <= committedEnd", "")),
            mutant(
                    "checksums are not verified",
                    Invariant.IDENTICAL_BATCHES,
                    Scenario.DAMAGED_BATCHES::run,
                    edit(
                            "mirror/copy/fetch/FetchResponseHandler",
                            "BatchWalker.walk(batches, true)",
                            "BatchWalker.walk(batches, false)")),
            mutant(
                    "a response is appended wherever the log ends",
                    Invariant.NO_DUPLICATE,
                    Scenario.REFETCH_DURING_APPEND::run,
                    edit("mirror/copy/fetch/FetcherPool", "|| part.isWriting()", ""),
                    never(
                            "mirror/copy/fetch/FetchResponseHandler",
                            "part.isWriting() && !part.tail().startedOn(from.connection())"),
                    edit("mirror/copy/fetch/TailCheck", "!probe.canCompare(part.id(), at, part.sourceStart())", "true"),
                    never("broker/partition/MirrorWrites", "log.view().endOffset() != expectedEndOffset"),
                    never("log/SegmentedLog", "base < next")),
            mutant(
                    "batch epochs are not compared with the leader's",
                    Invariant.IDENTICAL_BATCHES,
                    Scenario.FALSE_EPOCHS::run,
                    never("log/SegmentedLog", "BatchHeader.leaderEpoch(batches, at) > leaderEpoch"),
                    never("mirror/copy/fetch/core/BatchRules", "walk.maxEpoch() > facts.metadataEpoch()"),
                    never("mirror/copy/fetch/core/BatchRules", "fence.action() == Action.FAIL"),
                    never("mirror/copy/fetch/core/BatchRules", "fence.action() == Action.FENCE"),
                    edit(
                            "mirror/copy/fetch/core/BatchRules",
                            "EpochFence.requireCovered(walk.maxEpoch(), facts.localEpoch());",
                            "")),
            mutant(
                    "only the last batch's epoch is checked",
                    Invariant.IDENTICAL_BATCHES,
                    Scenario.FALSE_EPOCHS::run,
                    never("log/SegmentedLog", "BatchHeader.leaderEpoch(batches, at) > leaderEpoch"),
                    never("log/core/BatchWalker", "epoch >= 0 && epoch < maxEpoch"),
                    edit("mirror/copy/fetch/core/BatchRules", "walk.maxEpoch()", "walk.lastEpoch()")),
            mutant(
                    "a closed mirror keeps its connections and accepts their responses",
                    Invariant.PROGRESS,
                    Scenario.DELETED_MIRROR::run,
                    edit("mirror/copy/fetch/SourceFetcher", "used != connection || closed", "used != connection"),
                    edit("mirror/copy/fetch/SourceFetcher", "parts.clear(); if (connection != null) {", "if (false) {"),
                    edit("mirror/source/SourceCluster", "shared.client.close();", "")),
            mutant(
                    "a diverged log is truncated to its high watermark",
                    Invariant.PROGRESS,
                    Scenario.UNCLEAN_ELECTION::run,
                    edit(
                            "mirror/copy/align/Alignment",
                            "then.found(at, common);",
                            "then.found(at, new Found.Point(at.highWatermark(), at.highWatermark(), 0, false));")),
            mutant(
                    "after an unclean election only the ISR is awaited",
                    Invariant.CONSISTENCY,
                    Scenario.UNCLEAN_ELECTION_WITHOUT_A_REPLICA::run,
                    edit(
                            "mirror/copy/align/LogTruncator",
                            "replicasApart(part.id(), all)",
                            "replicasApart(part.id(), false)")),
            mutant(
                    "a failed partition continues without alignment",
                    Invariant.MIRROR_STATES,
                    swarm(Event.REFUSAL, Event.UNCLEAN_ELECTION, Event.RECOVER, Event.PAUSE, Event.RESUME),
                    edit("mirror/core/Lifecycle", "s.origin() == FETCH ?", "true ?")),
            mutant(
                    "the cluster id is checked only once",
                    Invariant.IDENTICAL_BATCHES,
                    Scenario.IMPOSTOR::run,
                    edit(
                            "mirror/source/SourceCluster",
                            "clusterId.equals(shared.pinned)",
                            "shared.respondedAtMs >= 0")),
            mutant(
                    "the topic id is not checked",
                    Invariant.IDENTICAL_BATCHES,
                    Scenario.RECREATED_SOURCE_TOPIC::run,
                    edit(
                            "mirror/source/SourceCluster",
                            "return now.equals(Uuid.ZERO_UUID)",
                            "return true || now.equals(Uuid.ZERO_UUID)")),
            mutant(
                    "a truncation has no ledger entry",
                    Invariant.NO_UNASKED_TRUNCATION,
                    Scenario.UNCLEAN_ELECTION::run,
                    edit(
                            "mirror/copy/align/LogTruncator",
                            "return mirror.ledger().add(entry);",
                            "return CompletableFuture.completedFuture(entry);")),
            mutant(
                    "producers are reset before the epoch is raised",
                    Invariant.CLEAN_STOP,
                    Scenario.STOP_WITH_OPEN_TRANSACTIONS::run,
                    edit(
                            "mirror/failover/core/StopSequence",
                            "new StopSequence(Step.EPOCH, stopId, stored, -1,",
                            "new StopSequence(Step.ABORT, stopId, stored, Math.max(0, stored.epoch()),")),
            mutant(
                    "one open transaction is not aborted",
                    Invariant.CLEAN_STOP,
                    Scenario.STOP_WITH_OPEN_TRANSACTIONS::run,
                    edit("log/PromotionMarks", "int from = 0;", "int from = 1;"),
                    never("log/PromotionMarks", "!producers.openEntries().isEmpty()"),
                    never("log/PromotionMarks", "log.view().lastStableOffset() < log.view().endOffset()")),
            mutant(
                    "a paused partition is still fetched",
                    Invariant.MIRROR_STATES,
                    Scenario.PAUSE::run,
                    edit(
                            "mirror/runtime/leader/PartitionLifecycle",
                            "shared.fetchers().stop(fetch); quiescing = true;",
                            "quiescing = true;")),
            mutant(
                    "effects run before the state is durable",
                    Invariant.MIRROR_STATES,
                    Scenario.RESUME_WITHOUT_FSYNC::run,
                    edit(
                            "mirror/runtime/leader/StateWriter",
                            "proposing = true;",
                            "proposing = true; listener.stayed(step.effects());")),
            mutant(
                    "a forbidden command succeeds",
                    Invariant.MIRROR_STATES,
                    swarm(Event.STOP, Event.PAUSE, Event.RESUME),
                    edit(
                            "mirror/operation/TopicSelection",
                            "!topic.role().isMirrored() && words.contains(topic.name())",
                            "words.isEmpty()")),
            mutant(
                    "synced offsets are bounded by the log end",
                    Invariant.SYNCED_OFFSETS,
                    Scenario.COMMIT_ABOVE_HIGH_WATERMARK::run,
                    edit("mirror/status/FencedOffset", "log.highWatermark()", "log.endOffset()")),
            mutant(
                    "synced offsets go back",
                    Invariant.SYNCED_OFFSETS,
                    Scenario.LOCAL_COMMIT_AHEAD::run,
                    edit("mirror/core/offsets/GroupRules", "ahead && changed", "ahead")),
            mutant(
                    "the log start follows beyond the log end",
                    Invariant.NO_SILENT_GAP,
                    swarm(Event.BACKLOG, Event.TRIM, Event.TRIM),
                    edit(
                            "log/SegmentedLog",
                            "if (newStart > endOffset) {",
                            "if (newStart > endOffset) { restartAt(newStart); } else if (false) {"),
                    never("mirror/copy/fetch/LogStartFollower", "part.sourceStart() > part.reached(at.endOffset())"),
                    edit(
                            "mirror/copy/fetch/LogStartFollower",
                            "Math.min(Math.min(part.sourceStart(), part.heldOffset()), at.endOffset())",
                            "part.sourceStart()")),
            mutant(
                    "a raise can lower the leader epoch",
                    Invariant.LEADER_EPOCHS,
                    Scenario.STOP_WITH_OPEN_TRANSACTIONS::run,
                    edit(
                            "broker/mirror/ports/EpochRaises",
                            "known.leaderEpoch() >= epoch",
                            "known.leaderEpoch() == epoch"),
                    edit(
                            "broker/metadata/core/TopicRecord",
                            "each.epoch() > partitions.get(number).leaderEpoch()",
                            "true"),
                    edit(
                            "mirror/core/EpochFence",
                            "Math.max(lastBatchEpoch, localEpoch)",
                            "lastBatchEpoch + 1 - STOP_MARGIN")),
            mutant(
                    "the partitions of a silent leader are omitted",
                    Invariant.HONEST_LAG,
                    Scenario.SILENT_LEADER::run,
                    edit(
                            "mirror/peer/PartitionLeaders",
                            "response.partitions(), id ->",
                            "response.failure() == null ? response.partitions() : List.<MirrorPartition>of(), id ->")),
            mutant(
                    "a lifecycle survives a new election",
                    Invariant.PROGRESS,
                    Scenario.UNNOTICED_LOSS_OF_LEADERSHIP::run,
                    never("mirror/runtime/leader/MirrorLeader", "part.electedEpoch() != electedEpoch")),
            mutant(
                    "a cancelled truncation retracts the ledger entry of its successor",
                    Invariant.NO_UNASKED_TRUNCATION,
                    Scenario.TRUNCATION_CANCELLED_AND_REPEATED::run,
                    edit("mirror/copy/align/LogTruncator", "earlier == null", "earlier != decided")),
            mutant(
                    "a former leader rewinds groups",
                    Invariant.SYNCED_OFFSETS,
                    Scenario.LATE_REWIND::run,
                    never("broker/mirror/ports/ClusterGroups", "!topic.partition(partition.partition()).ledBy(sender)"),
                    never("broker/mirror/ledger/LedgerLog", "!partition.ledBy(sender)")),
            mutant(
                    "a new leader names no truncation point",
                    Invariant.CONSISTENCY,
                    Scenario.FOLLOWER_AHEAD_OF_NEW_LEADER::run,
                    edit(
                            "broker/metadata/core/PartitionChange",
                            "withPointDue(mirroring.readOnly() && replicas.size() > 1)",
                            "withPointDue(false)")),
            mutant(
                    "a start names no truncation point",
                    Invariant.CONSISTENCY,
                    Scenario.START_OVER_UNCOMMITTED_WRITE::run,
                    edit(
                            "broker/metadata/core/MirroringRules",
                            "started(partition.replicas().size() > 1)",
                            "started(false)")),
            mutant(
                    "a truncation is reported before it is applied",
                    Invariant.CONSISTENCY,
                    Scenario.FOLLOWER_AHEAD_OF_NEW_LEADER::run,
                    edit(
                            "broker/partition/LocalPartition",
                            "applied(pending, remover.applyStored(pending.truncation()),",
                            "applied(pending, false,")),
            mutant(
                    "a truncation is reported before it is flushed",
                    Invariant.CONSISTENCY,
                    Scenario.TRUNCATION_LOST_AFTER_ITS_REPORT::run,
                    edit(
                            "broker/partition/PendingTruncation",
                            "appliedIndex = pending.index();",
                            "appliedIndex = pending.index(); durableIndex = appliedIndex; onDurable.run();")),
            mutant(
                    "a follower serves consumers during a pending truncation",
                    Invariant.FOLLOWER_READS,
                    Scenario.FOLLOWER_READ_DURING_A_TRUNCATION::run,
                    edit(
                            "broker/partition/api/fetch/RackAwareReader",
                            "return newest != null",
                            "return true || newest != null")),
            mutant(
                    "a follower serves consumers without its leader",
                    Invariant.PROGRESS,
                    Scenario.FOLLOWER_CUT_OFF::run,
                    edit("broker/partition/core/ReadLease", "nowNanos - expires < 0", "true")),
            mutant(
                    "a follower serves consumers with a late high watermark",
                    Invariant.PROGRESS,
                    Scenario.FOLLOWER_CUT_OFF::run,
                    never("broker/partition/api/fetch/FetchSessions", "highWatermark < response.highWatermark()"),
                    never("broker/partition/api/fetch/FetchHandler", "known != ReadLease.NO_OFFER")),
            mutant(
                    "a recreated topic keeps its log",
                    Invariant.CONSISTENCY,
                    Scenario.COPY_RECREATED_WITHOUT_A_REPLICA::run,
                    edit("broker/metadata/core/MirroringRules", "brokers.singleNode()", "true")),
            mutant(
                    "a partition is released before its reset is committed",
                    Invariant.CLEAN_STOP,
                    Scenario.STOP_WITH_A_HUNG_FOLLOWER::run,
                    edit(
                            "broker/mirror/ports/LocalBroker",
                            "reset -> replicated(local)",
                            "reset -> CompletableFuture.completedFuture(position(local, local.view()))"),
                    edit(
                            "mirror/failover/core/StopSequence",
                            "if (at.highWatermark() < at.endOffset()) {",
                            "if (false) {")));

    MirrorMutantsTest() {
        super(ALL);
    }

    private static Mutant mutant(String name, Invariant expected, LongConsumer simulation, Mutant.Edit... edits) {
        return new Mutant(name, Set.of(expected), simulation, List.of(edits));
    }

    /** The condition stays in the text, because a lambda that captures other variables is another method, and replacing one can crash the JVM. */
    private static Mutant.Edit never(String type, String condition) {
        return edit(type, condition, "(false && (" + condition + "))");
    }

    private static LongConsumer swarm(Event... events) {
        return seed -> MirrorSwarm.run(seed, mix -> mix.only(events));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void theProductPasses(Scenario scenario) {
        Seeds.forEach(1, scenario::run);
    }
}
