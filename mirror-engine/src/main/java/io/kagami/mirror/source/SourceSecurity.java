package io.kagami.mirror.source;

import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.acls.core.SourceAcls;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.client.ClusterMetadata;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Lists the ACLs, SCRAM users and listeners of the source. Used on the mirror's loop only. */
public record SourceSecurity(SourceCluster source) {

    /** Passes empty if the source has no authorizer. The cluster ID is checked first, so another cluster's ACLs are never taken. */
    public void acls(Consumer<Optional<SourceAcls>> ok, Consumer<Throwable> failed) {
        source.metadata(
                List.of(),
                verified -> send(
                        SecurityCalls.describeAcls(AclFilter.ANY_TYPE),
                        Errors.SECURITY_DISABLED,
                        result -> {
                            switch (result.error()) {
                                case NONE ->
                                    interpret(
                                            verified.clusterId(),
                                            result.value(),
                                            acls -> ok.accept(Optional.of(acls)),
                                            failed);
                                case SECURITY_DISABLED -> ok.accept(Optional.empty());
                                default -> failed.accept(result.error().exception());
                            }
                        },
                        failed),
                failed);
    }

    public record Quotas(String clusterId, int brokers, Map<ClientQuota, Double> values) {}

    /** Needs DESCRIBE_CONFIGS on the cluster. The cluster ID is checked first. */
    public void quotas(Consumer<Quotas> ok, Consumer<Throwable> failed) {
        source.metadata(
                List.of(),
                verified -> source.listings()
                        .sendToAny(
                                SecurityCalls.describeQuotas(),
                                result -> unwrap(
                                        result,
                                        values -> ok.accept(new Quotas(
                                                verified.clusterId(),
                                                verified.nodes().size(),
                                                values)),
                                        failed),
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
        source.sendToAny(
                SecurityCalls.acceptsCidrRanges(),
                result -> unwrap(result, accepts -> ok.accept(SourceAcls.of(clusterId, listing, accepts)), failed),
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

    /** Fails with UnsupportedVersionException before Kafka 2.7, which cannot list them. The caller has verified the cluster ID. */
    public void credentials(Consumer<Map<String, List<String>>> ok, Consumer<Throwable> failed) {
        send(SecurityCalls.scramUsers(), Errors.UNSUPPORTED_VERSION, result -> unwrap(result, ok, failed), failed);
    }

    /** Reads the configs of one broker, which needs DESCRIBE_CONFIGS on the cluster. Passes an empty list if the broker hides its listeners. */
    public void loginMethods(Consumer<List<LoginMethod>> ok, Consumer<Throwable> failed) {
        source.metadata(
                List.of(),
                verified -> {
                    int node = verified.nodes().keySet().stream()
                            .min(Integer::compare)
                            .orElse(-1);
                    String name = Integer.toString(node);
                    source.send(
                            node,
                            ConfigCalls.describe(ConfigCalls.BROKER, List.of(name), null),
                            results -> unwrap(results.get(name), configs -> ok.accept(methods(node, configs)), failed),
                            failed);
                },
                failed);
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

    private static <V> void unwrap(Result<V> result, Consumer<V> ok, Consumer<Throwable> failed) {
        if (result.ok()) {
            ok.accept(result.value());
        } else {
            failed.accept(result.error().exception());
        }
    }

    private <V> void send(
            Call<Result<V>> call, Errors ifUnsupported, Consumer<Result<V>> ok, Consumer<Throwable> failed) {
        source.listings().sendToAny(call, ok, failure -> {
            if (failure instanceof UnsupportedApi) {
                ok.accept(Result.failed(ifUnsupported.exception()));
            } else {
                failed.accept(failure);
            }
        });
    }
}
