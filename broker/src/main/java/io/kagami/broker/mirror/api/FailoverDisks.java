package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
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
import java.util.Optional;
import java.util.function.Predicate;

/** Decides whether full disks put a failover at risk. */
final class FailoverDisks {
    private FailoverDisks() {}

    /**
     * A full disk is an error if applications could not write after the failover, or if its own writes depend on the last of a disk. Any other is
     * a warning, because the loss of one node can make it so.
     */
    static Optional<MirrorFinding> check(
            ClusterImage image, FullDisks disks, String mirror, Predicate<String> selected) {
        return disks.describe().map(description -> {
            List<String> blocked = new ArrayList<>();
            for (TopicImage topic : image.topics().values()) {
                boolean internal = OwnTopics.holdsState(topic.name());
                boolean mirrored = mirror.equals(topic.mirror()) && topic.mirrored() && selected.test(topic.name());
                for (int number = 0; number < topic.partitions(); number++) {
                    PartitionId id = new PartitionId(topic.id(), number);
                    if (internal ? isExhausted(image, disks, topic, id) : mirrored && disks.blocks(image, id)) {
                        blocked.add(topic.name() + "-" + number);
                    }
                }
            }
            return blocked.isEmpty()
                    ? FindingKind.DISK.of(Severity.WARNING, StatusCode.DISK_FULL.of("disks", description))
                    : FindingKind.DISK.of(
                            Severity.ERROR,
                            StatusCode.REPLICAS_FULL
                                    .of("disks", description)
                                    .with(Notice.SUBJECTS, Texts.some(blocked)));
        });
    }

    private static boolean isExhausted(ClusterImage image, FullDisks disks, TopicImage topic, PartitionId id) {
        PartitionImage partition = topic.partition(id.partition());
        long withRoom = partition.isr().stream()
                .filter(replica -> !disks.isExhausted(replica, id))
                .count();
        return withRoom < partition.isr().size()
                && withRoom < image.policy(topic).minIsr(partition);
    }
}
