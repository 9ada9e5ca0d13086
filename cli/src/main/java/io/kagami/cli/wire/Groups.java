package io.kagami.cli.wire;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.GroupOffsetCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/** Consumer groups of a cluster: which there are, their state, and what they have committed. */
public final class Groups {
    static final byte GROUP_KEY = 0;
    private static final String CLASSIC = "classic";
    private static final String CONSUMER = "consumer";
    private static final String SHARE = "share";

    /**
     * One group as its broker lists it.
     *
     * @param type the protocol that its members speak: {@code consumer} is that of KIP-848; brokers that do not say know {@code classic} alone
     * @param protocolType what its members are for, such as consumer or connect; may be empty
     * @param state null when the broker does not say
     */
    public record Listed(String group, String type, String protocolType, String state, int coordinator) {}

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
            default -> new Described(listed.group(), listed.state(), -1, coordinator);
        };
    }

    private Described describe(String group, Node coordinator, Call<Map<String, Result<GroupDescription>>> call) {
        GroupDescription described = wire.value(
                wire.call(coordinator.id(), call).get(group), "Cannot describe group " + Printable.of(group));
        return new Described(group, described.state(), described.members(), coordinator);
    }

    /** Committed offsets by partition, in order of topic and partition; a share group has others. */
    public Map<TopicPartition, Long> committed(Listed listed) {
        return listed.type().equals(SHARE) ? Map.of() : committed(listed.group());
    }

    /** Committed offsets of a group that is not a share group. */
    public Map<TopicPartition, Long> committed(String group) {
        Node coordinator = wire.coordinator(GROUP_KEY, group);
        Result<List<Fetched>> result = wire.call(coordinator.id(), GroupOffsetCalls.fetch(group, null, false))
                .get(group);
        Map<TopicPartition, Long> offsets =
                new TreeMap<>(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition));
        for (Fetched row : wire.value(result, "Cannot read the offsets of group " + Printable.of(group))) {
            if (row.result().ok()) {
                offsets.put(row.partition(), row.result().value().offset());
            }
        }
        return offsets;
    }
}
