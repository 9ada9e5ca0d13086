package io.kagami.broker.status;

import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** Descriptions of the mirror "prod" for tests. */
final class Described {
    private Described() {}

    static MirrorDescription mirror(String sourceStatus, MirrorTopicDescription... topics) {
        return mirror(sourceStatus, List.of(), topics);
    }

    static MirrorDescription mirror(String sourceStatus, List<MirrorSync> syncs, MirrorTopicDescription... topics) {
        return new MirrorDescription(
                "prod", (short) 0, null, "id", "source:9092", sourceStatus, List.of(topics), syncs, 20, List.of());
    }

    /** @param partitions each as {@code STATE:lag}, separated by spaces */
    static MirrorTopicDescription topic(String name, String partitions) {
        List<MirrorPartitionDescription> all = new ArrayList<>();
        for (String each : partitions.split(" ")) {
            String[] parts = each.split(":");
            all.add(partition(all.size(), parts[0], Long.parseLong(parts[1]), null));
        }
        return topic(name, all);
    }

    static MirrorTopicDescription failed(String name, String error) {
        return topic(name, List.of(partition(0, "FAILED", -1, error)));
    }

    private static MirrorTopicDescription topic(String name, List<MirrorPartitionDescription> partitions) {
        return new MirrorTopicDescription(name, Uuid.ONE_UUID, "MIRRORING", List.of(), partitions);
    }

    private static MirrorPartitionDescription partition(int number, String state, long lag, String error) {
        long lagMs = lag < 0 ? -1 : lag * 1000;
        return new MirrorPartitionDescription(number, state, 0, 0, 0, 0, lag, lag, lagMs, 0, 0, -1, error);
    }
}
