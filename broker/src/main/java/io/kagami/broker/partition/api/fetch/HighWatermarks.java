package io.kagami.broker.partition.api.fetch;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The call with which a group coordinator reads high watermarks from a partition leader. */
public interface HighWatermarks {
    record Key(Uuid topicId, int partition) {}

    /** Omits the partitions that the node does not lead, and those whose high watermark is not current after an election. */
    CompletionStage<Map<Key, Long>> read(List<Key> partitions);
}
