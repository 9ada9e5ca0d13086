package io.kagami.mirror.sync.moves;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceMembers;
import io.kagami.mirror.source.SourceMembers.Members;
import io.kagami.mirror.source.SourceMembers.Presence;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.mirror.sync.offsets.SourceCommits;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Tells which synced groups still consume a topic on the source. Callers share a recent read. Used on the mirror's loop only. */
public final class GroupsOnSource {
    private static final long REUSE_MS = 1_000;
    /** Describe must not wait long for a source that hangs. A source that is only slow gets twice the time of its last response. */
    private static final long TIMEOUT_MS_MIN = 1_500;

    private static final long TIMEOUT_MS_MAX = 10_000;

    /** Most rebalances end within this time, and then show the subscriptions. */
    private static final long REBALANCE_MS = 10_000;

    /** After this time without a read, a group may be in another rebalance. */
    private static final long OUTDATED_MS = 60_000;

    private static final Members NO_MEMBERS = new Members(Presence.EMPTY, Set.of(), null);

    private enum Use {
        NONE,
        ACTIVE,
        /** It has no members, but its offsets have advanced recently. */
        COMMITTING,
        UNDECIDED,
        UNCONFIRMED
    }

    /** @param decidedAtMs from when the group's last subscription and its offsets stand for its current subscription */
    private record Subscription(Set<String> topics, long decidedAtMs) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private final SourceCommits commits;
    private final GroupMoves moves;
    private final Runnable syncSoon;
    private final Map<String, Subscription> subscriptions = new HashMap<>();
    /** Since when the reads have found no members in each group that has had some. */
    private final Map<String, Long> emptySinceMs = new HashMap<>();

    private CompletableFuture<Map<String, Members>> read;
    private long startedAtMs;
    private long describedAtMs;
    private long timeoutMs = TIMEOUT_MS_MIN;

    public GroupsOnSource(
            MirrorContext mirror,
            SourceCluster source,
            SyncedGroups synced,
            SourceCommits commits,
            GroupMoves moves,
            Runnable syncSoon) {
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.commits = commits;
        this.moves = moves;
        this.syncSoon = syncSoon;
    }

    public CompletableFuture<Map<String, SourceReaders>> of(Collection<String> topics) {
        TopicSelector selected = mirror.config().syncs().groups();
        if (topics.isEmpty() || selected.isEmpty()) {
            return CompletableFuture.completedFuture(byTopic(topics, Map.of()));
        }
        if (read == null || (read.isDone() && mirror.executor().elapsedMs() >= startedAtMs + REUSE_MS)) {
            startedAtMs = mirror.executor().elapsedMs();
            read = new SourceMembers(mirror.flow(), source)
                    .ofAll(selected::matches, synced.groupsOf(topics))
                    .thenCompose(this::resolveRebalances)
                    .thenApply(groups -> {
                        if (groups.values().stream().allMatch(members -> members.problem() == null)) {
                            timeoutMs = Math.max(
                                    TIMEOUT_MS_MIN,
                                    Math.min(2 * (mirror.executor().elapsedMs() - startedAtMs), TIMEOUT_MS_MAX));
                        }
                        return groups;
                    });
        }
        if (!source.isReachable()) {
            return CompletableFuture.failedFuture(
                    new Refused(Errors.NETWORK_EXCEPTION.code(), "the source is unreachable"));
        }
        CompletableFuture<Map<String, SourceReaders>> result = read.thenApply(groups -> byTopic(topics, groups));
        mirror.executor()
                .after(
                        timeoutMs,
                        () -> result.completeExceptionally(new Refused(
                                Errors.REQUEST_TIMED_OUT.code(), "the source did not describe its groups in time")));
        return result;
    }

    private void remember(Map<String, Members> groups) {
        long nowMs = mirror.executor().elapsedMs();
        subscriptions.keySet().retainAll(groups.keySet());
        if (startedAtMs - describedAtMs > OUTDATED_MS) {
            subscriptions.replaceAll((group, last) -> new Subscription(last.topics(), nowMs + REBALANCE_MS));
        }
        describedAtMs = nowMs;
        emptySinceMs.keySet().retainAll(synced.groupsOf(mirror.topicNames()));
        emptySinceMs
                .keySet()
                .removeIf(
                        group -> groups.containsKey(group) && groups.get(group).exist());
        groups.forEach((group, members) -> {
            if (members.presence() == Presence.SUBSCRIBED) {
                subscriptions.put(group, new Subscription(members.topics(), nowMs));
            } else if (members.presence() == Presence.REBALANCING) {
                subscriptions.putIfAbsent(group, new Subscription(Set.of(), nowMs + REBALANCE_MS));
            } else if (members.presence() != Presence.UNKNOWN) {
                subscriptions.remove(group);
            }
        });
    }

    /** Gives each rebalancing group the topics of its last known subscription and of its offsets. */
    private CompletableFuture<Map<String, Members>> resolveRebalances(Map<String, Members> groups) {
        remember(groups);
        TargetGroups onSource = new TargetGroups(new TargetClient(mirror.flow(), source));
        List<String> rebalancing = groups.keySet().stream()
                .filter(group -> groups.get(group).presence() == Presence.REBALANCING)
                .toList();
        return Tasks.all(rebalancing.stream()
                        .map(group -> {
                            Set<String> topics =
                                    new HashSet<>(subscriptions.get(group).topics());
                            return onSource.offsets(group).thenAccept(offsets -> {
                                offsets.keySet().forEach(at -> topics.add(at.topic()));
                                groups.put(group, new Members(Presence.REBALANCING, topics, null));
                            });
                        })
                        .toList())
                .thenApply(resolved -> groups);
    }

    private Map<String, SourceReaders> byTopic(Collection<String> topics, Map<String, Members> groups) {
        Map<String, SourceReaders> result = new TreeMap<>();
        for (String topic : topics) {
            Set<String> committed = synced.groupsOf(List.of(topic));
            // A group without members matters only where it has offsets.
            Set<String> candidates = new TreeSet<>(committed);
            candidates.removeIf(group -> !mirror.config().syncs().groups().matches(group));
            candidates.addAll(groups.keySet());
            Map<Use, List<String>> uses = candidates.stream()
                    .collect(Collectors.groupingBy(group ->
                            use(topic, group, groups.getOrDefault(group, NO_MEMBERS), committed.contains(group))));
            result.put(
                    topic,
                    new SourceReaders(
                            Stream.of(Use.ACTIVE, Use.COMMITTING)
                                    .flatMap(use -> uses.getOrDefault(use, List.of()).stream())
                                    .sorted()
                                    .toList(),
                            uses.getOrDefault(Use.UNDECIDED, List.of()),
                            uses.getOrDefault(Use.UNCONFIRMED, List.of()),
                            uses.containsKey(Use.ACTIVE)));
        }
        return result;
    }

    private Use use(String topic, String group, Members members, boolean committed) {
        return switch (members.presence()) {
            case EMPTY -> committed ? emptyUse(topic, group) : Use.NONE;
            case STANDALONE -> committed || !commits.isWatched(topic) ? standaloneUse(topic, group) : Use.NONE;
            case SUBSCRIBED -> members.topics().contains(topic) ? Use.ACTIVE : Use.NONE;
            case REBALANCING -> rebalancingUse(topic, group, members.topics());
            // A drain would start the members that wait on this cluster.
            case OPAQUE -> committed || moves.hasArrived(group, topic) ? Use.ACTIVE : Use.UNCONFIRMED;
            case UNKNOWN ->
                throw new Refused(
                        Errors.COORDINATOR_NOT_AVAILABLE.code(),
                        "group " + Printable.of(group) + ": " + members.problem());
        };
    }

    /** A consumer that uses {@code assign()} can have the ID of a former group. The last commits of the members do not prove one. */
    private Use emptyUse(String topic, String group) {
        if (emptySinceMs.putIfAbsent(group, describedAtMs) == null) {
            syncSoon.run();
        }
        if (commits.isAdvancing(topic, group, emptySinceMs.get(group))) {
            return Use.COMMITTING;
        }
        return moves.hasArrived(group, topic) ? Use.NONE : watch(topic, group, Use.NONE);
    }

    private Use standaloneUse(String topic, String group) {
        return commits.isAdvancing(topic, group, Long.MIN_VALUE)
                ? Use.COMMITTING
                : watch(topic, group, Use.UNCONFIRMED);
    }

    private Use watch(String topic, String group, Use whenQuiet) {
        return switch (commits.of(topic, group)) {
            case WATCHING -> Use.UNDECIDED;
            case AWAITING_SYNC -> {
                syncSoon.run();
                yield Use.UNDECIDED;
            }
            case QUIET -> whenQuiet;
        };
    }

    /** A group without any known topic may read every topic. */
    private Use rebalancingUse(String topic, String group, Set<String> known) {
        if (known.isEmpty() || known.contains(topic)) {
            return Use.ACTIVE;
        }
        return describedAtMs < subscriptions.get(group).decidedAtMs() ? Use.UNDECIDED : Use.UNCONFIRMED;
    }
}
