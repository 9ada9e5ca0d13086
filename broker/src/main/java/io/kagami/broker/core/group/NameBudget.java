package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.protocol.LongNames;
import java.util.Map;

/**
 * Bounds the long names that the groups of one shard keep in memory. They are summed up only for a request that adds a long name, which ordinary
 * clients never send.
 */
final class NameBudget {
    private final long charactersMax;
    private final Map<String, ClassicGroup> classic;
    private final Map<String, ConsumerGroup> consumers;

    NameBudget(long charactersMax, Map<String, ClassicGroup> classic, Map<String, ConsumerGroup> consumers) {
        this.charactersMax = charactersMax;
        this.classic = classic;
        this.consumers = consumers;
    }

    /** True for a group that exists. */
    boolean admitsGroup(String groupId) {
        return admits(groupId, 0);
    }

    /** @param added the weight of a member's names, less that of the names which they replace; the ID of a new group counts on top */
    boolean admits(String groupId, long added) {
        boolean exists = classic.containsKey(groupId) || consumers.containsKey(groupId);
        long growth = exists ? added : added + LongNames.weight(groupId);
        return growth <= 0 || used() + growth <= charactersMax;
    }

    static long weight(Member member) {
        return weight(member.id(), member.instanceId(), member.clientId(), null);
    }

    static long weight(String memberId, Membership profile) {
        return weight(memberId, profile.instanceId(), profile.clientId(), profile.rackId());
    }

    static long weight(String memberId, String instanceId, String clientId, String rackId) {
        return LongNames.weight(memberId)
                + LongNames.weight(instanceId)
                + LongNames.weight(clientId)
                + LongNames.weight(rackId);
    }

    private long used() {
        long used = 0;
        for (ClassicGroup group : classic.values()) {
            used += LongNames.weight(group.groupId()) + LongNames.weight(group.protocolType());
            for (Member member : group.members()) {
                used += weight(member);
            }
        }
        for (ConsumerGroup group : consumers.values()) {
            // The classic group that holds its offsets shares the ID.
            used += classic.containsKey(group.groupId()) ? 0 : LongNames.weight(group.groupId());
            for (ConsumerGroup.Seat seat : group.members()) {
                used += weight(seat.memberId(), seat.profile());
            }
        }
        return used;
    }
}
