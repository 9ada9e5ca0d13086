package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.fetch.HighWatermarks;
import io.kagami.log.LogView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads the offsets and sizes of this broker's partitions. Thread-safe; nothing blocks. */
final class PartitionMeters implements HighWatermarks {
    private final Partitions partitions;

    PartitionMeters(Partitions partitions) {
        this.partitions = partitions;
    }

    @Override
    public CompletionStage<Map<Key, Long>> read(List<Key> keys) {
        Map<Key, Long> found = new HashMap<>();
        for (Key key : keys) {
            partitions
                    .get(key.topicId(), key.partition())
                    .filter(leader -> leader.readable() && leader.watermarksAreCurrent())
                    .ifPresent(leader -> found.put(key, leader.highWatermark()));
        }
        return CompletableFuture.completedFuture(found);
    }

    /** Adds the series of each readable partition that this broker leads. */
    void collect(Samples samples) {
        for (Partition each : partitions.all()) {
            if (each.readable()
                    && partitions.get(each.topicId(), each.partition()).isPresent()) {
                LogView view = each.view();
                String[] labels = {"partition", Integer.toString(each.partition()), "topic", each.topic()};
                samples.add("kagami_partition_log_start_offset", (double) view.startOffset(), labels);
                samples.add(
                        "kagami_partition_high_watermark",
                        each.watermarksAreCurrent() ? (double) each.highWatermark() : Double.NaN,
                        labels);
                samples.add("kagami_partition_size_bytes", (double) view.localSizeInBytes(), labels);
                if (!view.evicted().isEmpty()) {
                    samples.add(
                            "kagami_partition_evicted_bytes",
                            (double) view.evicted().sizeInBytes(),
                            labels);
                }
            }
        }
    }
}
