package io.kagami.broker.server.coordinators;

import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Request;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Refuses the requests of a group protocol that the operator has turned off. */
public record GroupProtocols(Set<GroupType> enabled, Handler next) implements Handler {
    private static final Map<Short, GroupType> NEEDED = Map.of(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT.id, GroupType.CONSUMER,
            ApiKeys.CONSUMER_GROUP_DESCRIBE.id, GroupType.CONSUMER,
            ApiKeys.STREAMS_GROUP_HEARTBEAT.id, GroupType.STREAMS,
            ApiKeys.STREAMS_GROUP_DESCRIBE.id, GroupType.STREAMS);

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        GroupType needed = NEEDED.get(request.header().requestApiKey());
        return needed == null || enabled.contains(needed)
                ? next.handle(request, session)
                : CompletableFuture.completedFuture(ErrorResponses.of(request, Errors.UNSUPPORTED_VERSION, null));
    }
}
