package io.kagami.broker.monitoring.status;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** Descriptions of the mirror "prod" for tests. */
final class Described {
    static final MirrorHealth CONNECTED = health(StatusCode.CONNECTED.of());

    private Described() {}

    static MirrorHealth health(Notice source, Notice... notes) {
        return new MirrorHealth(source, List.of(notes), List.of());
    }

    static MirrorDescription mirror(MirrorHealth health, MirrorTopicDescription... topics) {
        return mirror(health, List.of(), topics);
    }

    static MirrorDescription mirror(MirrorHealth health, List<MirrorSync> syncs, MirrorTopicDescription... topics) {
        return new MirrorDescription(
                "prod",
                (short) 0,
                null,
                "id",
                "source:9092",
                health.text(),
                List.of(topics),
                syncs,
                20,
                List.of(),
                null,
                health,
                List.of(),
                List.of());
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

    static MirrorTopicDescription failed(String name, Notice error) {
        return topic(name, List.of(partition(0, "FAILED", -1, error)));
    }

    private static MirrorTopicDescription topic(String name, List<MirrorPartitionDescription> partitions) {
        return new MirrorTopicDescription(name, Uuid.ONE_UUID, "MIRRORING", List.of(), partitions);
    }

    private static MirrorPartitionDescription partition(int number, String state, long lag, Notice error) {
        long lagMs = lag < 0 ? -1 : lag * 1000;
        return new MirrorPartitionDescription(
                number,
                state,
                0,
                0,
                0,
                0,
                lag,
                lag,
                lagMs,
                0,
                0,
                -1,
                error == null ? null : error.text(),
                null,
                error,
                List.of());
    }

    static ForwardedTopic forwarded(String name, Notice... notes) {
        return new ForwardedTopic(name, "FORWARDING", 0, 0, List.of(), List.of(), List.of(), List.of(notes));
    }
}
