package io.kagami.broker.server.coordinators;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.log.Appended;
import io.kagami.log.LogName;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.Uuid;

/** What a coordinator needs of a partition; {@link #asPartition} refuses everything else. */
abstract class PartitionStub {
    private final TopicImage topic;
    private final LogName name;
    private final PartitionLog log;
    private final Executor loop;

    PartitionStub(TopicImage topic, LogName name, PartitionLog log, Executor loop) {
        this.topic = topic;
        this.name = name;
        this.log = log;
        this.loop = loop;
    }

    abstract CompletableFuture<Appended> append(ByteBuffer batches);

    Partition asPartition() {
        return (Partition) Proxy.newProxyInstance(
                Partition.class.getClassLoader(),
                new Class<?>[] {Partition.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "topic" -> name.topic();
                    case "topicId" -> id();
                    case "partition" -> name.partition();
                    case "view" -> view();
                    case "loop" -> loop;
                    case "renewals", "leaderEpoch", "tenure" -> 0;
                    case "underMinIsr" -> false;
                    case "committed" -> CompletableFuture.completedFuture(null);
                    case "mode" -> Partition.Mode.WRITABLE;
                    case "producers" ->
                        CompletableFuture.completedFuture(
                                List.copyOf(log.producers().entries()));
                    case "append", "appendBumpedMarker" -> append((ByteBuffer) arguments[0]);
                    case "force" -> {
                        log.force();
                        yield CompletableFuture.completedFuture(null);
                    }
                    case "toString" -> name.toString();
                    case "readable" -> true;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    private Uuid id() {
        return topic.id();
    }

    private LogView view() {
        return log.view();
    }
}
