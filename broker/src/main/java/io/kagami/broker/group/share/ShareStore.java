package io.kagami.broker.group.share;

import io.kagami.broker.group.core.share.ShareOffsets.Exchange;
import io.kagami.broker.group.core.share.ShareOffsets.Held;
import io.kagami.mirror.core.PartitionName;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The call with which the leader of partitions reads and stores a share group's state at the group's coordinator. It is safe to repeat. */
public interface ShareStore {
    /** @param tenure the caller's {@link Partition#tenure} */
    record Write(Uuid topicId, int tenure, Exchange exchange) {}

    /** The result lacks the partitions that were not handled, such as those that another node leads by now. */
    CompletionStage<Map<PartitionName, Held>> exchange(int leader, String groupId, List<Write> writes);
}
