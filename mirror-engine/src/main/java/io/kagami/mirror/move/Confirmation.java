package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.Outcome.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Checks on both clusters that a handover has left nothing behind, and only then lets the applications switch. */
record Confirmation(MoveContext move, SourceReader source, CopyBackCheck copyBack) {
    /**
     * Empty if the source has got another topic meanwhile, which must move too, or if a copy back has yet to answer. The source must have been read since the handover.
     *
     * @param handedOver the open topics, which are all handed over
     * @param groups those that move by themselves, and have their offsets on the target
     * @param fresh whether this command has handed any over. Only a later one accepts other group offsets, so that the operator has seen them.
     */
    Optional<End> conclude(List<String> handedOver, Set<String> groups, boolean fresh) {
        boolean forces = move.request().has(Option.FORCE) && !fresh;
        List<String> earlier = move.finishedInScope();
        new Switch(move).adoptReceipts(source.watch()::dependentGroups);
        Optional<List<Finding>> ofCopyBack = copyBack.failures(earlier);
        if (ofCopyBack.isEmpty()) {
            return Optional.empty();
        }
        List<Finding> failures = new ArrayList<>(confirm(handedOver, groups, earlier, forces));
        if (failures.isEmpty()
                && source.topics().stream()
                        .anyMatch(name -> move.isInScope(name) && !move.stored().knows(name))) {
            return Optional.empty();
        }
        failures.addAll(ofCopyBack.get());
        Leftovers leftovers = new Leftovers(move, source);
        failures.addAll(leftovers.lateCommits(earlier, Set.copyOf(earlier)::contains));
        List<Finding> absent = new ArrayList<>(Leftovers.lostOnTarget(move, earlier));
        List<String> finished = Findings.without(move.finishedInScope(), absent);
        List<String> abandoned = move.stored().topicsIn(Stage.ABANDONED).stream()
                .filter(move::isInScope)
                .toList();
        Map<String, ClusterMetadata.Topic> onSource = abandoned.isEmpty()
                ? Map.of()
                : move.source().existing(abandoned).topics();
        abandoned.forEach(name -> absent.add(StartOver.ofAbandoned(
                name,
                move.stored().topics().get(name).written(),
                Optional.ofNullable(onSource.get(name)).map(ClusterMetadata.Topic::topicId))));
        // A topic that the target lacks fails only a command that names it, or that has no other.
        for (Finding finding : absent) {
            if (finished.isEmpty() || move.request().selection().names().contains(finding.topic())) {
                failures.add(finding);
            } else {
                move.warn(List.of(finding));
            }
        }
        if (failures.isEmpty() && finished.isEmpty() && !move.request().movesOnlyGroups()) {
            failures.add(Code.NO_TOPIC.of(
                    null,
                    move.stored().isBack()
                            ? "no finished topic matches --topics"
                            : "no topic of the move matches --topics"));
        }
        return Optional.of(failures.isEmpty() ? End.of(State.FINISHED, finished) : End.failed(failures));
    }

    /**
     * Stores the handed-over topics as finished, unless the last reading shows that the source has changed since.
     *
     * @param earlier finished topics, of which only the source's end offsets are checked again
     * @param forces whether other group offsets are accepted
     */
    private List<Finding> confirm(List<String> handedOver, Set<String> groups, List<String> earlier, boolean forces) {
        Map<String, Receipt> receipts = move.relay().receipts();
        List<Finding> failures = new ArrayList<>();
        for (String topic : Stream.concat(handedOver.stream(), earlier.stream()).toList()) {
            Map<TopicPartition, Long> ends = source.watch().ends(List.of(topic));
            if (!receipts.containsKey(topic)
                    || (ends.isEmpty() && source.topics().contains(topic))) {
                throw new Refused("The end offsets of " + topic + " are not confirmed yet.");
            }
            checkLateOffsets(receipts.get(topic)).ifPresent(failures::add);
        }
        if (!handedOver.isEmpty()) {
            failures.addAll(compareGroups(handedOver, forces));
        }
        if (failures.stream().allMatch(failure -> failure.topic() != null && earlier.contains(failure.topic()))) {
            new Switch(move)
                    .finish(
                            handedOver.stream().map(receipts::get).toList(),
                            groups,
                            source.watch().dependentGroups());
        }
        move.stopFetching(Stream.concat(handedOver.stream(), earlier.stream()).toList());
        return failures;
    }

    /** {@code --force} accepts only as many as an earlier command has reported. */
    private Optional<Finding> checkLateOffsets(Receipt receipt) {
        String name = receipt.topic();
        Leftovers leftovers = new Leftovers(move, source);
        long late = leftovers.lateOffsets(name, leftovers.commonEnds(receipt));
        StoredMove.Topic topic = move.stored().topics().get(name);
        Finding lack = Leftovers.lack(name, late);
        if (late == 0) {
            return Optional.empty();
        } else if (late <= topic.lateOffsets()
                && (move.request().has(Option.FORCE) || topic.losses().containsKey(lack.code()))) {
            move.lose(lack);
            return Optional.empty();
        }
        move.change(name, before -> before.withLateOffsets(late));
        return Optional.of(explained(
                lack,
                move.finishOption(),
                receipt,
                source.watch().dependentGroups(),
                GroupReader.read(move.target().wire(), group -> !move.stored().movesByItself(group))));
    }

    /** Adds the remedy, and the groups that have used the topic on either cluster since its receipt. */
    static Finding explained(
            Finding lack, String finish, Receipt receipt, GroupReader.Listing onSource, GroupReader.Listing onTarget) {
        return Code.SOURCE_CHANGED.of(
                lack.topic(),
                lack.text() + usedBy(LateRecords.changedGroups(receipt, onSource), "source")
                        + usedBy(LateRecords.changedGroups(receipt, onTarget), "target")
                        + ". Stop the producers on the source. " + finish
                        + " copies those records as long as no application has used the target's topic."
                        + " Otherwise send them there yourself, and repeat the command with " + finish
                        + " --force, which accepts only the records that a failed " + finish + " has reported");
    }

    private static String usedBy(List<String> groups, String cluster) {
        return groups.isEmpty()
                ? ""
                : ". On the " + cluster + ", the groups " + Printable.list(groups, Printable::of, 10)
                        + " have members, or other offsets than at the finish";
    }

    private List<Finding> compareGroups(List<String> topics, boolean forces) {
        Map<String, Map<TopicPartition, Long>> expected =
                source.watch().dependentGroups().offsets(topics);
        if (expected.isEmpty()) {
            return List.of();
        }
        Map<String, Map<TopicPartition, Long>> found =
                GroupReader.read(move.target().wire(), expected::containsKey).offsets(topics);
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
            // The handover of a reopened topic has ended a difference that was accepted earlier.
            topics.forEach(topic -> move.change(topic, before -> before.without(Code.OFFSETS_DIFFER)));
            return List.of();
        }
        String groups = "the groups " + Printable.list(different, Printable::of, 10)
                + " have other offsets on the source than on the target";
        if (forces) {
            topics.forEach(
                    topic -> move.lose(Code.OFFSETS_DIFFER.of(topic, groups + ", so they may repeat or skip records")));
            return List.of();
        }
        return List.of(Code.OFFSETS_DIFFER.of(
                null,
                groups
                        + ". Stop their consumers on both clusters. Then repeat the command, after setting the source's offsets on the target if they have run there; or accept the target's",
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
