package io.kagami.broker.group.share.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.ShardHost;
import io.kagami.broker.group.api.GroupHandler;
import io.kagami.broker.group.core.share.ShareOffsets.Result;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Reads and changes the stored state of the share groups that this broker coordinates. Each failure is a {@link Result} with an error. */
record ShareStates(GroupCoordinator coordinator) {
    CompletableFuture<Result> read(String groupId) {
        return at(
                groupId,
                host -> host.read(
                        Result.class,
                        shard -> new Result(
                                Errors.NONE, null, shard.shareOffsets().all(groupId))));
    }

    CompletableFuture<Result> change(String groupId, ShardHost.Event event) {
        return at(groupId, host -> host.change(Result.class, event));
    }

    private CompletableFuture<Result> at(String groupId, Function<ShardHost, CompletionStage<Result>> step) {
        return groupId.isEmpty()
                ? CompletableFuture.completedFuture(failed(Errors.INVALID_GROUP_ID))
                : GroupHandler.atShard(coordinator, groupId, step)
                        .exceptionally(failure -> failed(CoordinatorResponses.errorOf(failure)))
                        .toCompletableFuture();
    }

    private static Result failed(Errors error) {
        return Result.failed(error, error.message());
    }

    /** Null if the group has no offset there. */
    static ShareState of(Map<PartitionName, GroupPosition> offsets, PartitionName at) {
        GroupPosition committed = offsets.get(at);
        return committed == null ? null : committed.shareState();
    }
}
