package io.kagami.broker.network;

import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.codec.RecordSchema;
import java.util.Collections;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;

/** Builds the response in which a whole request fails with one error. */
public final class ErrorResponses {
    private ErrorResponses() {}

    /** Not for Produce, whose records it would copy. */
    public static ApiMessage of(Request request, Errors error, String message) {
        short code = error.code();
        ApiMessage body = request.body();
        if (body instanceof PrivateMessage mirror) {
            return PrivateMessages.response(mirror.api(), ofMirror(mirror.api(), code, message));
        }
        // Kafka's request classes reject the resource type of mirrors.
        if (body instanceof DescribeAclsRequestData) {
            return new DescribeAclsResponseData().setErrorCode(code).setErrorMessage(message);
        }
        if (body instanceof CreateAclsRequestData create) {
            return new CreateAclsResponseData()
                    .setResults(Collections.nCopies(
                            create.creations().size(),
                            new AclCreationResult().setErrorCode(code).setErrorMessage(message)));
        }
        if (body instanceof DeleteAclsRequestData delete) {
            return new DeleteAclsResponseData()
                    .setFilterResults(Collections.nCopies(
                            delete.filters().size(),
                            new DeleteAclsFilterResult().setErrorCode(code).setErrorMessage(message)));
        }
        // Kafka's request class fails on the null that stands for all users.
        if (body instanceof DescribeUserScramCredentialsRequestData describe && describe.users() == null) {
            return new DescribeUserScramCredentialsResponseData()
                    .setErrorCode(code)
                    .setErrorMessage(message);
        }
        if (body instanceof DeleteTopicsRequestData delete) {
            return TopicRows.ofDeletions(Stream.concat(
                            delete.topicNames().stream().map(name -> new DeletableTopicResult().setName(name)),
                            delete.topics().stream().map(topic -> new DeletableTopicResult()
                                    .setName(topic.name())
                                    .setTopicId(topic.topicId())))
                    .map(row -> row.setErrorCode(code).setErrorMessage(message))
                    .toList());
        }
        return AbstractRequest.parseRequest(
                        ApiKeys.forId(request.api().key()),
                        request.version(),
                        MessageUtil.toByteBufferAccessor(body, request.version()))
                .request
                .getErrorResponse(0, error.exception(message))
                .data();
    }

    public static Body ofMirror(PrivateApi api, short code, String message) {
        return api == PrivateApi.VERIFY_MIRROR_RECORDS
                ? VerifyMirrorRecordsResponse.failed(code, message)
                : (Body)
                        RecordSchema.of(api.responseType(), api.latestVersion()).blank(code, message);
    }
}
