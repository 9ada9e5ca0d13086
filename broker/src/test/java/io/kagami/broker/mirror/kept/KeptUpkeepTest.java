package io.kagami.broker.mirror.kept;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.get;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.LogView;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.status.KeptItem.Cause;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 leads the topic or the log of its range. */
class KeptUpkeepTest extends HandoverFixture {
    private final Map<String, Object> log = new HashMap<>(Map.of(
            "mode", Partition.Mode.MIRRORED, "highWatermark", 200L, "force", completedFuture(null), "settled", true));

    private KeptLeader leaderOf(boolean ofOrigin) {
        Partitions led = (Partitions) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Partitions.class},
                (self, method, arguments) -> method.getName().equals("image")
                        ? cluster.state()
                        : Optional.of(fake(Partition.class, log)).filter(any -> ofOrigin == arguments[0].equals(ID)));
        return new KeptLeader(leader(), led, new KeptStore(leader(), null, Optional.empty()), Runnable::run);
    }

    private Optional<KeptRange> stored() {
        return KeptLogs.find(cluster.state(), range.name());
    }

    @Test
    void aRangeEndsOnlyWhenTheRecordsThatReplaceItAreOnDisk() {
        store(range);
        handOver(false);
        truncate();
        KeptUpkeep upkeep = new KeptUpkeep(leaderOf(true));
        CompletableFuture<Void> flush = new CompletableFuture<>();
        log.putAll(Map.of("settled", false));
        upkeep.round();
        log.putAll(Map.of("settled", true, "mode", Partition.Mode.OFFLINE));
        upkeep.round();
        log.putAll(Map.of("mode", Partition.Mode.MIRRORED, "force", flush));
        upkeep.round();
        assertThat(stored()).contains(range);

        flush.complete(null);

        assertThat(stored()).isEmpty();
    }

    @Test
    void aRangeWithoutAnOwnerOutlastsTheOffsetsOfItsTopic() {
        KeptRange tail = range.with(KeptRange.Purpose.of(Cause.TAIL));
        store(tail);
        handOver(false);
        truncate();

        new KeptUpkeep(leaderOf(true)).round();

        assertThat(stored()).contains(tail);
    }

    @ParameterizedTest
    @CsvSource({"40, 3600, true", "40, 3601, false", "41, 3601, true"})
    void onlyAnEmptyRangeIsAbandonedAndOnlyAfterAnHour(long toOffset, int rounds, boolean stays) {
        store(range(new Uuid(7, 7), Cause.TAIL, 0).upTo(toOffset, range.tally()));
        log.put("view", fake(LogView.class, Map.of("facts", List.of())));
        KeptUpkeep upkeep = new KeptUpkeep(leaderOf(false));

        for (int i = 0; i < rounds; i++) {
            upkeep.round();
        }

        assertThat(stored().isPresent()).isEqualTo(stays);
    }

    @ParameterizedTest
    @ValueSource(strings = {"force", "committed"})
    void aRangeGrowsOnlyByRecordsThatAreOnDiskAndReplicated(String awaited) {
        store(range.upTo(100, new KeptRange.Tally(100, 60, 600)));
        CompletableFuture<Void> pending = new CompletableFuture<>();
        log.putAll(Map.of(
                "tenure",
                0,
                "committed",
                completedFuture(null),
                "openTransactions",
                completedFuture(List.of()),
                "appendKept",
                completedFuture(null),
                "leaderEpoch",
                0));
        log.put(
                "view",
                fake(
                        LogView.class,
                        Map.of(
                                "endOffset",
                                150L,
                                "startOffset",
                                40L,
                                "sizeFrom",
                                0L,
                                "lastStableOffset",
                                150L,
                                "sizeInBytes",
                                0L)));
        log.put(awaited, pending);
        KeptLeader leader = leaderOf(false);

        CompletionStage<Void> commit = leader.commit(range.name(), 200, -1);
        CompletionStage<Void> journal = leader.appendOwn(range.name(), 150, HostedReplica.batch(150, 1, 0));
        assertThat(stored().orElseThrow().toOffset()).isEqualTo(100);
        assertThat(List.of(commit, journal))
                .noneMatch(stage -> stage.toCompletableFuture().isDone());
        pending.complete(null);

        get(commit);
        get(journal);
        assertThat(stored().orElseThrow().toOffset()).isEqualTo(150);
    }
}
