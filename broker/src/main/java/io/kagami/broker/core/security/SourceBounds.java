package io.kagami.broker.core.security;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.MirrorSpec;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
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

    @Override
    public boolean counts(Acl allow, AclOperation operation, String name) {
        if (allow.type() == AclResource.CLUSTER) {
            return !OVER_ALL_TOPICS.contains(operation) || speaksForAll(allow);
        } else if (allow.type() != AclResource.TOPIC) {
            return true;
        }
        TopicImage topic = image.topics().get(name);
        if (topic != null && topic.mirror() != null) {
            return speaksFor(allow, topic.mirror());
        }
        // The internal topics have the groups and transactions of all sources.
        return !OwnTopics.contains(name) || speaksForAll(allow);
    }

    private boolean speaksForAll(Acl allow) {
        return image.mirrors().keySet().stream()
                .allMatch(mirror -> image.topicsOf(mirror).isEmpty() || speaksFor(allow, mirror));
    }

    private boolean speaksFor(Acl allow, String mirror) {
        return AclOwners.speakFor(image.security().acls().owners(allow), mirror, this::sourceOf);
    }

    private String sourceOf(String mirror) {
        MirrorSpec spec = image.mirrors().get(mirror);
        return spec == null ? null : spec.sourceClusterId();
    }
}
