package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * One read of the source's committed offsets, over one connection per broker. Each broker lists the groups that it coordinates and returns their
 * offsets. Expected groups that are still missing are then requested by name from every broker, which tells a group that has moved from one that is
 * deleted or hidden by a missing ACL. Used on the mirror's loop only.
 */
public final class SourceGroups {
    private static final int GROUPS_PER_REQUEST = 50;
    private static final int GROUPS_IN_FLIGHT = 500;
    private static final int REQUESTS_IN_FLIGHT = 100;
    /** Bounds on groups times partitions where requests name their partitions. */
    private static final int NAMED_ROWS_MAX = 1_000_000;

    private static final int NAMED_ROWS_PER_REQUEST = 10_000;

    /**
     * @param known groups that had offsets on the source
     * @param literal groups that the configuration names; they may not exist
     * @param partitions offsets of other partitions are ignored
     * @param stable whether to set RequireStable, and to list twice so that a group is not missed while its coordinator moves
     */
    public record Query(
            TopicSelector selected,
            Set<String> known,
            List<String> literal,
            Set<PartitionName> partitions,
            boolean stable) {}

    /**
     * One group's offsets. All maps are empty if the group does not exist.
     *
     * @param shares of a share group, also those without a start offset; the others are in {@code committed} as a {@link ShareState}
     * @param sharePartitions all partitions of a share group, also those outside the query
     */
    public record Offsets(
            Map<PartitionName, GroupPosition> committed,
            Map<PartitionName, Errors> errors,
            Map<PartitionName, SourceShares.Row> shares,
            Set<PartitionName> sharePartitions) {
        public boolean has(PartitionName at) {
            return committed.containsKey(at) || errors.containsKey(at);
        }

        int count() {
            return committed.size() + errors.size();
        }
    }

    /** @param complete whether {@link Reader#onProblem} was never called */
    public record Listing(boolean complete) {}

    public interface Reader {
        /** Gets some groups at a time. The read continues when the stage has completed. */
        CompletionStage<Void> onGroups(Map<String, Offsets> groups, long requestedAtMs);

        /** About how many offsets it gets at a time, unless one group has more. */
        default int offsetsAtOnce() {
            return 20_000;
        }

        /** Whether to read a selected group that the source listed. */
        boolean admits(String group);

        void onDenied(String group);

        void onProblem(String text);
    }

    private final SourceCluster source;
    private final Flow flow;

    private final Query query;
    private final Reader reader;
    private final Map<Integer, Connection> connections = new TreeMap<>();
    private final Map<Integer, Set<String>> listed = new HashMap<>();
    private final Set<String> expected = new HashSet<>();
    /** The listed groups that are not share groups. */
    private final Set<String> ofConsumers = new HashSet<>();
    /** Groups for which offsets or a final error have arrived. */
    private final Set<String> resolved = new HashSet<>();

    /** The number of groups to request next. It follows their size. */
    private int window = GROUPS_PER_REQUEST;

    private boolean complete = true;
    /** Null if the read has its own connections. */
    private SourceConnections kept;

    public SourceGroups(SourceCluster source, Flow flow, Query query, Reader reader) {
        this.source = source;
        this.flow = flow;
        this.query = query;
        this.reader = reader;
    }

    /** ListGroups reports the group type from version 5 on, and before that only the protocol type. */
    public static boolean isShareGroup(ListedGroup group) {
        return "share".equalsIgnoreCase(group.groupType()) || "share".equalsIgnoreCase(group.protocolType());
    }

    /** It never fails. */
    public CompletableFuture<Listing> read() {
        return connectAll()
                .thenCompose(connected -> readListed())
                .thenCompose(first -> query.stable() ? readListed() : completedFuture(null))
                .thenCompose(listed -> readMissing());
    }

    /** Reads only the known groups. */
    public CompletableFuture<Listing> readKnown() {
        return readKnown(null);
    }

    /** @param over connections that stay open; null to use new ones */
    public CompletableFuture<Listing> readKnown(SourceConnections over) {
        kept = over;
        return connectAll().thenCompose(connected -> readMissing());
    }

    private CompletableFuture<List<Void>> connectAll() {
        expected.addAll(query.known());
        List<Node> nodes = query.selected().isEmpty()
                ? List.of()
                : source.nodes().stream()
                        .sorted(Comparator.comparingInt(Node::id))
                        .toList();
        if (nodes.isEmpty() && !query.selected().isEmpty()) {
            problem("no " + source.side() + " broker is known yet");
        }
        return flow.each(nodes, REQUESTS_IN_FLIGHT, node -> connect(node.id()));
    }

    private void problem(String text) {
        complete = false;
        reader.onProblem(text);
    }

    private CompletableFuture<Void> connect(int node) {
        return Stages.accept(
                kept == null ? source.connect(node) : kept.to(node),
                connection -> connections.put(node, connection),
                failure -> notListed(node, Texts.reason(failure)));
    }

    private void notListed(int node, String reason) {
        problem(source.side() + " broker " + node + " did not list its groups: " + reason);
    }

    private CompletableFuture<List<Void>> readListed() {
        return flow.each(connections.keySet(), REQUESTS_IN_FLIGHT, this::list)
                .thenCompose(all ->
                        flow.each(connections.keySet(), 1, node -> fetch(connections.get(node), listed.get(node))));
    }

    private CompletableFuture<Void> list(int node) {
        listed.put(node, new TreeSet<>());
        return Stages.accept(
                flow.on(GroupCalls.list().sendTo(connections.get(node)::send)),
                listing -> onListed(node, listing),
                failure -> notListed(node, Texts.reason(failure)));
    }

    private void onListed(int node, GroupCalls.Listing listing) {
        if (listing.error() != Errors.NONE) {
            notListed(node, listing.error().name());
        }
        for (ListedGroup group : listing.groups()) {
            if (query.selected().matches(group.groupId()) && reader.admits(group.groupId())) {
                String id = LongNames.share(group.groupId());
                if (!isShareGroup(group)) {
                    ofConsumers.add(id);
                }
                listed.get(node).add(id);
                expected.add(id);
            }
        }
    }

    private CompletableFuture<Listing> readMissing() {
        Set<String> missing = new TreeSet<>(query.literal());
        missing.addAll(unresolved(expected));
        return flow.each(connections.values(), 1, connection -> fetch(connection, missing))
                .thenApply(all -> {
                    if (kept == null) {
                        connections.values().forEach(Connection::close);
                    }
                    List<String> left = unresolved(expected);
                    if (!left.isEmpty()) {
                        problem("no coordinator returned the offsets of group " + Texts.named(left, Printable::of));
                    }
                    return new Listing(complete);
                });
    }

    private List<String> unresolved(Collection<String> groups) {
        return groups.stream()
                .filter(group -> !resolved.contains(group))
                .sorted()
                .toList();
    }

    private CompletableFuture<Void> fetch(Connection connection, Collection<String> groups) {
        source.onGroupCoordinator(connection);
        int version = connection.version(ApiKeys.OFFSET_FETCH.id).orElse(0);
        return flow.iterate(unresolved(groups), List::isEmpty, left -> {
                    int count = Math.min(window, left.size());
                    return fetchSome(connection, left.subList(0, count), version)
                            .thenApply(read -> left.subList(count, left.size()));
                })
                .thenApply(left -> null);
    }

    private CompletableFuture<?> fetchSome(Connection connection, List<String> groups, int version) {
        Map<String, Offsets> found = new HashMap<>();
        long requestedAtMs = flow.loop().elapsedMs();
        return flow.each(
                        Batches.split(groups, groupsPerRequest(version)),
                        REQUESTS_IN_FLIGHT,
                        some -> send(connection, some, version, found))
                .thenCompose(received -> {
                    int offsetsAtOnce = reader.offsetsAtOnce();
                    long offsets =
                            found.values().stream().mapToLong(Offsets::count).sum();
                    window = Math.clamp(groups.size() * (long) offsetsAtOnce / (offsets + 1), 1, GROUPS_IN_FLIGHT);
                    // These groups can be much larger than the previous ones.
                    return flow.each(
                            Batches.split(
                                    List.copyOf(found.entrySet()),
                                    GROUPS_IN_FLIGHT,
                                    2 * offsetsAtOnce,
                                    group -> group.getValue().count()),
                            1,
                            some -> reader.onGroups(
                                    some.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                                    requestedAtMs));
                });
    }

    private int groupsPerRequest(int version) {
        if (version < GroupOffsetCalls.MANY_GROUPS_FROM) {
            return 1;
        }
        return namesPartitions(version)
                ? Math.max(
                        1,
                        Math.min(
                                GROUPS_PER_REQUEST,
                                NAMED_ROWS_PER_REQUEST
                                        / Math.max(1, query.partitions().size())))
                : GROUPS_PER_REQUEST;
    }

    private boolean requiresStable(int version) {
        return query.stable() && version >= GroupOffsetCalls.REQUIRE_STABLE_FROM;
    }

    /** Kafka reports a group's first commit for a partition as pending only if the request names the partition. */
    private boolean namesPartitions(int version) {
        return requiresStable(version)
                && (long) expected.size() * query.partitions().size() <= NAMED_ROWS_MAX;
    }

    private CompletableFuture<Void> send(
            Connection connection, List<String> groups, int version, Map<String, Offsets> found) {
        return flow.on(call(groups, version).sendTo(connection::send))
                .thenCompose(results -> {
                    List<String> shares = new ArrayList<>();
                    results.forEach((group, result) -> {
                        if (mayBeShareGroup(connection, group, result)) {
                            shares.add(group);
                        } else {
                            onResult(group, result, this::offsets, found);
                        }
                    });
                    return shares.isEmpty()
                            ? completedFuture(null)
                            : flow.on(source.shares()
                                            .read(
                                                    connection::send,
                                                    shares,
                                                    query.partitions()::contains,
                                                    query.stable()))
                                    .thenAccept(read -> read.forEach(
                                            (group, result) -> onResult(group, result, this::ofShareGroup, found)));
                })
                .exceptionally(failure -> {
                    problem(source.side() + " broker " + connection.node().id() + " did not return group offsets: "
                            + Texts.reason(failure));
                    return null;
                });
    }

    /** OffsetFetch shows a share group as one without offsets. */
    private boolean mayBeShareGroup(Connection connection, String group, Result<List<Fetched>> result) {
        return !ofConsumers.contains(group)
                && (result.ok() ? result.value().isEmpty() : result.error() == Errors.GROUP_ID_NOT_FOUND)
                && connection.version(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS.id).isPresent();
    }

    private Offsets ofShareGroup(Map<PartitionName, SourceShares.Row> all) {
        Map<PartitionName, SourceShares.Row> rows = new HashMap<>(all);
        rows.keySet().retainAll(query.partitions());
        Offsets offsets = new Offsets(new HashMap<>(), new HashMap<>(), rows, all.keySet());
        rows.forEach((at, row) -> {
            if (row.error() != Errors.NONE) {
                offsets.errors().put(at, row.error());
            } else if (row.state() != null) {
                offsets.committed().put(at, row.state().toOffset());
            }
        });
        return offsets;
    }

    private Call<Map<String, Result<List<Fetched>>>> call(List<String> groups, int version) {
        List<TopicPartition> partitions =
                namesPartitions(version) ? TargetLogs.topicPartitions(query.partitions()) : null;
        return version < GroupOffsetCalls.MANY_GROUPS_FROM
                ? GroupOffsetCalls.fetch(groups.get(0), partitions, requiresStable(version))
                : GroupOffsetCalls.fetchMany(groups, partitions, requiresStable(version));
    }

    private <V> void onResult(
            String group, Result<V> result, Function<V, Offsets> convert, Map<String, Offsets> found) {
        if (result.isOmitted() || result.error() == Errors.NOT_COORDINATOR) {
            return;
        }
        resolved.add(group);
        switch (result.error()) {
            case NONE -> found.put(LongNames.share(group), convert.apply(result.value()));
            case GROUP_ID_NOT_FOUND -> found.put(LongNames.share(group), offsets(List.of()));
            case GROUP_AUTHORIZATION_FAILED -> reader.onDenied(group);
            default -> problem("the offsets of group " + Printable.of(group) + " cannot be read: " + result.reason());
        }
    }

    private Offsets offsets(List<Fetched> rows) {
        Offsets offsets = new Offsets(new HashMap<>(), new HashMap<>(), Map.of(), Set.of());
        for (Fetched row : rows) {
            PartitionName at =
                    new PartitionName(row.partition().topic(), row.partition().partition());
            if (!query.partitions().contains(at)) {
                continue;
            }
            if (row.result().ok()) {
                GroupOffsetCalls.Offset value = row.result().value();
                offsets.committed()
                        .put(at, GroupPosition.consumer(value.offset(), value.leaderEpoch(), value.metadata()));
            } else {
                offsets.errors().put(at, row.result().error());
            }
        }
        return offsets;
    }
}
