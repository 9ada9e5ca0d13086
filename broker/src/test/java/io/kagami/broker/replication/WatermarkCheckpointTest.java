package io.kagami.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.PartitionId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatermarkCheckpointTest {
    @Test
    void aTopicIgnoresWatermarksFromBeforeItsCreationAndKeepsThoseWithoutAnIndex(@TempDir Path directory)
            throws IOException {
        Uuid id = new Uuid(7, 1);
        ClusterImage image = ClusterState.EMPTY
                .apply(10, new TopicCreated("t", id, List.of(0, 0, 0), Map.of(), null, Uuid.ZERO_UUID))
                .state();
        Files.write(directory.resolve("high-watermarks"), List.of(id + " 0 5 5 9", id + " 1 5 5 10", id + " 2 5 5"));

        assertThat(new ReplicationFiles(directory).watermarks(image))
                .containsOnlyKeys(new PartitionId(id, 1), new PartitionId(id, 2));
    }
}
