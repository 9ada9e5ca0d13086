package io.kagami.broker.group.core.share;

import io.kagami.broker.group.core.classic.Subscribers;
import io.kagami.broker.group.core.consumer.ConsumerGroup;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.ShareGroupRecord;
import io.kagami.broker.group.core.record.ShareGroupRecord.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** The members of a share group. Its progress in each partition is a committed offset: see {@link io.kagami.mirror.core.offsets.ShareState}. */
public final class ShareGroup implements Subscribers {
    /** The epochs that a member was told. They are not stored. */
    record Told(int epoch, int previousEpoch) {}

    private final String groupId;
    private final NavigableMap<String, Subscription> members = new TreeMap<>();
    private final Map<String, Told> told = new HashMap<>();

    /** By arrival, except that the last takes the place of one that leaves. Compaction can change it, so a load resends the assignments. */
    private final List<String> order = new ArrayList<>();

    private final Set<String> resend = new HashSet<>();

    /** Null unless the log has it. */
    private GroupEpoch epoch;

    private Map<Uuid, Integer> firstCounts = Map.of();
    private long bytes;

    ShareGroup(String groupId) {
        this.groupId = groupId;
        this.bytes = Footprint.group(groupId);
    }

    void replay(ShareGroupRecord record) {
        if (record instanceof ShareGroupRecord.Epoch row) {
            epoch = row.value();
            bytes += Footprint.firstCounts(row.firstCounts()) - Footprint.firstCounts(firstCounts);
            firstCounts = Map.copyOf(row.firstCounts());
        } else if (record instanceof ShareGroupRecord.Member row) {
            Subscription before =
                    row.value() == null ? members.remove(row.memberId()) : members.put(row.memberId(), row.value());
            bytes += Footprint.subscription(row.memberId(), row.value())
                    - Footprint.subscription(row.memberId(), before);
            if (row.value() == null && before != null) {
                told.remove(row.memberId());
                resend.remove(row.memberId());
                order.set(order.indexOf(row.memberId()), order.get(order.size() - 1));
                order.remove(order.size() - 1);
            } else if (row.value() != null && before == null) {
                order.add(row.memberId());
            }
        }
    }

    @Override
    public String groupId() {
        return groupId;
    }

    public long bytes() {
        return bytes;
    }

    boolean isVoid() {
        return epoch == null && members.isEmpty();
    }

    GroupEpoch epoch() {
        return epoch == null ? ShareGroups.FIRST : epoch;
    }

    /** See {@link ShareGroupRecord.Epoch}. */
    Map<Uuid, Integer> firstCounts() {
        return firstCounts;
    }

    public NavigableMap<String, Subscription> members() {
        return Collections.unmodifiableNavigableMap(members);
    }

    List<String> order() {
        return Collections.unmodifiableList(order);
    }

    /** The members, with this one last if it is new. */
    List<String> orderWith(String memberId) {
        return members.containsKey(memberId)
                ? order()
                : Stream.concat(order.stream(), Stream.of(memberId)).toList();
    }

    void resendAssignments() {
        resend.addAll(order);
    }

    /** True once after {@link #resendAssignments}. */
    boolean takeResend(String memberId) {
        return resend.remove(memberId);
    }

    /** Null if this coordinator has not responded to the member yet. */
    Told told(String memberId) {
        return told.get(memberId);
    }

    void tell(String memberId, int memberEpoch, int previousEpoch) {
        told.put(memberId, new Told(memberEpoch, previousEpoch));
    }

    public String state() {
        return members.isEmpty() ? "Empty" : "Stable";
    }

    static NavigableSet<String> topicsOf(Collection<Subscription> members) {
        NavigableSet<String> topics = new TreeSet<>();
        members.forEach(member -> topics.addAll(member.topics()));
        return topics;
    }

    @Override
    public NavigableSet<String> topics() {
        return topicsOf(members.values());
    }

    @Override
    public boolean isRunning() {
        return epoch().topicsHash() != ConsumerGroup.WITHHELD;
    }

    @Override
    public boolean isIdle() {
        return !isRunning()
                && members.keySet().stream()
                        .map(told::get)
                        .allMatch(last -> last != null && last.epoch() == epoch().epoch());
    }
}
