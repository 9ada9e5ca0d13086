package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.MoveRequest.Option;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/** Stores that topics and groups have moved, with the offsets by which {@link Leftovers} finds their late clients. */
record Switch(MoveContext move, StoredMove stored) {
    Switch(MoveContext move) {
        this(move, move.stored());
    }

    /**
     * Their applications can start on the target, whatever else the command reports.
     *
     * @param groups those that move by themselves
     * @param others as the source has them
     */
    void finish(List<Receipt> receipts, Set<String> groups, GroupReader.Listing others) {
        List<String> topics = receipts.stream().map(Receipt::topic).toList();
        if (!topics.isEmpty() || !groups.isEmpty()) {
            move.createAcls(topics);
            List<String> told = groups.stream()
                    .filter(name -> move.request().groups().contains(name)
                            || !stored.groups().get(name).switched())
                    .toList();
            groups.forEach(this::switchGroup);
            noteSwitch(receipts, others);
            stored.opposite().setStage(topics, Stage.RETURNED);
            if (move.request().has(Option.TWO_WAY)) {
                topics.forEach(stored.opposite()::resume);
            }
            move.store();
            move.onSwitch(topics, told);
        }
    }

    private void switchGroup(String name) {
        StoredMove.Group group = stored.groups().computeIfPresent(name, (same, before) -> before.afterSwitch());
        StoredMove opposite = stored.opposite();
        if (group != null
                && (opposite.groups().containsKey(name)
                        || group.joined().stream().anyMatch(opposite.topics()::containsKey))) {
            opposite.groups()
                    .put(
                            name,
                            opposite.groups()
                                    .getOrDefault(name, StoredMove.Group.NEW)
                                    .afterReturn(group.joined()));
        }
    }

    /** A directory of format 10 has the end offsets only in its node. Its late commits count from now. */
    void adoptReceipts(Supplier<GroupReader.Listing> groups) {
        List<String> topics = stored.topicsIn(Stage.FINISHED).stream()
                .filter(name -> stored.topics().get(name).finishedEnds().isEmpty())
                .toList();
        if (!topics.isEmpty()) {
            noteSwitch(
                    topics.stream()
                            .map(move.relay().receipts()::get)
                            .filter(Objects::nonNull)
                            .toList(),
                    groups.get());
            move.store();
        }
    }

    private void noteSwitch(List<Receipt> receipts, GroupReader.Listing groups) {
        receipts.forEach(receipt -> stored.topics()
                .compute(
                        receipt.topic(),
                        (name, topic) -> topic.finishedAt(receipt.endOffsets(), receipt.stoppedAtMs())));
        groups.offsets(receipts.stream().map(Receipt::topic).toList())
                .forEach((name, offsets) -> stored.groups()
                        .put(
                                name,
                                stored.groups()
                                        .getOrDefault(name, StoredMove.Group.NEW)
                                        .leaving(offsets, Map.of())
                                        .afterSwitch()));
    }
}
