package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.MissingReplicas;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Decides whether the partitions that a failover writes to have enough in-sync replicas, now and after the loss of one node. */
final class FailoverReplicas {
    private FailoverReplicas() {}

    /** @param silent nodes that do not respond; they stay in the ISR until their sessions expire */
    static List<MirrorFinding> check(
            ClusterImage image, FullDisks disks, Set<Integer> silent, String mirror, Predicate<String> selected) {
        List<String> unavailable = new ArrayList<>();
        List<String> blocked = new ArrayList<>();
        List<PartitionImage> waiting = new ArrayList<>();
        List<String> full = new ArrayList<>();
        List<String> degraded = new ArrayList<>();
        List<String> withoutSpare = new ArrayList<>();
        for (TopicImage topic : image.topics().values()) {
            boolean needed = OwnTopics.holdsState(topic.name())
                    || (mirror.equals(topic.mirror())
                            && topic.role().isWrittenByMirror()
                            && selected.test(topic.name()));
            ReplicationPolicy policy = needed ? image.policy(topic) : null;
            for (int number = 0; needed && number < topic.partitions(); number++) {
                PartitionImage partition = topic.partition(number);
                long responding = partition.isr().stream()
                        .filter(replica -> !silent.contains(replica))
                        .count();
                if (partition.isr().size() >= policy.minIsr(partition)
                        && (responding < policy.minIsr(partition) || partition.leader() == PartitionImage.NO_LEADER)) {
                    unavailable.add(topic.name() + "-" + number);
                }
                if (policy.lacksSpare(partition.replicationFactor(), image.brokers())) {
                    withoutSpare.add(topic.name() + "-" + number);
                }
                if (partition.isr().size() < partition.replicationFactor()) {
                    PartitionId id = new PartitionId(topic.id(), number);
                    boolean onFullDisk = partition.replicas().stream()
                            .anyMatch(replica -> !partition.isr().contains(replica) && disks.isFull(replica, id));
                    (partition.isr().size() >= policy.minIsr(partition) ? degraded : onFullDisk ? full : blocked)
                            .add(topic.name() + "-" + number);
                    if (partition.isr().size() < policy.minIsr(partition) && !onFullDisk) {
                        waiting.add(partition);
                    }
                }
            }
        }
        List<MirrorFinding> findings = new ArrayList<>();
        String steps = MissingReplicas.remedy(waiting, image.brokers());
        add(findings, Severity.ERROR, StatusCode.BELOW_MIN_ISR.of("steps", steps), blocked);
        add(findings, Severity.ERROR, StatusCode.ISR_DISKS_FULL.of(), full);
        add(findings, Severity.ERROR, StatusCode.REPLICAS_UNAVAILABLE.of(), unavailable);
        add(findings, Severity.WARNING, StatusCode.UNDER_REPLICATED.of(), degraded);
        add(findings, Severity.WARNING, StatusCode.NO_SPARE_REPLICA.of(), withoutSpare);
        return findings;
    }

    /** The coordinators' topics are created on first use, which may be after the failover. */
    static List<MirrorFinding> checkUncreated(ClusterImage image, List<InspectionHandler.LazyTopic> topics) {
        List<MirrorFinding> findings = new ArrayList<>();
        Brokers brokers = image.brokers();
        for (InspectionHandler.LazyTopic topic : topics) {
            if (image.topics().containsKey(topic.name())) {
                continue;
            }
            ReplicationPolicy policy = ReplicationPolicy.of(topic.name(), Map.of(), brokers, image.brokerConfigs());
            if (policy.lacksSpare(
                    Math.min(topic.replicationFactor(), brokers.all().size()), brokers)) {
                findings.add(FindingKind.REPLICAS.of(
                        Severity.WARNING,
                        StatusCode.NO_SPARE_INTERNAL_REPLICA.of("topic", topic.name(), "config", topic.config())));
            }
        }
        return findings;
    }

    private static void add(List<MirrorFinding> findings, Severity severity, Notice notice, List<String> names) {
        if (!names.isEmpty()) {
            findings.add(FindingKind.REPLICAS.of(severity, notice.with(Notice.SUBJECTS, Texts.some(names))));
        }
    }
}
