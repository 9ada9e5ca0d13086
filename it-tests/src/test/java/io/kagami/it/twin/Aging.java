package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** What happens to a topic in its first weeks on three brokers. Afterwards, each broker leads a part of the partitions. A single broker only restarts. */
final class Aging {
    private static final int REBUILT = 3;

    /** A follower that gains no partition in this time has stopped. {@link ReplicasProbe} reports its partitions. */
    private static final Duration STALL = Duration.ofSeconds(30);

    private final Site site;
    private final List<String> topics;

    Aging(Site site, List<String> topics) {
        this.site = site;
        this.topics = topics;
    }

    void run() throws IOException {
        Canaries.awaitCleaning(site);
        if (site.brokers() < REBUILT) {
            restart(1);
        } else {
            site.stop(REBUILT);
            site.wipe(REBUILT);
            site.start(REBUILT);
            awaitRebuild();
            for (int node = 1; node < REBUILT; node++) {
                restart(node);
            }
        }
        electPreferredLeaders();
        Canaries.awaitCleaning(site);
    }

    private void awaitRebuild() {
        Map<Set<TopicPartition>, Long> seenAtNanos = new HashMap<>();
        Eventually.within(Site.PATIENCE).pollInterval(Duration.ofMillis(500)).until(() -> {
            Set<TopicPartition> lagging = partitions(partition -> !isInSync(partition, REBUILT));
            long sinceNanos = seenAtNanos.computeIfAbsent(lagging, unused -> System.nanoTime());
            return lagging.isEmpty() || System.nanoTime() - sinceNanos > STALL.toNanos();
        });
    }

    private void restart(int node) {
        site.stop(node);
        site.start(node);
        Eventually.within(Site.PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreException(UnknownTopicOrPartitionException.class)
                .alias("the return of broker " + node)
                .until(() -> partitions(partition -> !isInSync(partition, node)).isEmpty());
    }

    private void electPreferredLeaders() {
        Eventually.within(Site.PATIENCE)
                .alias("the election of the preferred leaders")
                .until(() -> {
                    Set<TopicPartition> due =
                            partitions(partition -> !partition.replicas().get(0).equals(partition.leader())
                                    && partition
                                            .isr()
                                            .contains(partition.replicas().get(0)));
                    if (!due.isEmpty()) {
                        // The site's own client would keep asking the former controller, and get an error for each
                        // partition.
                        try (Admin admin = Fill.admin(site.bootstrap())) {
                            Fill.get(admin.electLeaders(ElectionType.PREFERRED, due)
                                    .partitions());
                        }
                    }
                    return due.isEmpty();
                });
    }

    /** True also if the node has no replica of it. */
    private static boolean isInSync(TopicPartitionInfo partition, int node) {
        return partition.isr().stream().anyMatch(replica -> replica.id() == node)
                || partition.replicas().stream().noneMatch(replica -> replica.id() == node);
    }

    private Set<TopicPartition> partitions(Predicate<TopicPartitionInfo> wanted) {
        return site.describe(topics).values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(wanted)
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .collect(Collectors.toSet());
    }
}
