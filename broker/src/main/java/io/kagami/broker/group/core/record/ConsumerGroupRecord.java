package io.kagami.broker.group.core.record;

import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/** What the log holds of a group of the consumer protocol (KIP-848). A null value is a tombstone. */
public sealed interface ConsumerGroupRecord extends GroupRecord {
    /** The group itself; its epoch rises whenever a new assignment is due. */
    record Epoch(String groupId, GroupEpoch value) implements ConsumerGroupRecord {}

    /** Topic metadata as Kafka 4.0 kept it: only ever removed. */
    record OldTopics(String groupId, boolean present) implements ConsumerGroupRecord {}

    /** Who a member is and what it wants. */
    record Profile(String groupId, String memberId, Membership value) implements ConsumerGroupRecord {}

    /** For which epoch of the group the targets were made. */
    record TargetEpoch(String groupId, TargetStamp value) implements ConsumerGroupRecord {}

    /** What a member shall have in the end. */
    record Target(String groupId, String memberId, Map<Uuid, Set<Integer>> value) implements ConsumerGroupRecord {}

    /** What a member has now. */
    record Current(String groupId, String memberId, Holding<Uuid> value) implements ConsumerGroupRecord {}

    /** Topics that a regular expression stands for. */
    record Regex(String groupId, String regex, Matches value) implements ConsumerGroupRecord {}

    /** @param topicsHash of the topics subscribed to, their ids and partition counts; 0 for none */
    record GroupEpoch(int epoch, long topicsHash) {}

    /** @param atMs when it was made, 0 when that is not known */
    record TargetStamp(int epoch, long atMs) {}

    /**
     * A member's own words.
     *
     * @param instanceId null for a dynamic member
     * @param rackId may be null
     * @param regex in the syntax of RE2; empty for none, null when written by an older coordinator
     * @param assignor null when it leaves the choice to the others
     * @param classic null unless it speaks the classic protocol
     */
    record Membership(
            String instanceId,
            String rackId,
            String clientId,
            String clientHost,
            NavigableSet<String> topics,
            String regex,
            int rebalanceTimeoutMs,
            String assignor,
            ClassicSide classic)
            implements MemberProfile {
        @Override
        public boolean isClassic() {
            return classic != null;
        }

        public boolean hasRegex() {
            return regex != null && !regex.isEmpty();
        }
    }

    /** What is only known of a member that speaks the classic protocol. */
    record ClassicSide(int sessionTimeoutMs, List<Protocol> protocols) {}

    /**
     * Where a member stands on its way to the target.
     *
     * @param <K> what has partitions: a topic, or the tasks of a subtopology in one role
     * @param epoch 0 before its first assignment, {@link #AWAY} for a static member that will come back
     * @param previousEpoch the one before: the member may not have heard of the new one
     * @param assigned partitions by topic, each with the epoch at which the member got it
     * @param revoking the same of those that it must give up first
     */
    record Holding<K>(
            int epoch,
            int previousEpoch,
            Step step,
            Map<K, Map<Integer, Integer>> assigned,
            Map<K, Map<Integer, Integer>> revoking) {
        /** Epoch of a static member that has left for a while. */
        public static final int AWAY = -2;

        public static <K> Holding<K> none() {
            return new Holding<>(0, -1, Step.STABLE, Map.of(), Map.of());
        }

        public Holding<K> with(int newEpoch, int newPreviousEpoch) {
            return new Holding<>(newEpoch, newPreviousEpoch, step, assigned, revoking);
        }

        /** The epoch at which the member got the partition; above all others if it does not have it. */
        public int since(K key, int partition) {
            Integer epochOfAssigned = assigned.getOrDefault(key, Map.of()).get(partition);
            return epochOfAssigned != null
                    ? epochOfAssigned
                    : revoking.getOrDefault(key, Map.of()).getOrDefault(partition, Integer.MAX_VALUE);
        }

        /** Whether the member has the partition, or has not yet given it up. */
        public boolean has(K key, int partition) {
            return since(key, partition) != Integer.MAX_VALUE;
        }

        public boolean reconciledTo(int targetEpoch) {
            return step == Step.STABLE && epoch == targetEpoch;
        }
    }

    /** What keeps a member from its target. */
    enum Step {
        /** Nothing. */
        STABLE(0),
        /** It has not yet given up what it must. */
        UNREVOKED(1),
        /** Others have not yet given up what it shall get. */
        UNRELEASED(2),
        /** Written by a newer coordinator. */
        UNKNOWN(127);

        private final byte code;

        Step(int code) {
            this.code = (byte) code;
        }

        /** As in the log. */
        byte code() {
            return code;
        }

        static Step of(byte code) {
            for (Step step : values()) {
                if (step.code == code) {
                    return step;
                }
            }
            return UNKNOWN;
        }
    }

    /** @param version of the metadata that was looked through */
    record Matches(NavigableSet<String> topics, long version, long atMs) {}
}
