package io.kagami.mirror.sync.acls.core;

import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.sync.acls.core.AccessComparison.Resource;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the rights of producers and consumers that the source grants and the destination denies, from some host. */
public final class MissingRights {
    private static final List<AclResource> TYPES =
            List.of(AclResource.TOPIC, AclResource.GROUP, AclResource.TRANSACTIONAL_ID);
    private static final int RESOURCES_MAX = 5;

    /** Stands for a source without an authorizer. */
    public static final Set<Acl> ALLOW_ALL = TYPES.stream().map(Acl::allowAll).collect(Collectors.toUnmodifiableSet());

    private final Map<String, List<String>> found = new HashMap<>();

    /** The principals whose lists have room. */
    private final Set<String> open;

    private MissingRights(Set<String> principals) {
        open = new HashSet<>(principals);
    }

    /** The first few rights of each principal that lacks any. */
    public static Map<String, List<String>> of(
            Set<String> principals, Set<Acl> source, DestinationAcls destination, AclScope scope) {
        MissingRights rights = new MissingRights(principals);
        rights.open.removeAll(destination.superUsers());
        TYPES.forEach(type -> rights.compare(type, source, destination, scope));
        return rights.found;
    }

    private void compare(AclResource type, Set<Acl> source, DestinationAcls destination, AclScope scope) {
        Set<Acl> local = destination.owners().keySet();
        AclIndex onSource = new AclIndex(type, source);
        AclIndex onDestination = new AclIndex(type, local);
        AclIndex suspects = new AclIndex(
                type,
                Stream.concat(
                                source.stream().filter(acl -> !acl.denies() && !local.contains(acl)),
                                local.stream().filter(acl -> acl.denies() && !source.contains(acl)))
                        .toList());
        for (Resource resource :
                AccessComparison.resources(type, Stream.concat(source.stream(), local.stream()), scope)) {
            String name = resource.sample();
            if (suspects.covers(name) && (onDestination.covers(name) || !destination.allowIfNoAcl())) {
                compare(
                        resource,
                        AccessComparison.byPrincipal(onSource.covering(name)),
                        AccessComparison.byPrincipal(onDestination.covering(name)));
            }
        }
    }

    private void compare(Resource resource, Map<String, List<Acl>> source, Map<String, List<Acl>> destination) {
        // A principal that no ACL of this resource names has the rights of the wildcard.
        Stream<String> affected =
                denied(resource.type(), Acl.ANY_USER, source, destination).isEmpty()
                        ? Stream.concat(source.keySet().stream(), destination.keySet().stream())
                                .distinct()
                                .filter(open::contains)
                        : open.stream();
        for (String principal : affected.toList()) {
            String operations = denied(resource.type(), principal, source, destination);
            if (!operations.isEmpty()) {
                List<String> rights = found.computeIfAbsent(principal, key -> new ArrayList<>());
                rights.add(rights.size() < RESOURCES_MAX ? operations + " on " + resource : "and more");
                if (rights.size() > RESOURCES_MAX) {
                    open.remove(principal);
                }
            }
        }
    }

    private static String denied(
            AclResource type, String principal, Map<String, List<Acl>> source, Map<String, List<Acl>> destination) {
        return AclDecision.lostOperations(
                type, AccessComparison.aclsOf(principal, source), AccessComparison.aclsOf(principal, destination));
    }
}
