package io.kagami.mirror.cut.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.align.Alignment;
import io.kagami.mirror.copy.align.AlignmentOwner;
import io.kagami.mirror.copy.align.PartitionAlignment;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.CoordinatorLink;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log has a record of producer 7 at offset 0, one of producer 8 at offset 1, and their COMMIT markers at offsets 2 and 3. */
class CutStepsTest {
    private static final String FENCE = "fence";
    private static final Removal TRUNCATION =
            Removal.from(2, Removal.Reason.CONSISTENT_FAILOVER).announcedUpTo(4);

    /** Drops the commit of producer 7, and keeps that of producer 8. */
    private static final PartitionCut CUT = new PartitionCut(0, 0, 2, List.of(8L), List.of(7L), null);

    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition fetched = new FetchedPartition(fixture, 0);
    private final Map<MirrorPartition, PartitionCut> cuts = new HashMap<>(Map.of(PARTITION, CUT));

    /** In order: the removals, the causes of a missed cut, the fences of offset syncs, and the cuts whose open transactions were committed. */
    private final List<Object> effects = new ArrayList<>();

    private TemporaryLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.log()
                .appendMirrored(TemporaryLog.batch(0, 0)
                        .producer(7, (short) 0, 0)
                        .transactional()
                        .build());
        log.log()
                .appendMirrored(TemporaryLog.batch(1, 0)
                        .producer(8, (short) 0, 0)
                        .transactional()
                        .build());
        log.log().appendMirrored(BatchBuilder.endTxnMarker(2, 1, 0, 7, (short) 0, true, 0));
        log.log().appendMirrored(BatchBuilder.endTxnMarker(3, 1, 0, 8, (short) 0, true, 0));
        Position position = new Position(0, 4, 4, 0, 1, 400);
        fixture.local.put("log", any -> Optional.of(log.leaderLog()));
        fixture.local.put("position", any -> Optional.of(position));
        fixture.local.put("salvage", any -> completedFuture(Optional.empty()));
        fixture.local.put("replicasApart", any -> List.of());
        fixture.local.put("remove", arguments -> record(arguments[1]).thenApply(done -> position));
        fixture.local.put("commitOpen", arguments -> record(arguments[2]));
        fixture.groups.put("fenceCommits", any -> record(FENCE));
        fixture.ledger.put("add", arguments -> completedFuture(arguments[0]));
        fixture.journal.put("cuts", any -> Cuts.NONE);
        fixture.journal.put("lowerPositions", any -> completedFuture(null));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private CompletableFuture<Void> record(Object effect) {
        effects.add(effect);
        return completedFuture(null);
    }

    private CutSteps steps(Permit... options) {
        CoordinatorCalls coordinator = port(
                CoordinatorCalls.class,
                Map.of(
                        "cutOf",
                        any -> completedFuture(cuts),
                        "cutMissed",
                        arguments -> record(StatusCode.valueOf(((Notice) arguments[0]).code()))));
        LeaderEvents events = new LeaderEvents(
                fixture.mirror,
                new CoordinatorLink(fixture.mirror, port(MirrorPeers.class, "on", any -> coordinator)),
                () -> {});
        PartitionAlignment alignment = new PartitionAlignment(
                fetched.fetch, port(AlignmentOwner.class, Map.of("note", any -> null, "writesFinished", any -> null)));
        LedPartition part = port(
                LedPartition.class,
                Map.of("id", any -> PARTITION, "action", any -> fetched.action, "alignment", any -> alignment));
        CutSteps.Shared shared = new CutSteps.Shared(
                fixture.mirror,
                new CutLogs(fixture.mirror, id -> Optional.of(part)),
                new Alignment(fixture.mirror, fixture.source, null, null, null, events),
                (id, stopId) -> Optional.empty(),
                events);
        return new CutSteps(
                shared,
                part,
                fixture.setRole(new TopicRole.Stopping(new TopicRole.Stop("m", false, false, false, Set.of(options)))));
    }

    private List<Object> stop(Permit... options) {
        CutSteps steps = steps(options);
        fixture.result(steps.truncate());
        fixture.result(steps.commit(1));
        return effects;
    }

    @Test
    void aConsistentFailoverTruncatesAtTheDroppedCommitAndCommitsTheKeptOneAgain() {
        assertThat(stop(Permit.CONSISTENT)).containsExactly(TRUNCATION, FENCE, CUT);
    }

    @Test
    void anyOtherStopLeavesTheLogAsItIs() {
        assertThat(stop()).isEmpty();
    }

    @Test
    void aCutThatKeepsAllCommitsOnlyFencesTheOffsetSyncs() {
        cuts.put(PARTITION, new PartitionCut(0, 4, 4, List.of(), List.of(), null));
        assertThat(stop(Permit.CONSISTENT)).containsExactly(FENCE);
    }

    @Test
    void aLogThatTheCutOmitsIsReportedAndStaysAsItIs() {
        cuts.clear();
        assertThat(stop(Permit.CONSISTENT)).containsExactly(StatusCode.CUT_OMITS_TOPICS, FENCE);
    }

    @Test
    void aLogThatEndsBelowTheCutIsReportedAndStaysAsItIs() {
        cuts.put(PARTITION, new PartitionCut(0, 0, 5, List.of(8L), List.of(), null));
        assertThat(stop(Permit.CONSISTENT)).containsExactly(StatusCode.CUT_LOG_TRUNCATED, FENCE);
    }
}
