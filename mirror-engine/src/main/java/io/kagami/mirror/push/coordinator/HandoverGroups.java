package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.push.coordinator.PushPeers.GROUPS_AT_ONCE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.SeenOffset;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** Moves the groups' offsets for some pushed topics to the target. Used on the mirror's loop only. */
final class HandoverGroups {

    /** What has become of the groups of one topic. */
    private record Outcome(
            Set<String> selected,
            Set<String> moved,
            Set<String> stayed,
            Set<String> excluded,
            Set<String> active,
            Set<String> activeOnTarget,
            Set<String> rewound,
            Set<String> changed,
            Set<String> unchecked,
            Map<String, Long> repeats) {}

    private final PushPeers peers;
    private final MirrorContext mirror;
    private final TargetGroups target;
    private final HandoverGroupConfigs configs;
    private final Set<String> topics;
    private final boolean force;
    private final Map<String, Outcome> outcomes = new HashMap<>();
    private final Map<PartitionName, Long> startOffsets = new HashMap<>();

    /** By topic, the commits that are decided and not stored yet. */
    private final Map<String, Map<GroupPartition, SeenOffset>> intended = new TreeMap<>();

    HandoverGroups(PushPeers peers, Collection<String> topics) {
        this(peers, topics, false);
    }

    HandoverGroups(PushPeers peers, Collection<String> topics, boolean force) {
        this.force = force;
        this.peers = peers;
        this.mirror = peers.mirror();
        this.target = peers.groups();
        this.configs = new HandoverGroupConfigs(peers);
        this.topics = Set.copyOf(topics);
    }

    private Outcome outcome(String topic) {
        return outcomes.computeIfAbsent(
                topic,
                name -> new Outcome(
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeMap<>()));
    }

    /** The groups within the mirror's filters. */
    private CompletableFuture<Map<String, Standing>> read() {
        return peers.flow().on(mirror.groups().standings(topics)).thenApply(all -> {
            Map<String, Standing> selected = new TreeMap<>();
            all.forEach((group, standing) -> {
                if (mirror.config().syncs().groups().matches(group)) {
                    selected.put(group, standing);
                    standing.offsets()
                            .keySet()
                            .forEach(at -> outcome(at.topic()).selected().add(group));
                    standing.subscribed()
                            .forEach(topic -> outcome(topic).active().add(group));
                } else {
                    standing.offsets()
                            .keySet()
                            .forEach(at -> outcome(at.topic()).excluded().add(group));
                }
            });
            return selected;
        });
    }

    CompletableFuture<Optional<Notice>> missingAcls() {
        return denied().thenApply(names -> Optional.of(names)
                .filter(denied -> !denied.isEmpty())
                .map(denied -> StatusCode.PUSH_DENIED.of(
                        "operations",
                        AclOperation.READ,
                        "resource",
                        "the groups " + Texts.named(denied, Printable::of))));
    }

    /** The groups whose offsets the principal may not commit. */
    CompletableFuture<List<String>> denied() {
        return peers.flow()
                .retry(PushPeers.RETRY_MS, () -> read().thenCompose(groups -> peers.deniedGroups(groups.keySet())));
    }

    /** Names the groups whose offsets the target would refuse because of their type. */
    CompletableFuture<Optional<Notice>> otherTypes() {
        Set<String> refused = new TreeSet<>();
        return peers.flow()
                .retry(
                        PushPeers.RETRY_MS,
                        () -> read().thenCompose(groups -> peers.flow()
                                .each(
                                        groups.keySet().stream()
                                                .filter(group -> !groups.get(group)
                                                        .offsets()
                                                        .isEmpty())
                                                .toList(),
                                        GROUPS_AT_ONCE,
                                        group -> target.accepts(
                                                        group, groups.get(group).isShare())
                                                .thenApply(accepts -> accepts || refused.add(group)))))
                .thenApply(all -> PushResults.naming(StatusCode.HANDOVER_GROUP_TYPES, refused)
                        .findAny());
    }

    /** By topic, names the groups that were tried on the target of a relay. Their real progress is on the source. */
    CompletableFuture<Map<String, Notice>> trialCommits() {
        if (topics.stream().noneMatch(peers::wasRelayed)) {
            return completedFuture(Map.of());
        }
        HandoverGroups probe = new HandoverGroups(peers, topics);
        return peers.flow()
                .retry(PushPeers.RETRY_MS, () -> probe.readWithStartOffsets().thenCompose(probe::decide))
                .thenApply(decided -> probe.trials());
    }

    /** As {@link #trialCommits}, of those that {@link #commit} has found. */
    Map<String, Notice> trials() {
        Map<String, Notice> found = new TreeMap<>();
        topics.stream()
                .filter(peers::wasRelayed)
                .forEach(topic -> PushResults.naming(
                                StatusCode.HANDOVER_TRIAL_COMMITS,
                                outcome(topic).changed())
                        .forEach(notice -> found.put(topic, notice)));
        return found;
    }

    /**
     * Completes with what keeps the groups from moving. Unless it is forced, nothing is committed while a group has members here, and it fails if
     * an offset changes meanwhile.
     */
    CompletableFuture<List<Notice>> commit(BooleanSupplier current) {
        outcomes.values()
                .forEach(outcome -> Stream.of(outcome.active(), outcome.stayed(), outcome.changed())
                        .forEach(Set::clear));
        return readWithStartOffsets().thenCompose(groups -> {
            List<String> active = groups.keySet().stream()
                    .filter(group -> !groups.get(group).subscribed().isEmpty())
                    .toList();
            if (!active.isEmpty() && !force) {
                return completedFuture(PushResults.naming(StatusCode.HANDOVER_ACTIVE_GROUPS, active)
                        .toList());
            }
            List<Notice> failures = new ArrayList<>();
            return rememberCommits(groups, current)
                    .thenCompose(stored -> peers.flow()
                            .each(
                                    groups.keySet(),
                                    GROUPS_AT_ONCE,
                                    group -> commit(group, groups.get(group), current)
                                            .exceptionally(failure -> {
                                                // Only a refusal may be skipped; anything else is retried.
                                                if (force && !TargetGroups.isRefusal(Causes.of(failure))) {
                                                    throw new CompletionException(Causes.of(failure));
                                                }
                                                failures.add(StatusCode.HANDOVER_COMMIT_FAILED.of(
                                                        "group", Printable.of(group), "reason", Texts.why(failure)));
                                                return null;
                                            })))
                    .thenCompose(committed -> configs.copy(groups, current))
                    .thenCompose(copied -> read())
                    .thenApply(again -> {
                        if (!again.equals(groups) && !force) {
                            throw new Refused(
                                    Errors.UNSTABLE_OFFSET_COMMIT.code(),
                                    "a group is still committing offsets; stop its consumers");
                        }
                        return failures;
                    });
        });
    }

    private CompletableFuture<?> decide(Map<String, Standing> groups) {
        intended.clear();
        return peers.flow()
                .each(
                        groups.keySet(),
                        GROUPS_AT_ONCE,
                        group -> changes(group, groups.get(group)).exceptionallyCompose(HandoverGroups::noneIfRefused));
    }

    /** A later attempt must tell these commits from those of somebody else. */
    private CompletableFuture<?> rememberCommits(Map<String, Standing> groups, BooleanSupplier current) {
        return decide(groups)
                .thenRun(() -> trials().values().stream().findFirst().ifPresent(cause -> {
                    throw new Halt(cause);
                }))
                .thenCompose(decided -> peers.flow().each(intended.keySet(), PushPeers.TOPICS_AT_ONCE, name -> {
                    TargetMemory memory = peers.memory(name);
                    if (memory.offsets() == null || !current.getAsBoolean()) {
                        return completedFuture(null);
                    }
                    Map<GroupPartition, SeenOffset> seen = new HashMap<>(memory.offsets());
                    seen.putAll(intended.get(name));
                    return seen.equals(memory.offsets())
                            ? completedFuture(null)
                            : peers.remember(pushed(name).topicId(), memory.withOffsets(seen));
                }));
    }

    private PushedTopic pushed(String topic) {
        return mirror.pushed(topic).orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of()));
    }

    private CompletableFuture<Void> commit(String group, Standing standing, BooleanSupplier current) {
        return changes(group, current.getAsBoolean() ? standing : Standing.NONE)
                .thenCompose(changes -> changes.isEmpty() || !current.getAsBoolean()
                        ? completedFuture(null)
                        : target.commit(group, changes))
                .thenRun(() -> standing.offsets().keySet().stream()
                        .filter(at -> !outcome(at.topic()).changed().contains(group))
                        .forEach(at -> outcome(at.topic()).moved().add(group)));
    }

    /** Finds the {@link #notices} of a commit, and changes nothing. */
    CompletableFuture<?> preview() {
        return peers.flow()
                .retry(
                        PushPeers.RETRY_MS,
                        () -> readWithStartOffsets()
                                .thenCompose(groups -> peers.flow()
                                        .each(
                                                groups.keySet(),
                                                GROUPS_AT_ONCE,
                                                group -> changes(group, groups.get(group))
                                                        .exceptionallyCompose(HandoverGroups::noneIfRefused)
                                                        .thenAcceptBoth(
                                                                target.hasMembers(group),
                                                                (changes, members) -> changes.keySet().stream()
                                                                        .filter(at -> members)
                                                                        .forEach(at -> outcome(at.topic())
                                                                                .activeOnTarget()
                                                                                .add(group))))
                                        .thenCompose(done -> configs.copy(groups, () -> false))));
    }

    private static <T> CompletableFuture<Map<PartitionName, T>> noneIfRefused(Throwable failure) {
        return TargetGroups.isRefusal(Causes.of(failure))
                ? completedFuture(Map.of())
                : CompletableFuture.failedFuture(failure);
    }

    /** The offsets that the target must get. */
    private CompletableFuture<Map<PartitionName, GroupPosition>> changes(String group, Standing standing) {
        if (standing.offsets().isEmpty()) {
            return completedFuture(Map.of());
        }
        Set<PartitionName> partitions = new LinkedHashSet<>(standing.offsets().keySet());
        if (standing.isShare()) {
            partitions.addAll(allPartitions(standing));
        }
        CompletableFuture<Boolean> whole = standing.isShare()
                ? peers.client().cluster().shares().copiesAcknowledgements(group)
                : completedFuture(false);
        return target.offsets(group, standing.isShare(), partitions)
                .thenCompose(onTarget -> whole.thenCombine(
                        unstarted(group, standing, partitions, onTarget),
                        (withRanges, unstarted) -> changedOffsets(group, standing, onTarget, unstarted, withRanges)));
    }

    /** Of the topics for which the group has an offset. */
    private List<PartitionName> allPartitions(Standing standing) {
        return standing.offsets().keySet().stream()
                .map(PartitionName::topic)
                .distinct()
                .flatMap(topic -> IntStream.range(
                                0, pushed(topic).push().partitions().size())
                        .mapToObj(partition -> new PartitionName(topic, partition)))
                .toList();
    }

    private void intend(String group, PartitionName at, SeenOffset offset) {
        intended.computeIfAbsent(at.topic(), any -> new HashMap<>())
                .put(new GroupPartition(group, at.partition()), offset);
    }

    /**
     * The partitions for which neither cluster has an offset, such as one that was added while a share group was empty. Kafka 4.2 would start them at
     * their end. Members that subscribe to the topic on the target have started them already.
     */
    private CompletableFuture<List<PartitionName>> unstarted(
            String group, Standing standing, Set<PartitionName> partitions, Map<PartitionName, Long> onTarget) {
        List<PartitionName> missing = partitions.stream()
                .filter(at -> !standing.offsets().containsKey(at) && !onTarget.containsKey(at))
                .toList();
        return missing.isEmpty()
                ? completedFuture(missing)
                : target.subscriptions(group)
                        .thenApply(subscribed -> missing.stream()
                                .filter(at -> !subscribed.contains(at.topic()))
                                .toList());
    }

    private Map<PartitionName, GroupPosition> changedOffsets(
            String group,
            Standing standing,
            Map<PartitionName, Long> onTarget,
            List<PartitionName> unstarted,
            boolean withRanges) {
        Map<PartitionName, GroupPosition> changes = new HashMap<>();
        standing.offsets().keySet().forEach(at -> outcome(at.topic()).repeats().remove(group));
        standing.offsets().forEach((at, own) -> {
            GroupPartition key = new GroupPartition(group, at.partition());
            long found = onTarget.getOrDefault(at, -1L);
            ShareState state = own.shareState();
            boolean replaces = replaces(
                    pushed(at.topic()),
                    key,
                    found,
                    own.offset(),
                    standing.beforeStop().contains(at));
            boolean laterRanges = found == own.offset()
                    && state.isLocalProgress()
                    && !state.ranges().isEmpty();
            if ((replaces || laterRanges) && !withRanges && state.doneCount() > 0) {
                outcome(at.topic()).repeats().merge(group, state.doneCount(), Long::sum);
            }
            if (replaces || (laterRanges && withRanges)) {
                changes.put(at, own);
                intend(group, at, new SeenOffset(found, own.offset()));
            }
        });
        for (PartitionName at : unstarted) {
            changes.put(at, ShareState.at(0).toOffset());
            intend(group, at, new SeenOffset(-1, 0));
        }
        return changes;
    }

    /** Decides for one offset of the target, and notes the outcome. */
    private boolean replaces(PushedTopic topic, GroupPartition key, long found, long own, boolean beforeStop) {
        Outcome outcome = outcome(topic.name());
        SeenOffset seen = seen(topic, key, found);
        boolean changed = found != seen.offset() && found != seen.replacement();
        boolean relayed = peers.wasRelayed(topic.name());
        if (found >= 0 && found != own && !(relayed && force)) {
            // A frozen cluster and an undo return an earlier state, which includes the offsets that were only synced.
            if (!relayed
                    && !mirror.isFrozen()
                    && !mirror.isStoppedByUndo(topic.name())
                    && (changed || seen.replacement() < 0)
                    && (isAsSynced(key.group(), topic, key.partition(), own)
                            || (beforeStop && isUnconsumed(topic, key.partition(), found, own)))) {
                outcome.stayed().add(key.group());
                return false;
            } else if (changed) {
                outcome.changed().add(key.group());
                return false;
            }
        }
        Map<GroupPartition, SeenOffset> known = topic.push().memory().offsets();
        if (found >= 0 && found != own && (known == null || !known.containsKey(key))) {
            outcome.unchecked().add(key.group());
        }
        // An interrupted attempt may have rewound the group already.
        if (!changed && Math.max(found, seen.offset()) > own) {
            outcome.rewound().add(key.group());
        }
        return found != own;
    }

    /** The plan cannot read a group without an ACL for it, so an unknown offset counts as a change only if it is among the pushed records. */
    private static SeenOffset seen(PushedTopic topic, GroupPartition key, long found) {
        Map<GroupPartition, SeenOffset> all = topic.push().memory().offsets();
        long pushedFrom =
                topic.push().partitions().get(key.partition()).origin().startOffset();
        return all == null
                ? new SeenOffset(found, -1)
                : all.getOrDefault(key, new SeenOffset(found > pushedFrom ? -1 : found, -1));
    }

    /** Whether the offset is still the one that the mirror has synced, so that the group has never consumed here. */
    private boolean isAsSynced(String group, PushedTopic topic, int partition, long offset) {
        long common = topic.push().partitions().get(partition).origin().commonOffset();
        return mirror.synced().last(mirror.name(), new SyncedOffsets.Key(group, topic.topicId(), partition)).stream()
                .anyMatch(synced -> Math.min(SyncedOffset.decode(synced).sourceOffset(), common) == offset);
    }

    /**
     * The same for an offset from before the stop, which needs no memory of the sync. Either the target's offset has advanced over equal records, or
     * the sync has raised this cluster's to its log start offset, which would skip the older records of the target.
     */
    private boolean isUnconsumed(PushedTopic topic, int partition, long found, long own) {
        long pushedFrom = topic.push().partitions().get(partition).origin().startOffset();
        if (pushedFrom == 0) {
            return false; // A recreated topic has no older records.
        } else if (found > own) {
            return found <= pushedFrom;
        }
        long start = startOffsets.getOrDefault(new PartitionName(topic.name(), partition), -1L);
        if (start < 0) {
            throw new Refused(
                    Errors.LEADER_NOT_AVAILABLE.code(),
                    "the leader of " + topic.name() + "-" + partition + " has not reported yet");
        }
        return own <= start;
    }

    private CompletableFuture<Map<String, Standing>> readWithStartOffsets() {
        return peers.statuses(
                        topics.stream()
                                .flatMap(name -> mirror.pushed(name).stream())
                                .toList(),
                        false)
                .thenCompose(statuses -> {
                    statuses.forEach(status -> startOffsets.merge(
                            new PartitionName(status.id().topic(), status.id().partition()),
                            status.description().destinationStartOffset(),
                            Math::max));
                    return read();
                });
    }

    int moved(String topic) {
        return outcome(topic).moved().size();
    }

    /** About the groups that do not simply move. */
    List<Notice> notices(String topic) {
        return Stream.of(
                        PushResults.naming(
                                StatusCode.HANDOVER_ACTIVE_GROUPS,
                                outcome(topic).active()),
                        PushResults.naming(
                                StatusCode.HANDOVER_TARGET_GROUPS,
                                outcome(topic).activeOnTarget()),
                        PushResults.naming(
                                StatusCode.HANDOVER_REWINDS, outcome(topic).rewound()),
                        PushResults.naming(
                                StatusCode.HANDOVER_OFFSETS_CHANGED,
                                outcome(topic).changed()),
                        PushResults.naming(
                                StatusCode.HANDOVER_OFFSETS_UNCHECKED,
                                outcome(topic).unchecked()),
                        PushResults.naming(
                                StatusCode.HANDOVER_KEEPS_OFFSETS,
                                outcome(topic).stayed()),
                        PushResults.naming(
                                StatusCode.HANDOVER_SKIPS_GROUPS, outcome(topic).excluded()),
                        configs.notices(outcome(topic).selected()),
                        peers.client().cluster().shares().notices(outcome(topic).repeats()).stream())
                .flatMap(Function.identity())
                .toList();
    }

    /** The offsets that the target has now. The groups whose offsets differ from this cluster's are added to {@code different}. */
    CompletableFuture<List<Receipt.GroupReceipt>> onTarget(Set<String> different) {
        List<Receipt.GroupReceipt> rows = new ArrayList<>();
        return read().thenCompose(groups -> peers.flow()
                        .each(
                                groups.keySet(),
                                GROUPS_AT_ONCE,
                                group -> target.offsets(
                                                group,
                                                groups.get(group).isShare(),
                                                groups.get(group).offsets().keySet())
                                        .exceptionallyCompose(HandoverGroups::noneIfRefused)
                                        .thenAccept(found -> groups.get(group)
                                                .offsets()
                                                .forEach((at, own) -> {
                                                    if (found.containsKey(at)) {
                                                        rows.add(new Receipt.GroupReceipt(
                                                                group, at.partition(), found.get(at), 0, null));
                                                    }
                                                    if (found.getOrDefault(at, -1L) != own.offset()) {
                                                        different.add(group);
                                                    }
                                                }))))
                .thenApply(all -> rows);
    }
}
