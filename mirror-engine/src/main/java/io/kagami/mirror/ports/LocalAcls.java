package io.kagami.mirror.ports;

import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** The destination's ACLs and SCRAM users. Safe to call from any thread. */
public interface LocalAcls {
    boolean hasAuthorizer();

    /** Whether some listener of this node requires a login. */
    boolean offersLogins();

    /** Whether all do. */
    boolean requiresLogins();

    /** Tells an operator which lines of the server file make all listeners require a login, and optionally turn on the authorizer. */
    String remedy(boolean withAuthorizer);

    /** Copies all ACLs and topics. It requires an authorizer. */
    DestinationAcls snapshot();

    /** Tells whether an ACL existed at the time of this call. It copies nothing. */
    Predicate<Acl> existing();

    /** Whether {@link AclOwners#LOCK} owns the topic's lock. */
    boolean isLocked(String topic);

    /**
     * Adds and removes an owner of ACLs. No DENY takes effect later, or ends earlier, than the ALLOWs of the same call.
     *
     * @param mirror the one whose sync makes the change
     */
    CompletionStage<Void> alter(String mirror, AclPlan.Change change);

    boolean hasCredential(String user, String mechanism);
}
