package io.kagami.mirror.source;

import io.kagami.mirror.MirrorExecutor;
import io.kagami.mirror.Texts;
import io.kagami.mirror.Windows;
import io.kagami.mirror.core.GroupRules.There;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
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
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * One read of the source's committed offsets, over one connection per broker. Each broker lists the groups that it coordinates and returns their
 * offsets. Expected groups that are still missing are then requested by name from every broker, which tells a group that has moved from one that is
 * deleted or hidden by a missing ACL. Used on the mirror's loop only.
 */
public final class SourceGroups {
    private static final short OFFSET_FETCH = 9;
    private static final int REQUIRE_STABLE_FROM = 7;
    /** From this version on one request asks for many groups. */
    private static final int MANY_GROUPS_FROM = 8;
    /** Later versions name topics by id, which not every source has. */
    private static final int OFFSET_FETCH_MAX = 9;

    private static final int GROUPS_PER_REQUEST = 50;
    private static final int GROUPS_IN_FLIGHT = 500;
    private static final int REQUESTS_IN_FLIGHT = 100;
    /** Bounds on groups times partitions where requests name their partitions. */
    private static final int NAMED_ROWS_MAX = 1_000_000;

    private static final int NAMED_ROWS_PER_REQUEST = 10_000;
    /** The group types that the destination cannot coordinate. The codes are stored. */
    public enum Unsupported {
        SHARE(0),
        STREAMS(1);

        private final int code;

        Unsupported(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }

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
            TopicSelector selected, Set<String> known, List<String> literal, Set<At> partitions, boolean stable) {}

    /** One group's offsets. Both maps are empty if the group does not exist. */
    public record Offsets(Map<At, There> committed, Map<At, Errors> errors) {
        public boolean has(At at) {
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
    /** Groups for which offsets or a final error have arrived. */
    private final Set<String> resolved = new HashSet<>();

    private final Map<String, Unsupported> unsupported = new HashMap<>();
    private boolean complete = true;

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
        source.connect(
                node.id(),
                connection -> {
                    connections.put(node.id(), connection);
                    next.run();
                },
                failure -> {
                    notListed(node.id(), Texts.reason(failure));
                    next.run();
                });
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
                connections.get(node).send(new ListGroupsRequestData()),
                reply -> {
                    try (reply) {
                        onListed(node, (ListGroupsResponseData) reply.body());
                    }
                    next.run();
                },
                failure -> {
                    notListed(node, Texts.reason(failure));
                    next.run();
                });
    }

    private void onListed(int node, ListGroupsResponseData body) {
        if (body.errorCode() != 0) {
            notListed(node, Errors.forCode(body.errorCode()).name());
        }
        for (ListedGroup group : body.groups()) {
            if (!query.selected().matches(group.groupId())) {
                continue;
            }
            Unsupported.of(group).ifPresent(type -> unsupported.put(group.groupId(), type));
            if (unsupported.get(group.groupId()) != Unsupported.SHARE && reader.admits(group.groupId())) {
                String id = LongNames.share(group.groupId());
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
                    connections.values().forEach(Connection::close);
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
        int version = Math.min(connection.version(OFFSET_FETCH).orElse(0), OFFSET_FETCH_MAX);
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
        if (version < MANY_GROUPS_FROM) {
            return 1;
        }
        return namesPartitions(version)
                ? Math.max(
                        1,
                        Math.min(
                                GROUPS_PER_REQUEST,
                                NAMED_ROWS_PER_REQUEST / query.partitions().size()))
                : GROUPS_PER_REQUEST;
    }

    private boolean requiresStable(int version) {
        return query.stable() && version >= REQUIRE_STABLE_FROM;
    }

    /** Kafka reports a group's first commit for a partition as pending only if the request names the partition. */
    private boolean namesPartitions(int version) {
        return requiresStable(version)
                && (long) expected.size() * query.partitions().size() <= NAMED_ROWS_MAX;
    }

    private void send(
            Connection connection, List<String> groups, int version, Map<String, Offsets> found, Runnable next) {
        executor.onComplete(
                connection.send(request(groups, version), OFFSET_FETCH_MAX),
                reply -> {
                    try (reply) {
                        onOffsets((OffsetFetchResponseData) reply.body(), groups, version, found);
                    }
                    next.run();
                },
                failure -> {
                    problem("source broker " + connection.node().id() + " did not return group offsets: "
                            + Texts.reason(failure));
                    next.run();
                });
    }

    private OffsetFetchRequestData request(List<String> groups, int version) {
        OffsetFetchRequestData request = new OffsetFetchRequestData().setRequireStable(requiresStable(version));
        if (version < MANY_GROUPS_FROM) {
            return request.setGroupId(groups.get(0))
                    .setTopics(topics(version, (name, partitions) -> new OffsetFetchRequestTopic()
                            .setName(name)
                            .setPartitionIndexes(partitions)));
        }
        List<OffsetFetchRequestTopics> topics = topics(version, (name, partitions) -> new OffsetFetchRequestTopics()
                .setName(name)
                .setPartitionIndexes(partitions));
        groups.forEach(group -> request.groups()
                .add(new OffsetFetchRequestGroup().setGroupId(group).setTopics(topics)));
        return request;
    }

    /** Null requests all topics. */
    private <T> List<T> topics(int version, BiFunction<String, List<Integer>, T> topic) {
        if (!namesPartitions(version)) {
            return null;
        }
        List<T> topics = new ArrayList<>();
        query.partitions().stream()
                .collect(Collectors.groupingBy(At::topic, Collectors.mapping(At::partition, Collectors.toList())))
                .forEach((name, partitions) -> topics.add(topic.apply(name, partitions)));
        return topics;
    }

    private void onOffsets(
            OffsetFetchResponseData body, List<String> requested, int version, Map<String, Offsets> found) {
        if (version < MANY_GROUPS_FROM && resolve(requested.get(0), body.errorCode(), found)) {
            body.topics().forEach(topic -> topic.partitions()
                    .forEach(row -> add(
                            found.get(requested.get(0)),
                            new At(topic.name(), row.partitionIndex()),
                            row.errorCode(),
                            new There(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()))));
        }
        body.groups().forEach(group -> {
            if (requested.contains(group.groupId()) && resolve(group.groupId(), group.errorCode(), found)) {
                group.topics().forEach(topic -> topic.partitions()
                        .forEach(row -> add(
                                found.get(group.groupId()),
                                new At(topic.name(), row.partitionIndex()),
                                row.errorCode(),
                                new There(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()))));
            }
        });
    }

    /** Returns whether the group's rows are valid. */
    private boolean resolve(String group, short errorCode, Map<String, Offsets> found) {
        Errors error = Errors.forCode(errorCode);
        if (error == Errors.NOT_COORDINATOR) {
            return false;
        }
        resolved.add(group);
        switch (error) {
            case NONE, GROUP_ID_NOT_FOUND ->
                found.put(LongNames.share(group), new Offsets(new HashMap<>(), new HashMap<>()));
            case GROUP_AUTHORIZATION_FAILED -> reader.onDenied(group);
            default ->
                problem("the offsets of group " + Printable.of(group) + " cannot be read from the source: "
                        + error.name());
        }
        return error == Errors.NONE;
    }

    private void add(Offsets offsets, At at, short errorCode, There value) {
        if (!query.partitions().contains(at)) {
            return;
        }
        if (errorCode != 0) {
            offsets.errors().put(at, Errors.forCode(errorCode));
        } else if (value.offset() >= 0) {
            offsets.committed().put(at, value);
        }
    }
}
