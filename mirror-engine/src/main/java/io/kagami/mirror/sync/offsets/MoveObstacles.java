package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.core.GroupPlan.Read;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Tells from a round whether its groups may continue on the destination. Used on the mirror's loop only.
 *
 * @param outOfRange the offsets that are also beyond the source's records
 */
record MoveObstacles(MirrorContext mirror, GroupRound round, Set<SyncedOffsets.Key> outOfRange)
        implements GroupSync.Obstacles {
    /** The end offsets are read after the groups' offsets, so lag cannot explain a higher one. */
    static CompletableFuture<GroupSync.Obstacles> after(GroupRound round, MirrorContext mirror, SourceCluster source) {
        List<Read> clamped = round.writer().clamped();
        return EndOffsets.known(mirror, source, clamped.stream().map(Read::partition))
                .thenApply(ends -> new MoveObstacles(
                        mirror,
                        round,
                        clamped.stream()
                                .filter(read ->
                                        read.position().offset() > ends.getOrDefault(read.partition(), Long.MAX_VALUE))
                                .map(Read::key)
                                .collect(Collectors.toSet())));
    }

    /** An admission covers all forwarded topics, because members with other subscriptions may follow. It does not wait for their stale offsets. */
    @Override
    public Optional<String> of(String group, Set<String> subscribed) {
        GroupProblems problems = round.problems();
        Optional<String> stalled = problems.notMirroring().stream()
                .filter(at -> subscribed.contains(at.topic()) && mirror.isForwarded(at.topic()))
                .findFirst()
                .map(at -> at.topic() + "-" + at.partition() + " is not mirroring");
        if (!round.hasRead(group)) {
            return stalled.or(() -> Optional.of("its offsets were not read: " + Notice.join(problems.of(subscribed))));
        }
        return stalled.or(() -> round.writer().inexact(group).stream()
                .filter(at -> subscribed.contains(at.topic())
                        || (mirror.isForwarded(at.topic())
                                && !outOfRange.contains(round.scope().key(group, at))))
                .findFirst()
                .map(at -> problems.of(List.of(at.topic())).stream()
                        .findFirst()
                        .map(Notice::text)
                        .orElse("its offset for " + at.topic() + "-" + at.partition()
                                + " is beyond the mirrored records")));
    }
}
