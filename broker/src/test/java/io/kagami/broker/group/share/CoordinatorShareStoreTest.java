package io.kagami.broker.group.share;

import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.server.coordinators.GroupApis;
import io.kagami.mirror.core.PartitionName;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorShareStoreTest {
    private StorageNode node;
    private GroupApis apis;

    @AfterEach
    void stop() {
        apis.close();
        node.close();
    }

    @Test
    void onlyTheCurrentLeaderOfAPartitionExchangesItsState(@TempDir Path directory) {
        node = new StorageNode(directory);
        node.createTopic("t", PARTITION.topicId(), null);
        node.createTopic(OffsetsTopic.NAME, new Uuid(2, 2), null);
        apis = GroupApis.start(
                node.cluster,
                node.partitions,
                new NoPeers(),
                node.context.calls(),
                TestNodes.groups(listener -> null, GroupLimits.DEFAULT, 1, 0),
                TestNodes.TRANSACTIONS,
                TestNodes.clocks(InstantSource.system()));
        int tenure = node.partitions.get("t", 0).orElseThrow().tenure();

        await().pollInterval(Duration.ofMillis(5)).until(() -> isHandled(1, tenure, 0));
        assertThat(isHandled(2, tenure, 0)).isFalse();
        assertThat(isHandled(1, tenure - 1, 0)).isFalse();
        assertThat(isHandled(1, tenure + 1, 0)).isFalse();
        assertThat(isHandled(1, tenure, 1)).isFalse();
    }

    private boolean isHandled(int leader, int tenure, int partition) {
        PartitionName at = new PartitionName("t", partition);
        ShareStore.Write write =
                new ShareStore.Write(PARTITION.topicId(), tenure, new ShareOffsets.Exchange(at, null, null));
        return get(new CoordinatorShareStore(1, apis.groups(), node.partitions, 500)
                        .exchange(leader, "g", List.of(write)))
                .containsKey(at);
    }
}
