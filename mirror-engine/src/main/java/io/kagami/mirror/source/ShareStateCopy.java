package io.kagami.mirror.source;

import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.mirror.core.offsets.ShareState.Range;
import io.kagami.mirror.loop.Flow;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.client.admin.ShareGroupCalls.Batch;
import io.kagami.protocol.client.admin.ShareGroupCalls.State;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads and writes the acknowledgements of share groups on the other cluster's share coordinators, which needs CLUSTER_ACTION there. Used on the mirror's
 * loop only.
 */
final class ShareStateCopy {
    private static final int REQUESTS_AT_ONCE = 64;
    private static final int COORDINATORS_MAX = 20_000;

    private record Key(String group, TopicIdPartition partition) {}

    private final TargetClient client;
    private final Flow.Gate requests;
    private final Map<Key, Integer> coordinators = new HashMap<>();

    ShareStateCopy(TargetClient client) {
        this.client = client;
        this.requests = new Flow.Gate(client.flow(), REQUESTS_AT_ONCE);
    }

    private CompletableFuture<Endpoint> coordinator(Key key) {
        CompletableFuture<Integer> node = coordinators.containsKey(key)
                ? CompletableFuture.completedFuture(coordinators.get(key))
                : client.flow()
                        .on(client.cluster()
                                .client()
                                .coordinator(
                                        ShareGroupCalls.SHARE_KEY,
                                        ShareGroupCalls.coordinatorKey(key.group(), key.partition())))
                        .thenApply(Node::id);
        return node.thenApply(id -> {
            if (coordinators.size() < COORDINATORS_MAX) {
                coordinators.put(key, id);
            } else if (!coordinators.containsKey(key)) {
                coordinators.clear();
            }
            return Endpoint.of(client.cluster().client(), id);
        });
    }

    /** It never fails. */
    private <V> CompletableFuture<Result<V>> send(Key key, Call<Result<V>> call) {
        return requests.run(() -> coordinator(key).thenCompose(call::sendTo)).handle((result, failure) -> {
            if (failure != null || !result.ok()) {
                coordinators.remove(key);
            }
            return failure == null ? result : Result.failed(failure);
        });
    }

    /** Whether the principal may use the share coordinators. It changes nothing. */
    CompletableFuture<Boolean> isAllowed(String group) {
        Key any = new Key(group, new TopicIdPartition(Uuid.ONE_UUID, 0, null));
        coordinators.remove(any);
        return coordinator(any)
                .handle((found, failure) -> failure == null || !ShareGroupCalls.isRefusal(Result.failed(failure)));
    }

    /**
     * A read with the epoch of the last write changes nothing. Only if the coordinator knows a later one, which an offset reset hides, does it get the
     * partition's epoch from that cluster's metadata. This cluster's epochs would fence the partition's leader there.
     */
    private CompletableFuture<Result<State>> readState(Key key, int writtenEpoch) {
        return send(key, ShareGroupCalls.read(key.group(), key.partition(), Math.max(0, writtenEpoch)))
                .thenCompose(result -> result.error() != Errors.FENCED_LEADER_EPOCH
                        ? CompletableFuture.completedFuture(result)
                        : client.metadata(key.partition().topic())
                                .thenCompose(metadata -> send(
                                        key,
                                        ShareGroupCalls.read(
                                                key.group(),
                                                key.partition(),
                                                ShareGroupCalls.leaderEpoch(metadata, key.partition()))))
                                .exceptionally(Result::failed));
    }

    /** It never fails. */
    CompletableFuture<Result<ShareState>> read(String group, TopicIdPartition partition, int writtenEpoch) {
        return readState(new Key(group, partition), writtenEpoch)
                .thenApply(result -> new Result<>(
                        result.ok() ? toShareState(result.value()) : null,
                        result.errorCode(),
                        result.message(),
                        result.failure()));
    }

    private static ShareState toShareState(State state) {
        return state.startOffset() < 0
                ? ShareState.at(-1)
                : ShareState.of(
                        state.startOffset(),
                        state.batches().stream()
                                .map(batch -> new Range(
                                        batch.first(), batch.last(), Delivery.of(batch.state()), batch.deliveries()))
                                .toList(),
                        -1);
    }

    /** The group must be empty, and have the start offset already. It never fails. */
    CompletableFuture<Result<?>> write(String group, TopicIdPartition partition, int writtenEpoch, ShareState state) {
        Key key = new Key(group, partition);
        List<Batch> batches = state.ranges().stream()
                .filter(range -> range.isDone() || range.count() > 0)
                .map(range ->
                        new Batch(range.first(), range.last(), range.state().code(), range.count()))
                .toList();
        return readState(key, writtenEpoch)
                .thenCompose(found -> !found.ok()
                        ? CompletableFuture.<Result<?>>completedFuture(found)
                        : send(
                                        key,
                                        ShareGroupCalls.write(
                                                group,
                                                partition,
                                                new State(
                                                        found.value().stateEpoch(),
                                                        found.value().leaderEpoch(),
                                                        state.startOffset(),
                                                        batches),
                                                state.doneCount()))
                                .<Result<?>>thenApply(written -> written));
    }
}
