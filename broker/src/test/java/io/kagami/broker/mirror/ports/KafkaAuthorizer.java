package io.kagami.broker.mirror.ports;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.internals.SecurityUtils;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/** Apache Kafka's own authorizer, as an oracle. */
final class KafkaAuthorizer {
    private final StandardAuthorizer authorizer = new StandardAuthorizer();

    /** @param matchesRanges false for a version before KIP-1276, where a CIDR range is a text that no address equals */
    KafkaAuthorizer(Collection<Acl> acls, Set<String> superUsers, boolean allowIfNoAcl, boolean matchesRanges) {
        authorizer.configure(Map.of(
                StandardAuthorizer.SUPER_USERS_CONFIG,
                String.join(";", superUsers),
                StandardAuthorizer.ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND_CONFIG,
                allowIfNoAcl));
        authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        long id = 0;
        for (Acl acl : acls) {
            authorizer.addAcl(
                    new Uuid(1, ++id),
                    new StandardAcl(
                            ResourceType.fromCode(acl.type().code()),
                            acl.name(),
                            acl.pattern(),
                            acl.principal(),
                            matchesRanges ? acl.host() : acl.host().replace('/', '_'),
                            acl.operation(),
                            acl.permission()));
        }
        authorizer.completeInitialLoad();
    }

    boolean allows(String principal, InetAddress host, AclOperation operation, AclResource type, String name) {
        RequestContext client = new RequestContext(
                new RequestHeader(ApiKeys.METADATA, ApiKeys.METADATA.latestVersion(), "", 0),
                "",
                host,
                SecurityUtils.parseKafkaPrincipal(principal),
                ListenerName.normalised("SSL"),
                SecurityProtocol.SSL,
                ClientInformation.EMPTY,
                false);
        ResourcePattern resource = new ResourcePattern(ResourceType.fromCode(type.code()), name, PatternType.LITERAL);
        return authorizer
                        .authorize(client, List.of(new Action(operation, resource, 1, false, false)))
                        .get(0)
                == AuthorizationResult.ALLOWED;
    }
}
