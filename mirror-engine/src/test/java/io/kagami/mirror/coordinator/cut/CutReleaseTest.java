package io.kagami.mirror.coordinator.cut;

import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Ports;
import io.kagami.mirror.coordinator.cut.core.ProvenCut;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.ManualLoop;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import java.util.ArrayList;
import java.util.HashMap;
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
    private final Map<String, Standing> standings = new HashMap<>();
    private final List<FinalLog> reset = new ArrayList<>();
    private final List<FinalLog> clamped = new ArrayList<>();
    private boolean resetFails;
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
                        any -> port(Leadership.class, "released", id -> false)));
        LocalGroups groups = port(LocalGroups.class, "standings", any -> CompletableFuture.completedFuture(standings));
        MirrorContext mirror = Ports.context(loop, cluster, groups, new MemoryStore());
        stored = new StoredCut(mirror);
        release = new CutRelease(
                mirror,
                stored,
                (logs, offsets, isNew, record) -> {
                    if (resetFails) {
                        return CompletableFuture.failedFuture(new IllegalStateException("no coordinator"));
                    }
                    reset.addAll(logs);
                    return record.apply(Set.of()).toCompletableFuture();
                },
                logs -> {
                    clamped.addAll(logs);
                    return CompletableFuture.completedFuture(null);
                });
        ProvenCut cut = new ProvenCut(
                0,
                false,
                Map.of("t", List.of(PartitionCut.EMPTY, PartitionCut.EMPTY)),
                List.of(new GroupOffsets("g", "t", true, Map.of())),
                Map.of(),
                Set.of());
        CutScope scope = new CutScope(List.of(CutScope.Topic.of(TOPIC)), NewTopics.NONE, List.of());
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
    void offsetsThatCannotBeSetBlockTheRelease() {
        resetFails = true;
        CompletableFuture<Void> first = reach(0);

        assertThat(reach(1)).isCompletedExceptionally();
        assertThat(first).isCompletedExceptionally();
        assertThat(header().applied()).isFalse();
    }

    @Test
    void aTransactionalGroupThatHasJoinedMeanwhileVoidsTheGuarantee() {
        reach(0);
        standings.put("g", new Standing(Set.of("t"), Map.of()));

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
}
