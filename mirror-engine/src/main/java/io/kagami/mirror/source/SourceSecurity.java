package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.Causes;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.ResourceIds;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.ClientQuota;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.SecurityCalls;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginPlugins;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Lists the ACLs, SCRAM users and listeners of the source. Used on the mirror's loop only. */
public record SourceSecurity(SourceCluster source) {

    /**
     * Completes with empty if the source has no authorizer. The principals have the names that the config gives them on the destination. The
     * cluster ID is checked first, so another cluster's ACLs are never taken.
     */
    public CompletableFuture<Optional<SourceAcls>> acls(MirrorConfig config) {
        return source.metadata(List.of())
                .thenCompose(verified -> send(SecurityCalls.describeAcls(AclFilter.ANY_TYPE), withoutAclApi(config))
                        .thenCompose(result -> result.error() == Errors.SECURITY_DISABLED
                                ? completedFuture(Optional.empty())
                                : withResourceIds(value(result))
                                        .thenCompose(listing -> interpret(verified.clusterId(), listing))
                                        .thenApply(acls -> Optional.of(
                                                acls.mapped(config.syncs().principals())))));
    }

    /** A service that has logins but no ACLs keeps its rights elsewhere, so it does not allow everything. */
    private static Result<AclMessages.Listing> withoutAclApi(MirrorConfig config) {
        return config.isSecured()
                ? Result.of(new AclMessages.Listing(Set.of(), 0))
                : Result.failed(Errors.SECURITY_DISABLED.exception());
    }

    private CompletableFuture<AclMessages.Listing> withResourceIds(AclMessages.Listing listing) {
        return ResourceIds.mayApplyTo(listing)
                ? source.listings()
                        .sendToAny(SecurityCalls.describeAcls(AclFilter.ANY_TYPE, ResourceIds.FILTER))
                        .thenApply(filtered -> value(SecurityCalls.withResourceIds(listing, filtered)))
                : completedFuture(listing);
    }

    public record Quotas(String clusterId, int brokers, Map<ClientQuota, Double> values) {}

    /** Needs DESCRIBE_CONFIGS on the cluster. The cluster ID is checked first. */
    public CompletableFuture<Quotas> quotas() {
        return source.metadata(List.of())
                .thenCompose(verified -> source.listings()
                        .sendToAny(SecurityCalls.describeQuotas())
                        .thenApply(result -> new Quotas(
                                verified.clusterId(), verified.nodes().size(), value(result))));
    }

    /** Earlier Kafka versions store a CIDR range as a host, but no client matches it. */
    private CompletableFuture<SourceAcls> interpret(String clusterId, AclMessages.Listing listing) {
        return listing.acls().stream().noneMatch(SourceAcls::allowsRange)
                ? completedFuture(SourceAcls.of(clusterId, listing, true))
                : source.sendToAny(SecurityCalls.acceptsCidrRanges())
                        .thenApply(accepts -> SourceAcls.of(clusterId, listing, value(accepts)));
    }

    /** Finds those of the topics that the source does not show, or has under another ID. */
    public CompletableFuture<Set<String>> vanished(List<LocalTopic> topics) {
        return source.metadata(topics.stream().map(LocalTopic::name).toList())
                .thenApply(metadata -> topics.stream()
                        .filter(topic -> !isSame(topic, metadata.topics().get(topic.name())))
                        .map(LocalTopic::name)
                        .collect(Collectors.toSet()));
    }

    private static boolean isSame(LocalTopic topic, ClusterMetadata.Topic found) {
        return found != null
                && found.errorCode() == 0
                && (Uuid.ZERO_UUID.equals(topic.sourceTopicId())
                        || found.topicId().equals(topic.sourceTopicId()));
    }

    /** Fails with UnsupportedVersionException before Kafka 2.7, which cannot list them. The caller has verified the cluster ID. */
    public CompletableFuture<Map<String, List<String>>> credentials() {
        return send(SecurityCalls.scramUsers(), Result.failed(Errors.UNSUPPORTED_VERSION.exception()))
                .thenApply(SourceSecurity::value);
    }

    /** Requires a recent metadata response. */
    public CompletableFuture<Boolean> isKafka() {
        int node = source.nodes().stream().map(Node::id).findFirst().orElse(-1);
        return source.connect(node).thenApply(broker -> {
            boolean kafka = Dialect.isKafka(broker);
            broker.close();
            return kafka;
        });
    }

    /** Reads the configs of one broker, which needs DESCRIBE_CONFIGS on the cluster. Completes with an empty list if the broker hides its listeners. */
    public CompletableFuture<List<LoginMethod>> loginMethods() {
        return source.metadata(List.of()).thenCompose(verified -> {
            int node = verified.nodes().keySet().stream().min(Integer::compare).orElse(-1);
            String name = Integer.toString(node);
            return source.send(node, ConfigCalls.describe(ConfigCalls.BROKER, List.of(name), null))
                    .thenApply(results -> methods(node, value(results.get(name))));
        });
    }

    /** Kafka hides the values of some prefixed keys. A hidden handler is still known to exist. */
    private static List<LoginMethod> methods(int node, List<ConfigEntry> configs) {
        Map<String, String> values = ConfigEntry.values(configs);
        for (ConfigEntry config : configs) {
            if (config.sensitive() && config.name().endsWith(LoginPlugins.HANDLER)) {
                values.put(config.name(), "hidden");
            } else if (config.sensitive() && config.name().endsWith("sasl.enabled.mechanisms")) {
                return List.of();
            }
        }
        return LoginMethod.of(node, values);
    }

    private static <V> V value(Result<V> result) {
        result.error().maybeThrow();
        return result.value();
    }

    private <V> CompletableFuture<Result<V>> send(Call<Result<V>> call, Result<V> ifUnsupported) {
        return source.listings()
                .sendToAny(call)
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof UnsupportedApi
                        ? completedFuture(ifUnsupported)
                        : failedFuture(failure));
    }
}
