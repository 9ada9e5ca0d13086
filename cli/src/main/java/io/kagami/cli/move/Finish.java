package io.kagami.cli.move;

import io.kagami.cli.move.Finding.Code;
import io.kagami.cli.move.Finding.Fix;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Hands idle topics over to the target, and then checks on both clusters that nothing was left behind. */
final class Finish {
    /** A drain that has to wait means that the source is in use again, which the next round shows. */
    private static final long DRAIN_MS = 15_000;

    private static final long HANDOVER_MS = 60_000;

    /** These leave the copy running, and may pass. */
    private static final Set<StatusCode> TEMPORARY = EnumSet.of(
            StatusCode.NOT_HANDED_OVER,
            StatusCode.HANDOVER_LAG,
            StatusCode.HANDOVER_CANCELLED,
            StatusCode.HANDOVER_RUNNING,
            StatusCode.HANDOVER_PENDING,
            StatusCode.HANDOVER_AWAITS_TOPIC,
            StatusCode.PUSH_STARTING,
            StatusCode.SUPERSEDED);

    /** @param isRefused whether the operator must act */
    record Attempt(boolean isDone, boolean isRefused, List<Finding> failures) {
        static Attempt later(List<Finding> failures) {
            return new Attempt(false, false, failures);
        }
    }

    /** What applications change. */
    private record Positions(Map<TopicPartition, Long> ends, Map<String, Map<TopicPartition, Long>> offsets) {}

    private final MoveContext move;
    private final SourceReader source;
    private final boolean force;
    private final long timeoutMs;

    /** As they were before the last successful drain, or null. */
    private Positions drained;

    private boolean justDrained;

    /** The topics that this command has handed over. */
    private final Set<String> own = new HashSet<>();

    Finish(MoveContext move, SourceReader source, MoveRequest request) {
        this.move = move;
        this.source = source;
        this.force = request.force();
        this.timeoutMs = request.timeoutMs();
    }

    /** For topics without known users. The drain runs while their idle time passes. */
    Attempt attempt(List<String> topics) {
        Positions before = positions(topics);
        if (!before.equals(drained)) {
            List<Finding> failures =
                    Finding.failures(move.relay().drain(topics, Math.min(DRAIN_MS, timeoutMs)), topics);
            drained = failures.isEmpty() ? before : null;
            justDrained = failures.isEmpty();
            return Attempt.later(failures);
        }
        if (!source.watch().isIdle(topics, !force)) {
            return Attempt.later(List.of());
        }
        List<Finding> members = force ? List.of() : membersOnTarget();
        if (!members.isEmpty()) {
            return Attempt.later(members);
        }
        Set<String> known = source.topics();
        source.readAll();
        if (!positions(topics).equals(drained)
                || !source.watch().isIdle(topics, !force)
                || !known.containsAll(source.topics())) {
            return Attempt.later(List.of());
        }
        move.screen().status("Comparing the rest, and setting the group offsets and configs");
        MirrorResponse response = move.relay().handOver(topics, Math.min(HANDOVER_MS, timeoutMs), force);
        List<Finding> failures = Finding.failures(response, topics);
        if (failures.isEmpty()) {
            own.addAll(topics);
            drained = null;
            move.warn(Finding.warnings(response).stream()
                    .map(warning -> warning.fix() == Fix.FORCE
                            ? new Finding(warning.code(), warning.topic(), warning.text(), Fix.NONE)
                            : warning)
                    .toList());
            return new Attempt(true, false, List.of());
        }
        drained = null;
        List<Finding> lasting = failures.stream()
                .filter(failure -> TEMPORARY.stream().noneMatch(failure::is))
                .toList();
        return lasting.isEmpty() ? Attempt.later(failures) : new Attempt(false, true, lasting);
    }

    /** True once after each drain, when the next attempt need not wait. */
    boolean hasJustDrained() {
        boolean just = justDrained;
        justDrained = false;
        return just;
    }

    /** The target refuses offsets for a group that has members. */
    private List<Finding> membersOnTarget() {
        Set<String> moving = drained.offsets().keySet();
        List<String> busy = moving.isEmpty()
                ? List.of()
                : GroupReader.read(move.target().wire(), moving::contains).groups().entrySet().stream()
                        .filter(group -> !group.getValue().active().isEmpty())
                        .map(Map.Entry::getKey)
                        .toList();
        return busy.isEmpty()
                ? List.of()
                : List.of(Wording.of(
                        null, StatusCode.HANDOVER_TARGET_GROUPS.of(Printable.list(busy, Printable::of, 10))));
    }

    private Positions positions(List<String> topics) {
        return new Positions(source.watch().ends(topics), offsets(source.watch().groups(), topics));
    }

    private static Map<String, Map<TopicPartition, Long>> offsets(GroupReader.Listing listing, List<String> topics) {
        Map<String, Map<TopicPartition, Long>> offsets = new TreeMap<>();
        listing.within(topics).forEach((name, group) -> offsets.put(name, group.offsets()));
        offsets.values().removeIf(Map::isEmpty);
        return offsets;
    }

    /**
     * Stores the handed-over topics as finished, unless the last reading shows that the source has changed since.
     *
     * @param earlier finished topics, of which only the source's end offsets are checked again
     */
    List<Finding> confirm(List<String> handedOver, List<String> earlier) {
        Map<String, Receipt> receipts = move.relay().receipts();
        List<Finding> failures = new ArrayList<>();
        for (String topic : Stream.concat(handedOver.stream(), earlier.stream()).toList()) {
            Map<TopicPartition, Long> ends = source.watch().ends(List.of(topic));
            if (!receipts.containsKey(topic)
                    || (ends.isEmpty() && source.topics().contains(topic))) {
                throw new Refused("The end offsets of " + topic + " are not confirmed yet.");
            }
            checkLateOffsets(receipts.get(topic), excess(receipts.get(topic), ends))
                    .ifPresent(failures::add);
        }
        if (!handedOver.isEmpty()) {
            failures.addAll(compareGroups(handedOver));
        }
        if (!handedOver.isEmpty()
                && failures.stream()
                        .allMatch(failure -> failure.topic() != null && earlier.contains(failure.topic()))) {
            move.finish(handedOver);
        }
        move.stopFetching(Stream.concat(handedOver.stream(), earlier.stream()).toList());
        return failures;
    }

    /** {@code --force} accepts only as many as an earlier command has reported. */
    private Optional<Finding> checkLateOffsets(Receipt receipt, long late) {
        String name = receipt.topic();
        MoveState.Topic topic = move.state().topics().get(name);
        Finding lack = Code.SOURCE_CHANGED.of(
                name,
                "the source has received records since the topic was handed to the target, which lacks them (offsets: "
                        + late + ")");
        if (late == 0) {
            return Optional.empty();
        } else if (late <= topic.lateOffsets() && (force || topic.losses().containsKey(lack.code()))) {
            move.lose(lack);
            return Optional.empty();
        }
        move.change(name, before -> before.withLateOffsets(late));
        return Optional.of(explained(
                lack,
                receipt,
                source.watch().groups(),
                GroupReader.read(move.target().wire(), group -> true)));
    }

    /** Adds the remedy, and the groups that have used the topic on either cluster since its receipt. */
    static Finding explained(
            Finding lack, Receipt receipt, GroupReader.Listing onSource, GroupReader.Listing onTarget) {
        return Code.SOURCE_CHANGED.of(
                lack.topic(),
                lack.text() + usedBy(LateRecords.changedGroups(receipt, onSource), "source")
                        + usedBy(LateRecords.changedGroups(receipt, onTarget), "target")
                        + ". Stop the producers on the source. --finish copies those records as long as no application has used the target's topic."
                        + " Otherwise send them there yourself, and repeat the command with --finish --force");
    }

    private static String usedBy(List<String> groups, String cluster) {
        return groups.isEmpty()
                ? ""
                : ". On the " + cluster + ", the groups " + Printable.list(groups, Printable::of, 10)
                        + " have members, or other offsets than at the finish";
    }

    /** The offsets of the receipt's topic that lie beyond it. */
    static long excess(Receipt receipt, Map<TopicPartition, Long> ends) {
        Map<Integer, Long> confirmed = new HashMap<>();
        receipt.partitions().forEach(partition -> confirmed.put(partition.partition(), partition.endOffset()));
        return ends.entrySet().stream()
                .filter(end -> end.getKey().topic().equals(receipt.topic()))
                .mapToLong(end -> Math.max(
                        0, end.getValue() - confirmed.getOrDefault(end.getKey().partition(), 0L)))
                .sum();
    }

    private List<Finding> compareGroups(List<String> topics) {
        Map<String, Map<TopicPartition, Long>> expected = offsets(source.watch().groups(), topics);
        if (expected.isEmpty()) {
            return List.of();
        }
        Map<String, Map<TopicPartition, Long>> found =
                offsets(GroupReader.read(move.target().wire(), expected::containsKey), topics);
        // Kafka stores a share group's offset one acknowledgement late, so an idle one gets the end offset.
        expected.forEach((name, offsets) -> {
            if (source.watch().groups().groups().get(name).share() && found.containsKey(name)) {
                found.get(name)
                        .replaceAll((partition, offset) -> Math.min(offset, offsets.getOrDefault(partition, offset)));
            }
        });
        Map<TopicPartition, Long> starts =
                new Offsets(move.source().wire()).starts(move.source().existing(topics));
        List<String> different =
                differences(expected, found, starts, source.watch().ends(topics));
        if (different.isEmpty()) {
            return List.of();
        }
        String groups = "the groups " + Printable.list(different, Printable::of, 10)
                + " have other offsets on the source than on the target";
        // Only a later command accepts a difference, so that the operator has seen it.
        if (force && own.isEmpty()) {
            topics.forEach(
                    topic -> move.lose(Code.OFFSETS_DIFFER.of(topic, groups + ", so they may repeat or skip records")));
            return List.of();
        }
        return List.of(Code.OFFSETS_DIFFER.of(
                null,
                groups
                        + ". Stop their consumers on both clusters. Then set the source's offsets on the target, and repeat the command; or accept the target's",
                Fix.FORCE));
    }

    /** An offset outside the log may have been moved to its nearer end. */
    static List<String> differences(
            Map<String, Map<TopicPartition, Long>> expected,
            Map<String, Map<TopicPartition, Long>> found,
            Map<TopicPartition, Long> starts,
            Map<TopicPartition, Long> ends) {
        ToLongBiFunction<TopicPartition, Long> within = (partition, offset) ->
                Math.max(starts.getOrDefault(partition, 0L), Math.min(offset, ends.getOrDefault(partition, offset)));
        return expected.keySet().stream()
                .filter(group -> expected.get(group).entrySet().stream().anyMatch(offset -> {
                    Long other = found.getOrDefault(group, Map.of()).get(offset.getKey());
                    return other == null
                            || within.applyAsLong(offset.getKey(), other)
                                    != within.applyAsLong(offset.getKey(), offset.getValue());
                }))
                .sorted()
                .toList();
    }
}
