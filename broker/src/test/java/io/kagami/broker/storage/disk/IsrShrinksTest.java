package io.kagami.broker.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.core.FullDisks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 2 has stopped fetching, because its disk is exhausted. */
class IsrShrinksTest {
    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private final List<ClusterRecord> proposed = new ArrayList<>();
    private final CompletableFuture<ClusterImage> outcome = new CompletableFuture<>();

    private IsrShrinks leading(String topic, int minIsr, long followerEnd) {
        replica = new HostedReplica(topic, directory, HostedReplica.PLAIN, null, 1, 2);
        replica.configure("min.insync.replicas", Integer.toString(minIsr));
        replica.fetch(0, followerEnd);
        replica.table.fullDisks(new FullDisks(List.of(new FullDisks.Disk(2, "data", true, true, Optional.empty()))));
        return new IsrShrinks(replica.cluster.asNode(1, record -> {
            proposed.add(record);
            return outcome;
        }));
    }

    @ParameterizedTest
    @CsvSource({
        "t,                  1, 4, false, 1",
        "t,                  1, 6, false, 2",
        "t,                  2, 4, false, 2",
        "t,                  1, 4, true,  2",
        "__consumer_offsets, 1, 4, false, 2"
    })
    void onlyAnOnlineLeaderOfAnOrdinaryTopicDropsAFollowerThatLacksRecordsAndIsNotNeeded(
            String topic, int minIsr, long followerEnd, boolean offline, int inSync) {
        IsrShrinks shrinks = leading(topic, minIsr, followerEnd);
        if (offline) {
            replica.failDisk();
        }
        shrinks.propose(replica.table);

        assertThat(proposed).hasSize(2 - inSync);
        proposed.forEach(replica::apply);
        assertThat(replica.cluster.partition().isr()).hasSize(inSync).contains(1);
    }

    @Test
    void aChangeIsRepeatedOnlyAfterItHasFailed() {
        IsrShrinks shrinks = leading("t", 1, 4);
        shrinks.propose(replica.table);
        shrinks.propose(replica.table);
        assertThat(proposed).hasSize(1);

        outcome.completeExceptionally(new TimeoutException());
        shrinks.propose(replica.table);
        assertThat(proposed).hasSize(2);
    }
}
