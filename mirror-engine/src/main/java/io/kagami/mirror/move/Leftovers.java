package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/** Finds what has happened to finished topics and moved groups since their switch. It judges by the last reading of the source. */
record Leftovers(MoveContext move, SourceReader source) {
    /** The offsets that the source has got since. In a topic that was recreated there, those are all. */
    long lateOffsets(String name, List<Long> finishedEnds) {
        if (move.stored().isCopiedBack(name)) {
            // CopyBackCheck finds the records of others.
            return 0;
        }
        List<Long> ends = Side.byTopic(source.watch().ends(List.of(name))).getOrDefault(name, List.of());
        return isRecreated(name, finishedEnds) ? excess(List.of(), ends) : excess(finishedEnds, ends);
    }

    /** Those up to which both clusters have the same records. */
    List<Long> commonEnds(Receipt receipt) {
        StoredMove.Topic topic = move.stored().topics().get(receipt.topic());
        return topic.stage() == Stage.FINISHED && !topic.finishedEnds().isEmpty()
                ? topic.finishedEnds()
                : receipt.endOffsets();
    }

    /** A cluster without topic IDs shows it only by a shorter log. */
    boolean isRecreated(String name, List<Long> finishedEnds) {
        List<Long> ends = Side.byTopic(source.watch().ends(List.of(name))).get(name);
        return ends != null
                && (Written.differ(move.stored().topics().get(name).written().sourceId(), source.id(name))
                        || excess(ends, finishedEnds) > 0);
    }

    /** The offsets that lie beyond the earlier ends, by partition. */
    static long excess(List<Long> earlier, List<Long> ends) {
        return IntStream.range(0, ends.size())
                .mapToLong(partition ->
                        Math.max(0, ends.get(partition) - (partition < earlier.size() ? earlier.get(partition) : 0)))
                .sum();
    }

    static Finding lack(String topic, long lateOffsets) {
        return Code.SOURCE_CHANGED.of(
                topic,
                "the source has received records since the topic was handed to the target, which lacks them (offsets: "
                        + lateOffsets + ")");
    }

    /** Those that no finish has accepted. */
    List<Finding> lateWrites(Collection<String> finished) {
        List<Finding> found = new ArrayList<>();
        for (String name : finished) {
            StoredMove.Topic topic = move.stored().topics().get(name);
            long late = topic.finishedEnds().isEmpty() ? 0 : lateOffsets(name, topic.finishedEnds());
            boolean accepted = topic.losses().containsKey(Code.SOURCE_CHANGED.name());
            if (late > (accepted ? topic.lateOffsets() : 0)) {
                found.add(Code.SOURCE_CHANGED.of(
                        name,
                        lack(name, late).text() + ". Stop its producers on the source, and repeat "
                                + move.finishOption()));
            }
        }
        return found;
    }

    /** The groups that have committed on the source in these finished topics, or anywhere if they have moved by themselves. */
    List<Finding> lateCommits(Collection<String> finished, Predicate<String> wanted) {
        StoredMove stored = move.stored();
        Set<String> known = finished.stream()
                .filter(name -> !stored.topics().get(name).finishedEnds().isEmpty())
                .collect(Collectors.toSet());
        Set<String> oneWay =
                known.stream().filter(name -> !stored.isCopiedBack(name)).collect(Collectors.toSet());
        Set<String> copied = stored.copiedTopics();
        List<Finding> found = new ArrayList<>();
        source.watch().groups().groups().forEach((name, group) -> {
            StoredMove.Group moved = stored.groups().getOrDefault(name, StoredMove.Group.NEW);
            // A return may have died after it had set them.
            Map<TopicPartition, Long> given = stored.opposite()
                    .groups()
                    .getOrDefault(name, StoredMove.Group.NEW)
                    .left();
            // A group that has not moved may read a topic that is copied back.
            group
                    .within(!moved.switched() ? oneWay : stored.hasMovedByItself(name) ? copied : known)
                    .offsets()
                    .entrySet()
                    .stream()
                    .filter(offset -> !offset.getValue().equals(moved.left().get(offset.getKey())))
                    .filter(offset -> !offset.getValue().equals(given.get(offset.getKey())))
                    .map(offset -> offset.getKey().topic())
                    .filter(wanted)
                    .min(Comparator.naturalOrder())
                    .ifPresent(topic -> found.add(Findings.stillOnSource(topic, name)));
        });
        return found;
    }

    /** The topics that the target has lost, whole or at their end. */
    static List<Finding> lostOnTarget(MoveContext move, Collection<String> finished) {
        if (finished.isEmpty()) {
            return List.of();
        }
        ClusterMetadata metadata = move.target().existing(finished);
        Map<TopicPartition, Long> ends = new Offsets(move.target().wire()).ends(metadata);
        return finished.stream()
                .filter(name -> isLost(
                        move.stored().topics().get(name), metadata.topics().get(name), ends))
                .map(name -> new Finding(
                        StatusCode.PUSH_TARGET_REPLACED.name(),
                        name,
                        "the target's topic has been deleted or has lost records since it finished",
                        Fix.SAVE_AND_START_OVER))
                .toList();
    }

    /** @param found null if the target lacks it */
    private static boolean isLost(StoredMove.Topic topic, ClusterMetadata.Topic found, Map<TopicPartition, Long> ends) {
        return found == null
                || Written.differ(topic.written().targetId(), found.topicId())
                || IntStream.range(0, topic.finishedEnds().size())
                        .anyMatch(number -> ends.getOrDefault(new TopicPartition(found.name(), number), Long.MAX_VALUE)
                                < topic.finishedEnds().get(number));
    }
}
