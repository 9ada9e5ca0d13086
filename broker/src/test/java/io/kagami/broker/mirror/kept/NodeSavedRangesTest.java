package io.kagami.broker.mirror.kept;

import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.protocol.records.PinnedRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeSavedRangesTest {
    private static final String PIN = Points.keptPinName("a");

    private final MemoryStore bucket = new MemoryStore();

    @TempDir
    Path directory;

    private String file(int toOffset, String pin) throws IOException {
        Path file = Files.createDirectories(directory.resolve("data/salvage/t-0"))
                .resolve(new Uuid(1, 1) + "-0-" + toOffset + ".batches");
        return Files.write(file, Utils.toArray(new PinnedRange(pin, 0, toOffset, 1).header()))
                .toString();
    }

    @Test
    void aPinEndsWithTheLastFileThatNamesIt() throws IOException {
        bucket.put(new Points.Pin(PIN, new PointKey("own", 1, 1, 1, true), 0).path(), List.of());
        try (StorageNode node = new StorageNode(directory);
                OffloadedRanges pins = new OffloadedRanges(bucket, node.cluster::image, node.logs);
                NodeKeptRanges kept = new NodeKeptRanges(node.context, node.logs, Optional.of(pins))) {
            get(node.cluster.propose(
                    new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "own", 0, List.of()))));
            String first = file(2, PIN);
            String second = file(4, PIN);
            String other = file(6, Points.keptPinName("b"));
            Path outside = Files.createFile(directory.resolve(Path.of(first).getFileName()));

            assertThat(errorOf(kept.port().remove(1, outside.toString()))).isEqualTo(Errors.INVALID_REQUEST);
            get(kept.port().remove(1, first));
            assertThat(bucket.objects).hasSize(1);
            get(kept.port().remove(1, second));

            assertThat(bucket.objects).isEmpty();
            assertThat(Stream.of(first, second, other).filter(path -> Files.exists(Path.of(path))))
                    .containsExactly(other);
        }
    }
}
