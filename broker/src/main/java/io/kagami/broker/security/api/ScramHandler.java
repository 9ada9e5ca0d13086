package io.kagami.broker.security.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.ScramCredentials;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeUserScramCredentials and AlterUserScramCredentials. */
final class ScramHandler {
    private final SecurityWriter security;

    /** The upsertion is null for a deletion. */
    private record Alteration(byte mechanism, ScramCredentialUpsertion upsertion) {}

    ScramHandler(SecurityWriter security) {
        this.security = security;
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        List<UserName> requested = ((DescribeUserScramCredentialsRequestData) request.body()).users();
        Map<String, Map<String, String>> credentials = security.state().credentials();
        Stream<String> users = requested == null || requested.isEmpty()
                ? credentials.keySet().stream()
                : requested.stream().map(UserName::name);
        DescribeUserScramCredentialsResponseData response = new DescribeUserScramCredentialsResponseData();
        users.collect(Collectors.groupingBy(user -> user, TreeMap::new, Collectors.counting()))
                .forEach((user, times) -> {
                    DescribeUserScramCredentialsResult result = new DescribeUserScramCredentialsResult().setUser(user);
                    if (times > 1) {
                        result.setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                                .setErrorMessage("The user is named twice.");
                    } else if (!credentials.containsKey(user)) {
                        result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                                .setErrorMessage("The user has no SCRAM credential.");
                    } else {
                        new TreeMap<>(credentials.get(user)).forEach((mechanism, credential) -> result.credentialInfos()
                                .add(new CredentialInfo()
                                        .setMechanism(ScramCredentials.mechanismType(mechanism))
                                        .setIterations(ScramCredentials.iterations(credential))));
                    }
                    response.results().add(result);
                });
        return completedFuture(response);
    }

    CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterUserScramCredentialsRequestData body = (AlterUserScramCredentialsRequestData) request.body();
        if (body.deletions().size() + body.upsertions().size() > SecurityApis.CHANGES_MAX) {
            return completedFuture(ErrorResponses.of(request, Errors.POLICY_VIOLATION, SecurityApis.TOO_MANY_CHANGES));
        }
        Map<String, List<Alteration>> byUser = new LinkedHashMap<>();
        body.deletions().forEach(each -> byUser.computeIfAbsent(each.name(), user -> new ArrayList<>())
                .add(new Alteration(each.mechanism(), null)));
        body.upsertions().forEach(each -> byUser.computeIfAbsent(each.name(), user -> new ArrayList<>())
                .add(new Alteration(each.mechanism(), each)));
        List<CompletableFuture<AlterUserScramCredentialsResult>> results = new ArrayList<>();
        byUser.forEach((user, alterations) -> results.add(
                alterUser(session, user, alterations).thenApply(outcome -> new AlterUserScramCredentialsResult()
                        .setUser(user)
                        .setErrorCode(outcome.errorCode())
                        .setErrorMessage(outcome.message()))));
        return Tasks.all(results).thenApply(all -> new AlterUserScramCredentialsResponseData().setResults(all));
    }

    private CompletableFuture<Refusal> alterUser(Session session, String user, List<Alteration> alterations) {
        if (alterations.size() > 1) {
            return refuse(
                    Errors.DUPLICATE_RESOURCE,
                    "A request can alter only one credential per user; send one request per mechanism.");
        }
        if (user.isEmpty()) {
            return refuse(Errors.UNACCEPTABLE_CREDENTIAL, "The user name must not be empty.");
        }
        String mechanism =
                ScramCredentials.mechanismName(alterations.get(0).mechanism()).orElse(null);
        if (mechanism == null) {
            return refuse(Errors.UNSUPPORTED_SASL_MECHANISM, "The mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512.");
        }
        ScramCredentialUpsertion upsertion = alterations.get(0).upsertion();
        String credential = null;
        if (upsertion == null) {
            if (!security.state().credentials().getOrDefault(user, Map.of()).containsKey(mechanism)) {
                return refuse(Errors.RESOURCE_NOT_FOUND, "The user has no " + mechanism + " credential.");
            }
        } else if (upsertion.iterations() < ScramCredentials.ITERATIONS_MIN
                || upsertion.iterations() > ScramCredentials.ITERATIONS_MAX) {
            return refuse(
                    Errors.UNACCEPTABLE_CREDENTIAL,
                    "Iterations must be between " + ScramCredentials.ITERATIONS_MIN + " and "
                            + ScramCredentials.ITERATIONS_MAX + ".");
        } else if (upsertion.salt().length == 0 || upsertion.saltedPassword().length == 0) {
            return refuse(Errors.UNACCEPTABLE_CREDENTIAL, "The salt and the salted password must not be empty.");
        } else {
            credential = ScramCredentials.fromSaltedPassword(
                    mechanism, upsertion.salt(), upsertion.saltedPassword(), upsertion.iterations());
        }
        return SecurityApis.outcome(security.alterCredential(AuditLog.Actor.of(session), user, mechanism, credential));
    }

    private static CompletableFuture<Refusal> refuse(Errors error, String message) {
        return completedFuture(Refusal.of(error, message));
    }
}
