package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Compares the source's end offsets of stopped topics with their last mirrored positions. Used on the mirror's loop only. */
public final class SourceGrowth {
    /**
     * @param offsets how many the source has beyond the mirrored ones, including those of added partitions
     * @param unknown why there may be more, or null
     */
    public record Growth(long offsets, String unknown) {
        private Growth plus(Growth other) {
            return new Growth(offsets + other.offsets, unknown != null ? unknown : other.unknown);
        }
    }

    private SourceGrowth() {}

    /**
     * Calls {@code done} once, with an entry for each topic's name. The partitions and leaders are those of the last metadata.
     *
     * @param receipts of the topics' last stops; a value is null while the receipt is not written
     */
    public static void read(
            SourceCluster source, Map<LocalTopic, Receipt> receipts, Consumer<Map<String, Growth>> done) {
        Map<SourceKey, Long> mirrored = new LinkedHashMap<>();
        receipts.forEach((topic, receipt) -> {
            // Nothing was mirrored of a topic that has been recreated, as a producer does after its deletion.
            boolean recreated = !source.same(SourceKey.of(topic, 0));
            int partitions = Math.max(recreated ? 1 : topic.partitions(), source.partitions(topic.name()));
            for (int partition = 0; partition < partitions; partition++) {
                mirrored.put(
                        new SourceKey(topic.name(), source.topicId(topic.name()), partition),
                        recreated ? 0 : mirroredEnd(receipt, partition));
            }
        });
        EndOffsets.read(source, mirrored.keySet(), ends -> {
            Map<String, Growth> byTopic = new TreeMap<>();
            ends.forEach((key, end) -> byTopic.merge(key.topic(), growth(mirrored.get(key), end), Growth::plus));
            done.accept(byTopic);
        });
    }

    private static long mirroredEnd(Receipt receipt, int partition) {
        if (receipt == null) {
            return -1;
        }
        return partition < receipt.partitions().size()
                ? receipt.partitions().get(partition).lastMirroredOffset()
                : 0;
    }

    private static Growth growth(long mirroredEnd, EndOffsets.End end) {
        return mirroredEnd < 0
                ? new Growth(0, "the last mirrored offset is unknown")
                : new Growth(Math.max(0, end.offset() - mirroredEnd), end.error());
    }
}
