package io.kagami.broker.group.share;

import static io.kagami.broker.Fakes.overriding;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.share.ShareOffsets;
import io.kagami.broker.group.share.core.ShareWindow;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.broker.server.coordinators.GroupApis;
import io.kagami.mirror.core.PartitionName;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareLeaderTest {
    private StorageNode node;
    private GroupApis apis;

    @AfterEach
    void stop() {
        apis.close();
        node.close();
    }

    @BeforeEach
    void start(@TempDir Path directory) {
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
    }

    @Test
    void onlyTheCurrentLeaderOfAPartitionExchangesItsState() {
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

    /** The high watermark is 6. The start offset of a new group shows where its reads end. */
    @ParameterizedTest
    @CsvSource({"read_uncommitted, 4, 2, 6", "read_committed, 4, 2, 2", "read_committed, 4, 5, 4"})
    void aCommittedReadEndsAtAnOpenTransactionOrWhereAFailoverCouldDropRecords(
            String isolation, long stable, long limit, long end) {
        node.append("t", 6);
        get(node.cluster.propose(new ConfigRecord.GroupConfigChanged("g", Map.of("share.isolation.level", isolation))));
        Partition log = overriding(
                Partition.class,
                node.partitions.get("t", 0).orElseThrow(),
                Map.of("watermarks", new Watermarks(6, stable), "committedReadLimit", limit));
        await().pollInterval(Duration.ofMillis(5)).until(() -> isHandled(1, log.tenure(), 0));
        get(apis.groups()
                .hostOf("g")
                .change(
                        ShareOffsets.Result.class,
                        (shard, token, nowMs) -> shard.shareOffsets().alter(token, "g", Map.of(), nowMs)));

        try (ShareLeader leader = new ShareLeader(
                node.cluster,
                overriding(Partitions.class, node.partitions, Map.of("get", Optional.of(log))),
                node.context.calls(),
                apis.groups(),
                GroupSettings.DEFAULT,
                500,
                TestNodes.clocks(InstantSource.system()))) {
            LedShareGroup group = leader.enter("g");
            ShareReader reader = new ShareReader(leader, group, log, true, null);

            long start = await().pollInterval(Duration.ofMillis(5))
                    .until(
                            () -> {
                                reader.ensureStart(0);
                                return group.locked(() -> group.open(log).nextOffset(group.rules()));
                            },
                            offset -> offset != ShareWindow.FULL);

            assertThat(start).isEqualTo(end);
        }
    }
}
