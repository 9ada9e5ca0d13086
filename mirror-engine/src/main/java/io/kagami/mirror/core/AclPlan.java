package io.kagami.mirror.core;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What one round of the ACL sync changes.
 *
 * @param excludedDenies DENYs that the filters leave out although they restrict a synced ALLOW
 * @param stale synced ACLs that the source no longer has, but that are kept
 */
public record AclPlan(List<Acl> add, List<Acl> remove, List<Acl> excludedDenies, List<Acl> stale) {
    /**
     * ACLs that are not selected, or that name a topic that is writable on the destination, are neither added nor removed.
     * A DENY is the exception: it is added with a new ALLOW that it restricts, and kept as long as a stale one.
     *
     * @param source a complete listing of the source
     * @param owned what this mirror has synced before
     */
    public static AclPlan of(Set<Acl> source, Set<Acl> owned, Predicate<Acl> selected, Predicate<String> isWritable) {
        Predicate<Acl> follows = selected.and(
                acl -> acl.type() != AclResource.TOPIC || acl.isPrefixed() || !isWritable.test(acl.name()));
        List<Acl> missing = select(source, acl -> !owned.contains(acl));
        List<Acl> gone = select(owned, acl -> !source.contains(acl));
        Predicate<Acl> add = follows.or(selected.and(restrictsAnyOf(missing, follows)));
        Predicate<Acl> remove =
                follows.and(restrictsAnyOf(gone, follows.negate()).negate());
        return new AclPlan(
                select(missing, add),
                select(gone, remove),
                select(missing, selected.negate().and(restrictsAnyOf(source, selected))),
                select(gone, remove.negate()));
    }

    private static Predicate<Acl> restrictsAnyOf(Collection<Acl> acls, Predicate<Acl> condition) {
        List<Acl> allows = acls.stream()
                .filter(acl -> !acl.denies() && condition.test(acl))
                .toList();
        return acl -> acl.denies() && allows.stream().anyMatch(acl::overlaps);
    }

    private static List<Acl> select(Collection<Acl> acls, Predicate<Acl> condition) {
        return acls.stream().filter(condition).sorted().toList();
    }
}
