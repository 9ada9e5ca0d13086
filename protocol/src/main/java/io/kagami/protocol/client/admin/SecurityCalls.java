package io.kagami.protocol.client.admin;

import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.ResourceIds;
import io.kagami.protocol.security.ScramCredentials;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;

/** Lists and changes ACLs and SCRAM users, and lists client quotas. */
public final class SecurityCalls {
    /** The level of 4.4-IV1, from which Kafka accepts CIDR ranges in ACLs (KIP-1276). */
    private static final short CIDR_METADATA_VERSION = 32;

    /** No producer has it. A coordinator stores -1 for a missing previous ID. */
    private static final long IMPOSSIBLE_PRODUCER_ID = -2;

    /** From version 5, an abort bumps the epoch and may match a previous producer ID. */
    private static final int END_TXN_VERSION_MAX = 3;

    private SecurityCalls() {}

    /**
     * Asks any broker whether the principal may write to a transactional ID, and changes nothing. A broker authorizes EndTxn first, and the
     * coordinator then rejects the producer ID before it looks at the transaction.
     */
    public static Call<Result<Boolean>> mayWrite(String transactionalId) {
        EndTxnRequestData request = new EndTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(IMPOSSIBLE_PRODUCER_ID)
                .setProducerEpoch((short) -1);
        return Call.of(request, END_TXN_VERSION_MAX, EndTxnResponseData.class, response -> {
            Errors error = Errors.forCode(response.errorCode());
            Errors failure = switch (error) {
                case TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                        INVALID_PRODUCER_ID_MAPPING,
                        NOT_COORDINATOR,
                        COORDINATOR_NOT_AVAILABLE,
                        COORDINATOR_LOAD_IN_PROGRESS,
                        CONCURRENT_TRANSACTIONS -> Errors.NONE;
                default -> error;
            };
            return Result.of(failure.code(), null, () -> error != Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        });
    }

    /** Lists all quotas. It needs DESCRIBE_CONFIGS on the cluster, and Kafka 2.6. */
    public static Call<Result<Map<ClientQuota, Double>>> describeQuotas() {
        return Call.of(
                new DescribeClientQuotasRequestData(),
                DescribeClientQuotasResponseData.class,
                response -> Result.of(response.errorCode(), response.errorMessage(), () -> quotasOf(response)));
    }

    private static Map<ClientQuota, Double> quotasOf(DescribeClientQuotasResponseData response) {
        Map<ClientQuota, Double> values = new HashMap<>();
        Stream.ofNullable(response.entries()).flatMap(List::stream).forEach(entry -> {
            Map<String, String> entity = new HashMap<>();
            entry.entity()
                    .forEach(part -> entity.put(part.entityType(), Objects.requireNonNullElse(part.entityName(), "")));
            entry.values().forEach(value -> values.put(new ClientQuota(entity, value.key()), value.value()));
        });
        return values;
    }

    /** @param type a resource type, or {@link AclFilter#ANY_TYPE} */
    public static Call<Result<AclMessages.Listing>> describeAcls(byte type) {
        return describeAcls(type, null);
    }

    /** Combines a listing with that for {@link ResourceIds#FILTER}. A source may reject that filter; any other failure leaves the accounts unknown. */
    public static Result<AclMessages.Listing> withResourceIds(
            AclMessages.Listing plain, Result<AclMessages.Listing> filtered) {
        if (filtered.error() == Errors.INVALID_REQUEST) {
            return Result.of(plain);
        }
        return filtered.ok() ? Result.of(ResourceIds.resolve(plain, filtered.value())) : filtered;
    }

    /** @param principal null for all */
    public static Call<Result<AclMessages.Listing>> describeAcls(byte type, String principal) {
        DescribeAclsRequestData request = new DescribeAclsRequestData()
                .setResourceTypeFilter(type)
                .setResourceNameFilter(null)
                .setPatternTypeFilter(PatternType.ANY.code())
                .setPrincipalFilter(principal)
                .setHostFilter(null)
                .setOperation(AclOperation.ANY.code())
                .setPermissionType(AclPermissionType.ANY.code());
        return Call.of(
                request,
                DescribeAclsResponseData.class,
                response ->
                        Result.of(response.errorCode(), response.errorMessage(), () -> AclMessages.listing(response)));
    }

    /** The results are in the order of the ACLs. */
    public static Call<List<Result<Void>>> createAcls(List<Acl> acls) {
        CreateAclsRequestData request = new CreateAclsRequestData()
                .setCreations(acls.stream().map(AclMessages::creation).toList());
        return Call.of(
                request,
                CreateAclsResponseData.class,
                response -> inOrder(
                        acls.size(), response.results(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }

    /** Returns whether each ACL existed, in their order. */
    public static Call<List<Result<Boolean>>> deleteAcls(List<Acl> acls) {
        DeleteAclsRequestData request = new DeleteAclsRequestData()
                .setFilters(acls.stream().map(AclMessages::deletion).toList());
        return Call.of(
                request,
                DeleteAclsResponseData.class,
                response -> inOrder(
                        acls.size(),
                        response.filterResults(),
                        row -> Result.of(
                                row.errorCode(),
                                row.errorMessage(),
                                () -> !row.matchingAcls().isEmpty())));
    }

    private static <R, V> List<Result<V>> inOrder(int requested, List<R> rows, Function<R, Result<V>> read) {
        return IntStream.range(0, requested)
                .mapToObj(index -> index < rows.size() ? read.apply(rows.get(index)) : Result.<V>omitted())
                .toList();
    }

    /** Whether the host of an ACL can be a CIDR range. The features come from a new ApiVersions request, because they change without a reconnect. */
    public static Call<Result<Boolean>> acceptsCidrRanges() {
        ApiVersionsRequestData request = new ApiVersionsRequestData()
                .setClientSoftwareName(ApiVersionsAnswer.KAGAMI)
                .setClientSoftwareVersion("1");
        return Call.of(
                request,
                ApiVersionsResponseData.class,
                response -> Result.of(response.errorCode(), null, () -> {
                    FinalizedFeatureKey metadata =
                            response.finalizedFeatures().find(ApiVersionsAnswer.METADATA_VERSION);
                    return ApiVersionsAnswer.namesKagami(response)
                            || (metadata != null && metadata.maxVersionLevel() >= CIDR_METADATA_VERSION);
                }));
    }

    /** Returns the names of each user's mechanisms, without those that this release does not know. */
    public static Call<Result<Map<String, List<String>>>> scramUsers() {
        // Null also selects all users, but Kafka 3.9.1 then fails to build an authorization error, and never responds.
        var request = new DescribeUserScramCredentialsRequestData().setUsers(List.of());
        return Call.of(
                request,
                DescribeUserScramCredentialsResponseData.class,
                response -> Result.of(response.errorCode(), response.errorMessage(), () -> mechanisms(response)));
    }

    /** Creates or replaces a credential. The request contains only the salted password. */
    public static Call<Result<Void>> upsertScramCredential(String user, String mechanism, String password) {
        byte[] salt = ScramCredentials.randomSeed().getBytes(StandardCharsets.UTF_8);
        int iterations = ScramCredentials.ITERATIONS_MIN;
        return alterScram(new AlterUserScramCredentialsRequestData()
                .setUpsertions(List.of(new ScramCredentialUpsertion()
                        .setName(user)
                        .setMechanism(ScramCredentials.mechanismType(mechanism))
                        .setIterations(iterations)
                        .setSalt(salt)
                        .setSaltedPassword(ScramCredentials.saltedPassword(mechanism, password, salt, iterations)))));
    }

    public static Call<Result<Void>> deleteScramCredential(String user, String mechanism) {
        return alterScram(new AlterUserScramCredentialsRequestData()
                .setDeletions(List.of(new ScramCredentialDeletion()
                        .setName(user)
                        .setMechanism(ScramCredentials.mechanismType(mechanism)))));
    }

    private static Call<Result<Void>> alterScram(AlterUserScramCredentialsRequestData request) {
        return Call.of(
                request,
                AlterUserScramCredentialsResponseData.class,
                response ->
                        Results.single(response.results(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }

    private static Map<String, List<String>> mechanisms(DescribeUserScramCredentialsResponseData response) {
        Map<String, List<String>> users = new LinkedHashMap<>();
        response.results()
                .forEach(user -> users.put(
                        user.user(),
                        user.credentialInfos().stream()
                                .flatMap(info -> ScramCredentials.mechanismName(info.mechanism()).stream())
                                .toList()));
        return users;
    }
}
