package io.kagami.broker.partition.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.BrokerReports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DamagedTailTest {
    private static final int FOLLOWER = 1;
    private static final int MAGIC_POSITION = 16;

    @Test
    void aFollowerKeepsTheLogEndThatItHasAcknowledgedUntilTheNextLeaderEpoch(@TempDir Path root) {
        try (CompactedReplicas replicas = new CompactedReplicas(root)) {
            replicas.put("a", "1");
            replicas.put("b", "2");
            replicas.catchUp(FOLLOWER);
            replicas.isr(0, FOLLOWER);
            replicas.restart(FOLLOWER, () -> {
                Path segment = replicas.directory(FOLLOWER).resolve("t-0/00000000000000000000.log");
                Files.delete(replicas.directory(FOLLOWER).resolve(".kafka_cleanshutdown"));
                byte[] bytes = Files.readAllBytes(segment);
                bytes[bytes.length / 2 + MAGIC_POSITION] ^= 1;
                Files.write(segment, bytes);
            });
            Replica follower = replicas.replica(FOLLOWER);
            assertThat(follower.view().intactEndOffset()).isLessThan(2);
            PartitionImage leaderless = PartitionImage.created(List.of(), 0);
            assertThat(BrokerReports.LocalReplica.of(follower.id(), FOLLOWER, leaderless, follower.view(), 0, null, -1)
                            .end()
                            .offset())
                    .as("what an election compares")
                    .isEqualTo(follower.view().intactEndOffset());
            assertThat(follower.dropsDamagedTail(FOLLOWER, follower.leaderEpoch()))
                    .isFalse();

            replicas.isr(0);
            assertThat(follower.dropsDamagedTail(FOLLOWER, follower.leaderEpoch()))
                    .isFalse();
            assertThat(follower.view().endOffset()).isEqualTo(2);

            replicas.elect(0);
            assertThat(follower.dropsDamagedTail(FOLLOWER, follower.leaderEpoch()))
                    .isTrue();
        }
    }
}
