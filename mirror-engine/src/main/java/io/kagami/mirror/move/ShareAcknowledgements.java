package io.kagami.mirror.move;

import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.client.admin.ShareGroupCalls.Batch;
import io.kagami.protocol.client.admin.ShareGroupCalls.Described;
import io.kagami.protocol.client.admin.ShareGroupCalls.Start;
import io.kagami.protocol.client.admin.ShareGroupCalls.State;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * What a share group has processed above its start offsets. Kafka stores those one acknowledgement late, so without this even an idle group would get
 * records again.
 */
record ShareAcknowledgements(MoveContext move, String group) {
    /**
     * The target must have the source's start offsets. Where a cluster keeps its share coordinators from the move, it advances those instead, as far as
     * that skips no record.
     *
     * @return the start offsets that must advance
     */
    Map<TopicPartition, Long> copy(Set<TopicPartition> partitions) {
        ClusterMetadata topics = move.source()
                .existing(partitions.stream()
                        .map(TopicPartition::topic)
                        .distinct()
                        .toList());
        // The lag is read later, so 0 means that all below these is processed.
        Map<TopicPartition, Long> ends = new Offsets(move.source().wire()).ends(topics);
        Map<TopicPartition, Described> onSource = describe(move.source());
        // Kafka can report too small a lag while a member acknowledges.
        boolean empty = GroupReader.read(move.source().wire(), group::equals)
                .get(group)
                .active()
                .isEmpty();
        Map<TopicPartition, Described> onTarget = describe(move.target());
        Map<TopicPartition, Long> advanced = new HashMap<>();
        long repeats = 0;
        for (Described row : onSource.values()) {
            TopicPartition partition = row.partition().topicPartition();
            if (!partitions.contains(partition)) {
                continue;
            }
            Start start = value(move.source(), row.result());
            Optional<State> state = read(move.source(), row);
            if (state.isPresent() && write(onTarget.get(partition), state.get())) {
                continue;
            }
            long end = ends.getOrDefault(partition, start.offset());
            long first = state.map(ShareAcknowledgements::firstUnprocessed).orElse(empty && start.lag() == 0 ? end : 0);
            long processed = state.map(ShareAcknowledgements::processed)
                    .orElse(start.lag() < 0 ? 0 : end - start.offset() - start.lag());
            if (first > start.offset()) {
                advanced.put(partition, first);
            }
            repeats += Math.max(0, processed - Math.max(0, first - start.offset()));
        }
        if (repeats > 0) {
            move.warn(List.of(
                    Findings.of(null, StatusCode.SHARE_REPEATS.of("records", repeats, "groups", Printable.of(group))),
                    Findings.of(null, StatusCode.SHARE_STATE_DENIED.of())));
        }
        return advanced;
    }

    private static List<Batch> done(State state) {
        return state.batches().stream()
                .filter(batch ->
                        Delivery.of(batch.state()) != Delivery.AVAILABLE && batch.last() >= state.startOffset())
                .sorted(Comparator.comparingLong(Batch::first))
                .toList();
    }

    private static long firstUnprocessed(State state) {
        long first = state.startOffset();
        for (Batch batch : done(state)) {
            first = batch.first() <= first ? Math.max(first, batch.last() + 1) : first;
        }
        return first;
    }

    private static long processed(State state) {
        return done(state).stream()
                .mapToLong(batch -> batch.last() + 1 - Math.max(batch.first(), state.startOffset()))
                .sum();
    }

    private Map<TopicPartition, Described> describe(Side side) {
        Map<TopicPartition, Described> rows = new HashMap<>();
        new Groups(side.wire())
                .shareOffsets(group)
                .forEach(row -> rows.put(row.partition().topicPartition(), row));
        return rows;
    }

    /** Empty if the cluster refuses it. The epoch of the last write changes nothing there, but an offset reset hides a later one. */
    private Optional<State> read(Side side, Described row) {
        TopicIdPartition partition = row.partition();
        int written = Math.max(0, value(side, row.result()).leaderEpoch());
        Result<State> result = send(side, partition, ShareGroupCalls.read(group, partition, written));
        if (result.error() == Errors.FENCED_LEADER_EPOCH) {
            int present = ShareGroupCalls.leaderEpoch(side.existing(List.of(partition.topic())), partition);
            result = send(side, partition, ShareGroupCalls.read(group, partition, present));
        }
        return ShareGroupCalls.isRefusal(result) ? Optional.empty() : Optional.of(value(side, result));
    }

    /**
     * Returns false if the target refuses it. The start offset stays, so both clusters describe the group alike.
     *
     * @param row null if the target does not describe the partition yet
     */
    private boolean write(Described row, State state) {
        if (state.batches().isEmpty()) {
            return true;
        } else if (row == null) {
            throw new Refused("The target does not have all offsets of group " + Printable.of(group) + " yet.");
        }
        Optional<State> found = read(move.target(), row);
        found.ifPresent(epochs -> value(
                move.target(),
                send(
                        move.target(),
                        row.partition(),
                        ShareGroupCalls.write(
                                group,
                                row.partition(),
                                new State(
                                        epochs.stateEpoch(),
                                        epochs.leaderEpoch(),
                                        state.startOffset(),
                                        state.batches()),
                                processed(state)))));
        return found.isPresent();
    }

    private <V> Result<V> send(Side side, TopicIdPartition partition, Call<Result<V>> call) {
        Wire wire = side.wire();
        return wire.await(wire.client()
                .coordinator(ShareGroupCalls.SHARE_KEY, ShareGroupCalls.coordinatorKey(group, partition))
                .thenCompose(node -> call.sendTo(Endpoint.of(wire.client(), node.id())))
                .exceptionally(Result::failed));
    }

    private <V> V value(Side side, Result<V> result) {
        return side.wire().value(result, "Cannot copy the acknowledgements of group " + Printable.of(group));
    }
}
