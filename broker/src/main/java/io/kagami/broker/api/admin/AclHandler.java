package io.kagami.broker.api.admin;

import io.kagami.broker.net.Session;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeAcls, CreateAcls and DeleteAcls 1-3 of a broker without an authorizer, as Apache Kafka answers them then. */
final class AclHandler {
    private static final short CODE = Errors.SECURITY_DISABLED.code();
    private static final String TEXT = "No Authorizer is configured.";

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        return CompletableFuture.completedFuture(new DescribeAclsResponseData()
                .setErrorCode(CODE)
                .setErrorMessage("No Authorizer is configured on the broker"));
    }

    CompletionStage<ApiMessage> create(Request request, Session session) {
        CreateAclsResponseData reply = new CreateAclsResponseData();
        ((CreateAclsRequestData) request.body()).creations().forEach(acl -> reply.results()
                .add(new AclCreationResult().setErrorCode(CODE).setErrorMessage(TEXT)));
        return CompletableFuture.completedFuture(reply);
    }

    CompletionStage<ApiMessage> delete(Request request, Session session) {
        DeleteAclsResponseData reply = new DeleteAclsResponseData();
        ((DeleteAclsRequestData) request.body()).filters().forEach(filter -> reply.filterResults()
                .add(new DeleteAclsFilterResult().setErrorCode(CODE).setErrorMessage(TEXT)));
        return CompletableFuture.completedFuture(reply);
    }
}
