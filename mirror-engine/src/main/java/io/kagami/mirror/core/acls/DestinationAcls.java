package io.kagami.mirror.core.acls;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The destination's authorizer, ACLs and topics at one moment.
 *
 * @param allowIfNoAcl {@code allow.everyone.if.no.acl.found}
 * @param owners of each ACL: mirrors and {@link AclOwners}
 * @param topics all but the internal ones
 * @param sources the source cluster id of each mirror that knows it
 */
public record DestinationAcls(
        Set<String> superUsers,
        boolean allowIfNoAcl,
        Map<Acl, Set<String>> owners,
        NavigableMap<String, Topic> topics,
        Map<String, String> sources) {
    /**
     * A destination topic.
     *
     * @param mirror the one that pushes it, or else the one that it belongs to, or null
     * @param mirrored false if it has failed over, or belongs to no mirror
     * @param keepsWriters whether it is forwarded, or a failover would still restore its handed-over records
     * @param formerSource the source cluster ID of its deleted mirror, or null
     */
    public record Topic(String mirror, boolean mirrored, boolean keepsWriters, String formerSource) {}

    public Set<Acl> ownedBy(String owner) {
        return owners.keySet().stream()
                .filter(acl -> owners.get(acl).contains(owner))
                .collect(Collectors.toSet());
    }

    /** Whether the owner is a mirror of this source cluster, or was one. */
    public boolean isOfSource(String owner, String sourceClusterId) {
        return sourceClusterId != null
                && (sourceClusterId.equals(sources.get(owner))
                        || owner.equals(AclOwners.deletedMirrorOf(sourceClusterId)));
    }

    /** False if either source is unknown. */
    boolean mirrorsFromOtherSource(String name, String sourceClusterId) {
        Topic topic = topics.get(name);
        String source = topic == null || !topic.mirrored() ? null : sources.get(topic.mirror());
        return source != null && sourceClusterId != null && !source.equals(sourceClusterId);
    }

    /**
     * Adds the source of a mirror that is only planned.
     *
     * @param sourceClusterId null if it is not known
     */
    public DestinationAcls withSource(String mirror, String sourceClusterId) {
        Map<String, String> all = new HashMap<>(sources);
        all.computeIfAbsent(mirror, planned -> sourceClusterId);
        return new DestinationAcls(superUsers, allowIfNoAcl, owners, topics, all);
    }

    /** The ACLs as they apply to the topics of this mirror. There, another source's ALLOW grants nothing, but the topic counts as having ACLs. */
    public DestinationAcls seenBy(String mirror) {
        Map<Acl, Set<String>> seen = new HashMap<>();
        owners.forEach((acl, names) -> {
            boolean foreign = acl.type() == AclResource.TOPIC
                    && !acl.denies()
                    && !AclOwners.speakFor(names, mirror, sources::get);
            seen.computeIfAbsent(foreign ? SourceAcls.withoutHost(acl) : acl, first -> new HashSet<>())
                    .addAll(names);
        });
        return new DestinationAcls(superUsers, allowIfNoAcl, seen, topics, sources);
    }

    /** The ACLs after these changes. */
    public DestinationAcls after(List<AclPlan.Change> changes) {
        Map<Acl, Set<String>> next = new HashMap<>();
        owners.forEach((acl, names) -> next.put(acl, new HashSet<>(names)));
        for (AclPlan.Change change : changes) {
            change.added()
                    .forEach(acl ->
                            next.computeIfAbsent(acl, absent -> new HashSet<>()).add(change.owner()));
            change.removed()
                    .forEach(acl -> next.getOrDefault(acl, new HashSet<>()).remove(change.owner()));
        }
        next.values().removeIf(Set::isEmpty);
        return new DestinationAcls(superUsers, allowIfNoAcl, next, topics, sources);
    }
}
