package io.kagami.protocol.client.admin;

import io.kagami.protocol.client.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One request, and how to read its response.
 *
 * @param read returns nothing that refers to the reply's buffer
 */
public record Call<R>(ApiMessage request, int versionMax, Function<Reply, R> read) {
    static <B, R> Call<R> of(ApiMessage request, Class<B> response, Function<B, R> read) {
        return of(request, Short.MAX_VALUE, response, read);
    }

    static <B, R> Call<R> of(ApiMessage request, int versionMax, Class<B> response, Function<B, R> read) {
        return new Call<>(request, versionMax, reply -> read.apply(response.cast(reply.body())));
    }

    /** Reads and closes the reply on the thread that completes the endpoint's future. */
    public CompletableFuture<R> sendTo(Endpoint endpoint) {
        return endpoint.send(request, versionMax).thenApply(reply -> {
            try (reply) {
                return read.apply(reply);
            }
        });
    }
}
