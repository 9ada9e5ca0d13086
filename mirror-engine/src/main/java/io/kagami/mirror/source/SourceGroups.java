package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.sync.offsets.core.GroupPosition;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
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
    /** The group types that the destination can coordinate only once all its nodes have format 8. */
    public enum Unsupported {
        SHARE,
        STREAMS;

        /** ListGroups reports the group type from version 5 on, and before that only the protocol type. */
        public static Optional<Unsupported> of(ListedGroup group) {
            return Stream.of(values())
                    .filter(type -> type.name().equalsIgnoreCase(group.groupType())
                            || type.name().equalsIgnoreCase(group.protocolType()))
                    .findFirst();
        }
    }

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
    }

    public interface Reader {
        /** Some groups at a time; {@code next} continues the read. */
        void onGroups(Map<String, Offsets> groups, long requestedAtMs, Runnable next);

        /** Whether to read a selected group that the source listed. */
        boolean admits(String group);

        void onDenied(String group);

        void onProblem(String text);

        /** @param complete whether {@link #onProblem} was never called */
        void onEnd(Map<String, Unsupported> unsupported, boolean complete);
    }

    private final SourceCluster source;
    private final MirrorExecutor executor;
    private final Query query;
    private final Reader reader;
    private final Map<Integer, Connection> connections = new TreeMap<>();
    private final Map<Integer, Set<String>> listed = new HashMap<>();
    private final Set<String> expected = new HashSet<>();
    /** The listed groups that are not share groups. */
    private final Set<String> ofConsumers = new HashSet<>();
    /** Groups for which offsets or a final error have arrived. */
    private final Set<String> resolved = new HashSet<>();

    private final Map<String, Unsupported> unsupported = new HashMap<>();
    private boolean complete = true;
    /** Null if the read has its own connections. */
    private SourceConnections kept;

    public SourceGroups(SourceCluster source, MirrorExecutor executor, Query query, Reader reader) {
        this.source = source;
        this.executor = executor;
        this.query = query;
        this.reader = reader;
    }

    public void read() {
        Runnable rest = query.stable() ? () -> readListed(this::readMissing) : this::readMissing;
        connectAll(() -> readListed(rest));
    }

    /** Reads only the known groups. */
    public void readKnown() {
        readKnown(null);
    }

    /** @param over connections that stay open; null to use new ones */
    public void readKnown(SourceConnections over) {
        kept = over;
        connectAll(this::readMissing);
    }

    private void connectAll(Runnable then) {
        expected.addAll(query.known());
        List<Node> nodes = query.selected().isEmpty()
                ? List.of()
                : source.nodes().stream()
                        .sorted(Comparator.comparingInt(Node::id))
                        .toList();
        if (nodes.isEmpty() && !query.selected().isEmpty()) {
            problem("no source broker is known yet");
        }
        Windows.run(nodes, REQUESTS_IN_FLIGHT, this::connect, then);
    }

    private void problem(String text) {
        complete = false;
        reader.onProblem(text);
    }

    private void connect(Node node, Runnable next) {
        Consumer<Connection> connected = connection -> {
            connections.put(node.id(), connection);
            next.run();
        };
        Consumer<Throwable> failed = failure -> {
            notListed(node.id(), Texts.reason(failure));
            next.run();
        };
        if (kept == null) {
            source.connect(node.id(), connected, failed);
        } else {
            executor.onComplete(kept.to(node.id()), connected, failed);
        }
    }

    private void notListed(int node, String reason) {
        problem("source broker " + node + " did not list its groups: " + reason);
    }

    private void readListed(Runnable done) {
        List<Integer> nodes = List.copyOf(connections.keySet());
        Windows.run(
                nodes,
                REQUESTS_IN_FLIGHT,
                this::list,
                () -> Windows.run(
                        nodes, 1, (node, next) -> fetch(connections.get(node), listed.get(node), next), done));
    }

    private void list(int node, Runnable next) {
        listed.put(node, new TreeSet<>());
        executor.onComplete(
                GroupCalls.list().sendTo(connections.get(node)::send),
                listing -> {
                    onListed(node, listing);
                    next.run();
                },
                failure -> {
                    notListed(node, Texts.reason(failure));
                    next.run();
                });
    }

    private void onListed(int node, GroupCalls.Listing listing) {
        if (listing.error() != Errors.NONE) {
            notListed(node, listing.error().name());
        }
        for (ListedGroup group : listing.groups()) {
            if (!query.selected().matches(group.groupId())) {
                continue;
            }
            Optional<Unsupported> type = Unsupported.of(group);
            boolean upgraded = source.shares().isEnabled();
            if (type.isPresent() && !upgraded) {
                unsupported.put(group.groupId(), type.get());
            }
            boolean share = type.orElse(null) == Unsupported.SHARE;
            if ((!share || upgraded) && reader.admits(group.groupId())) {
                String id = LongNames.share(group.groupId());
                if (!share) {
                    ofConsumers.add(id);
                }
                listed.get(node).add(id);
                expected.add(id);
            }
        }
    }

    private void readMissing() {
        Set<String> missing = new TreeSet<>(query.literal());
        missing.addAll(unresolved(expected));
        Windows.run(
                List.copyOf(connections.values()), 1, (connection, next) -> fetch(connection, missing, next), () -> {
                    if (kept == null) {
                        connections.values().forEach(Connection::close);
                    }
                    List<String> left = unresolved(expected);
                    if (!left.isEmpty()) {
                        problem("no coordinator on the source returned the offsets of group "
                                + Texts.named(left, Printable::of));
                    }
                    reader.onEnd(unsupported, complete);
                });
    }

    private List<String> unresolved(Collection<String> groups) {
        return groups.stream()
                .filter(group -> !resolved.contains(group))
                .sorted()
                .toList();
    }

    private void fetch(Connection connection, Collection<String> groups, Runnable done) {
        source.onGroupCoordinator(connection);
        int version = connection.version(ApiKeys.OFFSET_FETCH.id).orElse(0);
        int perRequest = groupsPerRequest(version);
        Windows.run(
                Windows.split(unresolved(groups), GROUPS_IN_FLIGHT),
                1,
                (window, next) -> {
                    Map<String, Offsets> found = new HashMap<>();
                    long requestedAtMs = executor.elapsedMs();
                    Windows.run(
                            Windows.split(window, perRequest),
                            REQUESTS_IN_FLIGHT,
                            (some, received) -> send(connection, some, version, found, received),
                            () -> reader.onGroups(found, requestedAtMs, next));
                },
                done);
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

    private void send(
            Connection connection, List<String> groups, int version, Map<String, Offsets> found, Runnable next) {
        Consumer<Throwable> failed = failure -> {
            problem("source broker " + connection.node().id() + " did not return group offsets: "
                    + Texts.reason(failure));
            next.run();
        };
        executor.onComplete(
                call(groups, version).sendTo(connection::send),
                results -> {
                    List<String> shares = new ArrayList<>();
                    results.forEach((group, result) -> {
                        if (mayBeShareGroup(connection, group, result)) {
                            shares.add(group);
                        } else {
                            onResult(group, result, this::offsets, found);
                        }
                    });
                    if (shares.isEmpty()) {
                        next.run();
                        return;
                    }
                    executor.onComplete(
                            source.shares().read(connection::send, shares, query.partitions()::contains),
                            read -> {
                                read.forEach((group, result) -> onResult(group, result, this::ofShareGroup, found));
                                next.run();
                            },
                            failed);
                },
                failed);
    }

    /** OffsetFetch shows a share group as one without offsets. */
    private boolean mayBeShareGroup(Connection connection, String group, Result<List<Fetched>> result) {
        return !ofConsumers.contains(group)
                && (result.ok() ? result.value().isEmpty() : result.error() == Errors.GROUP_ID_NOT_FOUND)
                && source.shares().isEnabled()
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
            default ->
                problem("the offsets of group " + Printable.of(group) + " cannot be read from the source: "
                        + result.reason());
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
