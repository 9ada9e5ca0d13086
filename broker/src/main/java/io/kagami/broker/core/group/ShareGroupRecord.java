package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerGroupRecord.GroupEpoch;
import java.util.NavigableSet;

/** What the log holds of a share group (KIP-932), beside its offsets. A null value is a tombstone. */
public sealed interface ShareGroupRecord extends GroupRecord {
    /** The group itself. Its epoch rises whenever the assignment changes. */
    record Epoch(String groupId, GroupEpoch value) implements ShareGroupRecord {}

    record Member(String groupId, String memberId, Subscription value) implements ShareGroupRecord {}

    /** @param rackId may be null */
    record Subscription(String rackId, String clientId, String clientHost, NavigableSet<String> topics) {}
}
