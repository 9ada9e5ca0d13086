package io.kagami.mirror.copy.align;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.StartDigest;
import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.CoordinatorLink;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** A partition whose log has the offsets 0 to 4, one per batch, as its source has. At first, the source does not serve OffsetForLeaderEpoch. */
final class AlignmentFixture {

    static final long SETTLE_MS = 1_000;

    final MirrorFixture node = new MirrorFixture();
    final FetchedPartition fetched = new FetchedPartition(node, 0);
    final List<Failure> failures = new ArrayList<>();
    final List<LedgerEntry> ledger = new ArrayList<>();
    final List<Removal> removals = new ArrayList<>();
    final List<DeletionCheck.Deletion> reviews = new ArrayList<>();

    /** The offsets to which the groups were rewound. */
    final List<Long> rewinds = new ArrayList<>();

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
    Cuts cuts = Cuts.NONE;
    CompletableFuture<Void> review = completedFuture(null);
    private Optional<LastPosition> stop = Optional.empty();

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
                        "review",
                        arguments -> {
                            reviews.add((DeletionCheck.Deletion) arguments[0]);
                            return review;
                        },
                        "findMistake",
                        any -> completedFuture(mistake),
                        "findMistakeInCopyBack",
                        any -> completedFuture(mistake),
                        "keepsPurgeInCopyBack",
                        any -> completedFuture(false),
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
        node.ledger.put("defects", any -> completedFuture(List.of()));
        node.ledger.put("repaired", any -> completedFuture(null));
        node.journal.put("cuts", any -> cuts);
        node.journal.put("lastPosition", any -> stop);
        node.journal.put("lowerPositions", arguments -> {
            long offset = (long) arguments[2];
            cuts = cuts.with(offset, node.loop.nowMs());
            stop = stop.map(last -> last.lowered(offset));
            return completedFuture(null);
        });
        node.groups.put("fenceCommits", any -> completedFuture(null));
        node.groups.put("committed", any -> completedFuture(Map.of()));
        node.groups.put("rewind", arguments -> {
            rewinds.add((long) arguments[2]);
            return completedFuture(List.of());
        });
        node.client.startOffsets.put(0, 0L);
        sourceDiffersFrom(Long.MAX_VALUE);
    }

    private void addLog() {
        node.local.put("position", any -> position);
        node.local.put("log", any -> Optional.empty());
        node.local.put("evictedCrc", any -> Optional.empty());
        node.local.put("startDigest", any -> Optional.empty());
        node.local.put("endOfEpoch", any -> Optional.empty());
        node.local.put("wasCompacted", any -> false);
        node.local.put("replicasApart", any -> List.of());
        node.local.put("salvage", any -> completedFuture(Optional.empty()));
        node.local.put("openTransactions", any -> completedFuture(List.of()));
        node.local.put("raiseLeaderEpoch", any -> completedFuture(position.orElseThrow()));
        stopMarksEndAt(-1);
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
                            : Math.min(position.orElseThrow().startOffset(), removal.offset()),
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

    void sourceStartsAt(long offset) {
        node.client.startOffsets.put(0, offset);
    }

    /** The record before the present log start offset was deleted while the partition was mirrored. */
    void keepDigest() {
        long start = position.orElseThrow().startOffset();
        StartDigest digest = new StartDigest(
                start, SameRecords.digest(TemporaryLog.batch(start - 1, 0).build(), start - 1));
        node.local.put(
                "startDigest",
                any -> position.filter(at -> at.startOffset() == start).map(at -> digest));
    }

    /** The topic's start position leaves out the offsets below this one. */
    void leaveOut(long endOffset) {
        node.overrides.put(StartOffsets.CONFIG, "latest;0-" + endOffset);
    }

    void followUncleanElections(boolean follows) {
        node.overrides.put(ConfigRules.UNCLEAN_ELECTION, Boolean.toString(follows));
    }

    /** An earlier mirror from this source stopped at the offset. */
    void stoppedAt(long endOffset) {
        stop = Optional.of(new LastPosition(1, "m", 0, endOffset, 0));
    }

    void stopMarksEndAt(long endOffset, AbortedTransaction... aborted) {
        node.local.put("stopMarks", any -> completedFuture(new StopMarks(0, List.of(aborted), endOffset)));
    }

    void fetchesFail(Errors error) {
        node.client.onFetch(offset -> new PartitionData().setErrorCode(error.code()));
    }

    /** The original log ended at this offset. */
    void handOver(long endOffset) {
        copyBack = Optional.of(new CopyBack(
                1, new CopyBack.Original(0, 0, endOffset, false, 0), new CopyBack.Pushed(0, 1, 0), List.of(0), 0, -1));
    }

    /** Puts the partition in the alignment that a command has started. A null permit is ignored, for an empty cell of a table. */
    void command(Origin origin, Permit... permits) {
        command(
                origin,
                TopicRole.Refill.NONE,
                Stream.of(permits).filter(Objects::nonNull).collect(toSet()));
    }

    /** Puts the partition in the first alignment of a restore. */
    void restore() {
        command(Origin.START, TopicRole.Refill.RESTORE, Set.of());
    }

    private void command(Origin origin, TopicRole.Refill refill, Set<Flag> permits) {
        node.setRole(new TopicRole.Mirrored("m", false, refill, TopicRole.Trigger.NONE, permits));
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

    Alignment alignment() {
        return new Alignment(node.mirror, node.source, probe(), retention, deletions, events);
    }

    /** Settles, and returns the {@link #results} and the codes of the failures. It is empty while an alignment waits. */
    String outcome() {
        settle();
        return Stream.concat(results.stream(), failureCodes().stream().map(StatusCode::name))
                .collect(joining(" "));
    }

    /** The ledger, such as "RETENTION_GAP 0-1 TRUNCATED 2-4". The last offsets are inclusive. */
    String entries() {
        return ledger.stream()
                .map(entry -> entry.kind() + " " + entry.firstOffset() + "-" + entry.lastOffset())
                .collect(joining(" "));
    }

    /** Checks the {@link #outcome}, the offsets of the log and the {@link #entries}. */
    void assertEnds(String outcome, long startOffset, long endOffset, String entries) {
        assertThat(outcome()).isEqualTo(outcome);
        assertThat(position).isEqualTo(log(startOffset, endOffset));
        assertThat(entries()).isEqualTo(entries);
    }

    /** Checks the offsets that the only failure names. */
    void assertFailureNames(long startOffset, long endOffset) {
        assertThat(failures).hasSize(1);
        assertThat(failures.get(0).cause().values())
                .containsEntry("startOffset", Long.toString(startOffset))
                .containsEntry("endOffset", Long.toString(endOffset));
    }
}
