package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.log.disk.CheckedText;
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

    @Test
    void aFlippedDigitVoidsTheWatermarksAndTheCleanShutdown(@TempDir Path directory) throws IOException {
        ReplicationFiles files = new ReplicationFiles(directory);
        Path watermarks =
                Files.writeString(directory.resolve("high-watermarks"), CheckedText.of(new Uuid(7, 1) + " 0 5 5 9\n"));
        Path epoch = directory.resolve("clean-shutdown-epoch");
        files.markCleanShutdown(4);
        assertThat(files.watermarks(ClusterState.EMPTY)).hasSize(1);
        assertThat(files.cleanEpoch()).isEqualTo(4);

        Files.writeString(watermarks, Files.readString(watermarks).replace(" 5 5 ", " 7 5 "));
        Files.writeString(epoch, Files.readString(epoch).replace("\n4", "\n5"));

        assertThat(files.watermarks(ClusterState.EMPTY)).isEmpty();
        assertThat(files.cleanEpoch()).isEqualTo(-1);
    }
}
