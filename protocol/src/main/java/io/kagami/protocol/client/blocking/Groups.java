package io.kagami.protocol.client.blocking;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.GroupOffsetCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Offset;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

/** The groups of a cluster: which there are, their state, and what they have committed. */
public final class Groups {
    static final byte GROUP_KEY = 0;
    private static final String CLASSIC = "classic";
    private static final String CONSUMER = "consumer";
    private static final String SHARE = "share";
    private static final String STREAMS = "streams";
    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);
    private static final int COORDINATOR_ATTEMPTS_MAX = 100;
    private static final long COORDINATOR_PAUSE_MS = 200;
    private static final Set<Errors> COORDINATOR_PENDING =
            Set.of(Errors.COORDINATOR_NOT_AVAILABLE, Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NOT_COORDINATOR);

    /**
     * One group as its broker lists it.
     *
     * @param type the protocol that its members speak: {@code consumer} is that of KIP-848; brokers that do not say know {@code classic} alone
     * @param protocolType what its members are for, such as consumer or connect; may be empty
     * @param state null when the broker does not say
     */
    public record Listed(String group, String type, String protocolType, String state, int coordinator) {
        public boolean isShare() {
            return type.equals(SHARE);
        }
    }

    /** A group's state and members; -1 members of a group whose protocol is not spoken here. */
    public record Described(String group, String state, int members, Node coordinator) {}

    private final Wire wire;

    public Groups(Wire wire) {
        this.wire = wire;
    }

    /** In order of name. */
    public List<Listed> list() {
        Map<String, Listed> groups = new TreeMap<>();
        for (int node : wire.metadata(List.of()).nodes().keySet()) {
            GroupCalls.Listing listing = wire.call(node, GroupCalls.list());
            wire.check(listing.error().code(), null, "Cannot list the groups");
            for (ListedGroup group : listing.groups()) {
                String type = group.groupType().isEmpty()
                        ? CLASSIC
                        : group.groupType().toLowerCase(Locale.ROOT);
                String state = group.groupState().isEmpty() ? null : group.groupState();
                groups.put(group.groupId(), new Listed(group.groupId(), type, group.protocolType(), state, node));
            }
        }
        return new ArrayList<>(groups.values());
    }

    public Described describe(Listed listed) {
        Node coordinator = wire.coordinator(GROUP_KEY, listed.group());
        return switch (listed.type()) {
            case CLASSIC -> describe(listed.group(), coordinator, GroupCalls.describeClassic(List.of(listed.group())));
            case CONSUMER ->
                describe(listed.group(), coordinator, GroupCalls.describeConsumer(List.of(listed.group())));
            case SHARE -> describe(listed.group(), coordinator, GroupCalls.describeShare(List.of(listed.group())));
            case STREAMS -> describe(listed.group(), coordinator, GroupCalls.describeStreams(List.of(listed.group())));
            default -> new Described(listed.group(), listed.state(), -1, coordinator);
        };
    }

    private Described describe(String group, Node coordinator, Call<Map<String, Result<GroupDescription>>> call) {
        GroupDescription described = wire.value(
                wire.call(coordinator.id(), call).get(group), "Cannot describe group " + Printable.of(group));
        return new Described(group, described.state(), described.members(), coordinator);
    }

    /** @param lag of a share group, which has processed some records above its offset; otherwise, or if it is unknown, -1 */
    public record Position(long offset, long lag) {}

    /** In order of topic and partition. The offsets of a share group are its start offsets. */
    public Map<TopicPartition, Position> positions(String group, boolean share) {
        Map<TopicPartition, Position> positions = new TreeMap<>(ORDER);
        if (!share) {
            committed(group).forEach((partition, offset) -> positions.put(partition, new Position(offset, -1)));
            return positions;
        }
        for (ShareGroupCalls.Described row : shareOffsets(group)) {
            if (row.result().ok() && row.result().value().offset() >= 0) {
                positions.put(
                        row.partition().topicPartition(),
                        new Position(
                                row.result().value().offset(),
                                row.result().value().lag()));
            }
        }
        return positions;
    }

    public List<ShareGroupCalls.Described> shareOffsets(String group) {
        Endpoint coordinator =
                Endpoint.of(wire.client(), wire.coordinator(GROUP_KEY, group).id());
        return wire.value(
                wire.await(ShareGroupCalls.offsets(coordinator, List.of(group))).get(group),
                "Cannot read the offsets of group " + Printable.of(group));
    }

    /** Committed offsets of a group that is not a share group. */
    public Map<TopicPartition, Long> committed(String group) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        commits(group).forEach((partition, commit) -> offsets.put(partition, commit.offset()));
        return offsets;
    }

    /** As {@link #committed}, with the leader epochs and the metadata. */
    public Map<TopicPartition, Offset> commits(String group) {
        Node coordinator = wire.coordinator(GROUP_KEY, group);
        Result<List<Fetched>> result = wire.call(coordinator.id(), GroupOffsetCalls.fetch(group, null, false))
                .get(group);
        Map<TopicPartition, Offset> offsets = new HashMap<>();
        for (Fetched row : wire.value(result, "Cannot read the offsets of group " + Printable.of(group))) {
            if (row.result().ok()) {
                offsets.put(row.partition(), row.result().value());
            }
        }
        return offsets;
    }

    /** The operations that the client may perform on a group, which need not exist, as a bit field. */
    public int authorizedOperations(String group) {
        try {
            Result<Integer> result = onCoordinator(
                            group, node -> wire.call(node, GroupCalls.authorizedOperations(List.of(group))))
                    .get(group);
            return result.error() == Errors.GROUP_AUTHORIZATION_FAILED
                    ? 0
                    : wire.value(result, "Cannot describe group " + Printable.of(group));
        } catch (Refused e) {
            if (e.getCause() instanceof GroupAuthorizationException) {
                return 0;
            }
            throw e;
        }
    }

    /** Throws unless the group, of any type, is empty or does not exist. */
    public GroupDescription requireNoMembers(String group) {
        Result<GroupDescription> result = onCoordinator(
                        group,
                        node -> wire.await(GroupCalls.describe(Endpoint.of(wire.client(), node), List.of(group))))
                .get(group);
        GroupDescription described = wire.value(result, "Cannot describe group " + Printable.of(group));
        int members = described.members();
        if (members > 0) {
            throw hasMembers(group, "has " + (members == 1 ? "a member" : members + " members"));
        }
        return described;
    }

    /** Commits without being a member. Throws if the group has members, or if the outcome is unknown. */
    public Map<TopicPartition, Result<Void>> commit(String group, boolean share, Map<TopicPartition, Long> offsets) {
        Map<TopicPartition, Offset> rows = new HashMap<>();
        offsets.forEach((partition, offset) -> rows.put(partition, new Offset(offset, -1, "")));
        return share ? send(group, ShareGroupCalls.alter(group, offsets)) : commit(group, rows);
    }

    /** The same with metadata, for a group that is not a share group. */
    public Map<TopicPartition, Result<Void>> commit(String group, Map<TopicPartition, Offset> offsets) {
        return send(group, GroupOffsetCalls.commit(group, offsets));
    }

    private Map<TopicPartition, Result<Void>> send(String group, Call<Map<TopicPartition, Result<Void>>> commit) {
        Map<TopicPartition, Result<Void>> results;
        try {
            results = onCoordinator(group, node -> wire.call(node, commit));
        } catch (Unanswered e) {
            throw new Unanswered(
                    e.getMessage()
                            + " The offsets may have been committed. Describe the group before you repeat the command.",
                    e);
        }
        if (results.values().stream()
                .anyMatch(result ->
                        result.error() == Errors.UNKNOWN_MEMBER_ID || result.error() == Errors.NON_EMPTY_GROUP)) {
            throw hasMembers(group, "has got a member in the meantime");
        }
        return results;
    }

    private static Refused hasMembers(String group, String cause) {
        return new Refused("Group " + Printable.of(group) + " " + cause
                + ", so its offsets cannot be reset. Stop its consumers and repeat the command."
                + " A consumer that was killed stays a member until its session times out.");
    }

    /** Repeats a request while the coordinator is moving or loading, as it is for the first group of a cluster. */
    private <K, V> Map<K, Result<V>> onCoordinator(String group, IntFunction<Map<K, Result<V>>> request) {
        for (int attempt = 1; ; attempt++) {
            boolean last = attempt == COORDINATOR_ATTEMPTS_MAX;
            try {
                Map<K, Result<V>> results =
                        request.apply(wire.coordinator(GROUP_KEY, group).id());
                if (last
                        || results.values().stream()
                                .noneMatch(result -> COORDINATOR_PENDING.contains(result.error()))) {
                    return results;
                }
            } catch (Refused e) {
                if (last
                        || !(e.getCause() instanceof ApiException cause
                                && COORDINATOR_PENDING.contains(Errors.forException(cause)))) {
                    throw e;
                }
            }
            wire.await(Tasks.completeOnTimeout(new CompletableFuture<>(), group, COORDINATOR_PAUSE_MS));
        }
    }
}
