package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.AdminDriver.Batch;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/** Finds out which of the source's groups have members, in one request per coordinator and group type. Used on the mirror's loop only. */
public final class SourceMembers {
    private static final int BROKERS_AT_ONCE = 32;
    private static final Limits<String> LIMITS = Limits.names(200, 1 << 20).inFlight(1, BROKERS_AT_ONCE);

    public enum Presence {
        EMPTY,
        /** The members' topics are known. */
        SUBSCRIBED,
        /** The source shows no subscriptions during a rebalance. */
        REBALANCING,
        /** The group has members whose subscriptions cannot be read. */
        OPAQUE,
        /** Its consumers use {@code assign()}, so it never has members. Only {@link #ofAll} tells it from an empty group. */
        STANDALONE,
        UNKNOWN
    }

    /** @param problem null unless the presence is UNKNOWN */
    public record Members(Presence presence, Set<String> topics, String problem) {
        static Members of(Presence presence) {
            return new Members(presence, Set.of(), null);
        }

        static Members unknown(String problem) {
            return new Members(Presence.UNKNOWN, Set.of(), problem);
        }

        static Members of(Result<GroupDescription> result) {
            return switch (result.error()) {
                case NONE -> of(result.value());
                // Only a group with members has topics that the principal may not describe.
                case TOPIC_AUTHORIZATION_FAILED -> of(Presence.OPAQUE);
                case GROUP_AUTHORIZATION_FAILED ->
                    unknown("the source denies DESCRIBE on the group; grant it, or add the group to groups.exclude");
                default ->
                    unknown((result.failure() == null ? "its coordinator responded with " : "") + result.reason());
            };
        }

        private static Members of(GroupDescription group) {
            if (group.members() == 0) {
                return of(Presence.EMPTY);
            }
            return switch (group.subscriptions()) {
                case KNOWN -> new Members(Presence.SUBSCRIBED, group.topics(), null);
                case REBALANCING -> of(Presence.REBALANCING);
                case OPAQUE -> of(Presence.OPAQUE);
            };
        }

        public boolean exist() {
            return presence != Presence.EMPTY && presence != Presence.STANDALONE && presence != Presence.UNKNOWN;
        }
    }

    private final Flow flow;
    private final SourceCluster source;
    private final TargetClient client;
    private final Map<String, Integer> coordinators = new HashMap<>();

    public SourceMembers(Flow flow, SourceCluster source) {
        this.flow = flow;
        this.source = source;
        this.client = new TargetClient(flow, source);
    }

    /** Forgets the coordinators of all other groups. */
    public void retain(Set<String> groups) {
        coordinators.keySet().retainAll(groups);
    }

    /** Verifies the cluster id and refreshes the list of brokers. */
    private CompletableFuture<ClusterMetadata> metadata() {
        return source.metadata(List.of());
    }

    /**
     * Omits groups whose members have all left. Fails unless every broker lists its groups.
     *
     * @param expected are requested by name if they are not listed, as happens while their coordinator moves
     */
    public CompletableFuture<Map<String, Members>> ofAll(Predicate<String> selected, Set<String> expected) {
        Set<String> unlisted = new TreeSet<>(expected);
        Set<String> wanted = new TreeSet<>();
        Set<String> standalone = new TreeSet<>();
        return metadata()
                .thenCompose(metadata -> flow.each(
                        metadata.nodes().keySet(),
                        BROKERS_AT_ONCE,
                        node -> list(node).thenAccept(groups -> {
                            for (ListedGroup group : groups) {
                                unlisted.remove(group.groupId());
                                if (group.protocolType().isEmpty() && selected.test(group.groupId())) {
                                    standalone.add(group.groupId());
                                }
                                if (!"Empty".equals(group.groupState())) {
                                    wanted.add(group.groupId());
                                    coordinators.put(group.groupId(), node);
                                }
                            }
                        })))
                .thenCompose(listed -> {
                    wanted.addAll(unlisted);
                    wanted.removeIf(selected.negate());
                    Map<String, Members> all = new TreeMap<>();
                    return locateAndDescribe(wanted, all::putAll).thenApply(done -> {
                        standalone.forEach(group -> all.merge(
                                group,
                                Members.of(Presence.STANDALONE),
                                (described, listing) -> described.presence() == Presence.EMPTY ? listing : described));
                        return all;
                    });
                });
    }

    /** Includes the groups without members. Fails unless every broker lists its groups. */
    public CompletableFuture<Set<String>> groupIds() {
        Set<String> ids = new HashSet<>();
        return metadata()
                .thenCompose(metadata -> flow.each(
                        metadata.nodes().keySet(),
                        BROKERS_AT_ONCE,
                        node -> list(node).thenAccept(groups -> groups.forEach(group -> ids.add(group.groupId())))))
                .thenApply(listed -> ids);
    }

    private CompletableFuture<List<ListedGroup>> list(int node) {
        return client.send(node, GroupCalls.list()).thenApply(listing -> {
            listing.error().maybeThrow();
            return listing.groups();
        });
    }

    /** {@code found} gets each group once, as its coordinator responds, so that one slow broker delays only its own groups. */
    public void of(Collection<String> groups, Consumer<Map<String, Members>> found) {
        if (!groups.isEmpty()) {
            flow.loop()
                    .whenDone(
                            metadata(),
                            verified -> locateAndDescribe(
                                    groups, some -> flow.loop().post(() -> found.accept(some))),
                            failure -> found.accept(unknown(groups, failure)));
        }
    }

    private static Map<String, Members> unknown(Collection<String> groups, Throwable failure) {
        Members members = Members.unknown(Texts.reason(failure));
        return groups.stream().collect(Collectors.toMap(group -> group, group -> members));
    }

    private CompletableFuture<?> locateAndDescribe(Collection<String> groups, Consumer<Map<String, Members>> found) {
        Consumer<Map<String, Result<GroupDescription>>> onResults = results -> {
            Map<String, Members> some = new TreeMap<>();
            results.forEach((group, result) -> some.put(group, Members.of(result)));
            found.accept(some);
        };
        return source.driver()
                .toCoordinators(groups, coordinators::remove, new Job<>(LIMITS, this::describe, onResults));
    }

    /** A coordinator is remembered only for as long as it serves the group. */
    private CompletableFuture<Map<String, Result<GroupDescription>>> describe(Batch<String> batch) {
        return GroupCalls.describe(batch.endpoint(), batch.keys()).thenApply(results -> {
            results.forEach((group, result) -> {
                if (Members.of(result).problem() == null) {
                    coordinators.put(group, batch.broker());
                }
            });
            return results;
        });
    }
}
