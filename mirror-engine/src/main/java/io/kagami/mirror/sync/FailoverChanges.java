package io.kagami.mirror.sync;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.timer.SyncTimer;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and undoes what applications did to group offsets and topic configs after a failover. Used on the mirror's loop only. */
public final class FailoverChanges {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverChanges.class);
    private static final int DELETES_IN_FLIGHT = 100;

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final ConfigSync configs;
    private final GroupSync groups;
    private final SyncTimer groupRounds;

    /**
     * The groups of one topic that the mirror's filters select.
     *
     * @param active have a member that subscribes to the topic on the destination
     * @param moved have another offset than the last one that was read from the source, or acknowledgements from the destination
     * @param destinationOnly have an offset where none was read from the source
     */
    public record Groups(Set<String> active, Set<String> moved, Set<String> destinationOnly) {}

    FailoverChanges(
            MirrorContext mirror,
            PartitionLeaders leaders,
            SyncedGroups synced,
            ConfigSync configs,
            GroupSync groups,
            SyncTimer groupRounds) {
        this.mirror = mirror;
        this.leaders = leaders;
        this.synced = synced;
        this.configs = configs;
        this.groups = groups;
        this.groupRounds = groupRounds;
    }

    /** The result has an entry for each topic. */
    public CompletableFuture<Map<String, Groups>> groups(Collection<String> topics) {
        Map<String, Groups> byTopic = new TreeMap<>();
        topics.forEach(topic -> byTopic.put(topic, new Groups(new TreeSet<>(), new TreeSet<>(), new TreeSet<>())));
        return readSelected(topics).thenApply(standings -> {
            standings.forEach((group, standing) -> {
                standing.subscribed()
                        .forEach(topic -> byTopic.get(topic).active().add(group));
                standing.offsets().forEach((at, committed) -> {
                    long there = sourceOffset(group, at);
                    if (there < 0) {
                        byTopic.get(at.topic()).destinationOnly().add(group);
                    } else if (there != committed.offset()
                            || committed.shareState().isLocalProgress()) {
                        byTopic.get(at.topic()).moved().add(group);
                    }
                });
            });
            return byTopic;
        });
    }

    private CompletableFuture<Map<String, Standing>> readSelected(Collection<String> topics) {
        if (topics.isEmpty()) {
            return completedFuture(Map.of());
        }
        return mirror.flow()
                .on(mirror.groups().standings(new TreeSet<>(topics)))
                .thenApply(all -> {
                    Map<String, Standing> selected = new TreeMap<>(all);
                    selected.keySet()
                            .removeIf(group -> !mirror.config().syncs().groups().matches(group));
                    return selected;
                });
    }

    /** As last read, or -1. */
    private long sourceOffset(String group, PartitionName at) {
        return mirror.cluster()
                .topic(at.topic())
                .map(topic -> synced.get(new SyncedOffsets.Key(group, topic.topicId(), at.partition())))
                .filter(last -> last.state() != SyncedOffset.State.GONE)
                .map(SyncedOffset::sourceOffset)
                .orElse(-1L);
    }

    /** Describes the config changes that a restore applies, or those that a start leaves held. */
    public List<String> configs(String topic, boolean restores) {
        DestinationConfigs destination =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
        DestinationConfigs after = restores
                ? configs.afterRestore(topic)
                : configs.sourceConfigs()
                        .last(topic)
                        .map(source -> destination.synced(source, true))
                        .orElse(destination);
        DestinationConfigs before = restores
                ? destination
                : configs.sourceConfigs()
                        .last(topic)
                        .map(source -> destination.synced(
                                source, mirror.config().syncs().destructiveConfigs()))
                        .orElse(destination);
        return before.changesTo(after.overrides()).keySet().stream()
                .filter(key ->
                        !RetentionRules.MARKERS.contains(key) && !Objects.equals(before.value(key), after.value(key)))
                .map(key -> key + " from " + Printable.of(String.valueOf(before.value(key))) + " to "
                        + Printable.of(String.valueOf(after.value(key))))
                .toList();
    }

    /** Names the holds that outlast a restore. */
    public List<Notice> holds(String topic) {
        HeldRecords held = configs.held(topic, true);
        return held.any() ? List.of(StatusCode.RESTORE_KEEPS_HELD.of("removed", held.participle())) : List.of();
    }

    /** The configs that differ from the source's, such as those that are excluded from the sync. */
    public List<Notice> configDifferences(String topic) {
        return configs.differences(topic);
    }

    /**
     * Gives topics that are being restored the source's group offsets and its configs, except held ones, durably. Completes with a reason for each topic that needs
     * another attempt.
     */
    public CompletableFuture<Map<String, String>> undo(List<String> topics) {
        Map<String, String> problems = new TreeMap<>();
        configs.restore(topics);
        return configs.timer()
                .now()
                .thenCompose(done -> {
                    // A mirror may run without the right to read configs. The result of the restore names that.
                    topics.stream()
                            .filter(topic -> !configs.sourceConfigs().isDenied(topic))
                            .forEach(topic -> configs.problems(List.of(topic))
                                    .forEach(problem -> problems.put(topic, problem.toString())));
                    return groupRounds.now();
                })
                .thenCompose(done -> {
                    topics.forEach(topic ->
                            groups.problems().of(List.of(topic)).forEach(notice -> problems.put(topic, notice.text())));
                    List<String> inSync = topics.stream()
                            .filter(topic -> !problems.containsKey(topic))
                            .toList();
                    return readSelected(inSync)
                            .thenCompose(standings -> deleteDestinationOnly(inSync, standings, problems))
                            .thenCompose(
                                    deleted -> mirror.flow().on(mirror.groups().flush()))
                            .handle((flushed, failure) -> {
                                if (failure != null) {
                                    inSync.forEach(topic -> problems.put(topic, Texts.reason(failure)));
                                }
                                return problems;
                            });
                });
    }

    /** After a real failover, such an offset would make its group skip records. */
    private CompletableFuture<List<Void>> deleteDestinationOnly(
            List<String> topics, Map<String, Standing> standings, Map<String, String> problems) {
        return leaders.statuses(topics).thenCompose(statuses -> {
            Map<PartitionName, PartitionStatus> partitions = statuses.byPartition();
            return mirror.flow().each(standings.keySet(), DELETES_IN_FLIGHT, group -> {
                Standing standing = standings.get(group);
                Map<PartitionName, Change> deletions = new HashMap<>();
                standing.offsets().forEach((at, committed) -> {
                    if (sourceOffset(group, at) < 0 && !standing.subscribed().contains(at.topic())) {
                        deletions.put(
                                at, new Change(committed.offset(), null, false, mirroringEpoch(partitions.get(at))));
                    }
                });
                return delete(group, deletions, problems);
            });
        });
    }

    /** A stop raises the leader epoch, which fences a late deletion. An epoch of -1 is always fenced. */
    private int mirroringEpoch(PartitionStatus status) {
        return Optional.ofNullable(status)
                .filter(part -> part.phase() == Phase.MIRRORING
                        && mirror.isRestoring(part.id().topic()))
                .flatMap(PartitionStatus::log)
                .map(LocalPartitions.Position::leaderEpoch)
                .orElse(-1);
    }

    private CompletableFuture<Void> delete(
            String group, Map<PartitionName, Change> deletions, Map<String, String> problems) {
        if (deletions.isEmpty()) {
            return completedFuture(null);
        }
        String problem = "an offset of group " + Printable.of(group) + " was not deleted: ";
        return Stages.accept(
                mirror.flow().on(mirror.groups().delete(group, deletions)),
                deleted -> deletions.forEach((at, change) -> {
                    if (deleted.contains(at)) {
                        LOG.atInfo()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("group", Printable.logValue(group))
                                .addKeyValue("topic", at.topic())
                                .addKeyValue("partition", at.partition())
                                .addKeyValue("offset", change.from())
                                .log("Deleted a committed offset that the source does not have");
                    } else {
                        problems.put(at.topic(), problem + "the group or the partition changed");
                    }
                }),
                failure -> deletions.keySet().forEach(at -> problems.put(at.topic(), problem + Texts.reason(failure))));
    }
}
