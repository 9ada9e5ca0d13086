package io.kagami.broker.security.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeAcls, CreateAcls and DeleteAcls on a broker with an authorizer. */
final class AclHandler {
    private static final short INVALID = Errors.INVALID_REQUEST.code();
    private static final String UNKNOWN_CODE =
            "The resource type, pattern type, operation or permission type is not valid.";

    /** The ACLs that the filters of one DeleteAcls request may be compared with. */
    private static final long COMPARISONS_MAX = 10_000_000;

    /** The response lists an ACL once for each filter that matches it. */
    private static final int REPEATED_MATCHES_MAX = 10_000;

    private final SecurityWriter security;

    AclHandler(SecurityWriter security) {
        this.security = security;
    }

    /** kafka-acls deletes with one exact filter per ACL, which must not scan the table each time. */
    private static Optional<Acl> exact(AclFilter filter) {
        return filter.name() == null || filter.principal() == null || filter.host() == null
                ? Optional.empty()
                : Acl.fromCodes(
                        filter.type(),
                        filter.name(),
                        filter.pattern().code(),
                        filter.principal(),
                        filter.host(),
                        filter.operation().code(),
                        filter.permission().code());
    }

    private static List<Acl> matching(AclTable acls, AclFilter filter) {
        Optional<Acl> exact = exact(filter);
        return exact.isPresent()
                ? exact.stream().filter(acl -> !acls.owners(acl).isEmpty()).toList()
                : acls.stream().filter(filter::matches).sorted().toList();
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        AclFilter filter = AclFilter.of((DescribeAclsRequestData) request.body());
        DescribeAclsResponseData response = new DescribeAclsResponseData();
        return completedFuture(
                filter.hasUnknownCode()
                        ? response.setErrorCode(INVALID).setErrorMessage(UNKNOWN_CODE)
                        : response.setResources(
                                AclMessages.resources(matching(security.state().acls(), filter))));
    }

    CompletionStage<ApiMessage> create(Request request, Session session) {
        CreateAclsResponseData response = new CreateAclsResponseData();
        List<Acl> valid = new ArrayList<>();
        for (AclCreation creation : ((CreateAclsRequestData) request.body()).creations()) {
            Optional<Acl> acl = AclMessages.of(creation);
            Optional<String> violation = acl.isPresent() ? acl.get().violation() : Optional.of(UNKNOWN_CODE);
            AclCreationResult result = new AclCreationResult();
            violation.ifPresentOrElse(
                    text -> result.setErrorCode(INVALID).setErrorMessage(text), () -> valid.add(acl.orElseThrow()));
            response.results().add(result);
        }
        return commit(session, valid, List.of()).thenApply(outcome -> {
            response.results().stream()
                    .filter(result -> result.errorCode() == 0)
                    .forEach(result -> result.setErrorCode(outcome.errorCode()).setErrorMessage(outcome.message()));
            return response;
        });
    }

    CompletionStage<ApiMessage> delete(Request request, Session session) {
        AclTable acls = security.state().acls();
        DeleteAclsResponseData response = new DeleteAclsResponseData();
        Map<Acl, DeleteAclsMatchingAcl> matched = new LinkedHashMap<>();
        long size = acls.stream().count();
        long comparisons = 0;
        long matches = 0;
        for (DeleteAclsFilter each : ((DeleteAclsRequestData) request.body()).filters()) {
            AclFilter filter = AclFilter.of(each);
            DeleteAclsFilterResult result = new DeleteAclsFilterResult();
            response.filterResults().add(result);
            if (filter.hasUnknownCode()) {
                result.setErrorCode(INVALID).setErrorMessage(UNKNOWN_CODE);
            } else if (comparisons > COMPARISONS_MAX || matches - matched.size() > REPEATED_MATCHES_MAX) {
                result.setErrorCode(INVALID)
                        .setErrorMessage("The request has too many broad filters. Send this one in another request.");
            } else {
                result.setMatchingAcls(matching(acls, filter).stream()
                        .map(acl -> matched.computeIfAbsent(acl, AclMessages::deleted))
                        .toList());
                comparisons += exact(filter).isPresent() ? 1 : size;
                matches += result.matchingAcls().size();
            }
        }
        return commit(session, List.of(), List.copyOf(matched.keySet())).thenApply(outcome -> {
            response.filterResults().stream()
                    .filter(result -> result.errorCode() == 0)
                    .forEach(result -> result.setErrorCode(outcome.errorCode()).setErrorMessage(outcome.message()));
            return response;
        });
    }

    private CompletableFuture<Refusal> commit(Session session, List<Acl> added, List<Acl> removed) {
        return SecurityApis.outcome(
                security.alterAcls(AuditLog.Actor.of(session), new AclsChanged(AclTable.MANUAL, added, removed)));
    }
}
