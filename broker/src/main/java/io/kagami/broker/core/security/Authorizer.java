package io.kagami.broker.core.security;

import static io.kagami.protocol.acl.AclResource.CLUSTER;
import static io.kagami.protocol.acl.AclResource.CLUSTER_MIRROR;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclResource;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Decides as Kafka's StandardAuthorizer does: super users may do anything, a DENY overrides any ALLOW, and the default is to deny.
 *
 * @param allowIfNoAcl whether everyone may use a resource that no ACL covers
 */
public record Authorizer(Set<String> superUsers, boolean allowIfNoAcl) {
    /** An authenticated principal, such as {@code User:alice}, and the IP address that it connects from. */
    public record Client(String principal, String host) {}

    /** Limits the resources to which an ALLOW applies. */
    public interface Bounds {
        Bounds NONE = (allow, operation, name) -> true;

        boolean counts(Acl allow, AclOperation operation, String name);
    }

    public boolean allows(
            AclTable acls, Bounds bounds, Client client, AclOperation operation, AclResource type, String name) {
        if (superUsers.contains(client.principal())) {
            return true;
        }
        // An ACL for all topics must not expose the state of every mirror.
        if (type == TOPIC
                && OwnTopics.reserved(name)
                && !decide(
                        acls.lookup(CLUSTER, AclResource.CLUSTER_NAME, client.principal()),
                        bounds,
                        client,
                        CLUSTER_ACTION,
                        AclResource.CLUSTER_NAME)) {
            return false;
        }
        AclTable.Matches matches = acls.lookup(type, name, client.principal());
        // A configuration taken over from Kafka has no mirror ACLs, and must not let everyone fail over.
        return matches.resourceHasAcls()
                ? decide(matches, bounds, client, operation, name)
                : allowIfNoAcl && type != CLUSTER_MIRROR;
    }

    private static boolean decide(
            AclTable.Matches matches, Bounds bounds, Client client, AclOperation operation, String name) {
        return AclDecision.allows(
                matches.acls(), client.host(), operation, allow -> bounds.counts(allow, operation, name));
    }

    /** Whether some topic name exists that the client may write to. That is enough to get a producer ID. */
    public boolean allowsWriteToAnyTopic(AclTable acls, Client client) {
        // No topic has this character in its name, so the name stands for any that only a prefix or the wildcard
        // covers.
        String unnamed = "?";
        return allows(acls, Bounds.NONE, client, WRITE, TOPIC, unnamed)
                || acls.stream()
                        .filter(acl -> acl.type() == TOPIC && !acl.denies() && AclDecision.appliesTo(acl, WRITE))
                        .filter(acl -> acl.principal().equals(client.principal())
                                || acl.principal().equals(Acl.ANY_USER))
                        .anyMatch(acl -> allows(
                                acls,
                                Bounds.NONE,
                                client,
                                WRITE,
                                TOPIC,
                                acl.isPrefixed() ? acl.name() + unnamed : acl.name()));
    }
}
