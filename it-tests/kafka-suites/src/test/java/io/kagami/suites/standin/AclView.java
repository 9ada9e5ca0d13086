package io.kagami.suites.standin;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.AclDeleteResult.AclBindingDeleteResult;

/** Turns a test's calls of a server's authorizer into requests. */
record AclView(Probe probe) {
    List<?> answer(String method, Object[] arguments) {
        return switch (method) {
            case "acls" -> describe((AclBindingFilter) arguments[0]);
            case "createAcls" -> create((List<?>) arguments[1]);
            case "deleteAcls" -> delete((List<?>) arguments[1]);
            default -> throw new Inside("authorizer." + method);
        };
    }

    private List<AclBinding> describe(AclBindingFilter filter) {
        return DescribeAclsResponse.aclBindings(
                probe.ask(new DescribeAclsRequest.Builder(filter).build().data(), DescribeAclsResponseData.class)
                        .resources());
    }

    private List<CompletableFuture<AclCreateResult>> create(List<?> acls) {
        CreateAclsRequestData request = new CreateAclsRequestData()
                .setCreations(acls.stream()
                        .map(acl -> CreateAclsRequest.aclCreation((AclBinding) acl))
                        .toList());
        return probe.ask(request, CreateAclsResponseData.class).results().stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .map(error -> error == Errors.NONE ? AclCreateResult.SUCCESS : new AclCreateResult(error.exception()))
                .map(CompletableFuture::completedFuture)
                .toList();
    }

    private List<CompletableFuture<AclDeleteResult>> delete(List<?> filters) {
        DeleteAclsRequestData request = new DeleteAclsRequestData()
                .setFilters(filters.stream()
                        .map(filter -> DeleteAclsRequest.deleteAclsFilter((AclBindingFilter) filter))
                        .toList());
        return probe.ask(request, DeleteAclsResponseData.class).filterResults().stream()
                .map(result -> new AclDeleteResult(result.matchingAcls().stream()
                        .map(acl -> new AclBindingDeleteResult(DeleteAclsResponse.aclBinding(acl)))
                        .toList()))
                .map(CompletableFuture::completedFuture)
                .toList();
    }
}
