package io.kagami.broker.core.security;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.MirrorSpec;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;

/**
 * A source's ACL for all topics, for a prefix or for the cluster means that source's topics, but this cluster may also hold those of others. A
 * synced ALLOW therefore counts only where every source whose data it would open has it too.
 */
public record SourceBounds(ClusterImage image) implements Authorizer.Bounds {
    /** On the cluster, these let a client grant itself rights, fetch as a replica, delete any topic or shorten its retention. */
    private static final Set<AclOperation> OVER_ALL_TOPICS = EnumSet.of(
            AclOperation.ALTER, AclOperation.CLUSTER_ACTION, AclOperation.DELETE, AclOperation.ALTER_CONFIGS);

    /** Several sources can have a group of the same name. These rights destroy or move a group's offsets without a right on its topics. */
    private static final Set<AclOperation> OVER_ALL_OFFSETS =
            EnumSet.of(AclOperation.DELETE, AclOperation.ALTER_CONFIGS);

    @Override
    public boolean counts(Acl allow, AclOperation operation, String name) {
        return switch (allow.type()) {
            case CLUSTER -> !OVER_ALL_TOPICS.contains(operation) || speaksForAll(owners(allow));
            case GROUP -> OVER_ALL_OFFSETS.contains(operation) ? speaksForAll(owners(allow)) : isUnclaimed(allow, name);
            case TRANSACTIONAL_ID -> isUnclaimed(allow, name);
            case TOPIC -> opens(allow, name);
            default -> true;
        };
    }

    private boolean opens(Acl allow, String name) {
        TopicImage topic = image.topics().get(name);
        if (topic != null && topic.mirror() != null) {
            return AclOwners.speakFor(owners(allow), topic.mirror(), this::sourceOf);
        } else if (topic != null && topic.formerSource() != null) {
            return AclOwners.speakForSource(owners(allow), topic.formerSource(), this::sourceOf);
        }
        // The internal topics have the groups and transactions of all sources.
        return !OwnTopics.contains(name) || speaksForAll(owners(allow));
    }

    /**
     * Nothing but their ACLs ties group IDs and transactional IDs to a source. An ID counts as that of the sources that name it most closely, so that the
     * wildcard of another one does not let a client join the group or fence the producer.
     */
    private boolean isUnclaimed(Acl allow, String name) {
        Set<String> claimants = image.security().acls().closerOwners(allow, name);
        return claimants.isEmpty()
                || claimants.stream().anyMatch(claimant -> AclOwners.speakFor(owners(allow), claimant, this::sourceOf));
    }

    private boolean speaksForAll(Set<String> owners) {
        return image.mirrors().keySet().stream()
                        .allMatch(mirror ->
                                image.topicsOf(mirror).isEmpty() || AclOwners.speakFor(owners, mirror, this::sourceOf))
                && image.topicIndex().formerSources().stream()
                        .allMatch(source -> AclOwners.speakForSource(owners, source, this::sourceOf));
    }

    private Set<String> owners(Acl allow) {
        return image.security().acls().owners(allow);
    }

    private String sourceOf(String owner) {
        return AclOwners.formerSource(owner)
                .orElseGet(() -> MirrorSpec.sourceOf(image.mirrors().get(owner)));
    }
}
