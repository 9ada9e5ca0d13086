package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.undo.core.OffsetTargets;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Moves the groups of one topic on this cluster, from where the handover takes their offsets. Used on the mirror's loop only. */
record GroupRewind(UndoContext context, LocalTopic topic, OffsetTargets targets) {
    private static final int GROUPS_AT_ONCE = 32;

    private record Move(String group, Standing standing, Map<Integer, GroupPosition> changes) {}

    private CompletableFuture<List<Move>> moves() {
        return context.flow()
                .on(context.mirror().groups().standings(Set.of(topic.name())))
                .thenApply(standings -> Stream.concat(standings.keySet().stream(), targets.past().keySet().stream())
                        .distinct()
                        .sorted()
                        .map(group -> {
                            Standing standing = standings.getOrDefault(group, Standing.NONE);
                            return new Move(group, standing, targets.changes(group, byPartition(standing)));
                        })
                        .filter(move -> !move.changes().isEmpty())
                        .toList());
    }

    private PartitionName at(int partition) {
        return new PartitionName(topic.name(), partition);
    }

    /** The groups that would read records again. */
    CompletableFuture<List<String>> preview() {
        return moves().thenApply(moves -> targets.rewound(
                moves.stream().collect(Collectors.toMap(Move::group, move -> byPartition(move.standing())))));
    }

    private static Map<Integer, GroupPosition> byPartition(Standing standing) {
        Map<Integer, GroupPosition> offsets = new TreeMap<>();
        standing.offsets().forEach((at, position) -> offsets.put(at.partition(), position));
        return offsets;
    }

    /** It can be repeated, and fails if a group has committed meanwhile. */
    CompletableFuture<Void> run(List<PartitionStatus> statuses) {
        return moves().thenCompose(moves -> context.flow().each(moves, GROUPS_AT_ONCE, move -> {
                    Map<PartitionName, LocalGroups.Change> changes = new HashMap<>();
                    move.changes()
                            .forEach((partition, target) -> changes.put(
                                    at(partition),
                                    new LocalGroups.Change(
                                            move.standing().offset(at(partition)),
                                            target,
                                            true,
                                            statuses.get(partition)
                                                    .log()
                                                    .orElseThrow()
                                                    .leaderEpoch())));
                    return context.mirror()
                            .groups()
                            .commit(move.group(), changes)
                            .thenAccept(applied -> {
                                if (applied.size() < changes.size()) {
                                    throw new LocalCluster.Refused(
                                            Errors.UNSTABLE_OFFSET_COMMIT.code(),
                                            "the group " + Printable.of(move.group())
                                                    + " is committing offsets on this cluster");
                                }
                            });
                }))
                .thenCompose(
                        committed -> context.flow().on(context.mirror().groups().flush()));
    }
}
