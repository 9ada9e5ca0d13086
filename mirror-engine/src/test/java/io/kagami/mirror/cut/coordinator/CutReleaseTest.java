package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Ports;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.ManualLoop;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.sync.covered.CutOffsetReset;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CutReleaseTest {
    private static final Uuid ID = new Uuid(1, 2);
    private static final LocalTopic TOPIC = new LocalTopic(
            "t",
            ID,
            2,
            new TopicRole.Stopping(new TopicRole.Stop("m", false, false, false, Set.of(Permit.CONSISTENT))),
            ID,
            5,
            0,
            0);

    private final ManualLoop loop = new ManualLoop();
    private final List<PartitionStatus> statuses = new ArrayList<>();
    private final List<FinalLog> reset = new ArrayList<>();
    private final List<FinalLog> clamped = new ArrayList<>();
    private final Set<MirrorPartition> released = new HashSet<>();
    private CompletableFuture<Void> resetting = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> reporting = CompletableFuture.completedFuture(null);
    private int inspections;
    private boolean resetFails;
    private Notice problem;
    private StoredCut stored;
    private CutRelease release;

    @BeforeEach
    void storeACut() {
        LocalCluster cluster = port(
                LocalCluster.class,
                Map.of(
                        "topic",
                        any -> Optional.of(TOPIC),
                        "supports",
                        any -> true,
                        "topicsOf",
                        any -> List.of(TOPIC),
                        "leadership",
                        any -> port(Leadership.class, "released", id -> released.contains((MirrorPartition) id[0]))));
        MirrorContext mirror = Ports.context(loop, cluster, null, new MemoryStore());
        stored = new StoredCut(mirror);
        release = new CutRelease(
                new CutSelection(mirror, stored, topic -> false),
                (logs, last, record) -> {
                    if (!last && problem != null && problem.is(StatusCode.CUT_OFFSETS_FAILED)) {
                        return CompletableFuture.failedFuture(new Halt(problem));
                    }
                    if (resetFails) {
                        return CompletableFuture.failedFuture(new IllegalStateException("no coordinator"));
                    }
                    reset.addAll(logs);
                    return resetting.thenCompose(
                            set -> record.apply(new CutOffsetReset.Outcome("", problem, List.of())));
                },
                logs -> {
                    clamped.addAll(logs);
                    return CompletableFuture.completedFuture(null);
                },
                topics -> {
                    inspections++;
                    return reporting.thenApply(reported -> new StatusSnapshot(Map.of("t", statuses), List.of()));
                });
        ProvenCut cut = new ProvenCut(
                0,
                0,
                false,
                Map.of("t", List.of(PartitionCut.EMPTY, PartitionCut.EMPTY)),
                List.of(new GroupOffsets("g", "t", true, Map.of())),
                Map.of(),
                Set.of(),
                null);
        CutScope scope = new CutScope(List.of(CutScope.Topic.of(TOPIC)), NewTopics.NONE, List.of(), List.of());
        run(stored.replace(cut, scope, "", true, () -> true));
    }

    private <T> CompletableFuture<T> run(CompletableFuture<T> future) {
        loop.run(0);
        return future;
    }

    private static FinalLog log(int partition) {
        return new FinalLog(new MirrorPartition("m", "t", ID, partition), 1, Optional.empty(), 0, false);
    }

    private CompletableFuture<Void> reach(int partition) {
        return run(release.await(List.of(log(partition))));
    }

    private CutRows.Header header() {
        return stored.header().orElseThrow();
    }

    @Test
    void noPartitionIsReleasedBeforeAllHaveReachedTheCut() {
        CompletableFuture<Void> first = reach(0);
        assertThat(first).isNotDone();
        assertThat(reset).isEmpty();

        assertThat(reach(1)).isCompleted();
        assertThat(first).isCompleted();
        assertThat(header().applied()).isTrue();

        run(stored.update(header -> header.missed("a later doubt")));
        assertThat(header().isMissed()).isFalse();
        assertThat(reach(0)).isCompleted();
        assertThat(reset).containsExactly(log(0), log(1));
    }

    @Test
    void offsetsThatCannotBeSetBlockTheReleaseOnlyForAWhile() {
        problem = StatusCode.CUT_OFFSETS_FAILED.of("reason", "no coordinator");
        CompletableFuture<Void> first = reach(0);

        assertThat(reach(1)).isCompletedExceptionally();
        assertThat(first).isCompletedExceptionally();
        assertThat(header().applied()).isFalse();
        assertThat(release.waitingFor()).contains(problem);

        loop.run(CutRelease.OFFSETS_PATIENCE_MS);
        reach(0);
        assertThat(reach(1)).isCompleted();
        assertThat(header().isMissed()).isTrue();
        assertThat(release.waitingFor()).isEmpty();
    }

    private void waitFor(long ms) {
        for (long waitedMs = 0; waitedMs < ms; waitedMs += CutRelease.WAIT_MS) {
            reach(0);
            loop.run(CutRelease.WAIT_MS);
        }
    }

    @Test
    void aSlowPartitionIsAwaitedButOneWithoutALeaderIsNot() {
        waitFor(2 * CutRelease.PARTITION_PATIENCE_MS);
        assertThat(release.waitingFor()).contains(StatusCode.CUT_NOT_REACHED.of("partitions", "t-1"));

        statuses.add(PartitionStatus.unknown(log(1).id(), "no leader"));
        waitFor(CutRelease.PARTITION_PATIENCE_MS);
        assertThat(header().isMissed()).isFalse();
        waitFor(CutRelease.WAIT_MS);
        assertThat(header().isMissed()).isTrue();
        assertThat(reach(0)).isCompleted();
    }

    @Test
    void theOffsetsWaitForAFailoverThatIsBeingRecorded() {
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        run(release.admit(() -> recorded));
        reach(0);
        CompletableFuture<Void> last = reach(1);
        assertThat(reset).isEmpty();

        recorded.complete(null);
        assertThat(run(last)).isCompleted();
    }

    @Test
    void aTransactionalGroupThatHasJoinedMeanwhileVoidsTheGuarantee() {
        reach(0);
        problem = StatusCode.CUT_GROUPS_ACTIVE.of("groups", "g");

        assertThat(reach(1)).isCompleted();
        assertThat(header().isMissed()).isTrue();
    }

    @Test
    void onceTheCutIsMissedNothingBlocksTheRelease() {
        CompletableFuture<Void> first = reach(0);
        loop.run(5_000);
        assertThat(first).isCompletedExceptionally();

        run(stored.update(header -> header.missed("abandoned")));
        assertThat(reach(0)).isCompleted();
        assertThat(reset).containsExactly(log(0));

        resetFails = true;
        assertThat(reach(1)).isCompleted();
        assertThat(clamped).containsExactly(log(1));
        assertThat(header().applied()).isFalse();
    }

    @Test
    void aPartitionThatIsAlreadyWritableIsNotAwaitedAndKeepsItsOffsets() {
        released.add(log(1).id());
        assertThat(reach(0)).isCompleted();
        assertThat(reset).containsExactly(log(0));
    }

    @Test
    void aMissedCutSetsNoOffsetsOfAPartitionThatIsAlreadyWritable() {
        assertThat(run(stored.update(header -> header.missed("abandoned")))).isCompleted();
        released.add(log(1).id());
        problem = StatusCode.CUT_GROUPS_ACTIVE.of("groups", "g");
        assertThat(run(release.await(List.of(log(0), log(1))))).isCompleted();
        assertThat(reset).containsExactly(log(0));
        assertThat(clamped).isEmpty();
    }

    @Test
    void requestsDoNotTimeOutWhileTheOffsetsAreBeingSet() {
        resetting = new CompletableFuture<>();
        List<CompletableFuture<Void>> requests = List.of(reach(0), reach(1));
        loop.run(CutRelease.WAIT_MS);
        assertThat(requests).noneMatch(CompletableFuture::isDone);
        assertThat(release.waitingFor()).isEmpty();
        resetting.complete(null);
        loop.run(0);
        assertThat(requests).allSatisfy(request -> assertThat(request).isCompleted());
        assertThat(reset).containsExactly(log(0), log(1));
    }

    @Test
    void aFailureOfTheOffsetsIsReportedUntilAPartitionIsBlocked() {
        assertThat(release.waitingFor()).isEmpty();
        resetFails = true;
        assertThat(List.of(reach(0), reach(1))).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(reach(0)).isNotDone();
        assertThat(release.waitingFor().map(Notice::code)).contains(StatusCode.CUT_OFFSETS_FAILED.name());
        statuses.add(PartitionStatus.unknown(log(1).id(), "no leader"));
        loop.run(CutRelease.WAIT_MS);
        assertThat(release.waitingFor()).contains(StatusCode.CUT_NOT_REACHED.of("partitions", "t-1"));
    }

    @Test
    void aPartitionThatReportsNoProblemIsAwaitedWithoutALimit() {
        PartitionStatus busy = Statuses.mirroring("t", 0, 0, -1);
        statuses.add(new PartitionStatus(
                log(1).id(),
                busy.state(),
                busy.state(),
                1,
                busy.applied(),
                false,
                busy.log(),
                -1,
                busy.fetch(),
                Optional.empty(),
                null,
                List.of()));
        waitFor(2 * CutRelease.PARTITION_PATIENCE_MS);
        assertThat(header().isMissed()).isFalse();
        assertThat(reach(0)).isNotDone();
    }

    @Test
    void oneInspectionRunsAtATimeAndAFailedOneIsRepeated() {
        reporting = new CompletableFuture<>();
        waitFor(2 * CutRelease.WAIT_MS);
        assertThat(inspections).isEqualTo(1);
        reporting.completeExceptionally(new IllegalStateException("no response"));
        waitFor(CutRelease.WAIT_MS);
        assertThat(inspections).isEqualTo(2);
        assertThat(header().isMissed()).isFalse();
    }
}
