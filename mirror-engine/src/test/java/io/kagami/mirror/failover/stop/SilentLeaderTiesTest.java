package io.kagami.mirror.failover.stop;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.failover.stop.core.Ties;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.configs.ConfigSync;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SilentLeaderTiesTest {
    private final MirrorFixture fixture = new MirrorFixture();

    /** The leader of t never responds. Transactions write to debits, and none writes to clicks. */
    @Test
    void aTopicWithTransactionsStaysWithOneWhoseLeaderIsSilent() {
        List<String> complete = List.of("clicks", "debits");
        complete.forEach(topic -> fixture.addTopic(topic, 1));
        fixture.leader.put(
                "transactionalProducers",
                arguments -> ((List<?>) arguments[0]).stream().anyMatch(id -> ((MirrorPartition) id)
                                .topic()
                                .equals("t"))
                        ? new CompletableFuture<>()
                        : completedFuture(Map.of("debits", Set.of(7L))));
        List.of("acls", "topicDeltas").forEach(unused -> fixture.cluster.put(unused, any -> null));
        Syncs syncs = new Syncs(
                fixture.mirror,
                fixture.source,
                fixture.leaders,
                new ConfigSync(fixture.mirror, fixture.source, fixture.leaders),
                fixture.loop::elapsedMs);

        Ties ties = fixture.result(
                new DrainTies(fixture.mirror, fixture.leaders, syncs)
                        .among(List.copyOf(fixture.topics.values()), complete),
                10_000);
        assertThat(ties.heldBack(complete)).containsOnlyKeys("debits");
    }
}
