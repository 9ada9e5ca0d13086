package io.kagami.mirror.core.acls;

import io.kagami.protocol.acl.Acl;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What one mirror covers.
 *
 * @param sourceClusterId null if it is not known
 * @param topics those that it mirrors, and those that it is about to start
 * @param groups its group filters
 * @param selected its ACL filters
 */
public record AclScope(
        String mirror, String sourceClusterId, Set<String> topics, Predicate<String> groups, Predicate<Acl> selected) {
    /** Whether the ACL applies to a resource of this mirror. Group filters are patterns, so any prefix may select one of its groups. */
    public boolean touches(Acl acl) {
        boolean literal = !acl.isPrefixed() && !acl.isWildcard();
        return switch (acl.type()) {
            case TOPIC ->
                literal ? topics.contains(acl.name()) : topics.stream().anyMatch(acl::covers);
            case GROUP -> !literal || groups.test(acl.name());
            case CLUSTER_MIRROR -> false;
            default -> true;
        };
    }
}
