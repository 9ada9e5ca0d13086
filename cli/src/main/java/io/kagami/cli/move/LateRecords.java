package io.kagami.cli.move;

import io.kagami.cli.move.Finding.Fix;
import io.kagami.cli.move.MoveState.Stage;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ledger.Receipt;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** Copies the records that the source has received since a topic's handover. Its applications may start on the target at any time. */
final class LateRecords {
    private final MoveContext move;
    private final SourceReader source;

    /** This command does not try them again. */
    private final Set<String> givenUp = new HashSet<>();

    LateRecords(MoveContext move, SourceReader source) {
        this.move = move;
        this.source = source;
    }

    /** Those of the topics that have any, unless an application has begun on the target. */
    List<String> find(List<String> topics) {
        Map<String, Receipt> receipts = move.relay().receipts();
        List<String> late = topics.stream()
                .filter(topic -> receipts.containsKey(topic)
                        && !givenUp.contains(topic)
                        && Finish.excess(receipts.get(topic), source.watch().ends(List.of(topic))) > 0)
                .toList();
        if (late.isEmpty()) {
            return late;
        }
        GroupReader.Listing onTarget = GroupReader.read(move.target().wire(), group -> true);
        return new TargetCopies(move)
                .own(late.stream()
                        .filter(topic -> isUnread(receipts.get(topic), onTarget))
                        .toList());
    }

    /** Whether no group of the target has members for the topic, or other offsets than the handover has given it. */
    static boolean isUnread(Receipt receipt, GroupReader.Listing onTarget) {
        return changedGroups(receipt, onTarget).isEmpty();
    }

    /** The groups of a cluster that have members for the topic, or other offsets than its receipt. */
    static List<String> changedGroups(Receipt receipt, GroupReader.Listing listing) {
        Map<String, Map<TopicPartition, Long>> given = new HashMap<>();
        receipt.groups()
                .forEach(row -> given.computeIfAbsent(row.group(), any -> new HashMap<>())
                        .put(new TopicPartition(receipt.topic(), row.partition()), row.offset()));
        return listing.within(List.of(receipt.topic())).entrySet().stream()
                .filter(group -> !group.getValue().active().isEmpty()
                        || !group.getValue().offsets().equals(given.get(group.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Takes topics that were just found back into the copy. */
    void reopen(List<String> topics) {
        move.screen()
                .say("The source has received further records for " + TopicNotes.names(topics)
                        + ", which are copied now. Do not start the applications on the target yet.");
        new TargetCopies(move).onEnded(topics);
        topics.forEach(topic -> move.change(
                topic,
                before -> before.withLateOffsets(0)
                        .in(before.stage() == Stage.COPYING ? Stage.COPYING : Stage.REOPENED)));
        move.writeReceipt(List.of());
        move.warn(Finding.failures(move.relay().endPush(topics, true), topics));
    }

    /**
     * Returns each reopened topic that has failed to its receipt and its configs. It may be in use, so no remedy may delete it. Returns whether there was
     * any.
     */
    boolean giveUp(List<Finding> failures) {
        List<String> reopened = move.state().topicsIn(Stage.REOPENED);
        boolean any = false;
        for (Finding failure : failures) {
            String name = failure.topic();
            if (name != null && reopened.contains(name) && givenUp.add(name)) {
                List<String> pushed = move.relay()
                                .topics()
                                .getOrDefault(name, Relay.Topic.ABSENT)
                                .isPushed()
                        ? List.of(name)
                        : List.of();
                List<Finding> unrestored = Finding.failures(move.relay().endPush(pushed, false), pushed);
                move.warn(unrestored);
                if (unrestored.isEmpty()) {
                    move.setStage(List.of(name), Stage.FINISHED);
                    move.warn(List.of(new Finding(
                            failure.code(),
                            name,
                            "the copy of the late records has failed, and the topic stays finished. The target may have some of them, so compare before you send any again",
                            Fix.NONE)));
                    any = true;
                }
            }
        }
        return any;
    }

    /** As {@link #giveUp}, for all reopened topics, before the command fails. */
    boolean giveUpAll(Finding failure) {
        return giveUp(move.state().topicsIn(Stage.REOPENED).stream()
                .map(name -> new Finding(failure.code(), name, failure.text(), Fix.NONE))
                .toList());
    }
}
