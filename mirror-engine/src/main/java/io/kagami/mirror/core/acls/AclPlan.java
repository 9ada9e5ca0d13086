package io.kagami.mirror.core.acls;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclHosts;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What one round of the ACL sync changes.
 *
 * @param changes to be stored in this order, so that no DENY ends before the ALLOWs that it restricts
 * @param stale ACLs of this mirror that the source no longer has, but that are kept
 * @param withheld the source's DENYs that are not applied to {@link MovedWriters}
 * @param opened the mirror's topics that lose a DENY or their last ACL, which is right only if the source still has them
 */
public record AclPlan(List<Change> changes, List<Acl> stale, List<Acl> withheld, List<String> opened) {
    /** An ACL exists while it has an owner. */
    public record Change(String owner, List<Acl> added, List<Acl> removed) {}

    /**
     * What a round knows besides the listing.
     *
     * @param olderThanListing whether the destination had an ACL before the listing began, so that its absence proves a deletion
     * @param vanishedTopics mirrored topics that the source no longer has. Deleting their ACLs there has opened no record to anyone.
     */
    public record Evidence(Predicate<Acl> olderThanListing, Set<String> vanishedTopics) {
        /** The destination has not changed since the listing, and the source has all topics. */
        public static final Evidence CURRENT = new Evidence(acl -> true, Set.of());
    }

    private record Holding(String owner, Acl acl) {}

    /** Removes these locks. */
    public static List<Change> unlock(List<Acl> locks) {
        return locks.isEmpty() ? List.of() : List.of(new Change(AclOwners.LOCK, List.of(), locks));
    }

    /**
     * ACLs that are not selected, or that name a topic that is writable on the destination, are neither added nor removed. A DENY is the
     * exception: it is added with a new ALLOW that it restricts, and kept as long as a stale one.
     */
    public static AclPlan of(SourceAcls listed, DestinationAcls destination, AclScope scope, Evidence evidence) {
        Set<Acl> source = withoutOtherSources(effective(listed, destination), destination, scope);
        Set<Acl> owned = destination.ownedBy(scope.mirror());
        Predicate<Acl> follows = scope.selected().and(acl -> !namesWritableTopic(acl, destination, scope));
        MovedWriters writers = new MovedWriters(destination, scope);
        List<Acl> unknown =
                select(source, scope.selected().and(acl -> !destination.owners().containsKey(acl)));
        List<Acl> arriving = select(unknown, follows);
        List<Acl> withheld = select(unknown, acl -> writers.areFencedBy(acl, arriving));
        Set<Acl> wanted =
                withheld.stream().flatMap(writers::substitutesFor).collect(Collectors.toCollection(HashSet::new));
        withheld.forEach(source::remove);
        source.addAll(wanted);
        List<Acl> missing = select(source, acl -> !owned.contains(acl));
        wanted.addAll(select(missing, follows.or(scope.selected().and(restrictsAnyOf(select(missing, follows))))));

        Set<String> running = destination.topics().values().stream()
                .filter(DestinationAcls.Topic::mirrored)
                .map(DestinationAcls.Topic::mirror)
                .collect(Collectors.toSet());
        List<Holding> released = new ArrayList<>();
        List<Acl> kept = new ArrayList<>();
        for (Acl acl : select(destination.owners().keySet(), each -> !source.contains(each))) {
            for (String owner : destination.owners().get(acl)) {
                boolean own = owner.equals(scope.mirror());
                boolean inactive = !running.contains(owner);
                Holding holding = new Holding(owner, acl);
                if (writers.need(acl) && (own || destination.isOfSource(owner, scope.sourceClusterId()))) {
                    kept.add(acl);
                } else if (own ? follows.test(acl) : isRevoked(holding, inactive, destination, scope, evidence)) {
                    released.add(holding);
                } else if (own || (inactive && destination.isOfSource(owner, scope.sourceClusterId()))) {
                    kept.add(acl);
                }
            }
        }
        List<Acl> remainders = released.stream()
                .map(Holding::acl)
                .flatMap(writers::remainderOf)
                .toList();
        kept.addAll(remainders);
        wanted.addAll(remainders);
        List<Acl> added = select(wanted, acl -> !owned.contains(acl));
        Predicate<Acl> stillNeeded = restrictsAnyOf(kept).or(acl -> protectsAnyOf(evidence.vanishedTopics(), acl));
        List<Change> changes = new ArrayList<>();
        if (!added.isEmpty()) {
            changes.add(new Change(scope.mirror(), added, List.of()));
        }
        List<Change> denies = removals(released, acl -> acl.denies() && !stillNeeded.test(acl));
        changes.addAll(removals(released, acl -> !acl.denies() && !stillNeeded.test(acl)));
        changes.addAll(denies);
        changes.addAll(unlock(select(
                destination.ownedBy(AclOwners.LOCK), lock -> scope.topics().contains(lock.name()))));

        Set<String> bare = losingLastAcl(destination, changes);
        List<Acl> closures = bare.stream()
                .filter(topic -> evidence.vanishedTopics().contains(topic)
                        || !(destination.topics().get(topic).mirrored()
                                || scope.topics().contains(topic)))
                .sorted()
                .map(AclOwners::closureOf)
                .toList();
        if (!closures.isEmpty()) {
            changes.add(0, new Change(AclOwners.CLOSED, closures, List.of()));
        }
        AclIndex lifted = new AclIndex(
                AclResource.TOPIC,
                denies.stream().flatMap(change -> change.removed().stream()).toList());
        return new AclPlan(
                changes,
                select(
                        Stream.concat(owned.stream(), added.stream()).toList(),
                        acl -> !source.contains(acl)
                                && (!follows.test(acl) || writers.need(acl) || stillNeeded.test(acl))),
                withheld,
                scope.topics().stream()
                        .filter(topic -> bare.contains(topic) || lifted.covers(topic))
                        .sorted()
                        .toList());
    }

    private static boolean protectsAnyOf(Set<String> topics, Acl acl) {
        return acl.type() == AclResource.TOPIC
                && (acl.denies() || acl.equals(AclOwners.closureOf(acl.name())))
                && topics.stream().anyMatch(acl::covers);
    }

    /** The topics that these changes open to everyone. */
    private static Set<String> losingLastAcl(DestinationAcls destination, List<Change> changes) {
        if (!destination.allowIfNoAcl() || changes.isEmpty()) {
            return Set.of();
        }
        AclIndex before = new AclIndex(AclResource.TOPIC, destination.owners().keySet());
        AclIndex after = new AclIndex(
                AclResource.TOPIC, destination.after(changes).owners().keySet());
        return destination.topics().keySet().stream()
                .filter(topic -> before.covers(topic) && !after.covers(topic))
                .collect(Collectors.toSet());
    }

    /** An ACL that decides nothing on the destination is needed only where a resource without ACLs is open to everyone. */
    private static Set<Acl> effective(SourceAcls listed, DestinationAcls destination) {
        return listed.acls().stream()
                .filter(acl -> destination.allowIfNoAcl()
                        || !(destination.superUsers().contains(acl.principal())
                                || acl.host().equals(AclHosts.NONE)))
                .collect(Collectors.toSet());
    }

    /**
     * An ACL that names the topic of another source's mirror is meant for a different topic with that name. Such a DENY stays only if it restricts a
     * prefixed or wildcard ALLOW.
     */
    private static Set<Acl> withoutOtherSources(Set<Acl> acls, DestinationAcls destination, AclScope scope) {
        Map<Boolean, List<Acl>> foreign = acls.stream()
                .collect(Collectors.partitioningBy(acl ->
                        namesTopic(acl) && destination.mirrorsFromOtherSource(acl.name(), scope.sourceClusterId())));
        Set<Acl> kept = new HashSet<>(foreign.get(false));
        kept.addAll(select(foreign.get(true), restrictsAnyOf(foreign.get(false))));
        return kept;
    }

    /** A topic that has failed over, from any mirror, or that was created on the destination, is no longer the source's to control. */
    private static boolean namesWritableTopic(Acl acl, DestinationAcls destination, AclScope scope) {
        DestinationAcls.Topic topic = namesTopic(acl) ? destination.topics().get(acl.name()) : null;
        return topic != null && !topic.mirrored() && !scope.topics().contains(acl.name());
    }

    private static boolean namesTopic(Acl acl) {
        return acl.type() == AclResource.TOPIC && !acl.isPrefixed() && !acl.isWildcard();
    }

    /**
     * Whether another mirror's ACL, which this source lacks, must go. That mirror may be stopped, deleted or unable to sync, so this one
     * follows the source for the resources that it covers. Of another source's ACLs it removes only the ALLOWs that name one of its topics, because
     * applications that have failed over need the others.
     */
    private static boolean isRevoked(
            Holding holding, boolean inactive, DestinationAcls destination, AclScope scope, Evidence evidence) {
        Acl acl = holding.acl();
        boolean ofMirror =
                !holding.owner().equals(AclOwners.MANUAL) && !holding.owner().equals(AclOwners.LOCK);
        if (!ofMirror || !scope.selected().test(acl) || !scope.touches(acl)) {
            return false;
        }
        if (!destination.isOfSource(holding.owner(), scope.sourceClusterId())) {
            return inactive && namesTopic(acl) && !acl.denies();
        }
        return inactive || (!acl.denies() && evidence.olderThanListing().test(acl));
    }

    private static List<Change> removals(List<Holding> released, Predicate<Acl> condition) {
        Map<String, List<Acl>> byOwner = released.stream()
                .filter(holding -> condition.test(holding.acl()))
                .collect(Collectors.groupingBy(
                        Holding::owner, TreeMap::new, Collectors.mapping(Holding::acl, Collectors.toList())));
        return byOwner.entrySet().stream()
                .map(owner -> new Change(owner.getKey(), List.of(), owner.getValue()))
                .toList();
    }

    private static Predicate<Acl> restrictsAnyOf(Collection<Acl> acls) {
        List<Acl> allows = acls.stream().filter(acl -> !acl.denies()).toList();
        return acl -> acl.denies() && allows.stream().anyMatch(acl::restricts);
    }

    private static List<Acl> select(Collection<Acl> acls, Predicate<Acl> condition) {
        return acls.stream().filter(condition).sorted().toList();
    }
}
