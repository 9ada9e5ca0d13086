package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** Finds all rights that the undo of one topic lacks on the source, so that one change of the ACLs is enough. Used on the mirror's loop only. */
record UndoRights(PushPeers peers, TopicCopy copy, Topic topic) {
    private static final List<AclOperation> ON_TOPIC = List.of(
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.DELETE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    private List<AclOperation> missingOnTopic() {
        return ON_TOPIC.stream().filter(operation -> !topic.allows(operation)).toList();
    }

    /** Whether the topic's description alone shows no missing right. The right to create it can also be one on the cluster. */
    boolean seemComplete() {
        return missingOnTopic().isEmpty() && (topic.exists() || topic.allows(AclOperation.CREATE));
    }

    /** Fails with a {@link Halt} that names them. */
    CompletableFuture<Void> require() {
        CompletableFuture<Boolean> creates =
                peers.topics().mayCreate(topic, copy.topic().partitions());
        CompletableFuture<Boolean> marks = peers.topics().mayWriteMarkers(copy.name());
        CompletableFuture<List<String>> groups = new HandoverGroups(peers, List.of(copy.name()))
                .denied()
                .thenCombine(
                        peers.deniedGroups(copy.keptGroups().stream()
                                .filter(peers.mirror().config().syncs().groups()::matches)
                                .toList()),
                        (present, kept) -> Stream.concat(present.stream(), kept.stream())
                                .distinct()
                                .sorted()
                                .toList());
        CompletableFuture<Boolean> seesCleaner = peers.mirror().compacted(copy.overrides())
                ? peers.topics().mayDescribeBroker(topic.controller())
                : completedFuture(true);
        return CompletableFuture.allOf(creates, marks, groups, seesCleaner).thenRun(() -> {
            List<AclOperation> onTopic = new ArrayList<>(missingOnTopic());
            if (!creates.join()) {
                onTopic.add(AclOperation.CREATE);
            }
            // Only a topic with gaps needs to see the cleaner, which the push's own check finds out.
            if (onTopic.isEmpty() && marks.join() && groups.join().isEmpty()) {
                return;
            }
            List<String> onCluster = new ArrayList<>();
            if (!marks.join()) {
                onCluster.add("ALTER (before Kafka 3.8, CLUSTER_ACTION)");
            }
            if (!seesCleaner.join()) {
                onCluster.add(AclOperation.DESCRIBE_CONFIGS.name());
            }
            throw new Halt(StatusCode.UNDO_DENIED
                    .of()
                    .with(
                            "onTopic",
                            onTopic.isEmpty()
                                    ? null
                                    : onTopic.stream().map(AclOperation::name).collect(Collectors.joining(", ")))
                    .with("groups", groups.join().isEmpty() ? null : Texts.named(groups.join(), Printable::of))
                    .with("onCluster", onCluster.isEmpty() ? null : String.join(", ", onCluster)));
        });
    }
}
