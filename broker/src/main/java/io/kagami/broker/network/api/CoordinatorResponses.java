package io.kagami.broker.network.api;

import io.kagami.protocol.Causes;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Combines the results of group and transaction coordinator shards into responses. */
public final class CoordinatorResponses {
    private CoordinatorResponses() {}

    /** Maps an unavailable shard to an error response. Any other failure is a bug and propagates. */
    public static <T extends ApiMessage> CompletionStage<ApiMessage> orElse(
            CompletionStage<T> reply, Function<Errors, ApiMessage> instead) {
        return reply.handle((body, failure) -> failure == null ? body : instead.apply(errorOf(failure)));
    }

    /** @throws CompletionException with the failure, unless it is {@link ShardUnavailable} */
    public static Errors errorOf(Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof ShardUnavailable unavailable) {
            return unavailable.error();
        }
        throw new CompletionException(cause);
    }

    /** A shard moved away while this broker's shards were listed. Clients do not retry a listing after NOT_COORDINATOR. */
    public static Errors forListing(Errors error) {
        return error == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_LOAD_IN_PROGRESS : error;
    }
}
