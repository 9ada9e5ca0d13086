package io.kagami.protocol.acl;

import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Tells whether the ACLs of any of some clusters let an application use a topic.
 *
 * @param clusters the topic ACLs of each
 * @param exempt the principals that are no applications
 */
public record TopicAccess(List<AclIndex> clusters, Predicate<String> exempt) {
    public boolean allows(String topic, AclOperation operation) {
        return clusters.stream().anyMatch(index -> {
            List<Acl> acls = index.covering(topic)
                    .filter(acl -> AclDecision.appliesTo(acl, operation))
                    .toList();
            List<Acl> denies = acls.stream().filter(Acl::denies).toList();
            return acls.stream()
                    .filter(acl ->
                            !acl.denies() && (acl.principal().equals(Acl.ANY_USER) || !exempt.test(acl.principal())))
                    .anyMatch(allow -> denies.stream().noneMatch(deny -> overrides(deny, allow)));
        });
    }

    private static boolean overrides(Acl deny, Acl allow) {
        return (deny.principal().equals(Acl.ANY_USER) || deny.principal().equals(allow.principal()))
                && (deny.host().equals(Acl.WILDCARD) || deny.host().equals(allow.host()));
    }
}
