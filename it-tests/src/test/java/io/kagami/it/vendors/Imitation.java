package io.kagami.it.vendors;

import io.kagami.it.vendors.Profile.Trait;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Turns Apache Kafka's responses into those of a {@link Profile}. Thread-safe. */
final class Imitation {
    private static final String RESOURCE_IDS = "UserV2:*";
    private static final Set<ApiKeys> OF_CLUSTER = Set.of(
            ApiKeys.DESCRIBE_ACLS,
            ApiKeys.CREATE_ACLS,
            ApiKeys.DELETE_ACLS,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.DESCRIBE_CLIENT_QUOTAS,
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS);

    private final Profile profile;
    private final Map<ApiKeys, Short> versions;
    private final int port;
    private volatile int batchAlignment = 1;

    interface Broker {
        ApiMessage exchange(ApiMessage request) throws IOException;
    }

    /** @param port the proxy's, which replaces the broker's in every response */
    Imitation(Profile profile, int port) {
        this.profile = profile;
        this.versions = profile.versions();
        this.port = port;
    }

    /** A rebuilt batch then begins at a multiple of this offset, also below the fetch offset. */
    void alignBatches(int offsets) {
        batchAlignment = offsets;
    }

    ApiMessage respond(ApiMessage request, Broker broker) throws IOException {
        if (!versions.containsKey(ApiKeys.forId(request.apiKey()))) {
            throw new IOException("a broker closes the connection for an API that it has not advertised");
        } else if (request instanceof FetchRequestData fetch && profile.has(Trait.REBUILDS_BATCHES)) {
            return new RebuiltFetch(fetch, batchAlignment).through(broker);
        } else if (request instanceof DescribeAclsRequestData acls && profile.has(Trait.HAS_RESOURCE_IDS)) {
            return describeAcls(acls, broker);
        } else if (profile.has(Trait.DENIES_CLUSTER) && OF_CLUSTER.contains(ApiKeys.forId(request.apiKey()))) {
            return denial(request);
        }
        ApiMessage response = broker.exchange(request);
        if (response instanceof ApiVersionsResponseData apis) {
            limit(apis);
        } else if (response instanceof MetadataResponseData metadata) {
            metadata.brokers().forEach(node -> node.setPort(port));
            hideInternalTopics(metadata, ((MetadataRequestData) request).topics() == null);
        } else if (response instanceof DescribeClusterResponseData cluster) {
            cluster.brokers().forEach(node -> node.setPort(port));
            if (profile.has(Trait.DENIES_CLUSTER)) {
                cluster.setClusterAuthorizedOperations(0);
            }
        } else if (response instanceof FindCoordinatorResponseData found) {
            found.setPort(found.coordinators().isEmpty() ? port : 0);
            found.coordinators().forEach(node -> node.setPort(port));
        } else if (response instanceof DescribeConfigsResponseData configs) {
            configs.results().forEach(this::changeConfigs);
        }
        return response;
    }

    private static ApiMessage denial(ApiMessage request) {
        short version = request.highestSupportedVersion();
        return AbstractRequest.parseRequest(
                        ApiKeys.forId(request.apiKey()), version, MessageUtil.toByteBufferAccessor(request, version))
                .request
                .getErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED.exception())
                .data();
    }

    private void limit(ApiVersionsResponseData apis) {
        apis.apiKeys().forEach(api -> {
            short highest = versions.getOrDefault(ApiKeys.forId(api.apiKey()), (short) -1);
            api.setMaxVersion((short) Math.min(api.maxVersion(), highest));
        });
        if (apis.apiKeys().removeIf(api -> api.maxVersion() < api.minVersion())) {
            apis.supportedFeatures().clear();
            apis.finalizedFeatures().clear();
        }
    }

    private void hideInternalTopics(MetadataResponseData metadata, boolean listing) {
        if (profile.has(Trait.HIDES_INTERNAL_TOPICS)) {
            metadata.topics().removeIf(topic -> listing && Topic.isInternal(topic.name()));
            metadata.topics().stream()
                    .filter(topic -> topic.name() != null && Topic.isInternal(topic.name()))
                    .forEach(topic ->
                            topic.setPartitions(List.of()).setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
        }
    }

    private void changeConfigs(DescribeConfigsResult result) {
        ConfigResource.Type type = ConfigResource.Type.forId(result.resourceType());
        if (type == ConfigResource.Type.GROUP && profile.has(Trait.DENIES_GROUP_CONFIGS)) {
            result.setConfigs(List.of()).setErrorCode(Errors.GROUP_AUTHORIZATION_FAILED.code());
        } else if (type == ConfigResource.Type.BROKER && profile.has(Trait.DENIES_CLUSTER)) {
            result.setConfigs(List.of()).setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        } else if (type == ConfigResource.Type.TOPIC
                && result.errorCode() == 0
                && profile.has(Trait.KEEPS_TOMBSTONES)) {
            Map.of("delete.retention.ms", "-1", "redpanda.remote.read", "false").forEach((key, value) -> {
                result.configs().removeIf(config -> config.name().equals(key));
                result.configs()
                        .add(new DescribeConfigsResourceResult()
                                .setName(key)
                                .setValue(value)
                                .setConfigSource(ConfigSource.DEFAULT_CONFIG.id()));
            });
        }
    }

    private static ApiMessage describeAcls(DescribeAclsRequestData request, Broker broker) throws IOException {
        boolean resourceIds = RESOURCE_IDS.equals(request.principalFilter());
        DescribeAclsResponseData response =
                (DescribeAclsResponseData) broker.exchange(resourceIds ? request.setPrincipalFilter(null) : request);
        response.resources().stream()
                .flatMap(resource -> resource.acls().stream())
                .forEach(acl -> acl.setPrincipal(
                        resourceIds
                                ? acl.principal().replaceFirst("^User:", "UserV2:")
                                : acl.principal().replaceFirst("^User:sa-", "User:")));
        return response;
    }
}
