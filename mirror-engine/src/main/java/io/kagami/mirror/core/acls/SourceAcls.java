package io.kagami.mirror.core.acls;

import io.kagami.mirror.core.PrincipalMap;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclHosts;
import io.kagami.protocol.acl.AclMessages.Listing;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A complete listing of the source's ACLs, as its authorizer applies them.
 *
 * @param clusterId null if the source has none
 * @param acls each of {@code ignored} has the host {@link AclHosts#NONE} here: it allows nothing, but its resource counts as having ACLs
 * @param ignored ALLOWs for a CIDR range on a source that compares hosts as text
 * @param unknown the number of ACLs with a code that this release does not know
 * @param ofGroups those of the ACLs whose principal no client of the destination can have
 */
public record SourceAcls(String clusterId, Set<Acl> acls, List<Acl> ignored, int unknown, List<Acl> ofGroups) {
    /** @param matchesRanges whether the source implements KIP-1276 */
    public static SourceAcls of(String clusterId, Listing listing, boolean matchesRanges) {
        return new SourceAcls(
                clusterId,
                listing.acls().stream()
                        .filter(acl -> acl.type() != AclResource.CLUSTER_MIRROR)
                        .map(acl -> !matchesRanges && allowsRange(acl) ? withoutHost(acl) : acl)
                        .collect(Collectors.toSet()),
                listing.acls().stream()
                        .filter(acl -> !matchesRanges && allowsRange(acl))
                        .sorted()
                        .toList(),
                listing.unknown(),
                List.of());
    }

    /** The same rights for the principals of the destination. */
    public SourceAcls mapped(PrincipalMap principals) {
        Set<Acl> renamed = acls.stream()
                .flatMap(acl -> principals.apply(acl.principal()).stream().map(acl::withPrincipal))
                .collect(Collectors.toSet());
        return new SourceAcls(
                clusterId,
                renamed,
                ignored,
                unknown,
                renamed.stream()
                        .filter(acl -> !principals.canLogIn(acl.principal()))
                        .sorted()
                        .toList());
    }

    public static boolean allowsRange(Acl acl) {
        return !acl.denies() && AclHosts.isRange(acl.host());
    }

    static Acl withoutHost(Acl acl) {
        return new Acl(
                acl.type(),
                acl.name(),
                acl.pattern(),
                acl.principal(),
                AclHosts.NONE,
                acl.operation(),
                acl.permission());
    }
}
