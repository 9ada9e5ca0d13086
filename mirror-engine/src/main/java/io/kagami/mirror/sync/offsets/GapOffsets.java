package io.kagami.mirror.sync.offsets;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.StopReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the synced groups that have read all mirrored records to the end of an offset gap, which tools would otherwise show as their lag. Both
 * offsets lead to the same record, so a failure does not delay the failover. Used on the mirror's loop only.
 */
public record GapOffsets(MirrorContext mirror, PartitionLeaders leaders) {
    private static final Logger LOG = LoggerFactory.getLogger(GapOffsets.class);

    /** The stops of some partitions that have an offset gap. */
    public record Ranges(Map<PartitionName, StopReport> stops) {
        /** The offset without the gap, which is the one to compare with the source's. */
        public long withoutGap(PartitionName at, long offset) {
            StopReport stop = stops.get(at);
            return stop == null || offset > stop.marks().endOffset()
                    ? offset
                    : Math.min(offset, stop.position().endOffset());
        }
    }

    private static boolean hasGap(LocalTopic topic) {
        return topic.role().lastStop().hasOffsetGap();
    }

    public CompletableFuture<Ranges> ranges(Collection<LocalTopic> topics) {
        List<LocalTopic> skipping = topics.stream().filter(GapOffsets::hasGap).toList();
        if (skipping.isEmpty()) {
            return completedFuture(new Ranges(Map.of()));
        }
        return leaders.stopReports(skipping).thenApply(reports -> {
            Map<PartitionName, StopReport> stops = new HashMap<>();
            reports.stream()
                    .filter(report -> report.position() != null && report.marks() != null)
                    .forEach(report -> stops.put(
                            new PartitionName(report.id().topic(), report.id().partition()), report));
            return new Ranges(stops);
        });
    }

    /** It must follow all other changes that a stop makes to the offsets. */
    public CompletableFuture<Void> pass(List<FinalLog> all) {
        Map<PartitionName, List<FinalLog>> logs = all.stream()
                .filter(log -> log.range().isPresent()
                        && mirror.cluster()
                                .topic(log.id().topic())
                                .filter(GapOffsets::hasGap)
                                .isPresent())
                .collect(Collectors.groupingBy(FinalLog::at));
        if (logs.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Set<String> topics = logs.keySet().stream().map(PartitionName::topic).collect(Collectors.toSet());
        Flow flow = mirror.flow();
        return flow.on(mirror.groups().standings(topics))
                .thenCompose(groups -> {
                    OffsetCommits commits = new OffsetCommits(mirror, leaders);
                    return commits.run(
                            groups.keySet().iterator(), group -> add(group, groups.get(group), logs, commits));
                })
                .thenAccept(failures -> failures.forEach(
                        failure -> warn(failure.topic(), failure.notice().text())))
                .thenCompose(committed -> flow.on(mirror.groups().flush()))
                .exceptionally(failure -> {
                    warn(Texts.some(List.copyOf(topics)), Texts.reason(failure));
                    return null;
                });
    }

    private void add(String group, Standing standing, Map<PartitionName, List<FinalLog>> logs, OffsetCommits commits) {
        if (!mirror.config().syncs().groups().matches(group)) {
            return;
        }
        standing.offsets().forEach((at, current) -> {
            for (FinalLog log : logs.getOrDefault(at, List.of())) {
                long passed = log.range().orElseThrow().highWatermark();
                if (current.offset() >= log.mirroredEnd() && current.offset() < passed) {
                    commits.add(
                            group,
                            new FencedOffset(
                                    log.id(), log.action(), /* expected= */ current.offset(), passed, current, false),
                            applied -> {});
                }
            }
        });
    }

    private void warn(String topics, String reason) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("topics", topics)
                .addKeyValue("reason", reason)
                .log("A group's lag includes the offset gap until the group has consumed");
    }
}
