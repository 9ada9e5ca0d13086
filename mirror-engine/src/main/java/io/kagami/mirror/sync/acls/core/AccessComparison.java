package io.kagami.mirror.sync.acls.core;

import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Every way in which the destination allows an operation on a mirrored resource that the source denies. An ACL is listed only if it changes
 * the decision for some principal, host, operation and resource. The source's {@code super.users} and
 * {@code allow.everyone.if.no.acl.found} cannot be read, so it is taken to have neither.
 *
 * @param extraAllows ALLOWs that only the destination has, from a client or another source
 * @param revokedAllows ALLOWs that came from this source, which has deleted them
 * @param missingDenies DENYs that only the source has
 * @param unprotected open to everyone on the destination, although the source has ACLs for them
 * @param withoutAcls open to everyone on the destination, and without ACLs on the source too
 * @param superUsers all of the destination's
 * @param deniedSuperUsers the source's DENYs that name one of them
 * @param otherTopics this mirror's wildcard and prefixed ALLOWs that also cover a topic of no mirror, with the first such topic
 * @param ineffective the source's ACLs for groups and roles, which match no client; of the DENYs, those that would restrict an ALLOW
 */
public record AccessComparison(
        NavigableSet<Acl> extraAllows,
        NavigableSet<Acl> revokedAllows,
        NavigableSet<Acl> missingDenies,
        List<Resource> unprotected,
        List<Resource> withoutAcls,
        NavigableSet<String> superUsers,
        List<Acl> deniedSuperUsers,
        SortedMap<Acl, String> otherTopics,
        List<Acl> ineffective) {
    /** No ACL's name has it, so a prefix that is followed by it stands for all names that no longer prefix and no literal covers. */
    private static final String UNNAMED = "\0";

    /** @param others whether it stands for the names with this prefix that no more specific ACL covers */
    public record Resource(AclResource type, String name, boolean others) {
        String sample() {
            return others ? name + UNNAMED : name;
        }

        @Override
        public String toString() {
            return others && name.isEmpty()
                    ? "any other " + type
                    : type + (others ? " prefix " : " ") + Printable.of(name);
        }
    }

    public static AccessComparison of(SourceAcls source, DestinationAcls destination, AclScope scope) {
        AccessComparison found = new AccessComparison(
                new TreeSet<>(),
                new TreeSet<>(),
                new TreeSet<>(),
                new ArrayList<>(),
                new ArrayList<>(),
                new TreeSet<>(destination.superUsers()),
                source.acls().stream()
                        .filter(acl -> acl.denies() && destination.superUsers().contains(acl.principal()))
                        .filter(scope::touches)
                        .sorted()
                        .toList(),
                otherTopics(destination, scope),
                source.ofGroups().stream()
                        .filter(acl -> scope.touches(acl) && (!acl.denies() || wouldRestrict(acl, destination)))
                        .toList());
        for (AclResource type :
                List.of(AclResource.TOPIC, AclResource.GROUP, AclResource.TRANSACTIONAL_ID, AclResource.CLUSTER)) {
            found.compare(type, source.acls(), destination, scope);
        }
        found.extraAllows.stream()
                .filter(acl -> isOnlySynced(acl, destination, scope))
                .forEach(found.revokedAllows::add);
        found.extraAllows.removeAll(found.revokedAllows);
        return found;
    }

    /** Any user may be a member. */
    private static boolean wouldRestrict(Acl deny, DestinationAcls destination) {
        Acl ofAnyUser = deny.withPrincipal(Acl.ANY_USER);
        return destination.owners().keySet().stream()
                .anyMatch(acl -> Acl.isUser(acl.principal()) && ofAnyUser.restricts(acl));
    }

    private static boolean isOnlySynced(Acl acl, DestinationAcls destination, AclScope scope) {
        return destination.owners().get(acl).stream()
                .allMatch(owner ->
                        owner.equals(scope.mirror()) || destination.isOfSource(owner, scope.sourceClusterId()));
    }

    private void compare(AclResource type, Set<Acl> source, DestinationAcls destination, AclScope scope) {
        Set<Acl> local = destination.owners().keySet();
        AclIndex onSource = new AclIndex(type, source);
        AclIndex onDestination = new AclIndex(type, local);
        AclIndex suspects = new AclIndex(
                type,
                Stream.concat(
                                local.stream().filter(acl -> !acl.denies() && !source.contains(acl)),
                                source.stream().filter(acl -> acl.denies() && !local.contains(acl)))
                        .toList());
        for (Resource resource : resources(type, Stream.concat(source.stream(), local.stream()), scope)) {
            String name = resource.sample();
            if (!onDestination.covers(name)) {
                if (destination.allowIfNoAcl()) {
                    (onSource.covers(name) ? unprotected : withoutAcls).add(resource);
                }
                continue;
            }
            List<Acl> unproven = suspects.covering(name)
                    .filter(acl -> !listOf(acl).contains(acl))
                    .toList();
            if (!unproven.isEmpty()) {
                Map<String, List<Acl>> there = byPrincipal(onSource.covering(name));
                Map<String, List<Acl>> here = byPrincipal(onDestination.covering(name));
                unproven.stream()
                        .filter(acl -> opens(acl, there, here))
                        .forEach(acl -> listOf(acl).add(acl));
            }
        }
    }

    private NavigableSet<Acl> listOf(Acl suspect) {
        return suspect.denies() ? missingDenies : extraAllows;
    }

    /** The mirrored topics; of the other types, one name for each set of ACLs that can cover a name. */
    static List<Resource> resources(AclResource type, Stream<Acl> acls, AclScope scope) {
        if (type == AclResource.TOPIC) {
            return scope.topics().stream()
                    .sorted()
                    .map(name -> new Resource(type, name, false))
                    .toList();
        }
        if (type == AclResource.CLUSTER) {
            return List.of(new Resource(type, AclResource.CLUSTER_NAME, false));
        }
        return Stream.concat(
                        acls.filter(acl -> acl.type() == type && !acl.isWildcard() && scope.touches(acl))
                                .sorted()
                                .map(acl -> new Resource(type, acl.name(), acl.isPrefixed())),
                        Stream.of(new Resource(type, "", true)))
                .distinct()
                .toList();
    }

    static Map<String, List<Acl>> byPrincipal(Stream<Acl> acls) {
        return acls.collect(Collectors.groupingBy(Acl::principal));
    }

    /** The wildcard principal stands for the users that no ACL names. */
    private boolean opens(Acl suspect, Map<String, List<Acl>> source, Map<String, List<Acl>> destination) {
        Stream<String> principals = suspect.principal().equals(Acl.ANY_USER)
                ? Stream.concat(source.keySet().stream(), destination.keySet().stream())
                : Stream.of(suspect.principal());
        return principals
                .filter(principal -> !superUsers.contains(principal))
                .anyMatch(principal ->
                        AclDecision.allowsMore(suspect, aclsOf(principal, source), aclsOf(principal, destination)));
    }

    static List<Acl> aclsOf(String principal, Map<String, List<Acl>> byPrincipal) {
        return Stream.of(principal, Acl.ANY_USER)
                .flatMap(key -> byPrincipal.getOrDefault(key, List.of()).stream())
                .toList();
    }

    private static SortedMap<Acl, String> otherTopics(DestinationAcls destination, AclScope scope) {
        TreeMap<String, DestinationAcls.Topic> others = new TreeMap<>(destination.topics());
        others.keySet().removeAll(scope.topics());
        others.values()
                .removeIf(topic -> topic.mirror() != null
                        || (topic.formerSource() != null
                                && !topic.formerSource().equals(scope.sourceClusterId())));
        SortedMap<Acl, String> opened = new TreeMap<>();
        for (Acl acl : destination.ownedBy(scope.mirror())) {
            Set<String> owners = destination.owners().get(acl);
            boolean wide = acl.type() == AclResource.TOPIC && (acl.isPrefixed() || acl.isWildcard());
            if (wide && !acl.denies() && !owners.contains(AclOwners.MANUAL)) {
                Optional<String> first = others.tailMap(acl.isPrefixed() ? acl.name() : "").entrySet().stream()
                        .takeWhile(topic -> acl.covers(topic.getKey()))
                        .map(Map.Entry::getKey)
                        .findFirst();
                first.ifPresent(topic -> opened.put(acl, topic));
            }
        }
        return opened;
    }
}
