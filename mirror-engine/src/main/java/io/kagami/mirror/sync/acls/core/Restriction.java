package io.kagami.mirror.sync.acls.core;

import io.kagami.mirror.core.acls.SourceAcls;
import java.util.Optional;

/** How a source keeps clients from its data. */
public enum Restriction {
    NONE("admits everyone"),
    /** The source has no authorizer. */
    LOGIN("requires a login"),
    ACLS("has ACLs"),
    /** The mirror may not list them. */
    HIDDEN_ACLS("enforces ACLs"),
    /** Such as IAM policies, role bindings or super users. */
    OTHER_RIGHTS("requires a login and grants rights without ACLs");

    private final String evidence;

    Restriction(String evidence) {
        this.evidence = evidence;
    }

    /**
     * A source without ACLs that a mirror reads without a login is open to everyone, even if it has an authorizer.
     *
     * @param listing empty if the source has no authorizer
     */
    public static Restriction of(Optional<SourceAcls> listing, boolean mirrorLogsIn) {
        if (listing.filter(listed -> !listed.acls().isEmpty() || listed.unknown() > 0)
                .isPresent()) {
            return ACLS;
        } else if (!mirrorLogsIn) {
            return NONE;
        }
        return listing.isPresent() ? OTHER_RIGHTS : LOGIN;
    }

    /** Whether a cluster without an authorizer is as closed as the source. */
    public boolean isMetWithoutAuthorizer(boolean everyListenerRequiresLogin) {
        return this == NONE || (this == LOGIN && everyListenerRequiresLogin);
    }

    /** @param side "source" or "target" */
    public String evidence(String side) {
        return "the " + side + " " + evidence;
    }
}
