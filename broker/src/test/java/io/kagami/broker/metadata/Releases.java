package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange.MirrorsReleased;
import io.kagami.broker.metadata.core.ReplicationChange.Release;
import io.kagami.broker.metadata.core.TopicImage;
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
