package io.kagami.mirror.source;

import io.kagami.mirror.core.acl.SourceAcls;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.security.ScramCredentials;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Lists the ACLs and SCRAM users of the source. Both need DESCRIBE on its cluster. Used on the mirror's loop only. */
public record SourceSecurity(SourceCluster source) {
    /** The level of 4.4-IV1, from which Kafka accepts CIDR ranges in ACLs (KIP-1276). */
    private static final short CIDR_METADATA_VERSION = 32;

    public record Credential(String user, String mechanism) {}

    /** Passes empty if the source has no authorizer. The cluster ID is checked first, so another cluster's ACLs are never taken. */
    public void acls(Consumer<Optional<SourceAcls>> ok, Consumer<Throwable> failed) {
        source.metadata(
                List.of(),
                verified -> send(
                        AclFilter.ANY.toDescribeRequest(),
                        new DescribeAclsResponseData().setErrorCode(Errors.SECURITY_DISABLED.code()),
                        DescribeAclsResponseData.class,
                        response -> {
                            Errors error = Errors.forCode(response.errorCode());
                            switch (error) {
                                case NONE ->
                                    interpret(
                                            verified.clusterId(),
                                            AclMessages.listing(response),
                                            acls -> ok.accept(Optional.of(acls)),
                                            failed);
                                case SECURITY_DISABLED -> ok.accept(Optional.empty());
                                default -> failed.accept(error.exception());
                            }
                        },
                        failed),
                failed);
    }

    /** Earlier Kafka versions store a CIDR range as a host, but no client matches it. */
    private void interpret(
            String clusterId, AclMessages.Listing listing, Consumer<SourceAcls> ok, Consumer<Throwable> failed) {
        if (listing.acls().stream().noneMatch(SourceAcls::allowsRange)) {
            ok.accept(SourceAcls.of(clusterId, listing, true));
            return;
        }
        send(
                new ApiVersionsRequestData()
                        .setClientSoftwareName(ApiVersionsAnswer.KAGAMI)
                        .setClientSoftwareVersion("1"),
                new ApiVersionsResponseData(),
                ApiVersionsResponseData.class,
                versions -> {
                    FinalizedFeatureKey metadata = versions.finalizedFeatures().find("metadata.version");
                    if (versions.errorCode() != 0) {
                        failed.accept(Errors.forCode(versions.errorCode()).exception());
                    } else {
                        ok.accept(SourceAcls.of(
                                clusterId,
                                listing,
                                ApiVersionsAnswer.namesKagami(versions)
                                        || (metadata != null && metadata.maxVersionLevel() >= CIDR_METADATA_VERSION)));
                    }
                },
                failed);
    }

    /** Finds those of the topics that the source does not show, or has under another ID. */
    public void vanished(List<LocalTopic> topics, Consumer<Set<String>> ok, Consumer<Throwable> failed) {
        source.metadata(
                topics.stream().map(LocalTopic::name).toList(),
                metadata -> ok.accept(topics.stream()
                        .filter(topic -> !isSame(topic, metadata.topics().get(topic.name())))
                        .map(LocalTopic::name)
                        .collect(Collectors.toSet())),
                failed);
    }

    private static boolean isSame(LocalTopic topic, ClusterMetadata.Topic found) {
        return found != null
                && found.errorCode() == 0
                && (Uuid.ZERO_UUID.equals(topic.sourceTopicId())
                        || found.topicId().equals(topic.sourceTopicId()));
    }

    /** Fails with UnsupportedVersionException before Kafka 2.7, which cannot list them. */
    public void credentials(Consumer<List<Credential>> ok, Consumer<Throwable> failed) {
        send(
                new DescribeUserScramCredentialsRequestData().setUsers(null),
                new DescribeUserScramCredentialsResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code()),
                DescribeUserScramCredentialsResponseData.class,
                response -> {
                    if (response.errorCode() != 0) {
                        failed.accept(Errors.forCode(response.errorCode()).exception());
                        return;
                    }
                    List<Credential> credentials = new ArrayList<>();
                    for (DescribeUserScramCredentialsResult user : response.results()) {
                        user.credentialInfos().forEach(info -> ScramCredentials.mechanismName(info.mechanism())
                                .ifPresent(mechanism -> credentials.add(new Credential(user.user(), mechanism))));
                    }
                    ok.accept(credentials);
                },
                failed);
    }

    private <R extends ApiMessage> void send(
            ApiMessage request, R ifUnsupported, Class<R> type, Consumer<R> ok, Consumer<Throwable> failed) {
        source.sendToAny(
                request,
                reply -> {
                    try (reply) {
                        ok.accept(type.cast(reply.body()));
                    }
                },
                failure -> {
                    if (failure instanceof UnsupportedApi) {
                        ok.accept(ifUnsupported);
                    } else {
                        failed.accept(failure);
                    }
                });
    }
}
