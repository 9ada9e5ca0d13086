package io.kagami.protocol.move;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.status.PushCost;
import java.util.List;

/**
 * What the operator is asked to accept.
 *
 * @param acls those to create
 * @param roundTripMs to the target
 * @param bytesPerSecond the rate on which the duration is based
 * @param directories if the move is too large for one process, the topics of each of several, which split no application; otherwise none
 * @param rollbackNeeds what the source lacks for a copy back to it
 */
public record PlanSummary(
        List<Topic> topics,
        List<String> groups,
        List<Acl> acls,
        long durationMs,
        long roundTripMs,
        long bytesPerSecond,
        List<List<String>> directories,
        List<String> rollbackNeeds,
        List<Finding> warnings) {
    /** Assumed without a lower {@code --rate}, because the plan cannot measure the link without writing to the target. */
    public static final long BYTES_PER_SECOND = 100_000_000;

    /** @param copiedFirst whether the source's retention threatens its records */
    public record Topic(
            String name,
            int partitions,
            PushCost cost,
            boolean compacted,
            boolean existsOnTarget,
            boolean copiedFirst) {}

    public PushCost cost() {
        return topics.stream().map(Topic::cost).reduce(PushCost.NONE, PushCost::plus);
    }

    /** The time in which the target fills the offsets that have no record. */
    public static long unusedOffsetsMs(PushCost cost) {
        return Math.round(1000 * cost.seconds());
    }
}
