package io.kagami.broker.security.guard;

import io.kagami.protocol.acl.AclResource;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiMessage;

/** The authorization check of one API. */
public interface Guard {
    CompletionStage<ApiMessage> check(Call call);

    /** Declares that the API needs no right. */
    Guard OPEN = Call::proceed;

    /** Declares that the handler checks {@code Session.access()} itself, because only it knows the resources. */
    Guard IN_HANDLER = Call::proceed;

    static Guard cluster(AclOperation operation) {
        return call -> call.require(operation, AclResource.CLUSTER, AclResource.CLUSTER_NAME, Call::proceed);
    }

    /** For a request that names one resource. */
    static <B> Guard single(AclOperation operation, AclResource type, Class<B> body, Function<B, String> name) {
        return call -> call.require(operation, type, name.apply(call.body(body)), Call::proceed);
    }
}
