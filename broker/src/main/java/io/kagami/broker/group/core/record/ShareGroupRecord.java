package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import java.util.Map;
import java.util.NavigableSet;
import org.apache.kafka.common.Uuid;

/** What the log holds of a share group (KIP-932), beside its offsets. A null value is a tombstone. */
public sealed interface ShareGroupRecord extends GroupRecord {
    /**
     * The group itself. Its epoch rises whenever the assignment changes.
     *
     * @param firstCounts by topic ID, the number of partitions when {@code share.auto.offset.reset} gave the group its first offset there
     */
    record Epoch(String groupId, GroupEpoch value, Map<Uuid, Integer> firstCounts) implements ShareGroupRecord {
        public Epoch(String groupId, GroupEpoch value) {
            this(groupId, value, Map.of());
        }
    }

    record Member(String groupId, String memberId, Subscription value) implements ShareGroupRecord {}

    /** @param rackId may be null */
    record Subscription(String rackId, String clientId, String clientHost, NavigableSet<String> topics) {}
}
