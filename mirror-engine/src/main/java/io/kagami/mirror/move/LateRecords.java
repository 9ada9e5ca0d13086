package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.MoveState.Late;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Users;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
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

    /**
     * Reads the source, also for the {@link Confirmation}.
     *
     * @param handedOver the open topics, which are all handed over
     * @param finishing only a finish copies late records
     * @param fresh those that this command has handed over
     */
    Late search(List<String> handedOver, boolean finishing, Set<String> fresh) {
        source.readAll();
        List<String> found = finishing
                ? find(
                        Stream.concat(handedOver.stream(), move.finishedInScope().stream())
                                .toList(),
                        fresh)
                : List.of();
        if (found.isEmpty()) {
            return new Late(false, found);
        }
        boolean patient = !move.request().has(Option.FORCE);
        Users users = source.users(found, patient);
        List<String> idle = found.stream()
                .filter(name -> source.watch().isIdle(List.of(name), patient))
                .toList();
        if (idle.isEmpty()) {
            move.view().awaiting(users);
        }
        return new Late(true, idle);
    }

    /** Those of the topics that have any, or later commits than an unconfirmed handover, unless an application has begun on the target. */
    private List<String> find(List<String> topics, Set<String> fresh) {
        Map<String, Receipt> receipts = move.relay().receipts();
        Predicate<String> isOutdated = topic -> !fresh.contains(topic)
                && !move.request().has(Option.FORCE)
                && move.stored().isIn(topic, Stage.COPYING)
                && !changedGroups(receipts.get(topic), source.watch().dependentGroups())
                        .isEmpty();
        List<String> late = topics.stream()
                .filter(topic -> receipts.containsKey(topic)
                        && !givenUp.contains(topic)
                        && !isRecreated(receipts.get(topic))
                        && (lateOffsets(receipts.get(topic)) > 0 || isOutdated.test(topic)))
                .toList();
        if (late.isEmpty()) {
            return late;
        }
        GroupReader.Listing onTarget = GroupReader.read(
                move.target().wire(),
                group -> !move.stored().movesByItself(group)
                        && !move.stored().opposite().hasStayed(group));
        return new TargetCopies(move)
                .own(Findings.without(late, Leftovers.lostOnTarget(move, late)).stream()
                        .filter(topic -> isUnread(receipts.get(topic), onTarget))
                        .toList());
    }

    private long lateOffsets(Receipt receipt) {
        Leftovers leftovers = new Leftovers(move, source);
        return leftovers.lateOffsets(receipt.topic(), leftovers.commonEnds(receipt));
    }

    private boolean isRecreated(Receipt receipt) {
        Leftovers leftovers = new Leftovers(move, source);
        return leftovers.isRecreated(receipt.topic(), leftovers.commonEnds(receipt));
    }

    /**
     * A finish can end after its handover and without a receipt, and its applications then continue on the source. This continues the copy of their topics,
     * which groups may read on the target. Returns the failures of those that somebody has written to there.
     */
    List<Finding> continueUnconfirmed(Map<String, Relay.Topic> topics) {
        List<String> names = topics.keySet().stream()
                .filter(name -> topics.get(name).isHandedOver()
                        && move.stored().isIn(name, Stage.COPYING)
                        && !(move.request().finishes() && move.isInScope(name)))
                .toList();
        Map<String, Receipt> receipts =
                names.isEmpty() ? Map.of() : move.relay().receipts();
        List<String> late = names.stream()
                .filter(name -> receipts.containsKey(name) && lateOffsets(receipts.get(name)) > 0)
                .toList();
        List<String> own = new TargetCopies(move)
                .own(late.stream()
                        .filter(name -> !isRecreated(receipts.get(name)))
                        .toList());
        if (!own.isEmpty()) {
            reopen(own);
            own.forEach(name -> topics.put(name, Relay.Topic.ABSENT));
        }
        return late.stream()
                .filter(name -> !own.contains(name))
                .map(name -> Leftovers.lack(name, lateOffsets(receipts.get(name))))
                .toList();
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
        move.view().tell(Event.REOPENED, topics);
        new TargetCopies(move).onEnded(topics);
        topics.forEach(topic -> move.change(
                topic,
                before -> before.withLateOffsets(0)
                        .in(before.stage() == Stage.COPYING ? Stage.COPYING : Stage.REOPENED)));
        move.writeReceipt(List.of());
        move.warn(Findings.failures(move.relay().endPush(topics, true), topics));
    }

    /**
     * Returns each reopened topic that has failed to its receipt and its configs. It may be in use, so no remedy may delete it. Returns whether there was
     * any.
     */
    boolean giveUp(List<Finding> failures) {
        List<String> reopened = move.stored().topicsIn(Stage.REOPENED);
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
                List<Finding> unrestored = Findings.failures(move.relay().endPush(pushed, false), pushed);
                move.warn(unrestored);
                if (unrestored.isEmpty()) {
                    move.setStage(List.of(name), Stage.FINISHED);
                    move.writeReceipt(List.of());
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
        return giveUp(move.stored().topicsIn(Stage.REOPENED).stream()
                .map(name -> new Finding(failure.code(), name, failure.text(), Fix.NONE))
                .toList());
    }
}
