package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.broker.mirror.state.StateCalls.Rows;
import io.kagami.broker.mirror.state.StateStore;
import io.kagami.broker.network.rpc.EncodedState;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorJournal.Fenced;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.BumpLeaderEpochsRequest;
import io.kagami.protocol.MirrorMessages.LeaderEpochBump;
import io.kagami.protocol.MirrorMessages.PartitionEpoch;
import io.kagami.protocol.MirrorMessages.PartitionEpochsResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorOffsetsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorOffsetsResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorStatesRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorStatesResponse;
import io.kagami.protocol.MirrorMessages.StoredMirrorState;
import io.kagami.protocol.MirrorMessages.WriteMirrorStatesRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * What brokers ask of the one that keeps a mirror's states, each version 0: ReadMirrorStates, WriteMirrorStates, ReadMirrorOffsets, BumpLeaderEpochs. A
 * write is fenced by leader epoch and state epoch; whoever is fenced reads again and decides anew.
 */
public final class StateHandler {
    private final Cluster cluster;
    private final StateStore states;
    private final LocalPartitions local;

    public StateHandler(Cluster cluster, StateStore states, LocalPartitions local) {
        this.cluster = cluster;
        this.states = states;
        this.local = local;
    }

    private void requireLoaded() {
        if (!states.isLoaded()) {
            throw new Refused(Errors.COORDINATOR_LOAD_IN_PROGRESS.code(), "Mirror state is still loading: try again.");
        }
    }

    private void requireMirror(String mirror) {
        requireLoaded();
        if (!cluster.image().mirrors().containsKey(mirror)) {
            throw MirrorHandler.unknown(mirror);
        }
    }

    CompletionStage<ReadMirrorStatesResponse> read(ReadMirrorStatesRequest request) {
        requireMirror(request.mirror());
        Set<Uuid> ids = new HashSet<>(request.topicIds());
        Stream<TopicImage> topics = cluster.image().topics().values().stream()
                .filter(topic -> request.mirror().equals(topic.mirror()))
                .filter(topic -> ids.isEmpty() || ids.contains(topic.id()));
        return readAll(topics, (id, rows) -> Optional.ofNullable(rows.state())
                        .map(stored -> toWire(id.topicId(), id.partition(), stored)))
                .thenApply(found -> new ReadMirrorStatesResponse((short) 0, null, found));
    }

    private <T> CompletionStage<List<T>> readAll(
            Stream<TopicImage> topics, BiFunction<PartitionId, Rows, Optional<T>> pick) {
        List<CompletableFuture<Optional<T>>> reads = topics.flatMap(topic ->
                        IntStream.range(0, topic.partitions()).mapToObj(number -> new PartitionId(topic.id(), number)))
                .map(id -> states.read(id).thenApply(rows -> pick.apply(id, rows)))
                .toList();
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenApply(all ->
                        reads.stream().flatMap(read -> read.join().stream()).toList())
                .exceptionally(failure -> {
                    throw new Refused(
                            Errors.COORDINATOR_NOT_AVAILABLE.code(),
                            Causes.of(failure).getMessage());
                });
    }

    private static StoredMirrorState toWire(Uuid topicId, int partition, StoredState stored) {
        PartitionState state = stored.state();
        return new StoredMirrorState(
                topicId,
                partition,
                stored.leaderEpoch(),
                state.stateEpoch(),
                state.phase().value(),
                EncodedState.of(state).previousValue(),
                state.retryAttempt(),
                state.errorMessage());
    }

    CompletionStage<PartitionEpochsResponse> write(WriteMirrorStatesRequest request) {
        requireMirror(request.mirror());
        return all(
                request.states(),
                state -> result(state.topicId(), state.partition(), () -> {
                    if (state.leaderEpoch() < 0) {
                        throw new IllegalArgumentException(
                                "a state update requires a valid leader epoch, not " + state.leaderEpoch());
                    }
                    PartitionState next = new EncodedState(
                                    phase(state.state()),
                                    state.stateEpoch(),
                                    state.previousState() < 0 ? null : phase(state.previousState()),
                                    state.retryAttempt(),
                                    StoreRecords.uncoded(state.errorMessage()),
                                    0)
                            .decode();
                    return states.propose(
                                    new MirrorPartition(
                                            request.mirror(),
                                            name(state.topicId()),
                                            state.topicId(),
                                            state.partition()),
                                    next,
                                    state.stateEpoch(),
                                    state.leaderEpoch())
                            .thenApply(PartitionState::stateEpoch);
                }));
    }

    private static Phase phase(int value) {
        return Phase.of((byte) Math.max(-1, Math.min(value, Byte.MAX_VALUE)));
    }

    private String name(Uuid topicId) {
        return cluster.image().topic(topicId).map(TopicImage::name).orElse("");
    }

    CompletionStage<ReadMirrorOffsetsResponse> offsets(ReadMirrorOffsetsRequest request) {
        requireLoaded();
        return readAll(
                        request.topicIds().stream().distinct().flatMap(id -> cluster.image().topic(id).stream()),
                        (id, rows) -> Optional.ofNullable(request.sourceClusterId())
                                .map(rows.positions()::get)
                                .map(at -> MirrorHandler.position(id.topicId(), id.partition(), at)))
                .thenApply(found -> new ReadMirrorOffsetsResponse((short) 0, null, found));
    }

    CompletionStage<PartitionEpochsResponse> bump(BumpLeaderEpochsRequest request) {
        return all(request.partitions(), each -> result(each.topicId(), each.partition(), () -> raise(each)));
    }

    private CompletionStage<Integer> raise(LeaderEpochBump each) {
        int most = EpochFence.EPOCH_MAX + EpochFence.HEADROOM;
        if (each.leaderEpoch() < 0 || each.leaderEpoch() > most) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(),
                    "The leader epoch must be between 0 and " + most + ", not " + each.leaderEpoch() + ".");
        }
        if (cluster.image()
                .partition(new PartitionId(each.topicId(), each.partition()))
                .isEmpty()) {
            throw new Refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "The partition does not exist.");
        }
        return local.raiseLeaderEpoch(
                        new MirrorPartition("", name(each.topicId()), each.topicId(), each.partition()),
                        each.leaderEpoch())
                .thenApply(LocalPartitions.Position::leaderEpoch);
    }

    private interface Change {
        /** @throws RuntimeException as the stage may fail */
        CompletionStage<Integer> begin();
    }

    private static <T> CompletionStage<PartitionEpochsResponse> all(
            List<T> request, Function<T, CompletableFuture<PartitionEpoch>> change) {
        List<CompletableFuture<PartitionEpoch>> changes =
                request.stream().map(change).toList();
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> new PartitionEpochsResponse(
                        (short) 0,
                        null,
                        changes.stream().map(CompletableFuture::join).toList()));
    }

    private static CompletableFuture<PartitionEpoch> result(Uuid topicId, int partition, Change change) {
        CompletionStage<Integer> epoch;
        try {
            epoch = change.begin();
        } catch (RuntimeException refused) {
            epoch = CompletableFuture.failedFuture(refused);
        }
        return epoch.handle((now, failure) -> failure == null
                        ? new PartitionEpoch(topicId, partition, (short) 0, null, now)
                        : failed(topicId, partition, failure))
                .toCompletableFuture();
    }

    private static PartitionEpoch failed(Uuid topicId, int partition, Throwable failure) {
        Throwable why = Causes.of(failure);
        short code = Errors.UNKNOWN_SERVER_ERROR.code();
        if (why instanceof Fenced fenced) {
            code = fenced.errorCode();
        } else if (why instanceof Refused refused) {
            code = refused.errorCode();
        } else if (why instanceof ApiException) {
            code = Errors.forException(why).code();
        } else if (why instanceof IllegalArgumentException) {
            code = Errors.INVALID_REQUEST.code();
        } else if (why instanceof IllegalStateException) {
            code = Errors.UNKNOWN_TOPIC_OR_PARTITION.code();
        }
        return new PartitionEpoch(topicId, partition, code, why.getMessage(), -1);
    }
}
