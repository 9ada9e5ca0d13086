package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.partition.shard.core.ShardOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * What an event leads to. Owner's order: append {@code records}; when they are safe {@code GroupShard.replay} each, then send the
 * replies. When the append is refused nothing is replayed and {@code GroupShard.onRefused} gives the replies to send instead.
 * No other event may be shown to the shard in between.
 *
 * @param groupId the group concerned, or empty when several are
 * @param producer in whose transaction the records are written, null for none
 */
public record Outcome(
        String groupId, List<GroupRecord> records, List<Reply> replies, List<Transition> transitions, Producer producer)
        implements ShardOutcome {
    /** A transactional producer. */
    public record Producer(long id, short epoch) {}

    @Override
    public boolean writes() {
        return !records.isEmpty();
    }

    /**
     * An answer to the request that came with {@code token}.
     *
     * @param body a response message of Kafka, or the part of one that belongs to this group
     */
    public record Reply(long token, Object body) implements ShardOutcome.Reply {}

    /**
     * For the log of the owner.
     *
     * @param from the state of the group, as clients see it
     * @param generation or epoch of the group
     */
    public record Transition(String groupId, String from, String to, int generation, int members, String reason) {}

    /** What follows from this first and then from the other, as one. */
    public Outcome and(Outcome next) {
        return new Outcome(
                groupId,
                Stream.concat(records.stream(), next.records.stream()).toList(),
                Stream.concat(replies.stream(), next.replies.stream()).toList(),
                Stream.concat(transitions.stream(), next.transitions.stream()).toList(),
                producer);
    }

    /** Collects an outcome. */
    public static final class Builder {
        final String groupId;
        public final long nowMs;
        private final List<GroupRecord> records = new ArrayList<>();
        private final List<Reply> replies = new ArrayList<>();
        private final List<Transition> transitions = new ArrayList<>();
        private Producer producer;

        public Builder(String groupId, long nowMs) {
            this.groupId = groupId;
            this.nowMs = nowMs;
        }

        public Builder inTransactionOf(Producer transactional) {
            producer = transactional;
            return this;
        }

        public Builder append(GroupRecord record) {
            records.add(record);
            return this;
        }

        public boolean hasRecords() {
            return !records.isEmpty();
        }

        public Builder reply(long token, Object body) {
            replies.add(new Reply(token, body));
            return this;
        }

        Builder moved(ClassicGroup group, GroupPhase from, GroupPhase to, int generation, String reason) {
            return moved(
                    group.groupId(),
                    from.kafkaName(),
                    to.kafkaName(),
                    generation,
                    group.members().size(),
                    reason);
        }

        public Builder moved(String id, String from, String to, int generation, int members, String reason) {
            transitions.add(new Transition(id, from, to, generation, members, reason));
            return this;
        }

        public Outcome build() {
            return new Outcome(groupId, List.copyOf(records), List.copyOf(replies), List.copyOf(transitions), producer);
        }
    }
}
