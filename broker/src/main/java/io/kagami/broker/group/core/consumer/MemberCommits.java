package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * Who may commit and read offsets of a consumer group or a streams group with members. A commit on its way while the member's epoch rises is good for the
 * partitions that the member has had since before (KIP-1251).
 */
public final class MemberCommits {
    /** First OffsetCommit version with member epochs. */
    private static final short MEMBER_EPOCHS_FROM = 9;

    private MemberCommits() {}

    /** @param keyOf what a member must hold in order to consume a topic, or null */
    static <K> Errors mayCommit(
            ReconciledGroup<?, K> group,
            Supplier<Function<String, K>> keyOf,
            OffsetCommitRequestData request,
            short version,
            boolean transactional) {
        int epoch = request.generationIdOrMemberEpoch();
        boolean nobody = request.memberId().isEmpty() && request.groupInstanceId() == null;
        if (epoch < 0 && (group.members().isEmpty() || (transactional && nobody))) {
            return Errors.NONE;
        }
        Seat<?, K> seat = group.member(request.memberId());
        if (seat == null) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        if (!transactional && !seat.isClassic() && version < MEMBER_EPOCHS_FROM) {
            return Errors.UNSUPPORTED_VERSION;
        }
        if (epoch == seat.holding().epoch()
                || (epoch < seat.holding().epoch() && hadAll(seat, keyOf.get(), request, epoch))) {
            return Errors.NONE;
        }
        return seat.isClassic() || version < MEMBER_EPOCHS_FROM ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
    }

    private static <K> boolean hadAll(
            Seat<?, K> seat, Function<String, K> keyOf, OffsetCommitRequestData request, int epoch) {
        for (OffsetCommitRequestTopic topic : request.topics()) {
            K key = keyOf.apply(topic.name());
            for (OffsetCommitRequestPartition partition : topic.partitions()) {
                if (key == null || seat.holding().since(key, partition.partitionIndex()) > epoch) {
                    return false;
                }
            }
        }
        return true;
    }

    public static Errors mayFetch(ReconciledGroup<?, ?> group, OffsetFetchRequestGroup request) {
        if (request.memberId() == null && request.memberEpoch() < 0) {
            return Errors.NONE;
        }
        Seat<?, ?> seat = request.memberId() == null ? null : group.member(request.memberId());
        if (seat == null) {
            return Errors.UNKNOWN_MEMBER_ID;
        }
        if (request.memberEpoch() == seat.holding().epoch()) {
            return Errors.NONE;
        }
        return seat.isClassic() ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
    }
}
