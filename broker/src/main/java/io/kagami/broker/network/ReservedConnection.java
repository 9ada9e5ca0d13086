package io.kagami.broker.network;

import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.netty.channel.Channel;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiMessage;

/** A connection that was admitted above the limits. It may only log in and show that it comes from a broker; otherwise it is closed. */
final class ReservedConnection implements BiFunction<Request, Session, CompletionStage<ApiMessage>> {
    private static final long TIMEOUT_MS = 10_000;

    private final BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers;

    /** @param refused called if the connection ends as that of a client */
    ReservedConnection(
            Channel channel,
            Session session,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            Runnable refused) {
        this.handlers = handlers;
        Future<?> deadline = channel.eventLoop()
                .schedule(
                        () -> {
                            if (!session.isBroker()) {
                                channel.close();
                            }
                        },
                        TIMEOUT_MS,
                        TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> {
            deadline.cancel(false);
            if (!session.isBroker()) {
                refused.run();
            }
        });
    }

    @Override
    public CompletionStage<ApiMessage> apply(Request request, Session session) {
        if (!session.isBroker() && request.api().key() != ApiTable.API_VERSIONS) {
            throw new CloseConnection("the connection limit is reached");
        }
        return handlers.apply(request, session);
    }
}
