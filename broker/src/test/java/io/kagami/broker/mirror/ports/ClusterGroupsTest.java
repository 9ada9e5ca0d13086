package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.nio.file.Path;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterGroupsTest {
    @ParameterizedTest
    @CsvSource({"2, t, 0", "1, t, 1", "1, deleted, 0"})
    void onlyTheLeaderOfAPartitionRewindsItsGroups(int sender, String topic, int partition, @TempDir Path directory) {
        try (StorageNode node = new StorageNode(directory)) {
            node.createTopic("t", new Uuid(1, 1), null);
            NodeCalls calls = node.context.calls();
            // It serves the calls.
            var _ = new ClusterGroups(node.cluster, calls, null, null);

            assertThat(calls.on(1, ClusterGroups.GroupCalls.class, "", 0)
                            .rewind(0, sender, new PartitionName(topic, partition), 0, 0)
                            .handle((rewound, failure) -> Refused.codeOf(Causes.of(failure)))
                            .toCompletableFuture()
                            .join())
                    .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
        }
    }
}
