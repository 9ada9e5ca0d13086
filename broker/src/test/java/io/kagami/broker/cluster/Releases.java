package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.ReplicationChange.MirrorsReleased;
import io.kagami.broker.core.cluster.ReplicationChange.Release;
import io.kagami.broker.core.cluster.TopicImage;
import java.util.stream.IntStream;

/** Ends the stop of a mirror topic without an engine. */
public final class Releases {
    public static final long AT_MS = 4_242;

    private Releases() {}

    public static void of(Cluster cluster, String name) {
        TopicImage topic = cluster.image().topics().get(name);
        cluster.propose(new MirrorsReleased(IntStream.range(0, topic.partitions())
                        .mapToObj(number -> new Release(
                                new PartitionId(topic.id(), number),
                                topic.partition(number).electedEpoch(),
                                topic.desiredIndex(),
                                AT_MS))
                        .toList()))
                .toCompletableFuture()
                .join();
    }
}
