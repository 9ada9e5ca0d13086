package io.kagami.mirror.peer;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.RelayBuffer;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.Settings;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.LeaderCalls.Commit;
import io.kagami.mirror.peer.LeaderCalls.CommitResult;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.TotalLag;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Node 0 leads the even partitions. Node 1 leads the odd ones, and fails every commit. */
class PartitionLeadersTest {
    private static final Uuid ID = new Uuid(1, 1);

    /** One for each call to a node. */
    private final List<Long> timeoutsMs = new ArrayList<>();

    private PartitionLeaders leaders(int partitions) {
        LocalTopic topic = new LocalTopic(
                "t",
                ID,
                partitions,
                new TopicRole.Mirrored("m", false, Refill.NONE, Trigger.NONE, Set.of()),
                ID,
                0,
                -1,
                0);
        Leadership leadership = port(
                Leadership.class,
                Map.of(
                        "leader",
                        arguments -> ((MirrorPartition) arguments[0]).partition() % 2,
                        "self",
                        arguments -> 0,
                        "otherBrokers",
                        arguments -> List.of(1)));
        LocalCluster cluster = port(
                LocalCluster.class,
                Map.of(
                        "topic",
                        arguments -> Optional.of(topic),
                        "topicsOf",
                        arguments -> List.of(topic),
                        "leadership",
                        arguments -> leadership));
        MirrorExecutor loop = port(
                MirrorExecutor.class,
                Map.of(
                        "post",
                        arguments -> Stages.after((Runnable) arguments[0]),
                        "nowMs",
                        arguments -> 0L,
                        "elapsedMs",
                        arguments -> 0L));
        MirrorContext mirror = new LeaderContext(
                "m",
                new Settings(MirrorConfig.parse(Map.of("bootstrap.servers", "a:1")), EngineOptions.DEFAULT),
                loop,
                new BrokerPorts(null, cluster, null, null, null, null, null, null, null, null, null, null),
                null,
                new RelayBuffer());
        return new PartitionLeaders(mirror, port(MirrorPeers.class, "on", arguments -> {
            timeoutsMs.add((Long) arguments[3]);
            return node((Integer) arguments[0]);
        }));
    }

    private static LeaderCalls node(int id) {
        return port(
                LeaderCalls.class,
                Map.of(
                        "clockMs",
                        arguments -> completedFuture(0L),
                        "statuses",
                        arguments -> completedFuture(new StatusSnapshot(Map.of(), List.of())),
                        "commit",
                        arguments -> id == 1
                                ? CompletableFuture.failedFuture(new IllegalStateException("full"))
                                : completedFuture(((List<?>) arguments[1])
                                        .stream()
                                                .map(offset -> ((FencedOffset) offset).at())
                                                .collect(Collectors.toSet()))));
    }

    private static Commit commit(String group, int... partitions) {
        return new Commit(
                group,
                IntStream.of(partitions)
                        .mapToObj(number ->
                                new FencedOffset(new MirrorPartition("m", "t", ID, number), 1, -1, 5, null, false))
                        .toList());
    }

    @Test
    void commitsShareOneCallPerNodeAndFailSeparately() {
        List<CommitResult> results = new ArrayList<>();
        leaders(4)
                .commit(List.of(commit("a", 1), commit("b", 0), commit("c", 0, 3), commit("d", 2)))
                .thenAccept(results::addAll);

        assertThat(timeoutsMs).hasSize(2);
        assertThat(results).extracting(result -> result.error() == null).containsExactly(false, true, false, true);
        assertThat(results.get(1).applied()).containsExactly(new PartitionName("t", 0));
        assertThat(results.get(3).applied()).containsExactly(new PartitionName("t", 2));
    }

    @Test
    void aLeaderGetsMoreTimeInALargeMirrorOrOnRequest() {
        leaders(1).statuses(List.of("t"));
        leaders(1).statuses(List.of("t"), 9_000);
        leaders(20_000).statuses(List.of("t"));
        leaders(20_000).statusesOfAllBrokers(List.of("t"));

        assertThat(timeoutsMs).containsExactly(3_001L, 9_000L, 23_000L, 23_000L, 15_000L, 15_000L);
    }

    @Test
    void theLagOfUnreportedPartitionsIsUnknown() {
        List<TotalLag> totals = new ArrayList<>();
        leaders(3).lag().thenAccept(totals::add);

        assertThat(totals).containsExactly(TotalLag.ofUnknown(3));
    }
}
