package io.kagami.mirror.copy.align;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.align.core.CopyBack;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.CoordinatorLink;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.sync.configs.core.HeldRecords;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** A partition whose log has the offsets 0 to 4, one per batch, as its source has. The source does not serve OffsetForLeaderEpoch. */
final class AlignmentFixture {

    static final long SETTLE_MS = 1_000;

    final MirrorFixture node = new MirrorFixture();
    final FetchedPartition fetched = new FetchedPartition(node, 0);
    final List<Failure> failures = new ArrayList<>();
    final List<LedgerEntry> ledger = new ArrayList<>();
    final List<Removal> removals = new ArrayList<>();

    /** The owner's methods that have ended an alignment. */
    final List<String> results = new ArrayList<>();

    /** Of the next retention checks. DELETE follows them. */
    final Deque<RetentionCheck.Verdict> verdicts = new ArrayDeque<>();

    final PartitionAlignment part;
    final RetentionCheck retention;
    final DeletionCheck deletions;
    final LeaderEvents events;
    Optional<Position> position = log(0, 5);
    Optional<DeletionCheck.Mistake> mistake = Optional.empty();
    Optional<CopyBack> copyBack = Optional.empty();
    HeldRecords kept = HeldRecords.NONE;

    AlignmentFixture() {
        Map<String, Function<Object[], Object>> owner = new HashMap<>(Map.of(
                "state",
                any -> fetched.state,
                "action",
                any -> fetched.action,
                "note",
                any -> null,
                "writesFinished",
                any -> null));
        owner.put("failed", arguments -> failures.add((Failure) arguments[0]));
        List.of("aligned", "resumeFetching", "followUnclean", "converged")
                .forEach(name -> owner.put(name, any -> results.add(name)));
        part = new PartitionAlignment(fetched.fetch, port(AlignmentOwner.class, owner));
        retention = port(
                RetentionCheck.class,
                Map.of(
                        "check",
                                any -> completedFuture(
                                        verdicts.isEmpty() ? RetentionCheck.Verdict.DELETE : verdicts.remove()),
                        "afterRestore",
                                any -> completedFuture(new RetentionCheck.Restored(
                                        node.mirror.destinationConfigs(node.overrides), kept))));
        deletions = port(
                DeletionCheck.class,
                Map.of(
                        "findMistake",
                        any -> completedFuture(mistake),
                        "findMistakeInCopyBack",
                        any -> completedFuture(mistake),
                        "isPurgedByStreams",
                        any -> completedFuture(false),
                        "isConsumed",
                        any -> completedFuture(true)));
        CoordinatorCalls coordinator = port(CoordinatorCalls.class, "beforePadding", any -> completedFuture(null));
        events = new LeaderEvents(
                node.mirror,
                new CoordinatorLink(node.mirror, port(MirrorPeers.class, "on", any -> coordinator)),
                () -> {});
        addLog();
        node.pushes.put(
                "retained",
                any -> port(RetainedRecords.class, Map.of("pending", none -> copyBack, "copyBack", none -> copyBack)));
        node.ledger.put("add", arguments -> {
            ledger.add((LedgerEntry) arguments[0]);
            return completedFuture(arguments[0]);
        });
        node.journal.put("cuts", any -> Cuts.NONE);
        node.journal.put("lowerPositions", any -> completedFuture(null));
        node.groups.put("fenceCommits", any -> completedFuture(null));
        node.groups.put("committed", any -> completedFuture(Map.of()));
        node.groups.put("rewind", any -> completedFuture(null));
        node.client.startOffsets.put(0, 0L);
        sourceDiffersFrom(Long.MAX_VALUE);
    }

    private void addLog() {
        node.local.put("position", any -> position);
        node.local.put("evictedCrc", any -> Optional.empty());
        node.local.put("startDigest", any -> Optional.empty());
        node.local.put("endOfEpoch", any -> Optional.empty());
        node.local.put("wasCompacted", any -> false);
        node.local.put("replicasApart", any -> List.of());
        node.local.put("salvage", any -> completedFuture(Optional.empty()));
        node.local.put("endIfTruncated", arguments -> completedFuture(arguments[1]));
        node.local.put(
                "lastBatch",
                arguments -> completedFuture(position.filter(at -> at.startOffset() < (long) arguments[1])
                        .map(at ->
                                TemporaryLog.batch((long) arguments[1] - 1, 0).build())));
        node.local.put("remove", arguments -> {
            Removal removal = (Removal) arguments[1];
            removals.add(removal);
            position = log(
                    removal.shape() == Removal.Shape.ALL
                            ? removal.offset()
                            : position.orElseThrow().startOffset(),
                    removal.offset());
            return completedFuture(position.orElseThrow());
        });
    }

    static Optional<Position> log(long startOffset, long endOffset) {
        return Optional.of(new Position(
                startOffset,
                endOffset,
                endOffset,
                startOffset == endOffset ? -1 : 0,
                1,
                100 * (endOffset - startOffset)));
    }

    void sourceDiffersFrom(long first) {
        node.client.onFetch(offset -> StubSource.records(
                TemporaryLog.batch(offset, offset < first ? 0 : 1).build()));
    }

    void fetchesFail(Errors error) {
        node.client.onFetch(offset -> new PartitionData().setErrorCode(error.code()));
    }

    /** The original log ended at this offset. */
    void handOver(long endOffset) {
        copyBack = Optional.of(new CopyBack(
                1, new CopyBack.Original(0, 0, endOffset, false, 0), new CopyBack.Pushed(0, 1, 0), List.of(0), 0, -1));
    }

    /** Puts the partition in the alignment that a command has started. */
    void command(Origin origin, Permit... permits) {
        node.setRole(
                new TopicRole.Mirrored("m", false, TopicRole.Refill.NONE, TopicRole.Trigger.NONE, Set.of(permits)));
        fetched.state = new PartitionState(Phase.LOG_ALIGNMENT, 1, origin, 0, null);
    }

    void settle() {
        node.loop.run(SETTLE_MS);
    }

    List<StatusCode> failureCodes() {
        return failures.stream()
                .map(failure -> StatusCode.valueOf(failure.cause().code()))
                .toList();
    }

    BatchProbe probe() {
        return new BatchProbe(node.mirror, node.source);
    }
}
