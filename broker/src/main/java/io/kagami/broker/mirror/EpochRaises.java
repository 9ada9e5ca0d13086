package io.kagami.broker.mirror;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRules;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Raises leader epochs in the metadata log, together: while one change is on its way further raises gather and become the next one. So
 * stopping thousands of partitions costs a few changes. Thread-safe; at most one entry per partition waits.
 */
final class EpochRaises {
    private record At(Uuid topicId, int partition) {}

    /** @param futures of all who asked for this partition */
    private record Wanted(int epoch, List<CompletableFuture<Void>> futures) {}

    private final Cluster cluster;
    private final Map<At, Wanted> gathered = new LinkedHashMap<>();
    private boolean underWay;

    EpochRaises(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Completes when the metadata says at least {@code epoch}; fails with {@link Refused} when the partition is gone. */
    CompletionStage<Void> raise(Uuid topicId, int partition, int epoch) {
        CompletableFuture<Void> future = new CompletableFuture<>();
        At at = new At(topicId, partition);
        if (known(cluster.image(), at, epoch)) {
            future.complete(null);
            return future;
        }
        synchronized (this) {
            Wanted before = gathered.get(at);
            List<CompletableFuture<Void>> futures = before == null ? new ArrayList<>() : before.futures();
            futures.add(future);
            gathered.put(at, new Wanted(before == null ? epoch : Math.max(before.epoch(), epoch), futures));
        }
        next();
        return future;
    }

    private static boolean known(ClusterImage image, At at, int epoch) {
        TopicImage topic = image.topic(at.topicId()).orElse(null);
        return topic != null
                && at.partition() < topic.partitions()
                && topic.leaderEpochs().get(at.partition()) >= epoch;
    }

    private void next() {
        Map<At, Wanted> together = new LinkedHashMap<>();
        synchronized (this) {
            if (underWay || gathered.isEmpty()) {
                return;
            }
            underWay = true;
            Iterator<Map.Entry<At, Wanted>> it = gathered.entrySet().iterator();
            while (it.hasNext() && together.size() < ClusterRules.RAISES_MAX) {
                Map.Entry<At, Wanted> entry = it.next();
                together.put(entry.getKey(), entry.getValue());
                it.remove();
            }
        }
        List<LeaderEpochRaised> raises = new ArrayList<>();
        together.forEach(
                (at, wanted) -> raises.add(new LeaderEpochRaised(at.topicId(), at.partition(), wanted.epoch())));
        cluster.raiseLeaderEpochs(raises).whenComplete((image, failure) -> {
            synchronized (this) {
                underWay = false;
            }
            next(); // the next change is on its way while those of this one go on
            together.forEach((at, wanted) -> wanted.futures().forEach(future -> answer(future, at, image, failure)));
        });
    }

    private static void answer(CompletableFuture<Void> future, At at, ClusterImage image, Throwable failure) {
        if (failure != null) {
            future.completeExceptionally(Causes.of(failure));
        } else if (!known(image, at, 0)) {
            future.completeExceptionally(new Refused(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                    "Partition " + at.partition() + " of the topic " + at.topicId() + " no longer exists."));
        } else {
            future.complete(null);
        }
    }
}
