package io.kagami.mirror.sync;

import io.kagami.mirror.Flow;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.SyncedOffset;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceMembers;
import io.kagami.mirror.source.SourceMembers.Members;
import io.kagami.mirror.source.SourceMembers.Presence;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Tells which synced groups still consume a topic on the source. Callers share a recent read. Used on the mirror's loop only. */
final class GroupsOnSource {
    private static final long REUSE_MS = 1_000;
    /** Describe must not wait long for a source that hangs. A source that is only slow gets twice the time of its last response. */
    private static final long TIMEOUT_MS_MIN = 1_500;

    private static final long TIMEOUT_MS_MAX = 10_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private CompletableFuture<Map<String, Members>> read;
    private long startedAtMs;
    private long timeoutMs = TIMEOUT_MS_MIN;

    GroupsOnSource(MirrorContext mirror, SourceCluster source, SyncedGroups synced) {
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
    }

    CompletableFuture<Map<String, List<String>>> of(Collection<String> topics) {
        TopicSelector selected = mirror.config().syncs().groups();
        if (topics.isEmpty() || selected.isEmpty()) {
            return CompletableFuture.completedFuture(byTopic(topics, Map.of()));
        }
        if (read == null || (read.isDone() && mirror.executor().elapsedMs() >= startedAtMs + REUSE_MS)) {
            startedAtMs = mirror.executor().elapsedMs();
            read = new SourceMembers(new Flow(mirror.executor()), source)
                    .ofAll(selected::matches, withOffsets(topics))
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
        CompletableFuture<Map<String, List<String>>> result = read.thenApply(groups -> byTopic(topics, groups));
        mirror.executor()
                .after(
                        timeoutMs,
                        () -> result.completeExceptionally(new Refused(
                                Errors.REQUEST_TIMED_OUT.code(), "the source did not describe its groups in time")));
        return result;
    }

    /** The offsets of a rebalancing group stand for its subscriptions. A group without any may read every topic. */
    private CompletableFuture<Map<String, Members>> resolveRebalances(Map<String, Members> groups) {
        TargetGroups onSource = new TargetGroups(new TargetClient(new Flow(mirror.executor()), source));
        List<String> rebalancing = groups.keySet().stream()
                .filter(group -> groups.get(group).presence() == Presence.REBALANCING)
                .toList();
        return Tasks.all(rebalancing.stream()
                        .map(group -> onSource.offsets(group).thenAccept(offsets -> {
                            if (!offsets.isEmpty()) {
                                groups.put(
                                        group,
                                        new Members(
                                                Presence.SUBSCRIBED,
                                                offsets.keySet().stream()
                                                        .map(At::topic)
                                                        .collect(Collectors.toSet()),
                                                null));
                            }
                        }))
                        .toList())
                .thenApply(resolved -> groups);
    }

    private Set<String> withOffsets(Collection<String> topics) {
        return withOffsets(topics, key -> true);
    }

    private Set<String> withOffsets(Collection<String> topics, Predicate<SyncedOffsets.Key> which) {
        Set<String> groups = new HashSet<>();
        topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .forEach(topic -> synced.forEach(topic.topicId(), (key, last) -> {
                    if (last.state() != SyncedOffset.State.GONE && which.test(key)) {
                        groups.add(key.group());
                    }
                }));
        return groups;
    }

    private Map<String, List<String>> byTopic(Collection<String> topics, Map<String, Members> groups) {
        Map<String, List<String>> result = new TreeMap<>();
        for (String topic : topics) {
            Set<String> committed = withOffsets(List.of(topic));
            Set<String> advancing = withOffsets(List.of(topic), synced::hasJustAdvanced);
            result.put(
                    topic,
                    groups.keySet().stream()
                            .filter(group -> switch (groups.get(group).presence()) {
                                case EMPTY -> false;
                                case STANDALONE -> advancing.contains(group);
                                case SUBSCRIBED -> groups.get(group).topics().contains(topic);
                                case REBALANCING -> true;
                                case OPAQUE -> committed.contains(group);
                                case UNKNOWN ->
                                    throw new Refused(
                                            Errors.COORDINATOR_NOT_AVAILABLE.code(),
                                            "group " + Printable.of(group) + ": "
                                                    + groups.get(group).problem());
                            })
                            .toList());
        }
        return result;
    }
}
