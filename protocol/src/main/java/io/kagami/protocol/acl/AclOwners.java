package io.kagami.protocol.acl;

import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/** The owners of ACLs other than mirrors, which own them under their names. No mirror can have one of these names. They are stored. */
public final class AclOwners {
    /** Owns the ACLs that a client created. */
    public static final String MANUAL = "";

    private static final String SYSTEM = "/";
    private static final String DELETED = SYSTEM + "deleted/";

    /** Owns the DENY that locks a mirror topic until the source's ACLs are synced. */
    public static final String LOCK = SYSTEM + "lock";

    /** Owns the ACL that keeps a topic from being open to everyone after the source has deleted its last one. */
    public static final String CLOSED = SYSTEM + "closed";

    private AclOwners() {}

    /** Allows nothing, but makes the topic one that has ACLs. */
    public static Acl closureOf(String topic) {
        return new Acl(
                AclResource.TOPIC,
                topic,
                PatternType.LITERAL,
                Acl.ANY_USER,
                AclHosts.NONE,
                AclOperation.DESCRIBE,
                AclPermissionType.ALLOW);
    }

    /** Denies everything to all but the super users, until the source's ACLs for the topic are known. */
    public static Acl lockOf(String topic) {
        return new Acl(
                AclResource.TOPIC,
                topic,
                PatternType.LITERAL,
                Acl.ANY_USER,
                Acl.WILDCARD,
                AclOperation.ALL,
                AclPermissionType.DENY);
    }

    /** Owns the ACLs that deleted mirrors of this source cluster left behind. */
    public static String deletedMirrorOf(String sourceClusterId) {
        return DELETED + sourceClusterId;
    }

    /** Reverses {@link #deletedMirrorOf}. Empty for any other owner. */
    public static Optional<String> formerSource(String owner) {
        return owner.startsWith(DELETED) ? Optional.of(owner.substring(DELETED.length())) : Optional.empty();
    }

    /**
     * Whether an ALLOW with these owners applies to the data of this mirror: a client has created it, or it has come from the mirror's source.
     *
     * @param sources gives the source cluster ID of a mirror, or null
     */
    public static boolean speakFor(Set<String> owners, String mirror, UnaryOperator<String> sources) {
        return owners.contains(mirror) || speakForSource(owners, sources.apply(mirror), sources);
    }

    /** As {@link #speakFor}, for the data of a source cluster. Its ID is null if it is not known. */
    public static boolean speakForSource(Set<String> owners, String source, UnaryOperator<String> sources) {
        if (owners.contains(MANUAL)) {
            return true;
        }
        return source != null
                && (owners.contains(deletedMirrorOf(source))
                        || owners.stream().map(sources).anyMatch(source::equals));
    }

    /** Whether this is {@link #LOCK}, {@link #CLOSED} or a deleted mirror. They exist from metadata version 5. */
    public static boolean isSystem(String owner) {
        return owner.startsWith(SYSTEM);
    }
}
