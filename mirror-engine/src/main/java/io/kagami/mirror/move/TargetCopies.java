package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** Tells whether a topic of the target is still just the move's copy. Nothing else may be deleted, or continued. */
record TargetCopies(MoveContext move) {
    /** After a crash, the node first waits for writes that may still be under way. */
    private static final long CONFIRM_MS = 45_000;

    /** Stores the IDs of the topics whose push has begun. */
    void onPushed(List<String> names) {
        ClusterMetadata onSource = move.source().existing(names);
        move.target().existing(names).topics().forEach((name, topic) -> {
            if (onSource.topics().containsKey(name)) {
                move.stored()
                        .topics()
                        .computeIfPresent(
                                name,
                                (same, before) -> before.with(new Written(
                                        onSource.topics().get(name).topicId(), topic.topicId(), List.of())));
            }
        });
        move.store();
    }

    /** Stores the end offsets of topics that were just {@link #own}, because the node forgets them when their push ends. */
    void onEnded(List<String> names) {
        ClusterMetadata metadata = move.target().existing(names);
        Map<String, List<Long>> ends = move.target().offsets(metadata, OffsetQuery.HIGH_WATERMARK);
        ends.forEach((name, offsets) -> move.stored()
                .topics()
                .computeIfPresent(
                        name,
                        (same, before) -> before.with(new Written(
                                before.written().sourceId(),
                                metadata.topics().get(name).topicId(),
                                offsets))));
        move.store();
    }

    /** Those of the topics in which the target has no record but those of this move. */
    List<String> own(Collection<String> names) {
        if (names.isEmpty()) {
            return List.of();
        }
        ClusterMetadata metadata = move.target().existing(names);
        Map<String, List<Long>> ends = move.target().offsets(metadata, OffsetQuery.HIGH_WATERMARK);
        Map<String, Optional<Boolean>> verdicts = new HashMap<>();
        Pauses.until(CONFIRM_MS, () -> {
            Map<String, Relay.Topic> topics = move.relay().topics();
            Map<String, Receipt> receipts = names.stream()
                            .anyMatch(name -> topics.getOrDefault(name, Relay.Topic.ABSENT)
                                    .isHandedOver())
                    ? move.relay().receipts()
                    : Map.of();
            ends.forEach((name, offsets) -> verdicts.put(
                    name,
                    isOwn(
                            metadata.topics().get(name).topicId(),
                            offsets,
                            move.stored().topics().get(name).written(),
                            topics.getOrDefault(name, Relay.Topic.ABSENT),
                            receipts.get(name))));
            return verdicts.values().stream().allMatch(Optional::isPresent);
        });
        return names.stream()
                .filter(name -> verdicts.getOrDefault(name, Optional.of(true)).orElse(false))
                .toList();
    }

    /**
     * Empty while the node has yet to compare the target's log.
     *
     * @param receipt null if it has none
     */
    static Optional<Boolean> isOwn(Uuid id, List<Long> ends, Written written, Relay.Topic topic, Receipt receipt) {
        if (written.isAll(id, ends)) {
            return Optional.of(true);
        } else if (!topic.isPushed()
                || Written.differ(written.targetId(), id)
                || topic.failures().stream().anyMatch(Findings::isOfTarget)) {
            return Optional.of(false);
        } else if (topic.isHandedOver()) {
            // The receipt can have a partition that the source got during the handover, and the target lacks.
            return Optional.of(receipt != null
                    && ends.equals(receipt.partitions().stream()
                            .filter(part -> part.partition() < ends.size() || part.endOffset() > 0)
                            .map(Receipt.PartitionReceipt::endOffset)
                            .toList()));
        }
        // The node compares the target's log only once it has reached the source's, which it never will if that is
        // lost.
        boolean sourceLost = topic.failures().stream()
                .anyMatch(failure -> failure.is(StatusCode.TOPIC_DELETED) || Findings.isOfSource(failure));
        boolean trustsStored = sourceLost && written.targetId().equals(id);
        Map<Integer, Long> confirmed = new HashMap<>();
        topic.pushed().stream()
                .filter(part -> trustsStored || !PushState.CHECKING.name().equals(part.state()))
                .forEach(part -> confirmed.put(part.partition(), Math.max(0, part.sourceOffset())));
        boolean covered = IntStream.range(0, ends.size())
                .allMatch(number -> ends.get(number) <= confirmed.getOrDefault(number, 0L));
        boolean failed = topic.pushed().stream().anyMatch(part -> part.error() != null && part.retryAttempt() < 0);
        return covered || failed || sourceLost ? Optional.of(covered) : Optional.empty();
    }

    /** Those of the topics in which the node has found the records of somebody else, who may be a later move. It has looked by the end of {@link #own}. */
    static List<String> writtenByOthers(List<String> names, Map<String, Relay.Topic> topics) {
        return names.stream()
                .filter(name -> topics.getOrDefault(name, Relay.Topic.ABSENT).failures().stream()
                        .anyMatch(failure ->
                                failure.is(StatusCode.PUSH_FOREIGN_WRITE) || failure.is(StatusCode.PUSH_DIFFERS)))
                .toList();
    }

    /** The refusals for the topics that a moved group reads on the target. Without their copy it would stall, or lose its offsets. */
    List<Finding> readers(List<String> names) {
        if (names.stream().noneMatch(name -> move.stored().topics().get(name).read())) {
            return List.of();
        }
        StoredMove stored = move.stored();
        GroupReader.Listing all = GroupReader.read(move.target().wire(), group -> true);
        List<Finding> refusals = new ArrayList<>();
        for (String name : names) {
            // The target of a continued topic still has the offsets of the groups that have left it.
            List<String> groups = all.within(List.of(name)).entrySet().stream()
                    .filter(group -> stored.resumed().containsKey(name)
                            ? !group.getValue().active().isEmpty()
                                    || stored.opposite().hasStayed(group.getKey())
                            : stored.movesByItself(group.getKey()) && !stored.hasReturned(group.getKey()))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!groups.isEmpty()) {
                refusals.add(Code.APPLICATION_SPLIT.of(
                        name,
                        "the groups " + Printable.list(groups, Printable::of, 10)
                                + " read the topic on the target. Move them to the source first, with "
                                + move.reversed().finishOption() + " --groups"));
            }
        }
        return List.copyOf(refusals);
    }

    /** The refusals for the topics in which the target may have a record that the source lacks. */
    List<Finding> lastCopies(List<String> names) {
        Set<String> own = Set.copyOf(own(names));
        Map<String, Relay.Topic> topics = move.relay().topics();
        ClusterMetadata onSource = move.source().existing(names);
        Map<String, Logs> sources = logs(move.source(), onSource);
        List<Finding> refusals = new ArrayList<>(readers(names));
        logs(move.target(), move.target().existing(names)).forEach((name, target) -> {
            Relay.Topic topic = topics.getOrDefault(name, Relay.Topic.ABSENT);
            if (!own.contains(name)) {
                refusals.add(
                        refusal(name, "the target's topic has records that this move is not known to have written"));
            } else if (!target.isEmpty()
                    && (!sources.containsKey(name)
                            || Written.differ(
                                    move.stored().topics().get(name).written().sourceId(),
                                    onSource.topics().get(name).topicId())
                            || topic.failures().stream().anyMatch(Findings::isOfSource)
                            || target.exceeds(sources.get(name), topic.isPushed() && !topic.isHandedOver()))) {
                refusals.add(refusal(name, "the source no longer has all the records that were copied"));
            }
        });
        return refusals;
    }

    private static Finding refusal(String topic, String reason) {
        return Code.TARGET_TOPIC_USED.of(topic, reason + ", so it was not deleted", Fix.SAVE_AND_START_OVER);
    }

    /** The offsets of a topic, by partition. */
    record Logs(List<Long> starts, List<Long> ends) {
        boolean isEmpty() {
            return starts.equals(ends);
        }

        /** @param follows whether the move is about to delete here what the source has deleted */
        boolean exceeds(Logs source, boolean follows) {
            return IntStream.range(0, ends.size())
                    .filter(number -> starts.get(number) < ends.get(number))
                    .anyMatch(number -> number >= source.ends.size()
                            || ends.get(number) > source.ends.get(number)
                            || (!follows && starts.get(number) < source.starts.get(number)));
        }
    }

    private static Map<String, Logs> logs(Side side, ClusterMetadata metadata) {
        Map<String, List<Long>> starts = side.offsets(metadata, OffsetQuery.LOG_START);
        Map<String, Logs> logs = new TreeMap<>();
        side.offsets(metadata, OffsetQuery.HIGH_WATERMARK)
                .forEach((name, ends) -> logs.put(name, new Logs(starts.get(name), ends)));
        return logs;
    }
}
