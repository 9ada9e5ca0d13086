package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.upload.UploadCalls;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.Texts;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which heads a point has, and which partitions are behind. It starts from the heads of step 1 and adds every accepted update. The
 * point thus references all that the metadata still can, which the collection relies on.
 */
final class PointDraft {
    private static final int CAUSES_MAX = 8;
    private static final Notice CHANGED = StatusCode.BACKUP_TOPIC_CHANGED.of();

    private final ClusterImage image;
    private final ClusterImage marked;
    private final Map<PartitionId, BucketHead> heads;
    private final Map<PartitionId, Notice> behind = new TreeMap<>();
    private final Set<PartitionId> reached = new HashSet<>();

    /**
     * @param image of step 1
     * @param marked after step 3
     */
    PointDraft(ClusterImage image, ClusterImage marked) {
        this.image = image;
        this.marked = marked;
        this.heads = new HashMap<>(image.bucket().heads());
        // The internal topics may already mention a partition that the point lacks.
        Stream.concat(partitions(image), partitions(marked))
                .filter(id -> !isUnchanged(id))
                .forEach(id -> behind.put(id, CHANGED));
    }

    private static Stream<PartitionId> partitions(ClusterImage of) {
        return of.topics().values().stream().flatMap(topic -> IntStream.range(0, topic.partitions())
                .mapToObj(number -> new PartitionId(topic.id(), number)));
    }

    private boolean isUnchanged(PartitionId id) {
        if (image.partition(id).isEmpty() || marked.partition(id).isEmpty()) {
            return false;
        }
        TopicImage before = image.topic(id.topicId()).orElseThrow();
        TopicImage after = marked.topic(id.topicId()).orElseThrow();
        PartitionImage was = before.partition(id.partition());
        PartitionImage now = after.partition(id.partition());
        return before.incarnation() == after.incarnation()
                && before.role().equals(after.role())
                && before.desiredIndex() == after.desiredIndex()
                && before.forwardingIndex() == after.forwardingIndex()
                && before.configs().equals(after.configs())
                && was.leaderEpoch() == now.leaderEpoch()
                && was.mirroring().readOnly() == now.mirroring().readOnly()
                && was.mirroring().copiesBack() == now.mirroring().copiesBack();
    }

    boolean isComplete() {
        return behind.isEmpty();
    }

    void uploaded(int node, UploadCalls.Uploaded result) {
        result.reached().stream().filter(id -> leads(node, id)).forEach(reached::add);
        for (UploadCalls.Behind group : result.behind()) {
            Notice cause = new Notice(group.code(), group.values()).with(Notice.NODE, node);
            group.partitions().stream().filter(id -> leads(node, id)).forEach(id -> behind.putIfAbsent(id, cause));
        }
    }

    boolean leads(int node, PartitionId id) {
        return image.partition(id).filter(partition -> partition.ledBy(node)).isPresent();
    }

    /** @param after the image that the record of these updates has produced */
    void committed(List<HeadUpdate> updates, ClusterImage after) {
        for (HeadUpdate update : updates) {
            PartitionId id = update.partition();
            BucketHead head = after.bucket().head(id);
            boolean accepted = head.revision() == after.index();
            if (accepted) {
                heads.put(id, head);
            }
            if (!accepted || update.head().revision() != image.bucket().head(id).revision()) {
                behind.putIfAbsent(id, CHANGED);
            }
        }
    }

    /**
     * Names the remaining partitions that no leader has vouched for.
     *
     * @param failures by broker
     */
    void finish(BucketState committed, Map<Integer, Notice> failures) {
        Notice leaderless = StatusCode.BACKUP_NO_LEADER.of();
        partitions(image).forEach(id -> {
            if (!reached.contains(id)
                    || committed.head(id).revision()
                            != heads.getOrDefault(id, BucketHead.NONE).revision()) {
                int leader = image.partition(id).orElseThrow().leader();
                behind.putIfAbsent(
                        id, image.brokers().isActive(leader) ? failures.getOrDefault(leader, CHANGED) : leaderless);
            }
        });
    }

    Point point(PointKey key, long floor, PointState.Sealed state, Map<String, String> settings) {
        Map<PartitionId, String> codes = new HashMap<>();
        behind.forEach((id, cause) -> codes.put(id, cause.code()));
        return new Point(key, floor, heads, codes, state.metadata(), state.secrets(), settings);
    }

    /** The causes that affect most partitions, with their names. It includes the failures of brokers that lead none. */
    List<Notice> causes(Collection<Notice> failures) {
        Map<Notice, List<String>> names = new LinkedHashMap<>();
        failures.forEach(cause -> names.put(cause, new ArrayList<>()));
        behind.forEach((id, cause) -> names.computeIfAbsent(cause, any -> new ArrayList<>())
                .add(image.topic(id.topicId())
                                .or(() -> marked.topic(id.topicId()))
                                .orElseThrow()
                                .name() + "-" + id.partition()));
        return names.entrySet().stream()
                .sorted(Comparator.comparingInt(each -> -each.getValue().size()))
                .limit(CAUSES_MAX)
                .map(each -> each.getKey()
                        .with(Notice.SUBJECTS, each.getValue().isEmpty() ? null : Texts.some(each.getValue())))
                .toList();
    }
}
