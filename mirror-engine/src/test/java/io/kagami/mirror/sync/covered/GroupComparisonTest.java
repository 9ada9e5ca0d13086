package io.kagami.mirror.sync.covered;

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
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupComparisonTest {
    private static final LocalTopic TOPIC = new LocalTopic(
            "t",
            new Uuid(1, 1),
            1,
            new TopicRole.Stopping(new TopicRole.Stop("m", false, false, false, Set.of())),
            Uuid.ZERO_UUID,
            0,
            -1,
            0);

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private Supplier<Map<String, Standing>> standings;
    private LocalTopic current;

    private GroupComparison comparison() {
        MirrorContext mirror = new LeaderContext(
                "m",
                new Settings(MirrorConfig.parse(Map.of("bootstrap.servers", "a:1")), EngineOptions.DEFAULT),
                port(
                        MirrorExecutor.class,
                        Map.of(
                                "post",
                                arguments -> tasks.add((Runnable) arguments[0]),
                                "nowMs",
                                arguments -> 0L,
                                "elapsedMs",
                                arguments -> 0L)),
                new BrokerPorts(
                        null,
                        port(
                                LocalCluster.class,
                                Map.of(
                                        "configs",
                                        arguments -> port(LocalConfigs.class, "overrides", topic -> Map.of()),
                                        "topic",
                                        arguments -> Optional.ofNullable(current))),
                        null,
                        null,
                        port(LocalGroups.class, "standings", arguments -> completedFuture(standings.get())),
                        port(SyncedOffsets.class, "last", arguments -> OptionalLong.empty()),
                        null,
                        null,
                        null,
                        null,
                        null,
                        null),
                null,
                new RelayBuffer());
        PartitionLeaders leaders = new PartitionLeaders(mirror, null);
        SyncedGroups synced = new SyncedGroups(mirror);
        CoveredOffsets covered = new CoveredOffsets(mirror, synced, new CoveredStore(mirror), null, () -> 0);
        return new GroupComparison(mirror, leaders, synced, covered);
    }

    private List<GroupComparison.Row> read(ReceiptOffsets offsets) {
        CompletableFuture<List<GroupComparison.Row>> rows = offsets.read(TOPIC);
        runTasks();
        assertThat(rows).isCompleted();
        return rows.join();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void theUpdatesThatArriveDuringOneShareTheNext() {
        GroupComparison comparison = comparison();
        AtomicInteger reads = new AtomicInteger();
        standings = () -> Map.of(
                "g" + reads.incrementAndGet(),
                new Standing(Set.of(), Map.of(new PartitionName("t", 0), GroupPosition.consumer(5, -1, ""))));
        List<CompletableFuture<Void>> updates = Stream.generate(() -> comparison.update(() -> List.of(TOPIC)))
                .limit(10)
                .toList();
        runTasks();

        assertThat(updates).allMatch(CompletableFuture::isDone);
        assertThat(reads).hasValue(2);
        assertThat(comparison.differences(List.of("t"), row -> row.group().equals("g1")))
                .isEmpty();
        assertThat(comparison.differences(List.of("t"), row -> row.group().equals("g2")))
                .hasSize(1);
    }

    @Test
    void aLateUpdateLeavesAStoppedTopicToItsReceipt() {
        GroupComparison comparison = comparison();
        standings = () -> Map.of(
                "g", new Standing(Set.of(), Map.of(new PartitionName("t", 0), GroupPosition.consumer(5, -1, ""))));
        comparison.update(() -> List.of(TOPIC));
        current = TOPIC;
        runTasks();
        assertThat(comparison.differences(List.of("t"), row -> true)).isEmpty();

        comparison.compare(List.of(TOPIC));
        runTasks();
        assertThat(comparison.differences(List.of("t"), row -> true)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aComparisonThatThrowsHoldsUpNoReceipt(boolean inALaterTask) {
        ReceiptOffsets offsets = new ReceiptOffsets(comparison()::compare, tasks::add);
        standings = () -> {
            if (inALaterTask) {
                return Collections.singletonMap("billing", null);
            }
            throw new IllegalStateException("a bug");
        };
        assertThat(read(offsets)).isEmpty();

        standings = () -> Map.of(
                "billing",
                new Standing(Set.of(), Map.of(new PartitionName("t", 0), GroupPosition.consumer(5, -1, ""))));
        assertThat(read(offsets)).extracting(GroupComparison.Row::offset).containsExactly(5L);
    }
}
